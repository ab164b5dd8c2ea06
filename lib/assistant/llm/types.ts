/**
 * Requests and answers of models, independent of the provider. An answer is a stream of parts that
 * ends with exactly one `done` or `failed`; before `done`, no part of it counts.
 */
import type { TokenUsage } from '../../base/model-usage.ts'

/** `local`, or the name of a paid provider in `providers/registry.ts`. */
export type ModelProviderName = string

/** `window`: context window in tokens. Undefined if unknown. */
export type ModelChoice = {
  provider: ModelProviderName
  model: string
  window?: number | undefined
}

/** `raw`: the arguments as the model wrote them. `args`: the parsed object, if valid. */
export type ModelToolCall = {
  id: string
  name: string
  raw: string
  args?: Record<string, unknown> | undefined
  /** The answer reached its length limit within this call. */
  isCut?: true
}

export type ToolResult = { id: string; text: string; failed?: boolean | undefined }

/** One message of a conversation. `results` answers the tool calls of the message before it. */
export type ModelMessage =
  | { role: 'user'; text: string }
  | { role: 'assistant'; text: string; calls?: ModelToolCall[] | undefined }
  | { role: 'results'; results: ToolResult[] }

/** `schema`: JSON schema of the arguments, always an object. */
export type ToolSpec = { name: string; description: string; schema: Record<string, unknown> }

/**
 * `stable` comes first and is the same in every request of a conversation, so that it is cached.
 * `fresh` holds current data.
 */
export type Prompt = {
  system: { stable: string; fresh: string }
  messages: ModelMessage[]
  tools: ToolSpec[]
  /** The server of the local model holds its answer to this JSON schema. */
  answerSchema?: Record<string, unknown> | undefined
}

export type LlmRequest = Prompt & {
  /** Maximum length of the answer in tokens. */
  maxTokens: number
  /** What the request is for, as shown in the costs: `chat`, `title`, `summary`, `incident`. */
  purpose: string
  signal?: AbortSignal | undefined
  /** Default: `routine`. */
  weight?: 'routine' | 'complex' | undefined
  /** The local model has already failed on this request. */
  localFailed?: boolean | undefined
  /** The prompt was made for this model, so the other one must not take over. */
  only?: 'local' | 'paid' | undefined
  /** Contains private or untrusted text, which stays local if the configuration says so. */
  isPrivate?: boolean | undefined
  /** An admin has given this work to the model, so its private text needs no other consent. */
  isMandated?: boolean | undefined
  /** The requester has read-only access, and may use only the first half of the budget. */
  isForViewer?: boolean | undefined
  /**
   * Set if nobody waits for the answer: the work in words, such as `an investigation`. On the local
   * model it gives way to questions, and starts over after an `again` part.
   */
  background?: string | undefined
  /** For the costs. */
  conversation?: string | undefined
  /**
   * Fits the prompt to the context window of the chosen model. Called again if another model takes
   * over.
   */
  fit?: ((choice: ModelChoice) => Prompt) | undefined
}

/** Why a call failed. */
export type FailureKind =
  | 'none' // no model is available
  | 'refused' // the API key is wrong or lacks a permission
  | 'limited' // rate limit; retry later
  | 'overloaded' // internal error of the provider
  | 'loading' // the local model was not loaded in time
  | 'unreachable' // no connection
  | 'cut' // the connection was lost during the answer
  | 'timeout' // time limit reached
  | 'too-long' // the prompt exceeds the context window
  | 'invalid' // the provider rejected the request
  | 'garbled' // the answer was invalid or empty
  | 'aborted' // the caller cancelled

export type ModelFailure = {
  kind: FailureKind
  message: string
  retryAfterMs?: number | undefined
  /** Text was sent before the failure. */
  said: boolean
}

/** `repeated`: Jarvis cut the answer off, because the model was looping. `unknown`: the server named an end that Jarvis does not know. */
export type ModelStopReason =
  | 'end'
  | 'tools'
  | 'length'
  | 'declined'
  | 'paused'
  | 'repeated'
  | 'unknown'

export type StreamPart =
  /** The chosen model and the reason. Sent before each attempt. */
  | { type: 'chosen'; choice: ModelChoice; reason: string }
  /** A longer wait, such as while the model is loading. */
  | { type: 'waiting'; message: string }
  | { type: 'text'; text: string }
  /** A tool call. It comes only with an answer that has ended, and that the model has not refused. */
  | ({ type: 'tool' } & ModelToolCall)
  /** The answer starts over: discard all text and tool calls so far. */
  | { type: 'again'; reason: string }
  /** `usd` is null if the price is unknown. Not sent for calls without cost and text. */
  | {
      type: 'usage'
      usage: TokenUsage
      choice: ModelChoice
      usd: number | null
      firstMs?: number
      tookMs: number
    }
  | { type: 'done'; stop: ModelStopReason }
  | ({ type: 'failed' } & ModelFailure)

/** The parts that a provider yields. Model, price and times are added later. */
export type RawPart =
  | { type: 'again'; reason: string }
  | { type: 'waiting'; message: string }
  | { type: 'text'; text: string }
  | ({ type: 'tool' } & ModelToolCall)
  | { type: 'usage'; usage: TokenUsage }
  | { type: 'done'; stop: ModelStopReason }
  | ({ type: 'failed' } & ModelFailure)

/** A model provider. `stream` never throws and ends with `done` or `failed`. */
export type ModelProvider = {
  stream(request: LlmRequest, model: string): AsyncIterable<RawPart>
}
