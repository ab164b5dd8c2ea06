/** Finds the updates on probation before which a failed service or guest has worked. Pure. */
import { keyOf } from '../../base/keys.ts'
import type { RecentUpdate } from '../../cluster/state/past.ts'
import { groupFailingChecks } from '../evidence/groups.ts'
import { meaningOf } from '../reasons.ts'
import { listDiagnoses, type Suspect } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import type { Failure } from './types.ts'

const OF_THE_GUEST = ['guest.crashed', 'guest.crash-loop', 'guest.panicked']

const isAfter = (update: RecentUpdate, problem: Failure, scene: OutageScene): boolean => {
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

/** An update is a suspect only for what is seen to fail inside its guest, and has no other cause. */
const isEvidenceAgainstUpdate = ({ outage, partOf, keepsWords }: Failure): boolean => {
  const { checks = [], diagnoses = [], hasDiskFault } = outage ?? {}
  if (hasDiskFault || partOf || keepsWords) return false
  const isExamined = checks.length > 0 && diagnoses.length > 0
  return !isExamined || diagnoses.some(({ reason }) => meaningOf(reason).isBroken)
}

export const listUpdatesBefore = (problem: Failure, scene: OutageScene): RecentUpdate[] =>
  (scene.recentUpdates ?? []).filter((one) => isAfter(one, problem, scene))

const toSuspect = (update: RecentUpdate): Suspect => ({
  machine: keyOf('guest', update.vmid),
  changes: [],
  kind: 'update',
  update,
  evidence: 'nearby',
  at: update.at,
  subject: update.what,
  canRevert: Boolean(update.snapshot || update.backup || update.oldImages),
})

export const listUpdateSuspects = (problem: Failure, scene: OutageScene): Suspect[] =>
  isEvidenceAgainstUpdate(problem) ? listUpdatesBefore(problem, scene).map(toSuspect) : []
