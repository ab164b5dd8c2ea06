/** Prepares a turn for pages: tier of each call, pending approvals, tokens. */

import type { LiveTurn } from '../../lib/assistant/chat/chat.ts'
import { targetOf } from '../../lib/assistant/chat/evidence.ts'
import type { ChatStep } from '../../lib/assistant/chat/store.ts'
import { ASK_MODEL, extrasOf, wordsIn } from '../../lib/assistant/chat/text.ts'
import { riskOf } from '../../lib/safety/risk.ts'
import { tiers } from '../../lib/safety/tiers.ts'
import { roleToApprove } from '../../lib/tools/approvers.ts'
import { toolNamed } from '../../lib/tools/registry.ts'
import { withoutWarning } from '../../lib/tools/text-table.ts'
import type { CallView, SaidView, TurnView } from '../../views/components/chat-turn.ts'
import type { AppContext } from '../context.ts'
import { type ApprovalContext, factsOf } from '../safety/approval-facts.ts'

export type ConversationContext = ApprovalContext & Pick<AppContext, 'tools' | 'llm'>

export const turnView = (app: ConversationContext, turn: LiveTurn): TurnView => ({
  id: turn.id,
  conversation: turn.conversation,
  question: turn.question,
  state: turn.state,
  why: turn.why,
  evidence: turn.evidence,
  parts: turn.steps.map((step) =>
    step.kind === 'say' ? saidView(step, turn) : callView(app, step, turn),
  ),
  saying: turn.saying || undefined,
  status: turn.status,
  model: turn.model,
  modelReason: turn.modelReason,
  usd: turn.usd,
  tokens: tokensOf(turn),
  at: turn.startedAt,
  endedAt: turn.endedAt,
})

const saidView = (step: ChatStep, { question }: LiveTurn): SaidView => {
  const extras = extrasOf(step)
  const forModel = extras.mayAskModel && `${ASK_MODEL}: ${wordsIn(question)}`
  return { kind: 'say', text: step.text, ...extras, forModel }
}

const callView = (app: ConversationContext, step: ChatStep, { model }: LiveTurn): CallView => {
  const { safety, tools } = app
  const { tool = '', args = '' } = step
  const approval = step.approval === undefined ? undefined : safety.approvals.current(step.approval)
  const action = step.action === undefined ? undefined : tools.action(step.action)
  const job =
    (step.state === 'done' || action?.state === 'stopped') && action?.job
      ? app.jobs.find(action.job)
      : undefined
  const waits = step.state === 'waiting' && approval?.state === 'open'
  return {
    kind: 'call',
    id: step.id,
    tool,
    title: model === 'rules' ? toolNamed(tool)?.title : undefined,
    target: targetOf(args),
    args,
    // The state is shown in front of the text already.
    result: withoutWarning(step.text).replace(/^\[[\w-]+\] /, ''),
    state: step.state,
    tier: approval?.tier ?? action?.tier ?? tierOf(tool),
    risk: approval && riskOf(approval),
    took: step.took,
    job: job && { id: job.id, title: job.title, state: job.state, text: job.text },
    decision: waits
      ? {
          ...factsOf(app, approval),
          until: approval.expiresAt,
          isForAdmins: roleToApprove(approval) === 'admin',
        }
      : undefined,
  }
}

const tierOf = (tool: string) => (Object.hasOwn(tiers, tool) ? tiers[tool]?.tier : undefined)

/** Tokens of this turn only. Costs of the conversation may include other turns. */
const tokensOf = (turn: LiveTurn): number | undefined => {
  if (turn.endedAt === undefined || turn.model === undefined || turn.model === 'rules')
    return undefined
  return turn.tokens.in + turn.tokens.out || undefined
}
