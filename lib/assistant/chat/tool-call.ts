/** Runs a tool call of a conversation, and stores its result before anybody sees it. */
import { clean } from '../../base/log.ts'
import { withOutput } from '../../tools/outputs.ts'
import { nearestTool, toolNamed } from '../../tools/registry.ts'
import type { ExecutorResult, ToolExecutor, ToolRequest } from '../../tools/types.ts'
import { callForChat } from './in-telegram.ts'
import { isSameCall, MAX_REPEATS } from './last-round.ts'
import type { ChatStep, ChatStore, Turn } from './store.ts'
import { wordsIn } from './text.ts'
import { SERVER_CLOSING, type TurnEvent } from './turn-events.ts'

const MAX_CALLS = 8
/** How long a turn waits for an action before it pauses. `action.finished` continues it. */
const MAX_WAIT_MS = 60_000
const MAX_RESULT = 12_000

export type ChatCallOptions = {
  store: ChatStore
  executor: Pick<ToolExecutor, 'call' | 'dryRun' | 'action'>
  /** A model has chosen the calls, and not the rules. */
  isOfModel?: boolean | undefined
  /** Only for the calls of a model. */
  asksForNoChange?: ((message: string) => boolean) | undefined
  /** Sends an event to the page, before it is stored. */
  show(turn: Turn, event: TurnEvent): void
}

const DOUBT = 'the message does not clearly ask for a reboot of the whole guest'

/**
 * A model may take "restart Home Assistant" for a reboot of its guest, which would interrupt all else in there.
 * Returns why a call needs an approval, unless the message has the VMID, or "reboot" before the guest's name.
 */
const doubtReboot = async (
  executor: Pick<ToolExecutor, 'dryRun'>,
  request: ToolRequest,
  message: string,
): Promise<string | undefined> => {
  if (request.tool !== 'guest_reboot' && request.tool !== 'run_command') return undefined
  const planned = await executor.dryRun(request).catch(() => undefined)
  if (!planned) return 'Jarvis could not tell what this call would do'
  const words = ` ${message
    .toLowerCase()
    .match(/[\w-]+(?:\.[\w-]+)*/g)
    ?.join(' ')} `
  const says = (phrase: string | undefined): boolean => words.includes(` ${phrase} `)
  if (request.tool === 'run_command') {
    const { line = '' } = planned.verdict
    const isReboot = /\b(?:qm|pct|pvesh)\b.*\breboot\b/.test(line)
    return isReboot && !line.match(/\b\d{3,}\b/g)?.every(says) ? DOUBT : undefined
  }
  const [, vmid, name] = /\b(\d{3,}) (\S+)/.exec(planned.label.toLowerCase()) ?? []
  return vmid && (says(vmid) || says(`reboot ${name}`)) ? undefined : DOUBT
}

/** Runs one call, or stores why it was not run. Returns true if the turn must wait. */
export const runCall = async (
  options: ChatCallOptions,
  turn: Turn,
  call: ChatStep,
  stopped: AbortSignal,
): Promise<boolean> => {
  const { store, executor } = options
  const close = (state: ChatStep['state'], text: string, more: Partial<ChatStep> = {}) => {
    store.step(call.id, { state, text: text.slice(0, MAX_RESULT), ...more })
    options.show(turn, { type: 'step' })
    return state === 'waiting'
  }
  const steps = store.steps(turn.id)
  const refusal = whyNot(steps, call)
  if (refusal) return close('refused', refusal)
  store.step(call.id, { state: 'running' })
  options.show(turn, { type: 'step' })
  const reason = steps.filter((s) => s.round === call.round && s.kind === 'say').at(-1)?.text
  const request: ToolRequest = {
    tool: call.tool!,
    args: JSON.parse(call.args || '{}'),
    caller: turn.caller,
    context: `conversation/${turn.conversation}`,
    reason,
    waitMs: MAX_WAIT_MS,
  }
  if (isUnasked(options, turn, request) && !(await onlyReads(options, request)))
    return close('refused', UNASKED)
  if (options.isOfModel)
    request.doubt = await doubtReboot(executor, request, wordsIn(turn.question))
  if (store.isResent(call)) request.doubt = 'the same order was given less than an hour ago'
  const result = stopped.aborted
    ? undefined
    : await unlessStopped(callForChat(executor, request), stopped)
  // After a restart, the running action is found again.
  if (!result && stopped.reason === SERVER_CLOSING) return true
  if (!result) return close('failed', 'You stopped me. Actions that had already started continue.')
  const { id: action, took, approval } = result
  if (approval) return close('waiting', resultText(result), { approval: approval.id, took })
  if (result.state === 'running') return close('waiting', resultText(result), { action, took })
  const state = result.state === 'warnings' ? 'done' : result.state
  // The text of a reading quotes its output, but that of an action does not.
  const ran = action !== undefined && result.data ? executor.action(action, request) : undefined
  return close(state as ChatStep['state'], withOutput(resultText(result), ran ?? {}), {
    action,
    took,
  })
}

