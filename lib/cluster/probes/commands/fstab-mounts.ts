/** The file systems that a node should mount at its boot, and whether it has. No disk is read. */
import { probeCommand } from '../command.ts'
import { type FolderKeeper, LIST_KEEPERS, parseKeepers } from './bare-folders.ts'

export type FstabMount = {
  path: string
  /**
   * The disk of an `absent` one is not connected, and the folder of an `unknown` one hangs. One `of-unit` has a
   * mount unit that may stay off, and is listed only for its keepers. An `idle` one is mounted at its next use, and
   * an `off` one only by hand.
   */
  state: 'mounted' | 'unmounted' | 'absent' | 'unknown' | 'of-unit' | 'idle' | 'off'
  /** These see the bare folder until they are restarted. */
  keepers?: FolderKeeper[]
}

export const isMissing = ({ state }: FstabMount): boolean =>
  state === 'unmounted' || state === 'absent'

/** Prints each enabled mount unit like a line of fstab. Proxmox writes such a unit for a new directory storage. */
const LIST_UNITS = String.raw`list_units() {
  for link in /etc/systemd/system/*.wants/*.mount /etc/systemd/system/*.requires/*.mount; do
    [ -L "$link" ] || continue
    sed 's/[[:space:]]*$//; s/ /\\040/g' "/etc/systemd/system/$(basename "$link")" 2>/dev/null |
      awk 'sub(/^What=/, "") { from = $0 } sub(/^Where=/, "") { at = $0 } /^Condition/ { mayStayOff = 1 }
        END { if (from && at && !mayStayOff) print from, at, "unit", "defaults" }'
  done
}`

/** A mount point may be a link, so what the kernel does not list is asked for once more. */
export const fstabMounts = probeCommand<FstabMount[]>({
  program: 'mountpoint',
  lines: /^(?:mounted|unmounted|absent|unknown|idle|off|bare \w+ \S+) \//,
  script: String.raw`[ "$(systemctl is-system-running)" != stopping ] || exit 3
${LIST_UNITS}
list_mounts() {
list_units | awk 'FILENAME == "/proc/self/mountinfo" { mounted[$5] = 1; next }
  $1 !~ /^#/ && $2 ~ /^\/./ && $3 != "swap" && $4 !~ /(^|,)(noauto|x-systemd.automount)(,|$)/ {
    sub(/\/+$/, "", $2); gsub(/"/, "", $1); print ($2 in mounted ? "mounted" : "unmounted"), $1, $2 }' /proc/self/mountinfo /etc/fstab - |
  while read -r state from at; do
    at=$(printf %s "$at" | sed 's/\\040/ /g')
    if [ "$state" = unmounted ]; then
      timeout -s KILL 3 mountpoint -q "$at" >/dev/null 2>&1
      case $? in 0) continue ;; 1 | 32) ;; *) state=unknown ;; esac
      case $from in UUID=*) [ ! -d /dev/disk/by-uuid ] || from=/dev/disk/by-uuid/$(echo "$from" | cut -c 6-) ;; esac
      case $from in /dev/*) [ -e "$from" ] || state=absent ;; esac
    fi
    printf '%s %s\n' "$state" "$at"
  done
}
awk 'FILENAME == "/proc/self/mountinfo" { if ($0 !~ / - autofs /) mounted[$5] = 1; next }
  $1 !~ /^#/ && $2 ~ /^\/./ && $4 ~ /(^|,)(noauto|x-systemd.automount)(,|$)/ {
    sub(/\/+$/, "", $2); if (!($2 in mounted)) { gsub(/[\\]040/, " ", $2); print ($4 ~ /automount/ ? "idle" : "off"), $2 } }' /proc/self/mountinfo /etc/fstab
mounts=$(list_mounts)
printf '%s\n' "$mounts"
FOLDERS=$(printf '%s\n' "$mounts" | cut -s -d ' ' -f 2- | grep -vE '^/(proc|sys|dev|boot|tmp)(/|$)'
  sed -n 's/^Where=//p' /etc/systemd/system/*.mount 2>/dev/null)
[ -n "$FOLDERS" ] || exit 0
${LIST_KEEPERS}`,
  parse(output) {
    const rows = output.matchAll(/^(mounted|unmounted|absent|unknown|idle|off) (\/.{1,254})$/gm)
    const mounts = new Map<string, FstabMount>()
    for (const [, state, path = ''] of rows)
      mounts.set(path, { path, state: state as FstabMount['state'] })
    for (const [path, keepers] of parseKeepers(output))
      mounts.set(path, { path, state: mounts.get(path)?.state ?? 'of-unit', keepers })
    return [...mounts.values()]
  },
})
