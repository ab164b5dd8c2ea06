/** Errors that pools and disks count while they call themselves healthy. */
import { days, isWithin } from '../../base/clock.ts'
import { count } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { VdevErrors } from '../../proxmox/health.ts'
import { advice, FACT, failure, subject } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import { type Reasoned, sh } from '../manual.ts'
import type { Assessment, Evidence } from '../types.ts'
import { replaceDisk } from './disks.ts'

/** ZFS corrects single checksum errors. Its own daemon gives up a disk at 10 (man 7 vdevprops, checksum_n). */
const FEW_CHECKSUMS = 10

const counted = (counters: Record<string, number>): Evidence[] =>
  Object.entries(counters)
    .filter(([, value]) => value > 0)
    .map(([label, value]) => ({ label, value: String(value) }))

const assessVdev = (pool: string, { name, read, write, checksum }: VdevErrors): Assessment => {
  const disk = nameOf(name.replace(/^.*\//, ''), 128)
  return {
    says: `has errors on a disk of ZFS pool ${pool} (${disk})`,
    severity: read + write === 0 && checksum < FEW_CHECKSUMS ? 'info' : 'warn',
    evidence: counted({ 'Read errors': read, 'Write errors': write, 'Checksum errors': checksum }),
    nextStep: 'Check its cable and scrub the pool. Replace the disk if the errors return.',
    detail: `${pool}/${disk}`,
  }
}

const poolErrors = nodeFactRule('zfsErrors', (pools) =>
  pools.flatMap(({ name, vdevs, dataErrors }): Assessment[] => {
    const pool = nameOf(name)
    const damaged: Assessment = {
      says: `has damaged data in ZFS pool ${pool}`,
      severity: 'crit',
      evidence: counted({ 'Data errors': dataErrors }),
      nextStep: 'Restore the files that zpool status -v names from a backup.',
      detail: pool,
    }
    return [...(dataErrors > 0 ? [damaged] : []), ...vdevs.map((vdev) => assessVdev(pool, vdev))]
  }),
)

/** A total that has stood still for so long is history. */
const GROWING_MS = days(7)

const smartErrors = nodeFactRule('smart', (disks, _, { now }) =>
  disks.flatMap((disk): Assessment | [] => {
    const { name, state, pending, uncorrectable, mediaErrors, grewAt } = disk
    const unreadable = Math.max(pending, uncorrectable)
    const isGrowing = grewAt !== undefined && isWithin(grewAt, GROWING_MS, now)
    if (state !== 'ok' || (unreadable === 0 && !isGrowing && mediaErrors === 0)) return []
    const isUrgent = unreadable > 0 || isGrowing
    const what =
      unreadable > 0
        ? count(unreadable, 'unreadable sector')
        : isGrowing
          ? 'a growing number of errors'
          : count(mediaErrors, 'past media error')
    return {
      says: `has a disk with ${what} (${name})`,
      severity: isUrgent ? 'warn' : 'info',
      evidence: [
        { label: 'SMART', value: 'passed' },
        ...(disk.serial ? [{ label: 'Serial number', value: disk.serial }] : []),
        ...counted({
          'Pending sectors': pending,
          'Uncorrectable sectors': uncorrectable,
          'Reallocated sectors': disk.reallocated,
          'Failed reads': disk.readErrors,
          'Media errors': mediaErrors,
        }),
      ],
      nextStep: isUrgent
        ? 'Check that its data is backed up, and plan to replace the disk.'
        : 'Check that its data is backed up. Jarvis warns if the number grows.',
      detail: name,
    }
  }),
)

const scrub: Reasoned = ({ detail }) => {
  const [pool = '', disk] = detail.split('/')
  return {
    why: 'Somebody has to find the cause: a cable, the memory or the disk. Clearing the counters only hides it.',
    commands: [
      ['See the errors and the damaged files', sh`zpool status -v ${pool}`],
      ['Check all data', sh`zpool scrub ${pool}`],
      ...(disk ? [['Replace the disk', sh`zpool replace ${pool} ${disk} NEW_DISK`] as const] : []),
      ['Reset the counters once the cause is gone', sh`zpool clear ${pool}`],
    ],
    tab: 'node/zfs',
  }
}

export const diskCounterProblems = subject({
  'pool.errors': failure('ZFS errors', poolErrors, FACT, { manual: scrub }),
  'disk.counters': advice('SMART errors', smartErrors, FACT, { manual: replaceDisk }),
})
