/**
 * Runs a turn: asks the model, runs its tool calls, returns their results, until there is an
 * answer. Every step is stored before it is shown, so a turn can pause for hours and survive a
 * restart.
 */

import { clean } from '../../base/log.ts'
import { WAS_CUT } from '../llm/answer.ts'
import type { Llm } from '../llm/llm.ts'
import type { LlmRequest, ModelStopReason, ModelToolCall, StreamPart } from '../llm/types.ts'
import { isExcerpt } from './excerpt.ts'
import { isLastRound } from './last-round.ts'
import type { NewCall, Turn } from './store.ts'
import { type ChatCallOptions, runCall } from './tool-call.ts'
import { SERVER_CLOSING, type TurnEnding } from './turn-events.ts'

const MAX_ANSWER = 64 * 1024
const NO_ANSWER =
  'The model kept calling tools and gave no answer. Ask a narrower question, or try a larger model.'

export type TurnOptions = ChatCallOptions & {
  llm: Pick<Llm, 'stream' | 'status'>
  /** The request for the model, fitted to its context window. */
  request(turn: Turn): Promise<Omit<LlmRequest, 'signal'>>
}

/** A model that ends its answer like this was not finished. */
const stopNotes: Partial<Record<ModelStopReason, string>> = {
  length: 'The answer ends here because it reached its length limit. Ask Jarvis to go on.',
  declined: 'The model declined to go on.',
  paused: 'The model paused before the end of its answer. Ask Jarvis to go on.',
  repeated: 'The model kept repeating itself, so Jarvis cut the answer off.',
  unknown: 'The answer ended for an unknown reason, and may be incomplete.',
}
const EXCERPT =
  'Your text was too long: the model saw only its start, its end, errors and rare lines.'
const LAST_ROUND = 'The model kept calling tools, so Jarvis made it answer with what it had.'

/** Says that the answer, its question or its look-ups were cut short. Undefined if it needs no note. */
const noteFor = (
  stop: ModelStopReason | undefined,
  question: string,
  wasLastRound: boolean,
): string | undefined =>
  [stop && stopNotes[stop], wasLastRound && LAST_ROUND, isExcerpt(question) && EXCERPT]
    .filter(Boolean)
    .join(' ') || undefined

/** Continues a turn until it ends or pauses. Errors of models and tools never throw. */
export const runTurn = async (
  options: TurnOptions,
  turn: Turn,
  stopped: AbortSignal,
): Promise<TurnEnding> => {
  const { store } = options
  let isHandedOver = false
  for (;;) {
    const steps = store.steps(turn.id)
    for (const call of steps.filter((s) => s.state === 'pending')) {
      if (stopped.aborted) return halted(stopped)
      const mustWait = await runCall(options, turn, call, stopped)
      if (mustWait) return { state: 'waiting' }
    }
    if (stopped.aborted) return halted(stopped)
    if (store.steps(turn.id).some((s) => s.state === 'waiting')) return { state: 'waiting' }
    const round = (steps.at(-1)?.round ?? 0) + 1
    const isLast = isLastRound(store.steps(turn.id))
    const answer = await askModel(options, turn, stopped, isHandedOver)
    if (stopped.aborted) {
      // Keep what was said, unless the turn starts over after a restart or was deleted.
      if (stopped.reason !== SERVER_CLOSING && store.turn(turn.id))
        store.said(turn, round, answer.text, [])
      return halted(stopped)
    }
    if (answer.isStuck && !isHandedOver && options.llm.status().providers.length > 1) {
      isHandedOver = true
      options.show(turn, { type: 'again' })
      continue
    }
    if (answer.failed) return { state: 'failed', why: answer.failed, isUnanswered: true }
    if (isLast && answer.calls.length > 0) return { state: 'failed', why: NO_ANSWER }
    store.said(turn, round, answer.text, answer.calls)
    if (answer.endsInCall)
      store.step(store.steps(turn.id).at(-1)!.id, { state: 'refused', text: WAS_CUT })
    options.show(turn, { type: 'step', stop: answer.stop })
    if (answer.calls.length === 0)
      return { state: 'done', why: noteFor(answer.stop, turn.question, isLast) }
  }
}

