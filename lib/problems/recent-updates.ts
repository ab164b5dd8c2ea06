/** Names an update on probation in the failures of what worked before it. Pure. */
import { dateTime } from '../base/format.ts'
import { keyOf } from '../base/keys.ts'
import type { RecentUpdate } from '../cluster/state/past.ts'
import { groupFailingChecks } from '../outages/evidence/groups.ts'
import { meaningOf } from '../outages/reasons.ts'
import { listDiagnoses } from '../outages/record.ts'
import { failedServiceOf } from './failed-service.ts'
import type { Problem } from './problems.ts'
import type { ProblemKind } from './registry.ts'
import type { Step } from './repair.ts'
import type { Scene } from './types.ts'
import { essentialLine, pageLine } from './words.ts'

const OF_THE_GUEST: readonly ProblemKind[] = ['guest.crashed', 'guest.crash-loop', 'guest.panicked']

const isAfter = (update: RecentUpdate, problem: Problem, scene: Scene): boolean => {
  const { checks, services } = update.worked
  if (problem.kind === 'check.down')
    return groupFailingChecks(scene).some(
      ({ id, states }) =>
        id === problem.id && states.some(({ check }) => checks.includes(check.name)),
    )
  if (problem.object !== keyOf('guest', update.vmid)) return false
  return (
    OF_THE_GUEST.includes(problem.kind) || services.includes(failedServiceOf(problem)?.name ?? '')
  )
}

/** An update is a suspect only for what is seen to fail inside its guest, and has no other cause. */
const isEvidenceAgainstUpdate = ({ outage, partOf, keepsWords }: Problem): boolean => {
  const { checks = [], diagnoses = [], hasDiskFault } = outage ?? {}
  if (hasDiskFault || partOf || keepsWords) return false
  const isExamined = checks.length > 0 && diagnoses.length > 0
  return !isExamined || diagnoses.some(({ reason }) => meaningOf(reason).isBroken)
}

const describe = (
  { label, what, at, snapshot, backup, oldImages }: RecentUpdate,
  timeZone = 'UTC',
) => {
  const gone = snapshot || backup || oldImages ? '' : '. It can no longer be rolled back'
  return `The guest ${label} got an update of ${what} on ${dateTime(at, timeZone).slice(0, -3)}${gone}`
}

export const rollbackOf = ({
  vmid,
  snapshot,
  backup,
}: Pick<RecentUpdate, 'vmid' | 'snapshot' | 'backup'>): Step =>
  snapshot
    ? { tool: 'guest_rollback', args: { vmid, snapshot, backUp: true } }
    : { tool: 'guest_restore_over', args: { vmid, backup } }

export const revertOf = ({ vmid, job }: RecentUpdate): Step => ({
  tool: 'guest_update_revert',
  args: { vmid, job },
})

const MOST_NAMED = 3

export const withRecentUpdate = (problem: Problem, scene: Scene): Problem => {
  const updates = (scene.recentUpdates ?? []).filter((one) => isAfter(one, problem, scene))
  if (updates.length === 0) return problem
  const isSuspect = isEvidenceAgainstUpdate(problem)
  // Beside another cause, a message that names the update would suggest a connection.
  const { cause, needBackAt } = listDiagnoses(problem)[0] ?? {}
  const isRelevant = !needBackAt && (isSuspect || cause === 'starting')
  const toLine = isRelevant ? essentialLine : pageLine
  const named = updates
    .slice(0, MOST_NAMED)
    .map((one) => toLine('Recent update', describe(one, scene.timeZone)))
  return {
    ...problem,
    evidence: [...problem.evidence, ...named],
    suspectUpdates: isSuspect ? updates : [],
  }
}
