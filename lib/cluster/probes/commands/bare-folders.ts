/**
 * A process keeps its working directory, and with its own mount namespace each folder that it found at its start,
 * also after a disk is mounted there. Only the kernel's tables and caches are read (man 5 proc_pid_mountinfo), so a
 * share that hangs is harmless.
 */
import { isOfProxmox } from '../../inside/node-units.ts'

/** Jarvis cannot restart an `other`, such as a container of Podman. The name of a guest is its VMID. */
export type FolderKeeper = { kind: 'container' | 'unit' | 'guest' | 'other'; name: string }

/**
 * Reads lines of `grep -H` about cgroups, and takes the folders from `FOLDERS`. A bind mount from below the bare
 * folder never gets the disk. One of the folder or from above it does, if mounts propagate to it.
 * The ids of mounts are unique on a machine, so the first one tells whether a process shares the namespace of the node.
 * A mount of a disk that the node has lost is printed as `lost`, because only its manager knows from which folder it has come.
 * `WORKERS` has the lines of `list_workers`.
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
  for (i = split(ENVIRON["WORKERS"], lines, "\n"); i > 0; i--) works[lines[i] + 0] = substr(lines[i], index(lines[i], " ") + 1)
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
  if (who ~ /^unit / && f[3] in works) print "kept", who, works[f[3]]
  if (who in seen) next
  load(f[3])
  if (n == 0) next
  seen[who] = 1
  if (id[1] == own) next
  for (p in bare) if (keeps(p)) print "kept", who, shown[p]
  for (m = 1; m <= n; m++) if (at[m] != "/" && !virtual[m] && !(dev[m] in mounted)) print "lost", who, at[m]
}`

/** Prints the id of each process whose working directory is on the disk that holds a bare folder, and that folder. */
const LIST_WORKERS = String.raw`list_workers() {
  printf '%s\n' "$FOLDERS" | while read -r at; do
    find /proc/[0-9]*/cwd -maxdepth 0 \( -lname "$at" -o -lname "$at/*" -o -lname "$at.stray-*" \) 2>/dev/null |
      while read -r link; do
        [ "$(timeout -s KILL 3 stat -L --cached=always -c %d "$link" "$(dirname "$at")" 2>/dev/null | uniq -d)" ] || continue
        printf '%s %s\n' "$(echo "$link" | cut -d / -f 3)" "$at"
      done
  done
}`

/**
 * `list_binds` takes a kind and a name, and prints each of its mount points with the folder of the node behind it.
 * `find_source` also takes one of those mount points, and prints the folder in `FOLDERS` from which it has come.
 */
const FIND_SOURCE = String.raw`list_binds() {
  format='{{range .Mounts}}{{.Destination}}{{"\t"}}{{.Source}}{{"\n"}}{{end}}'
  case $1 in
    container) timeout 5 docker inspect -f "$format" "$2" ;;
    other) timeout 5 podman inspect -f "$format" "$(echo "$2" | cut -d - -f 2)" ;;
    guest) timeout -s KILL 5 sed -nE '/^\[/q; s|^mp[0-9]+: (/[^,]*),(.*,)?mp=/*([^,]*[^,/]).*|/\3\t\1|p' "/etc/pve/lxc/$2.conf" ;;
    unit) printf '%s\t%s\n' "$AT" "$AT"
      systemctl show --value -p BindPaths,BindReadOnlyPaths -- "$2" | tr ' ' '\n' | awk -F : '{ sub(/^-/, ""); print $2 "\t" $1 }' ;;
  esac 2>/dev/null </dev/null
}
find_source() {
  AT=$(printf %s "$3" | sed 's/\\040/ /g')
  list_binds "$1" "$2" | AT=$AT awk -F '\t' '$1 == ENVIRON["AT"] {
    for (i = split(ENVIRON["FOLDERS"], folders, "\n"); i > 0; i--)
      if (index($2 "/", folders[i] "/") == 1 && length(folders[i]) > length(found)) found = folders[i]
  } END { print found }'
}`

/** Prints `bare KIND NAME FOLDER` for the folders in the variable `FOLDERS`, which has one in each line. */
export const LIST_KEEPERS = String.raw`export FOLDERS
${LIST_WORKERS}
${FIND_SOURCE}
grep -sH ^0:: /proc/[0-9]*/cgroup | WORKERS=$(list_workers) awk '${FIND_KEEPERS}' |
  while read -r state kind name at; do
    [ "$state" = kept ] || at=$(find_source "$kind" "$name" "$at")
    [ -n "$at" ] || continue
    if [ "$kind" = container ]; then
      if known=$(timeout 5 docker inspect -f '{{.Name}}' "$name" 2>/dev/null </dev/null); then name=${'$'}{known#/}
      else kind=other name=docker-$name; fi
    fi
    printf 'bare %s %s %s\n' "$kind" "$name" "$at"
  done | sort -u`

/** Returns the keepers by their folder. The units of Proxmox and of the system are no applications. */
export const parseKeepers = (output: string): Map<string, FolderKeeper[]> => {
  const keepers = new Map<string, FolderKeeper[]>()
  const rows = output.matchAll(/^bare (container|unit|guest|other) (\S{1,255}) (\/.{1,254})$/gm)
  for (const [, kind, name = '', path = ''] of rows) {
    if (kind === 'unit' && isOfProxmox(name)) continue
    keepers.set(path, [...(keepers.get(path) ?? []), { kind: kind as FolderKeeper['kind'], name }])
  }
  return keepers
}