export const halted = ({ reason }: AbortSignal): TurnEnding => ({
  state: 'stopped',
  why: reason instanceof Error ? reason.message : 'You stopped me.',
})

type ModelAnswer = {
  text: string
  calls: NewCall[]
  stop?: ModelStopReason
  /** The length limit has cut its last call off. */
  endsInCall?: boolean
  failed?: string
  /** The local model has said nothing, or has kept repeating itself. */
  isStuck?: boolean
}

/** Reads one answer of the model. No tool runs before the answer is complete. */
const askModel = async (
  options: TurnOptions,
  turn: Turn,
  signal: AbortSignal,
  isHandedOver: boolean,
): Promise<ModelAnswer> => {
  let answer: ModelAnswer = { text: '', calls: [] }
  let usd: number | null = turn.usd ?? 0
  let why: string | undefined
  options.show(turn, { type: 'status', text: 'reading …' })
  const request = { ...(await options.request(turn)), signal }
  if (isHandedOver) request.localFailed = true
  let isLocal = false
  for await (const part of options.llm.stream(request)) {
    if (part.type === 'text') answer.text = (answer.text + part.text).slice(0, MAX_ANSWER)
    if (part.type === 'tool') answer.calls.push(callOf(part))
    if (part.type === 'tool' && part.isCut) answer.endsInCall = true
    if (part.type === 'again') answer = { text: '', calls: [] }
    if (part.type === 'usage') usd = part.usd === null || usd === null ? null : usd + part.usd
    if (part.type === 'chosen') {
      why = part.reason
      isLocal = part.choice.provider === 'local'
    }
    if (part.type === 'done') answer.stop = answer.text.length < MAX_ANSWER ? part.stop : 'length'
    if (part.type === 'failed') answer.failed = clean(part.message)
    showPart(options, turn, part)
    if (part.type === 'usage') {
      turn.usd = usd
      const { in: asked, out, cacheRead, cacheWrite } = part.usage
      const tokens = { in: asked + cacheRead + cacheWrite, out }
      options.store.model(turn.id, `${part.choice.provider} ${part.choice.model}`, usd, tokens)
    }
  }
  // Written at the end, so that the first word does not wait for the disk.
  if (why !== undefined) options.store.modelReason(turn.id, why)
  if (!answer.failed && !answer.text.trim() && answer.calls.length === 0)
    return {
      ...answer,
      isStuck: isLocal,
      failed:
        answer.stop === 'declined'
          ? 'The model declined to answer.'
          : 'The model returned an empty answer.',
    }
  return {
    ...answer,
    calls: withUniqueIds(answer.calls),
    isStuck: isLocal && answer.stop === 'repeated',
  }
}

/** With the arguments as the provider has repaired them: `"303"` for a number is 303. */
const callOf = ({ id, name, raw, args }: ModelToolCall): NewCall => ({
  id,
  name,
  raw: args ? JSON.stringify(args) : raw,
})

const showPart = (options: TurnOptions, turn: Turn, part: StreamPart) => {
  if (part.type === 'text') options.show(turn, { type: 'text', text: part.text })
  if (part.type === 'again') options.show(turn, { type: 'again' })
  if (part.type === 'waiting') options.show(turn, { type: 'status', text: part.message })
  if (part.type === 'chosen')
    options.show(turn, { type: 'status', text: `${part.choice.model}: ${part.reason}` })
}

/** Makes the ids of calls unique, because models invent them. */
const withUniqueIds = (calls: NewCall[]): NewCall[] =>
  calls.map((call, i) => ({
    ...call,
    id:
      call.id && i === calls.findIndex((c) => c.id === call.id)
        ? call.id
        : `call_${i + 1}_${call.id}`,
  }))
