/**
 * The scenarios by name: what each changes in the simulated cluster, its targets, and how it ends.
 * Those that only make calls fail are checked by the code that handles the calls; see
 * `switches.ts`.
 */
import { AppError } from '../../lib/base/errors.ts'
import { ailmentFaults } from './ailment-faults.ts'
import { backupHangs } from './backup-hangs.ts'
import { changeFaults } from './change-faults.ts'
import { deviceFaults } from './device-faults.ts'
import { guestFaults } from './guest-faults.ts'
import { insideFaults } from './inside-faults.ts'
import { nodeFaults } from './node-faults.ts'
import { poolFault } from './pool-fault.ts'
import { type FaultOptions, type FaultSwitch, type Finders, findersOf, nothing } from './targets.ts'

export const faults = (options: FaultOptions): Record<string, FaultSwitch> => {
  const finders = findersOf(options.world)
  return {
    ...nodeFaults(options, finders),
    ...deviceFaults(options, finders),
    ...guestFaults(options, finders),
    ...insideFaults(options, finders),
    ...changeFaults(options, finders),
    ...storageFaults(options, finders),
    ...callFaults(options, finders),
    ...ailmentFaults(finders),
    'pool-ails': poolFault(options, finders),
    'backup-hangs': backupHangs(options, finders),
  }
}

const storageFaults = (
  { world }: FaultOptions,
  { storage }: Finders,
): Record<string, FaultSwitch> => ({
  'storage-full': {
    title: 'A storage has no space left; snapshots and backups on it fail.',
    targets: () => [
      'cluster-backup',
      ...world.storages.map((s) => s.name).filter((n) => n !== 'cluster-backup'),
    ],
    check: storage,
    on: (target) => {
      storage(target).full = true
    },
    off: (target) => {
      storage(target).full = false
    },
  },
  'storage-unplugged': {
    title: 'The disk of a storage is unplugged. The list of the cluster shows it for minutes.',
    targets: () => world.storages.filter((s) => s.options.is_mountpoint).map((s) => s.name),
    check: (target) => {
      if (!storage(target).options.is_mountpoint)
        throw new AppError('invalid', `${target} has no disk of its own.`)
    },
    on: (target) => {
      storage(target).unpluggedAt = world.now()
    },
    off: (target) => {
      delete storage(target).unpluggedAt
    },
  },
})

const callFaults = (
  { tokens }: FaultOptions,
  { node, vmids, preferred }: Finders,
): Record<string, FaultSwitch> => ({
  'token-revoked': {
    title: 'API tokens are no longer valid: 401, three seconds late.',
    targets: () => ['all', ...tokens()],
    ...nothing,
  },
  'task-fails': {
    title: 'Tasks are accepted and then fail.',
    targets: () => ['all', 'vzstart', 'qmstart', 'vzsnapshot', 'qmsnapshot', ...vmids()],
    ...nothing,
  },
  'slow-node': {
    title: 'A node takes four seconds longer for every answer.',
    targets: () => preferred('agent'),
    check: node,
    ...nothing,
  },
  'api-flaps': {
    title: 'One call in four fails or is cut off; a write may have been done.',
    targets: () => [],
    ...nothing,
  },
})
