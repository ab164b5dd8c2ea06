/** When the snapshot and the old images of a probation may go without a click. */

import { RESERVE } from '../../steps/room.ts'
import type { JobSite } from '../../steps/types.ts'
import type { UpdateServices } from '../services.ts'
import { listWitnesses } from '../witnesses.ts'
import { deriveState } from './state.ts'
import { endOf, keepsOldImages, type Probation } from './store.ts'

/** A check that has not run since the start of Jarvis proves nothing, and neither do paused ones. */
export const isSeenToWork = (site: JobSite, { vmid, worked, isHeld }: Probation): boolean => {
  const same = site.allChecks().filter(({ check }) => worked.checks.includes(check.name))
  const hasLostSome = same.length < worked.checks.length
  // Its owner may have replaced its checks by others.
  const checks = hasLostSome && same.length === 0 ? listWitnesses(site, vmid) : same
  if (hasLostSome && (isHeld || checks.length === 0)) return false
  const isPassing = checks.every(({ last, isFlapping }) => last?.code === 'ok' && !isFlapping)
  return isPassing && site.cluster.guest(vmid)?.condition === 'running'
}

export const fullStorageOf = (site: JobSite, { vmid, storages }: Probation): string | undefined => {
  const { node = '' } = site.cluster.guest(vmid) ?? {}
  return site.cluster
    .snapshot()
    .storages.find(
      ({ storage, nodes, use }) =>
        storages.includes(storage) &&
        nodes.includes(node) &&
        use !== undefined &&
        use.total - use.used < RESERVE * use.total,
    )?.storage
}

/** `in-the-way`: its rollback has not helped, and ZFS rolls back to an older snapshot only without it. */
export type ProbationEnding = 'passed' | 'no-room' | 'in-the-way'

export const endingOf = (
  { probations, clock, isSuspected }: UpdateServices,
  site: JobSite,
  probation: Probation,
): ProbationEnding | undefined => {
  if (probation.isRolledBack) {
    const older = probations.of(site.id, probation.vmid).filter(({ job }) => job < probation.job)
    return older.some((one) => one.snapshot && isSuspected(one)) ? 'in-the-way' : undefined
  }
  // One that is over still has its snapshot, which goes on the same terms.
  const state = deriveState({ ...probation, isOver: false }, isSuspected(probation))
  if (state !== 'watched' || !isSeenToWork(site, probation)) return undefined
  if (clock.now() >= endOf(probation)) return 'passed'
  return fullStorageOf(site, probation) ? 'no-room' : undefined
}

export const mayDelete = (probation: Probation, ending: ProbationEnding | undefined): boolean =>
  probation.snapshot !== undefined && ending !== undefined && !probation.isKept

export const mayRemoveImages = (
  probation: Probation,
  ending: ProbationEnding | undefined,
): boolean => keepsOldImages(probation) && (ending === 'passed' || probation.isOver === true)
