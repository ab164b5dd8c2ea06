/**
 * Turns errors of models into a kind and a sentence. The SDKs throw many types: errors with a
 * status, stream errors without one, `terminated`, syntax errors. Texts from the server are
 * untrusted.
 */

import { clean } from '../../base/log.ts'
import { withoutSecrets } from '../../base/mask/mask.ts'
import type { FailureKind, ModelFailure } from './types.ts'

/** An error of our own, such as an answer that is too long. */
export class ModelError extends Error {
  readonly kind: FailureKind
  constructor(kind: FailureKind, message: string) {
    super(message)
    this.kind = kind
  }
}

export type FailureContext = {
  /** `Claude (claude-haiku-5-5)`. */
  modelName: string
  /** Whether the server had begun to answer. */
  begun: boolean
  /** Removed from every message, in case the server repeats it. */
  secret?: string | undefined
}

type Thrown = {
  status?: unknown
  type?: unknown
  headers?: unknown
  error?: unknown
  message?: unknown
  cause?: unknown
  code?: unknown
}
type Reason = { kind: FailureKind; text: string }

/** One or two sentences are enough, and some servers answer with a web page. */
const MAX_TEXT = 200
/** Shorter keys are placeholders, such as `ollama`. */
const SHORTEST_KEY = 8
const MAX_RETRY_AFTER_MS = 3_600_000

export const failureOf = (thrown: unknown, context: FailureContext): Omit<ModelFailure, 'said'> => {
  const { kind, text } =
    thrown instanceof ModelError ? ownReason(thrown) : foreign(unwrapped(thrown as Thrown), context)
  const retryAfterMs = retryAfter((thrown as Thrown | undefined)?.headers)
  return {
    kind,
    message: `${context.modelName} ${text}`,
    ...(retryAfterMs !== undefined && { retryAfterMs }),
  }
}

/**
 * Gemini puts its error into an array. OpenRouter says "Provider returned error", and has the answer
 * of that provider in `metadata.raw`, as JSON or as a sentence.
 */
const unwrapped = (thrown: Thrown): Thrown => {
  const { raw } = Object(Object(thrown?.error).metadata)
  const error = raw ? parsedOrText(raw) : thrown?.error
  if (!raw && !Array.isArray(error)) return thrown
  const inner = { status: thrown.status, error: [error].flat()[0] }
  return serverMessage(inner) ? inner : thrown
}

const parsedOrText = (raw: unknown): unknown => {
  try {
    return typeof raw === 'string' ? JSON.parse(raw) : raw
  } catch {
    return raw
  }
}

const ownReason = ({ kind, message }: ModelError): Reason => ({ kind, text: message })

const foreign = (thrown: Thrown, { begun, secret }: FailureContext): Reason => {
  const status = typeof thrown?.status === 'number' ? thrown.status : undefined
  const words = serverMessage(thrown, secret)
  const quoted = words ? `: ${/[.!?…]$/.test(words) ? words : `${words}.`}` : '.'
  if (isTooLong(status, words, thrown))
    return {
      kind: 'too-long',
      text: `has a context window that is too small for the request${quoted}`,
    }
  const named = KIND_BY_TYPE[String(errorType(thrown))]
  if (status === undefined && named) return { kind: named, text: `${KIND_TEXTS[named]}${quoted}` }
  if (status !== undefined) {
    const kind = status === 400 && WRONG_KEY.test(words) ? 'refused' : kindOfStatus(status)
    return { kind, text: `${KIND_TEXTS[kind]} (${status})${quoted}` }
  }
  if (words) return { kind: 'overloaded', text: `${KIND_TEXTS.overloaded}${quoted}` }
  if (thrown instanceof SyntaxError) return { kind: 'garbled', text: 'sent an invalid response.' }
  if (begun) return { kind: 'cut', text: 'lost the connection during the answer.' }
  return { kind: 'unreachable', text: `does not answer${errorCode(thrown)}.` }
}

const KIND_TEXTS: Partial<Record<FailureKind, string>> = {
  refused: 'rejected the API key',
  limited: 'has reached its rate limit',
  overloaded: 'has an internal error',
  timeout: 'took too long',
  invalid: 'rejected the request',
}

/** Error types of Anthropic in a stream, where there is no HTTP status. */
const KIND_BY_TYPE: Record<string, FailureKind> = {
  overloaded_error: 'overloaded',
  api_error: 'overloaded',
  rate_limit_error: 'limited',
  authentication_error: 'refused',
  permission_error: 'refused',
  billing_error: 'refused',
  invalid_request_error: 'invalid',
  not_found_error: 'invalid',
  timeout_error: 'timeout',
  // llama-server
  server_error: 'overloaded',
  unavailable_error: 'overloaded',
}

/** Gemini answers a wrong key with 400. */
const WRONG_KEY = /API key (not valid|expired)|pass a valid API key/i

const kindOfStatus = (status: number): FailureKind => {
  if (status === 401 || status === 402 || status === 403) return 'refused'
  if (status === 429) return 'limited'
  if (status === 408 || status === 504) return 'timeout'
  return status >= 500 ? 'overloaded' : 'invalid'
}

const isTooLong = (status: number | undefined, words: string, thrown: Thrown) =>
  status === 413 ||
  errorType(thrown) === 'exceed_context_size_error' ||
  (status === 400 &&
    /prompt is too long|context (size|length|window)|max(imum)? context|input token count/i.test(
      words,
    ))

/** Anthropic nests the error one level deeper than OpenAI. */
const errorType = ({ type, error }: Thrown) =>
  innerError(error)?.type ?? (error as { type?: unknown } | undefined)?.type ?? type

const innerError = (error: unknown) =>
  (error as { error?: { type?: unknown; message?: unknown } } | undefined)?.error

/** The error message of the server. Empty if it is a web page. */
const serverMessage = (thrown: Thrown, secret = ''): string => {
  const said =
    typeof thrown?.error === 'string'
      ? thrown.error
      : (innerError(thrown?.error)?.message ?? (thrown?.error as { message?: unknown })?.message)
  const sent = secret.length >= SHORTEST_KEY ? [secret] : []
  const text = clean(withoutSecrets(String(said ?? ''), sent))
    .replace(/\s+/g, ' ')
    .trim()
  if (!text || text.startsWith('<')) return ''
  return text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT - 1)}…` : text
}

/** ` (ECONNREFUSED)`; the SDKs nest it in `cause`. */
const errorCode = (thrown: unknown): string => {
  for (let at = thrown as Thrown | undefined, i = 0; at && i < 4; at = at.cause as Thrown, i++)
    if (typeof at.code === 'string' && /^[A-Z_]+$/.test(at.code)) return ` (${at.code})`
  return ''
}

/** Reads `retry-after` in seconds or `retry-after-ms`; ignores dates. */
const retryAfter = (headers: unknown): number | undefined => {
  if (!(headers instanceof Headers)) return undefined
  const ms = Number(headers.get('retry-after-ms') ?? Number.NaN)
  const rest = Number.isFinite(ms) ? ms : Number(headers.get('retry-after') || Number.NaN) * 1000
  return Number.isFinite(rest) && rest >= 0 ? Math.min(rest, MAX_RETRY_AFTER_MS) : undefined
}
