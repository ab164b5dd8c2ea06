/** Finds the updates on probation before which a failed service or guest has worked. Pure. */
import { keyOf } from '../../../base/keys.ts'
import type { Change } from '../../../cluster/changes/types.ts'
import type { RecentUpdate } from '../../../cluster/state/past.ts'
import { groupFailingChecks } from '../evidence/groups.ts'
import { meaningOf } from '../reasons.ts'
import { listDiagnoses, type Outage, type Suspect } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { findPassedAt } from './onset.ts'
import { dropReverted } from './reverted.ts'
import type { FailingProblem } from './types.ts'

const OF_THE_GUEST = ['guest.crashed', 'guest.crash-loop', 'guest.panicked']

const isAfter = (update: RecentUpdate, problem: FailingProblem, scene: OutageScene): boolean => {
  const { checks, services } = update.worked
  if (problem.kind === 'check.down')
    return groupFailingChecks(scene).some(
      ({ id, states }) =>
        id === problem.id && states.some(({ check }) => checks.includes(check.name)),
    )
  if (problem.object !== keyOf('guest', update.vmid)) return false
  return (
    OF_THE_GUEST.includes(problem.kind) ||
    services.includes(listDiagnoses(problem)[0]?.service?.name ?? '')
  )
}

/** Only such a failure counts against the probation of an update. A check may also fail for a reason outside its guest. */
export const isSeenBroken = (outage: Outage | undefined): boolean => {
  const { checks = [], diagnoses = [] } = outage ?? {}
  const isExamined = checks.length > 0 && diagnoses.length > 0
  return !isExamined || diagnoses.some(({ reason }) => meaningOf(reason).isBroken)
}

/** Beside another cause, a message that names the update would suggest a connection. */
const hasOtherCause = ({ outage, partOf, keepsWords }: FailingProblem): boolean => {
  if (outage?.hasDiskFault || partOf || keepsWords) return true
  if (isSeenBroken(outage)) return false
  const { cause, needBackAt } = outage?.diagnoses[0] ?? {}
  return Boolean(needBackAt || outage?.isStarved) || (cause !== 'unknown' && cause !== 'starting')
}

/** Lists the versions that an update has installed, and all that have followed. The newest comes first. */
const listSteps = ({ vmid, at }: RecentUpdate, { changes }: OutageScene): Change[] =>
  (changes?.of(keyOf('guest', vmid)) ?? []).filter(
    ({ kind, latest }) => (kind === 'image' || kind === 'packages') && latest >= at,
  )

const hasWorkedSince = (
  update: RecentUpdate,
  problem: FailingProblem,
  scene: OutageScene,
): boolean => findPassedAt(problem, scene) > (listSteps(update, scene)[0]?.latest ?? update.at)

/** Until the old versions have worked again, the data that the new ones have written may still be at fault. */
const isTakenBack = (
  update: RecentUpdate,
  problem: FailingProblem,
  scene: OutageScene,
): boolean => {
  if (update.revertedAt) return findPassedAt(problem, scene) > update.revertedAt
  const steps = listSteps(update, scene)
  const isBack = steps.length > 0 && dropReverted(steps).length === 0
  return isBack && hasWorkedSince(update, problem, scene)
}

export const listUpdatesBefore = (problem: FailingProblem, scene: OutageScene): RecentUpdate[] =>
  (scene.recentUpdates ?? []).filter(
    (one) => isAfter(one, problem, scene) && !isTakenBack(one, problem, scene),
  )

const toSuspect = (update: RecentUpdate, problem: FailingProblem, scene: OutageScene): Suspect => ({
  machine: keyOf('guest', update.vmid),
  changes: [],
  kind: 'update',
  update,
  evidence: update.hasWorked || hasWorkedSince(update, problem, scene) ? 'nearby' : 'first-start',
  at: update.at,
  subject: update.what,
  canRevert: Boolean(update.snapshot || update.backup || update.oldImages),
})

export const listUpdateSuspects = (problem: FailingProblem, scene: OutageScene): Suspect[] =>
  hasOtherCause(problem)
    ? []
    : listUpdatesBefore(problem, scene).map((one) => toSuspect(one, problem, scene))
