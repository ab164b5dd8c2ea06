/** Finds out how a tool call ended that waited for an approval or an action. */

import { clean } from '../../base/log.ts'
import { disarmed } from '../../base/sanitize.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { readNewError } from '../../jobs/trials/new-error.ts'
import type { Approval } from '../../safety/approvals.ts'
import type { Safety } from '../../safety/safety.ts'
import type { Action } from '../../tools/action-store.ts'
import { withOutput } from '../../tools/outputs.ts'
import { describeScript } from '../../tools/trials/script-result.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import { chatNameOf } from './questions.ts'
import type { ChatStep, Turn } from './store.ts'

type Options = {
  jobs?: Pick<Jobs, 'find' | 'saved'> | undefined
  executor: Pick<ToolExecutor, 'action' | 'since'>
  safety: { approvals: Pick<Safety['approvals'], 'current' | 'markReported'> }
}

export type ChatStepOutcome = Pick<ChatStep, 'state' | 'text'> & Partial<Pick<ChatStep, 'action'>>

/** Undefined if the call is still waiting. The outcome can taint the conversation that reads it. */
export const outcomeOf = (
  { tool, approval, action, text }: ChatStep,
  { caller, conversation, model }: Turn,
  { executor, jobs, safety: { approvals } }: Options,
): ChatStepOutcome | undefined => {
  const reader = { caller, context: `conversation/${conversation}` }
  const readEnd = (id: number): ChatStepOutcome | undefined => {
    const found = executor.action(id, reader)
    const outcome = endOf(found)
    if (!outcome || !jobs || found?.job === undefined || model === 'rules') return outcome
    return withEndOfChange(outcome, found.job, jobs, tool === 'guest_script')
  }
  if (approval === undefined) return action === undefined ? UNKNOWN_OUTCOME : readEnd(action)
  const decision = approvals.current(approval)
  if (!decision) return UNKNOWN_OUTCOME
  if (decision.state === 'open' || decision.state === 'approved') return undefined
  const ended = decision.action === undefined ? refusalOf(decision) : readEnd(decision.action)
  if (ended) approvals.markReported(decision.id)
  return ended && { ...ended, text: ended.text || text }
}

const UNKNOWN_OUTCOME: ChatStepOutcome = {
  state: 'failed',
  text: '[unknown] The outcome is unknown.',
}

const endOf = (action: Action | undefined): ChatStepOutcome | undefined => {
  if (!action) return UNKNOWN_OUTCOME
  if (action.state === 'running') return undefined
  const good = action.state === 'done' || action.state === 'warnings'
  const by = action.approval === undefined ? '' : ` (approved by ${clean(action.who)})`
  return {
    state: good ? 'done' : 'failed',
    text: withOutput(`[${action.state}] ${action.text ?? ''}${by}`, action),
    action: action.id,
  }
}

/**
 * The action of an edit or a script only starts its job, and a model must know whether it has helped. Undefined while that job runs.
 * `isOwnScript`: an admin has approved the script for this conversation, so its output needs no consent to files.
 */
const withEndOfChange = (
  outcome: ChatStepOutcome,
  id: number,
  jobs: Pick<Jobs, 'find' | 'saved'>,
  isOwnScript: boolean,
): ChatStepOutcome | undefined => {
  const job = jobs.find(id)
  if (job?.kind !== 'change-revert') return outcome
  if (job.state === 'running') return undefined
  const errors = readNewError(jobs, id).map(
    (line) => `With this change, the service logged: ${line}`,
  )
  const script = isOwnScript ? describeScript(jobs, job, true) : []
  const text = disarmed([job.text ?? job.title, ...errors, ...script].join('\n'))
  return {
    ...outcome,
    state: job.state === 'done' ? 'done' : 'failed',
    text: `[${job.state}] ${text}`,
  }
}

const refusalOf = ({ state, endedBy, endedWhy }: Approval): ChatStepOutcome => ({
  state: 'refused',
  text:
    state === 'denied'
      ? `[refused] ${clean(endedBy ?? 'A person')} denied the request. Nothing was changed. Do not request it again.`
      : state === 'expired'
        ? '[refused] The request expired after a day. Nothing was changed.'
        : `[refused] The request was cancelled: ${clean(endedWhy ?? 'it has ended')}. Nothing was changed.`,
})

/** An interrupted call is never repeated automatically. */
const INTERRUPTED = {
  state: 'failed',
  text: '[unknown] The server restarted before or during this call. Check the state of the target first.',
} as const

/**
 * The state of a call that a restart interrupted: waiting if its action was started, otherwise
 * failed.
 */
export const recoverStep = (
  { tool, at }: ChatStep,
  { caller, model }: Turn,
  { executor }: Pick<Options, 'executor'>,
): Partial<ChatStep> => {
  // An order runs in the name of the person who typed it.
  const isOwn = ({ who }: Action) =>
    who === caller.name || (model === 'rules' && chatNameOf(who) === caller.name)
  const action = executor.since(at - 1).find((d) => d.tool === tool && isOwn(d))
  return action ? { state: 'waiting', action: action.id } : INTERRUPTED
}
