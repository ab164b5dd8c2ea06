/** Describes how an action ended, and claims no more than was observed. */
import { AppError } from '../base/errors.ts'
import { reasonIn } from '../base/failures/reasons.ts'
import { clean } from '../base/log.ts'
import type { WriteOutcome } from '../cluster/proxmox/types.ts'
import type { Action, ActionState } from './action-store.ts'
import type { ActionTool, ReadBack } from './define-tool.ts'

export type ActionEnding = {
  state: Exclude<ActionState, 'running'>
  text: string
  isInDoubt?: boolean
  hasNotBegun?: boolean
  /** The error of a failure is one that Jarvis knows, such as a storage that is offline. */
  hasKnownCause?: boolean
  error?: AppError | undefined
}

type Observed = {
  tool: ActionTool
  action: Action
  outcome: WriteOutcome
  /** Undefined if the target could not be found again. */
  back: ReadBack | undefined
  stop: AbortSignal
  /** The server has restarted, and no task tells how the action ended. */
  isUnwitnessed: boolean
}

/** The outcome of an action whose end nobody has seen. */
export const INTERRUPTED: WriteOutcome = {
  result: 'failed',
  unknown: true,
  text: 'The server stopped before the action ended.',
}

export const describeEnding = (observed: Observed): ActionEnding => {
  const { tool, action, back, stop, isUnwitnessed } = observed
  const isUnproved = isUnwitnessed && observed.outcome.result !== 'failed' && !back?.asExpected
  const outcome = isUnproved ? INTERRUPTED : observed.outcome
  const what = `${tool.words.noun} of ${action.label}`
  const state = back?.text ?? ''
  if (outcome.result === 'failed')
    return describeFailure({ what, next: tool.words.afterFailure, back, stop }, outcome)
  const warnings = outcome.result === 'warnings' ? ` Warnings: ${clean(outcome.text)}.` : ''
  if (back?.asExpected)
    return {
      state: outcome.result === 'ok' ? 'done' : 'warnings',
      text: `${back.job ? '' : `${tool.words.noun} done: `}${state}${warnings}`,
    }
  // The task succeeded but the target is not in the expected state: report both.
  const doubt = back
    ? `The task succeeded, but: ${state}`
    : 'The state of the target could not be read.'
  return { state: 'warnings', text: `${what}: ${doubt}${warnings}`, isInDoubt: back !== undefined }
}

/** A proof that holds after a failure is not the work of the action, and would read as its success. */
const failureText = (what: string, reason: string, back: ReadBack | undefined): string =>
  `${what} failed: ${reason} ${back?.asExpected === false ? back.text : ''}`.trim()

type FailureContext = Pick<Observed, 'back' | 'stop'> & { what: string; next: string | undefined }

const describeFailure = (
  { what, next = 'See the task log.', back, stop }: FailureContext,
  { text: reason, unknown, isCancelled }: Extract<WriteOutcome, { result: 'failed' }>,
): ActionEnding => {
  const sentence = clean(reason).replace(/\.?$/, '.')
  const state = back?.text ?? ''
  if (unknown) {
    const text = `${what}: outcome unknown. ${sentence} ${state}`.trim()
    return {
      state: 'unknown',
      text,
      error: failedError(text, 'Check the target before you try again.'),
    }
  }
  if (stop.aborted) {
    const text = `${what}: cancelled by STOP. ${state}`.trim()
    return { state: 'stopped', text, error: haltedError(stop, text) }
  }
  if (isCancelled) {
    const text = `${what} was cancelled: ${sentence}`
    return { state: 'stopped', text, error: failedError(text, next) }
  }
  const text = failureText(what, sentence, back)
  return { state: 'failed', text, hasKnownCause: isKnown(reason), error: failedError(text, next) }
}

/** The ending of an action that Proxmox refused to start, or whose response was lost. */
export const describeFailedStart = (
  tool: ActionTool,
  action: Action,
  why: AppError,
  back: ReadBack,
): ActionEnding => {
  const what = `${tool.words.noun} of ${action.label}`
  // Proxmox may have run a request that was sent but not answered (lib/cluster/proxmox/request.ts).
  if (why.details?.sent === 'yes') {
    const text = `${what}: outcome unknown. ${why.message} ${back.text}`
    return { state: 'unknown', text, error: failedError(text, why.next) }
  }
  const text = failureText(what, why.message, back)
  // A 401 from Proxmox concerns the API token of Jarvis, not the caller.
  const kind = why.kind === 'unauthorized' || why.kind === 'invalid' ? 'failed' : why.kind
  const { rule: _, ...details } = why.details ?? {}
  const next = why.next && { next: why.next }
  const error = new AppError(kind, text, { ...next, details })
  return { state: 'failed', text, hasNotBegun: true, hasKnownCause: isKnown(why.message), error }
}

export const isKnown = (error: string): boolean => reasonIn([error]).code !== 'unknown'

const failedError = (text: string, next: string | undefined) =>
  new AppError('failed', text, next ? { next } : {})

const haltedError = ({ reason }: AbortSignal, text: string) =>
  new AppError('halted', text, {
    ...(reason instanceof AppError && reason.next && { next: reason.next }),
    details: { rule: 'stop' },
  })
