import { visibleTo } from '../../lib/base/hidden-commands.ts'
import { actionWords } from '../../views/components/action-labels.ts'
import type { TierName } from '../../views/components/badge.ts'
import type { AwaitedApproval } from '../../views/incidents/remedy.ts'
import type { AppContext } from '../context.ts'
import { callerIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'

/** Only the request of the repair: another one for the same object must not look like the fix. */
export const awaitedApproval = (
  c: Ctx,
  { runbooks, safety }: Pick<AppContext, 'runbooks' | 'safety'>,
  incident: number,
): AwaitedApproval | undefined => {
  const status = runbooks.statusOf(incident)
  const approval = status?.is === 'approval' ? safety.approvals.current(status.approval) : undefined
  if (approval?.state !== 'open') return undefined
  const action = actionWords(visibleTo(callerIn(c), approval))
  return { id: approval.id, tier: approval.tier as TierName, action }
}
