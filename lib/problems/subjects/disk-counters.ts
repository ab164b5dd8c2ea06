/** Errors that pools and disks count while they call themselves healthy. */
import { days, isWithin } from '../../base/clock.ts'
import { count } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { SmartDisk } from '../../cluster/probes/commands/smart.ts'
import type { VdevErrors } from '../../proxmox/health.ts'
import { advice, FACT, failure, ONE_OFF, subject } from '../define.ts'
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

const smartEvidence = (disk: SmartDisk): Evidence[] => [
  { label: 'SMART', value: 'passed' },
  ...(disk.serial ? [{ label: 'Serial number', value: disk.serial }] : []),
  ...counted({
    'Pending sectors': disk.pending,
    'Uncorrectable sectors': disk.uncorrectable,
    'Reallocated sectors': disk.reallocated,
    'Failed reads': disk.readErrors,
    'Media errors': disk.mediaErrors,
  }),
]

const unreadableOf = (disk: SmartDisk): number => Math.max(disk.pending, disk.uncorrectable)

const worstErrorsOf = (disk: SmartDisk): string | undefined => {
  if (unreadableOf(disk) > 0) return count(unreadableOf(disk), 'unreadable sector')
  if (disk.readErrors > 0) return count(disk.readErrors, 'failed read')
  if (disk.mediaErrors > 0) return count(disk.mediaErrors, 'media error')
  return disk.reallocated > 0 ? count(disk.reallocated, 'reallocated sector') : undefined
}

const PLAN_REPLACEMENT = 'Check that its data is backed up, and plan to replace the disk.'

const smartErrors = nodeFactRule('smart', (disks) =>
  disks.flatMap((disk): Assessment | [] => {
    const errors = worstErrorsOf(disk)
    if (disk.state !== 'ok' || !errors) return []
    return {
      says: `has a disk with ${errors} (${disk.name})`,
      evidence: smartEvidence(disk),
      nextStep:
        unreadableOf(disk) > 0
          ? PLAN_REPLACEMENT
          : 'Check that its data is backed up, then acknowledge this. Jarvis warns again if the errors grow.',
      detail: disk.name,
    }
  }),
)

/** A total that has stood still for so long is history. */
const GROWING_MS = days(7)

const smartGrowth = nodeFactRule('smart', (disks, _, { now }) =>
  disks.flatMap((disk): Assessment | [] => {
    const { name, state, grewAt } = disk
    if (state !== 'ok' || grewAt === undefined || !isWithin(grewAt, GROWING_MS, now)) return []
    return {
      says: `has a disk with a growing number of errors (${name})`,
      evidence: smartEvidence(disk),
      nextStep: PLAN_REPLACEMENT,
      // Each day with new errors is a new incident, so that an acknowledgement hides no later ones.
      detail: `${name}/${Math.floor(grewAt / days(1))}`,
    }
  }),
)

const replaceGrowing: Reasoned = (target) =>
  replaceDisk({ ...target, detail: target.detail.replace(/\/.*/, '') })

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
  'disk.counters-grew': failure('SMART errors grew', smartGrowth, ONE_OFF, {
    manual: replaceGrowing,
  }),
  'disk.counters': advice('SMART errors', smartErrors, FACT, { manual: replaceDisk }),
})