const UNASKED =
  'Not run: the message asks for no change. Answer in words; the person can give the order in a new message.'

/** A small model takes "don't restart adguard" for an order. It may remember it, and ask to read a file. */
const isUnasked = (
  { asksForNoChange }: ChatCallOptions,
  turn: Turn,
  { tool }: ToolRequest,
): boolean =>
  toolNamed(tool)?.kind !== 'read' &&
  tool !== 'remember' &&
  tool !== 'guest_file_read' &&
  asksForNoChange?.(wordsIn(turn.question)) === true

/** A command such as `df -h`. */
const onlyReads = async ({ executor }: ChatCallOptions, request: ToolRequest): Promise<boolean> =>
  (await executor.dryRun(request).catch(() => undefined))?.verdict.tier === 'GREEN'

/** The result of the work, or undefined once the signal is aborted. */
const unlessStopped = async <T>(work: Promise<T>, signal: AbortSignal): Promise<T | undefined> => {
  let unsubscribe = () => {}
  const aborted = new Promise<undefined>((done) => {
    const onAbort = () => done(undefined)
    if (signal.aborted) onAbort()
    signal.addEventListener('abort', onAbort, { once: true })
    unsubscribe = () => signal.removeEventListener('abort', onAbort)
  })
  try {
    return await Promise.race([work, aborted])
  } finally {
    unsubscribe()
  }
}

/** Why a call is not run, for the model. Undefined if it can run. */
const whyNot = (steps: ChatStep[], call: ChatStep): string | undefined => {
  const { tool = '', args = '' } = call
  const calls = steps.filter((s) => s.kind === 'call')
  const inRound = calls.filter((s) => s.round === call.round)
  if (inRound.indexOf(inRound.find((s) => s.id === call.id)!) >= MAX_CALLS)
    return `Not run: at most ${MAX_CALLS} tools per answer. Call the most important ones first.`
  if (!toolNamed(tool)) {
    const similar = nearestTool(tool)
    return `Unknown tool ${JSON.stringify(clean(tool).slice(0, 60))}.${similar ? ` Did you mean ${similar}?` : ''}`
  }
  if (!isObject(args)) return 'Not run: the arguments are not a JSON object. Call the tool again.'
  const same = calls.filter((s) => s.id < call.id && isSameCall(s, call))
  if (same.length >= MAX_REPEATS) return 'Not run: the same call was made twice already.'
  const open = calls.find((s) => s.id !== call.id && s.state === 'waiting')
  if (open && toolNamed(tool)?.kind !== 'read')
    return `Not run: ${open.tool} must finish first. Make one change at a time.`
  return undefined
}

const isObject = (raw: string): boolean => {
  try {
    const value: unknown = JSON.parse(raw || '{}')
    return typeof value === 'object' && value !== null && !Array.isArray(value)
  } catch {
    return false
  }
}

/**
 * The result for the model. It begins with the state, so that a failure cannot be read as a
 * success.
 */
const resultText = ({ state, text, error }: ExecutorResult): string => {
  const errors = error?.kind === 'invalid' ? argumentErrors(error.details) : ''
  // Models already have the description of the tool, so omit the hint to fetch it.
  const isForScripts = errors !== '' && error?.code === 'wrong-arguments'
  const next = error?.next && !isForScripts ? `\nNext step: ${error.next}` : ''
  return `[${state}] ${text}${errors}${next}`
}

const argumentErrors = (details: Record<string, unknown> = {}): string =>
  Object.entries(details)
    .filter(([name]) => name !== 'rule')
    .map(([name, why]) => `\n${name}: ${why}`)
    .join('')
