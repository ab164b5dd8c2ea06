/** What only a shell can tell of ZFS pools. */
import { type ZfsPool, type ZfsStatus, zfsStatus } from '../../proxmox/zfs/pools.ts'
import { type ProbeCommand, probeCommand, unreadable } from '../command.ts'

const KSTATS = '/proc/spl/kstat/zfs'
/** All that ZFS allows (man zpool-create), so a name can stand between single quotes. */
const NAME = /^[A-Za-z][\w.: -]*$/

/** The kernel answers without a lock and without a disk, also for a suspended pool. */
export const poolStates = probeCommand<ZfsPool[]>({
  program: KSTATS,
  lines: /^[A-Z]+ ./,
  script: `for file in ${KSTATS}/*/state; do
  [ -e "$file" ] || continue
  read -r state < "$file"
  pool=\${file%/state}
  echo "$state \${pool##*/}"
done`,
  parse: (output) =>
    [...output.matchAll(/^([A-Z]+) (.+)$/gm)]
      .map(([, health = '', name = '']) => ({ name, health }))
      .filter(({ name }) => NAME.test(name)),
})

/** A command that hangs on a pool cannot be killed. It keeps the lock, so that no second one starts. */
const onPool = (command: string, pool: string): string => {
  if (!NAME.test(pool)) throw unreadable('zpool')
  return `flock -n '${KSTATS}/${pool}' ${command} '${pool}'`
}

/** Unlike `zpool list`, it counts reservations and leaves out parity. */
export const poolSpace = (pool: string): ProbeCommand<ZfsPool['space']> =>
  probeCommand({
    program: 'zfs',
    script: onPool('zfs list -Hp -o used,avail', pool),
    parse(output) {
      const [, used, free] = /^(\d+)\t(\d+)\n$/.exec(output) ?? []
      if (used === undefined) throw unreadable('zfs')
      return { used: Number(used), total: Number(used) + Number(free) }
    },
  })

/** Name, state, three counters and a message. Groups such as `mirror-0` have neither a path nor a number. */
const DISK = /^\t +(\/\S+|\d+) +([A-Z]+) +(\d+) +(\d+) +(\d+) *(.*)$/gm

export const poolStatus = (pool: string): ProbeCommand<ZfsStatus> =>
  probeCommand({
    program: 'zpool',
    script: onPool('zpool status -Pp', pool),
    parse: (output) =>
      zfsStatus({
        errors: /^errors: (.*)/m.exec(output)?.[1],
        scan: /^ +scan: (.*(?:\n\t.*)*)/m.exec(output)?.[1],
        children: [...output.matchAll(DISK)].map(([, name, state, read, write, cksum, msg]) => ({
          name,
          state,
          read: Number(read),
          write: Number(write),
          cksum: Number(cksum),
          msg,
        })),
      }),
  })
