/** Reads the stream of OpenAI's chat completions API, as the servers that imitate it write it. */
import { randomUUID } from 'node:crypto'
import type OpenAI from 'openai'
import type { TokenUsage } from '../../../base/model-usage.ts'
import { limitLength } from '../answer.ts'
import { parseArguments } from '../arguments.ts'
import type { AnswerWatch } from '../local-health.ts'
import type { ModelMessage, ModelStopReason, Prompt, RawPart } from '../types.ts'
import { createRepetitionCheck } from './repetition.ts'
import { createTextCallReader } from './text-calls.ts'
import { createThoughtFilter, type Habits } from './thoughts.ts'

type Chunk = OpenAI.ChatCompletionChunk & {
  /** Sent by llama-server while it reads the prompt. */
  prompt_progress?: { total?: number; processed?: number }
}
/** llama-server has thoughts in `reasoning_content`, Ollama and OpenRouter in `reasoning`. */
type Delta = OpenAI.ChatCompletionChunk.Choice.Delta & {
  reasoning_content?: string
  reasoning?: string
  reasoning_details?: Detail[] | null
}
/** A part of the reasoning, which OpenRouter wants back with the calls that it has led to. */
type Detail = { type?: string; index?: number; text?: string; summary?: string }

/** What a server wants back: `content` with a call, and `reasoning` with the message of that call. */
export type Extra = { content: unknown; reasoning: Detail[] | undefined }
type CallPiece = OpenAI.ChatCompletionChunk.Choice.Delta.ToolCall & { extra_content?: unknown }
type Call = { index?: number; id?: string; name: string; raw: string; extra?: unknown }

type Options = {
  prompt: Prompt
  watch: AnswerWatch
  habits: Habits
  keepExtra(call: string, extra: Extra): void
}

/** Ends without `done` if the stream has no finish reason. */
export async function* readChunks(
  chunks: AsyncIterable<Chunk>,
  { prompt, watch, habits, keepExtra }: Options,
): AsyncGenerator<RawPart> {
  const given = [prompt.system.fresh, ...prompt.messages.flatMap(textsOfOthers)]
  const content = createContentReader(prompt, given, habits)
  const isLooping = createRepetitionCheck(given)
  const statusOf = createStatusReader()
  const calls: Call[] = []
  const details: Detail[] = []
  let reason: string | undefined
  let isRefused = false
  for await (const chunk of chunks) {
    const pick = chunk.choices?.[0]
    const delta: Delta = pick?.delta ?? {}
    const written = writtenIn(delta)
    if (written || watch.isWriting()) watch.onActivity()
    else if (chunk.prompt_progress) watch.onActivity('waiting')
    if (thoughtIn(delta)) habits.thinks = true
    const message = statusOf(chunk, delta)
    if (message) yield { type: 'waiting', message }
    if (chunk.usage) yield { type: 'usage', usage: usageOf(chunk.usage) }
    if (typeof delta.content === 'string') yield* content.read(delta.content)
    if (isLooping(written)) return yield { type: 'done', stop: 'repeated' }
    for (const piece of delta.tool_calls ?? []) addCallPiece(calls, piece)
    for (const piece of delta.reasoning_details ?? []) addDetail(details, piece)
    reason = pick?.finish_reason ?? reason
    if (delta.refusal) isRefused = true
  }
  if (reason === undefined) return
  const { text, calls: inText } = content.finish()
  yield { type: 'text', text }
  const all: Call[] = [...calls, ...inText]
  for (const { id = newId(), name, raw, extra } of all) {
    const reasoning = details.length > 0 ? details : undefined
    if (extra || reasoning) keepExtra(id, { content: extra, reasoning })
    const schema = prompt.tools.find((tool) => tool.name === name)?.schema
    yield { type: 'tool', id, name, raw, args: parseArguments(raw, schema) }
  }
  yield { type: 'done', stop: isRefused ? 'declined' : stopOf(reason, all.length > 0) }
}

