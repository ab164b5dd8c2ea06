/**
 * Reads one answer of one model. Every error, time-out or empty answer becomes exactly one `failed`
 * part, after the usage. Removes control characters, and the tool calls of a refused answer.
 */

import type { Clock } from '../../base/clock.ts'
import { withoutInvisible } from '../../base/invisible.ts'
import type { TokenUsage } from '../../base/model-usage.ts'
import { failureOf, ModelError } from './failures.ts'
import { type AnswerWatch, createWatch, type SilenceLimits } from './local-health.ts'
import type { ModelStopReason, ModelToolCall, Prompt, RawPart } from './types.ts'

export type AnswerStreamOptions = {
  clock: Clock
  signal: AbortSignal | undefined
  limits: SilenceLimits
  /** `Claude (claude-haiku-5-5)`, for messages. */
  modelName: string
  /** The API key, to remove it from messages; known once `ask` has read it. */
  secret?: (() => string | undefined) | undefined
  /** Sends the request and yields its parts. May throw or never end. */
  ask(watch: AnswerWatch): AsyncIterable<RawPart>
}

/** Maximum length of an answer in characters, to limit memory. */
const MAX_CHARACTERS = 400_000
/** Added to the length of an answer where thinking cannot be switched off. */
export const THINKING_TOKENS = 6000
/** Rough estimate. */
const CHARACTERS_PER_TOKEN = 3.5

export async function* readAnswer(options: AnswerStreamOptions): AsyncGenerator<RawPart> {
  const { clock, signal, limits, modelName, secret, ask } = options
  const watch = createWatch(clock, signal, limits)
  const progress: Progress = { chars: 0, said: false, calls: [] }
  let thrown: unknown
  try {
    if (!watch.abortReason())
      for await (const part of ask(watch)) {
        if (watch.abortReason()) break
        const visible = handlePart(part, progress)
        if (visible) yield visible
        if (progress.stop) break
      }
  } catch (error) {
    thrown = error ?? new Error('no answer')
  } finally {
    watch.end()
  }
  const why = watch.abortReason()
  const hasEnded = !why && !thrown
  if (hasEnded) for (const call of selectCalls(progress)) yield { type: 'tool', ...call }
  const usage = estimateUsage(progress)
  if (usage) yield { type: 'usage', usage }
  if (progress.stop && hasEnded) {
    if (isEmpty(progress)) thrown = new ModelError('garbled', emptyAnswerText(progress.stop))
    else return yield { type: 'done', stop: progress.stop }
  }
  const failure =
    why === 'aborted'
      ? new ModelError('aborted', 'was stopped.')
      : why === 'timeout'
        ? new ModelError(
            'timeout',
            watch.isWriting() ? 'stopped responding.' : 'did not start to answer in time.',
          )
        : (thrown ??
          new ModelError(
            watch.hasBegun() ? 'cut' : 'garbled',
            'ended the answer without a final event.',
          ))
  yield {
    type: 'failed',
    ...failureOf(failure, { modelName, begun: watch.hasBegun(), secret: secret?.() }),
    said: progress.said,
  }
}

type Progress = {
  chars: number
  said: boolean
  calls: ModelToolCall[]
  usage?: TokenUsage
  stop?: ModelStopReason
}

/** What the model is told about an answer that has reached its length limit. */
export const WAS_CUT =
  'Your answer reached its length limit and was cut off, so its unfinished call was not run. Write a shorter one.'

/** A refusal can follow a complete call. A call that is cut before its first argument would pass for one that has none. */
const selectCalls = ({ calls, stop }: Progress): ModelToolCall[] => {
  if (!stop || stop === 'declined' || stop === 'unknown') return []
  const last = calls.at(-1)
  if (stop !== 'length' || !last || (last.args && last.raw.trim())) return calls
  return calls.with(-1, { id: last.id, name: last.name, raw: last.raw.trim() || '{', isCut: true })
}

const handlePart = (part: RawPart, progress: Progress): RawPart | undefined => {
  if (part.type === 'usage') {
    progress.usage = part.usage
    return undefined
  }
  if (part.type === 'done') {
    progress.stop = part.stop
    return undefined
  }
  if (part.type === 'tool') {
    progress.calls.push(part)
    return undefined
  }
  if (part.type === 'again') Object.assign(progress, { said: false, calls: [] })
  if (part.type !== 'text') return part
  const text = removeControlCharacters(part.text)
  if (!text) return undefined
  progress.chars += text.length
  if (progress.chars > MAX_CHARACTERS)
    throw new ModelError('garbled', 'exceeded the maximum length of an answer.')
  if (text.trim()) progress.said = true
  return { type: 'text', text }
}

/** Limits the length of tool arguments, which take memory too. */
export const limitLength = (raw: string): string => {
  if (raw.length > MAX_CHARACTERS)
    throw new ModelError('garbled', 'exceeded the maximum length of an answer.')
  return raw
}

/** Keeps line breaks and tabs; removes other control characters and invisible ones. */
const removeControlCharacters = (text: string): string =>
  withoutInvisible(text.replace(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u2028\u2029]/g, ''))

const isEmpty = (progress: Progress): boolean =>
  !progress.said && selectCalls(progress).length === 0 && progress.stop !== 'declined'

const EMPTY_ANSWERS: Partial<Record<ModelStopReason, string>> = {
  length: 'used all its tokens without an answer.',
  repeated: 'kept repeating itself without an answer, so Jarvis cut it off.',
  unknown: 'broke off its answer for an unknown reason.',
}
const emptyAnswerText = (stop: ModelStopReason) =>
  EMPTY_ANSWERS[stop] ?? 'returned an empty answer.'

/** A broken stream has reported only the input tokens, so the output is estimated. */
const estimateUsage = ({ usage, chars }: Progress): TokenUsage | undefined => {
  if (!usage || usage.exact) return usage
  return { ...usage, out: Math.max(usage.out, Math.ceil(chars / CHARACTERS_PER_TOKEN)) }
}

/** A rough estimate. */
export const estimateTokens = ({ system, messages, tools }: Prompt): number => {
  const chars =
    system.stable.length +
    system.fresh.length +
    JSON.stringify(messages).length +
    (tools.length > 0 ? JSON.stringify(tools).length : 0)
  return Math.ceil(chars / CHARACTERS_PER_TOKEN)
}
