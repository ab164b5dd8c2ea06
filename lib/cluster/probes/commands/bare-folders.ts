/**
 * A process with its own mount namespace keeps the folder that it found at its start, also after a disk is
 * mounted there. Only the kernel's tables are read (man 5 proc_pid_mountinfo), so a share that hangs is harmless.
 */
import { isOfProxmox } from '../../inside/node-units.ts'

/** Jarvis cannot restart an `other`, such as a container of Podman. The name of a guest is its VMID. */
export type Keeper = { kind: 'container' | 'unit' | 'guest' | 'other'; name: string }

/**
 * Reads lines of `grep -H` about cgroups, and takes the folders from `FOLDERS`. A bind mount from below the bare
 * folder never gets the disk. One of the folder or from above it does, if mounts propagate to it.
 * The ids of mounts are unique on a machine, so the first one tells whether a process shares the namespace of the node.
 * An `orphan` is a container with a disk that the node has lost. Only Docker knows from which folder it has come.
 */
const FIND_KEEPERS = String.raw`function within(path, top) { return top == "/" || path == top || index(path, top "/") == 1 }
function move(path, from, to) { path = (to == "/" ? "" : to) (from == "/" ? path : substr(path, length(from) + 1)); return path == "" ? "/" : path }
function load(pid,  file, line, f) {
  file = "/proc/" pid "/mountinfo"
  for (n = 0; (getline line < file) > 0; ) {
    split(line, f, " "); n++
    id[n] = f[1]; up[n] = f[2]; dev[n] = f[3]; root[n] = f[4]; at[n] = f[5]; follows[n] = f[7] ~ /^(shared|master):/
    virtual[n] = line ~ / - (proc|sysfs|tmpfs|devpts|mqueue|cgroup2?|overlay|nsfs) /
  }
  close(file)
}
function covered(m, path,  c) {
  for (c = 1; c <= n; c++) if (c != m && up[c] == id[m] && within(path, at[c])) return 1
  return 0
}
function keeps(p,  m) {
  for (m = 1; m <= n; m++) {
    if (dev[m] != disk[p]) continue
    if (index(root[m], bare[p] "/") == 1 || index(root[m], bare[p] ".stray-") == 1) return 1
    if (within(bare[p], root[m]) && !follows[m] && !covered(m, move(bare[p], root[m], at[m]))) return 1
  }
  return 0
}
BEGIN {
  load("self")
  own = id[1]
  for (m = 1; m <= n; m++) mounted[dev[m]] = 1
  for (i = split(ENVIRON["FOLDERS"], folders, "\n"); i > 0; i--) {
    p = folders[i]; best = 0
    while ((s = index(p, " ")) > 0) p = substr(p, 1, s - 1) "\\040" substr(p, s + 1)
    for (m = 1; m <= n; m++) if (at[m] != p && within(p, at[m]) && length(at[m]) >= length(at[best])) best = m
    if (best) { disk[p] = dev[best]; bare[p] = move(p, at[best], root[best]); shown[p] = folders[i] }
  }
}
{
  split($0, f, "/"); group = substr($0, index($0, ":0::") + 4); parts = split(group, g, "/")
  if (group ~ /^\/lxc\/[0-9]+(\/ns)?(\/init\.scope)?$/) who = "guest " g[3]
  else if (group ~ /^\/(lxc|qemu\.slice)/) next
  else if (group !~ /^\/user/ && match(group, /\/docker[-\/][0-9a-f]+/)) who = "container " substr(group, RSTART + 8, 12)
  else if (group ~ /^\/system\.slice\/.*\.service$/) who = "unit " g[parts]
  else if (match(group, /\/(docker|libpod)-[0-9a-f]+/)) who = "other " substr(group, RSTART + 1, 19)
  else next
  if (who in seen) next
  load(f[3])
  if (n == 0) next
  seen[who] = 1
  if (id[1] == own) next
  for (p in bare) if (keeps(p)) print who, shown[p]
  if (who ~ /^container /) for (m = 1; m <= n; m++) if (!virtual[m] && !(dev[m] in mounted)) print "orphan", substr(who, 11), at[m]
}`

/** Takes a container and a mount point in it, and prints the folder in `FOLDERS` from which that mount has come. */
const FIND_SOURCE = String.raw`find_source() {
  timeout 5 docker inspect -f '{{range .Mounts}}{{.Destination}}{{"\t"}}{{.Source}}{{"\n"}}{{end}}' "$1" 2>/dev/null </dev/null |
    AT=$(printf %s "$2" | sed 's/\\040/ /g') awk -F '\t' '$1 == ENVIRON["AT"] {
      for (i = split(ENVIRON["FOLDERS"], folders, "\n"); i > 0; i--)
        if (index($2 "/", folders[i] "/") == 1 && length(folders[i]) > length(found)) found = folders[i]
    } END { print found }'
}`

/** Prints `bare KIND NAME FOLDER` for the folders in the variable `FOLDERS`, which has one in each line. */
export const LIST_KEEPERS = String.raw`export FOLDERS
${FIND_SOURCE}
grep -sH ^0:: /proc/[0-9]*/cgroup | awk '${FIND_KEEPERS}' |
  while read -r kind name at; do
    if [ "$kind" = orphan ]; then
      kind=container at=$(find_source "$name" "$at")
      [ -n "$at" ] || continue
    fi
    if [ "$kind" = container ]; then
      if known=$(timeout 5 docker inspect -f '{{.Name}}' "$name" 2>/dev/null </dev/null); then name=${'$'}{known#/}
      else kind=other name=docker-$name; fi
    fi
    printf 'bare %s %s %s\n' "$kind" "$name" "$at"
  done | sort -u`

/** Returns the keepers by their folder. The units of Proxmox and of the system are no applications. */
export const parseKeepers = (output: string): Map<string, Keeper[]> => {
  const keepers = new Map<string, Keeper[]>()
  const rows = output.matchAll(/^bare (container|unit|guest|other) (\S{1,255}) (\/.{1,254})$/gm)
  for (const [, kind, name = '', path = ''] of rows) {
    if (kind === 'unit' && isOfProxmox(name)) continue
    keepers.set(path, [...(keepers.get(path) ?? []), { kind: kind as Keeper['kind'], name }])
  }
  return keepers
}