/** Separates the answer from the thoughts before it and the calls after it. */
const createContentReader = ({ tools }: Prompt, given: string[], habits: Habits) => {
  const names = tools.map(({ name }) => name)
  const thoughts = createThoughtFilter(habits)
  let calls = createTextCallReader(names, given)
  return {
    *read(piece: string): Generator<RawPart> {
      const { text, discards } = thoughts.read(piece)
      if (discards) {
        calls = createTextCallReader(names, given)
        yield { type: 'again', reason: 'The text so far was a thought.' }
      }
      yield { type: 'text', text: calls.read(text) }
    },
    finish() {
      const last = calls.read(thoughts.finish())
      const end = calls.finish()
      return { ...end, text: last + end.text }
    },
  }
}

const textsOfOthers = (message: ModelMessage): string[] => {
  if (message.role === 'results') return message.results.map(({ text }) => text)
  return message.role === 'user' ? [message.text] : []
}

const newId = () => `call_${randomUUID().replaceAll('-', '')}`

const thoughtIn = (delta: Delta): string => delta.reasoning_content || delta.reasoning || ''

/** Everything that the model has written in one chunk. */
const writtenIn = (delta: Delta): string =>
  [
    thoughtIn(delta),
    delta.content,
    ...(delta.tool_calls ?? []).flatMap((call) => [call.function?.name, call.function?.arguments]),
  ].join('')

/** Says what the model does before it answers: reading, in steps of 10 %, and thinking, once. */
const createStatusReader = () => {
  let nextPercent = 0
  let isThinking = false
  return (chunk: Chunk, delta: Delta): string | undefined => {
    if (thoughtIn(delta) && !isThinking) {
      isThinking = true
      return 'The model is thinking.'
    }
    const percent = percentRead(chunk)
    if (!chunk.prompt_progress || percent < nextPercent) return undefined
    nextPercent = percent + 10
    return `The local model is reading the prompt, ${percent} %.`
  }
}

const percentRead = ({ prompt_progress: progress }: Chunk): number => {
  const { total = 0, processed = 0 } = progress ?? {}
  return total > 0 ? Math.min(99, Math.floor((100 * processed) / total)) : 0
}

/**
 * Combines the pieces of a call by their index. Gemini sends whole calls without one, and Ollama
 * gives all calls the index 0 (ollama/ollama#15457).
 */
const addCallPiece = (calls: Call[], piece: CallPiece) => {
  const { index, id, function: { name, arguments: raw } = {} } = piece
  const open = calls.findLast((call) => call.index === index)
  const isAnother = name && (index === undefined || (id && open?.id && id !== open.id))
  const call: Call = open && !isAnother ? open : { index, name: '', raw: '' }
  if (call !== open) calls.push(call)
  if (id) call.id ??= id
  call.name ||= name ?? ''
  call.raw = limitLength(call.raw + (raw ?? ''))
  call.extra ??= piece.extra_content
}

/** A text arrives in pieces, and its signature, which covers the whole text, comes last. */
const addDetail = (details: Detail[], piece: Detail): void => {
  const last = details.at(-1)
  const field = piece.type === 'reasoning.summary' ? 'summary' : 'text'
  const goesOn = last && last.type === piece.type && last.index === piece.index
  if (!goesOn || piece.type === 'reasoning.encrypted') details.push({ ...piece })
  else Object.assign(last, piece, { [field]: (last[field] ?? '') + (piece[field] ?? '') })
}

const NORMAL_END =
  /^(?:stop|tool_calls|function_call|tool_use|end_turn|stop_sequence|eos(?:_token)?)?$/i

/** Servers pass on the words of their own filters, such as Gemini's SAFETY, so only a known end counts as normal. */
const stopOf = (reason: string, hasCalls: boolean): ModelStopReason => {
  if (/^(?:length|max_tokens)$/i.test(reason)) return 'length'
  if (/filter|safety|refusal|prohibited|blocklist/i.test(reason)) return 'declined'
  if (!NORMAL_END.test(reason)) return 'unknown'
  return hasCalls ? 'tools' : 'end'
}

const usageOf = (reported: OpenAI.CompletionUsage): TokenUsage => {
  const cacheRead = reported.prompt_tokens_details?.cached_tokens ?? 0
  return {
    in: Math.max(0, (reported.prompt_tokens ?? 0) - cacheRead),
    // Gemini counts thoughts only in the total, and charges for them.
    out: Math.max(
      reported.completion_tokens ?? 0,
      (reported.total_tokens ?? 0) - (reported.prompt_tokens ?? 0),
    ),
    cacheRead,
    cacheWrite: 0,
    exact: true,
  }
}
