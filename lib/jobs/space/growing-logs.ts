/** The large logs that a unit keeps writing, and the script that empties one. */
import { harmless } from '../../base/sanitize.ts'
import { isOfProxmox } from '../../cluster/inside/node-units.ts'
import { guestScript } from '../../cluster/machine.ts'
import { CONTROL_SERVICE } from '../../cluster/service-control.ts'
import { runAt, type SpaceSite } from './disk.ts'
import { DONE, FILE_SYSTEM } from './scripts.ts'
import type { Disk, SpaceItem, SpaceOffer } from './types.ts'

/** `id` is that of its item, and `size` is in bytes. */
type GrowingLog = { id: string; size: number; inode: string; unit: string; path: string }

const KEPT_LINES = 200

/**
 * Prints the blocks, inode, unit, descriptor and path of each log. Databases also call their data a log
 * (LevelDB's 000003.log, MariaDB's tc.log), so a numbered or binary file does not count. A restart of
 * Docker would end all its containers, whose logs have items of their own.
 */
const FIND = `${FILE_SYSTEM}
growing() {
  find /proc/[0-9]*/fd -maxdepth 1 -perm -200 \\( -lname '/var/log/*' -o -lname '*.log' \\) ! -lname '*[![:print:]]*' -printf '%p %l\\n' 2>/dev/null |
    grep -vE '/[0-9]+[.]log$|[.][0-9]+$|[.]journal$|-json[.]log$' | sort -u -k 2 | head -n 500 |
    while read -r fd path; do
      here "$fd" || continue
      found=$(find -L "$fd" -maxdepth 0 -type f -links 1 -mmin -10 -printf '%b %i')
      [ -n "$found" ] || continue
      [ $((\${found% *} / 2)) -ge $((share < 102400 ? share : 102400)) ] || continue
      [ "$(tail -c 65536 "$fd" | tr -cd '\\000-\\006' | wc -c)" = 0 ] || continue
      unit=$(sed -nE 's,^0::/system[.]slice/([^/]+[.]slice/)?([A-Za-z0-9][A-Za-z0-9_@.-]*[.]service)$,\\2,p' "\${fd%/fd/*}/cgroup")
      case $unit in ''|docker.service|containerd.service) continue ;; esac
      echo "$found $unit $fd $path"
    done
}`

const LIST = guestScript('space-logs', `${FIND}\ngrowing\n${DONE}`)

/**
 * `$2` and `$3` are the inode and the unit. The file is reached through its writer's descriptor, so no link
 * can lead to another one. It is emptied first, because a service may need room to stop and to start.
 */
export const EMPTY_LOG = guestScript(
  'space-empty-log',
  `${FIND}
${CONTROL_SERVICE}
open=$(growing | awk -v inode="$2" -v unit="$3" '$2 == inode && $3 == unit { print $4; exit }')
if [ -z "$open" ] || ! command exec 3>>"$open" || [ "$(stat -L -c '%d %i' /proc/self/fd/3)" != "$device $2" ]; then
  echo 'The service no longer writes much to that log' >&2; exit 1
fi
kept=$(tail -c 65536 /proc/self/fd/3 | tail -n ${KEPT_LINES})
: >/proc/self/fd/3
printf '%s\\n' "$kept" >&3
exec 3>&-
control restart "unit:$3" || { echo 'The log is emptied, but its service did not restart' >&2; exit 1; }
${DONE}`,
)

const LINE = /^(\d{1,13}) (\d{1,20}) (\w[\w@.-]{0,99}) \S+ (\/.*)$/gm

export type LogDisk = Pick<Disk, 'node' | 'guest' | 'mount'>

/** A restart of most units of Proxmox would stop guests, or take the node out of its cluster. */
const mayRestartOnNode = (unit: string): boolean =>
  !isOfProxmox(unit) || /^(?:rsyslog|pveproxy|pvefw-logger)\.service$/.test(unit)

/** The largest log comes first. */
export const listGrowingLogs = async (site: SpaceSite, disk: LogDisk): Promise<GrowingLog[]> =>
  [...(await runAt(site, disk, LIST, [disk.mount ?? '/'])).matchAll(LINE)]
    .map(([, blocks, inode = '', unit = '', path]) => ({
      id: `growing-log:${inode}:${unit}`,
      size: Number(blocks) * 512,
      inode,
      unit,
      path: harmless(path, 120),
    }))
    .filter(({ unit }) => disk.guest || mayRestartOnNode(unit))
    .sort((a, b) => b.size - a.size)

export const offerGrowingLogs = async (site: SpaceSite, disk: Disk): Promise<SpaceOffer> => ({
  items: (await listGrowingLogs(site, disk)).map(
    ({ id, size, inode, unit, path }): SpaceItem => ({
      kind: 'growing-log',
      id,
      title: `The log ${path}, except for its last lines`,
      caution: `This restarts ${unit}, which writes that log.`,
      size,
      ids: [inode, unit],
      names: [],
    }),
  ),
  notes: [],
})
