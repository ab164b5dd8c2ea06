import { sleep } from '../../lib/base/clock.ts'
import { visibleTo } from '../../lib/base/hidden-commands.ts'
import type { Job } from '../../lib/base/job.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { inputOf } from '../../lib/incidents/repairs/plan.ts'
import { riskOf } from '../../lib/safety/risk.ts'
import { roleToApprove } from '../../lib/tools/approvers.ts'
import { actionWords } from '../../views/components/action-labels.ts'
import type { AwaitedApproval } from '../../views/incidents/remedy.ts'
import { PATIENCE_OF_PAGES_MS } from '../cluster/actions.ts'
import type { AppContext } from '../context.ts'

/** Only the request of the repair: another one for the same object must not look like the fix. */
export const awaitedApproval = (
  reader: Requester,
  { runbooks, safety }: Pick<AppContext, 'runbooks' | 'safety'>,
  incident: number,
): AwaitedApproval | undefined => {
  const status = runbooks.statusOf(incident)
  const approval = status?.is === 'approval' ? safety.approvals.current(status.approval) : undefined
  if (approval?.state !== 'open') return undefined
  const action = actionWords(visibleTo(reader, approval))
  const isForAdmins = roleToApprove(approval) === 'admin'
  return { id: approval.id, risk: riskOf(approval), action, isForAdmins }
}

const LOOK_EVERY_MS = 50

/** The approval that a job has just begun to request; undefined if it needs none, fails or takes long. */
export const approvalOf = async (
  { runbooks, jobs, tools, clock }: AppContext,
  job: Job,
  patienceMs = PATIENCE_OF_PAGES_MS,
): Promise<number | undefined> => {
  const { incident, object, steps } = inputOf(job)
  for (let waited = 0; waited < patienceMs; waited += LOOK_EVERY_MS) {
    const status = runbooks.statusOf(incident)
    if (status?.is === 'approval') return status.approval
    const now = jobs.find(job.id)
    // A later step may ask too, and the click is for all of them.
    const last = now?.steps[steps.length - 1]
    const hasBegun = steps.length === 1 && (tools.last(object)?.startedAt ?? 0) >= job.startedAt
    if (now?.state !== 'running' || hasBegun || last?.text || last?.endedAt !== undefined)
      return undefined
    await sleep(clock, LOOK_EVERY_MS)
  }
  return undefined
}
