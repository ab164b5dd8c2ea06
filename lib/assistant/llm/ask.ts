/**
 * Sends a request to the best available model. If it fails, another one starts over, and an `again`
 * part tells the caller to discard the text so far. Every attempt is recorded with its cost.
 */
import { type Clock, seconds, sleep } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { TokenUsage } from '../../base/model-usage.ts'
import { estimateTokens, THINKING_TOKENS } from './answer.ts'
import type { Budget } from './budget.ts'
import type { Breakers } from './circuit-breaker.ts'
import type { CallRecord, CostStore, ModelCallOutcome } from './cost-store.ts'
import type { Prices } from './prices.ts'
import { choose, type ModelKnowledge } from './router.ts'
import type {
  FailureKind,
  LlmRequest,
  ModelChoice,
  ModelFailure,
  ModelProvider,
  ModelProviderName,
  RawPart,
  StreamPart,
} from './types.ts'

export type AskOptions = {
  clock: Clock
  log: Log
  costStore: Pick<CostStore, 'record'>
  prices: Pick<Prices, 'facts' | 'costOf'>
  budget: Budget
  breakers: Breakers
  knowledge(): ModelKnowledge
  source(provider: ModelProviderName): ModelProvider
  /** The model as known after it has answered, because its context window is read on the way. */
  choice(choice: ModelChoice): ModelChoice
  onRecorded(id: number, callRecord: CallRecord): void
}

type End = Extract<RawPart, { type: 'done' | 'failed' }>

/** The pauses before the last model that is left is tried again. */
const RETRY_PAUSES_MS = [seconds(1), seconds(2)]
const TRANSIENT: ReadonlySet<FailureKind> = new Set(['overloaded', 'cut', 'unreachable'])

export async function* ask(options: AskOptions, request: LlmRequest): AsyncGenerator<StreamPart> {
  const failures = new Map<ModelProviderName, ModelFailure>()
  const pauses = [...RETRY_PAUSES_MS]
  let retried: ModelProviderName | undefined
  for (;;) {
    if (request.signal?.aborted) return yield cancelled(failures.size > 0)
    const failed = [...failures.values()]
    const tried = [...failures.keys()].filter((provider) => provider !== retried)
    const choice = choose(request, options.knowledge(), new Set(tried))
    if (!choice.choice) {
      const [provider, last] = [...failures].at(-1) ?? []
      const pause = last && !last.said && TRANSIENT.has(last.kind) && pauses.shift()
      if (!pause) return yield finalFailure(failed, choice)
      yield { type: 'waiting', message: `${last.message} Trying again.` }
      await sleep(options.clock, pause, request.signal).catch(() => {})
      retried = provider
      continue
    }
    retried = undefined
    // Reserve before sending, so that simultaneous requests cannot exceed the budget together.
    const release = options.budget.reserve(maximumCost(options.prices, choice.choice, request))
    let end: End
    try {
      if (failed.length > 0) yield { type: 'again', reason: choice.reason }
      yield { type: 'chosen', choice: choice.choice, reason: choice.reason }
      end = yield* attempt(options, request, choice.choice, release)
    } finally {
      release()
    }
    const { provider } = choice.choice
    if (end.type === 'done') options.breakers.succeeded(provider)
    // Several tries of one request count as one failure.
    else if (failures.get(provider)?.kind !== end.kind) options.breakers.failed(provider, end)
    if (end.type === 'done' || end.kind === 'aborted') return yield end
    const { type: _, ...failure } = end
    failures.set(provider, failure)
  }
}

/** The final part if every model has failed or none is available. */
const finalFailure = (
  failures: ModelFailure[],
  { reason, retryAfterMs }: { reason: string; retryAfterMs?: number | undefined },
): StreamPart => {
  const last = failures.at(-1)
  if (!last)
    return {
      type: 'failed',
      kind: 'none',
      message: reason,
      said: false,
      ...(retryAfterMs !== undefined && { retryAfterMs }),
    }
  const message = [...failures.map((failure) => failure.message), reason].join(' ').trim()
  return { type: 'failed', ...last, message }
}

const cancelled = (said: boolean): StreamPart => ({
  type: 'failed',
  kind: 'aborted',
  message: 'The request was cancelled.',
  said,
})

async function* attempt(
  options: AskOptions,
  request: LlmRequest,
  choice: ModelChoice,
  release: () => void,
): AsyncGenerator<StreamPart, End> {
  const { clock } = options
  const began = clock.now()
  const progress: Progress = { chars: 0 }
  let callRecord: CallRecord | undefined
  try {
    for await (const part of options.source(choice.provider).stream(request, choice.model)) {
      if (part.type === 'usage') progress.usage = part.usage
      else if (part.type === 'done' || part.type === 'failed') progress.end = part
      else {
        if (part.type === 'text') progress.chars += part.text.length
        if (part.type !== 'waiting') progress.firstMs ??= clock.now() - began
        yield part
      }
    }
  } finally {
    release()
    callRecord = callRecordOf(options, request, choice, progress, clock.now() - began)
    record(options, callRecord)
  }
  const end: End = progress.end ?? {
    type: 'failed',
    kind: 'garbled',
    message: 'The answer ended without a final event.',
    said: progress.chars > 0,
  }
  const { usage, usd, firstMs, tookMs } = callRecord
  if (progress.usage)
    yield {
      type: 'usage',
      usage,
      choice: options.choice(choice),
      usd,
      tookMs,
      ...(firstMs !== undefined && { firstMs }),
    }
  return end
}

type Progress = {
  chars: number
  usage?: TokenUsage
  firstMs?: number
  end?: End
}

const NO_USAGE: TokenUsage = { in: 0, out: 0, cacheRead: 0, cacheWrite: 0, exact: true }

const callRecordOf = (
  { prices, choice }: AskOptions,
  request: LlmRequest,
  asked: ModelChoice,
  progress: Progress,
  tookMs: number,
): CallRecord => {
  const outcome: ModelCallOutcome =
    progress.end?.type === 'done' ? 'done' : (progress.end?.kind ?? 'aborted')
  const usage = progress.usage ?? estimatedUsage(request, progress)
  const { provider, model } = choice(asked)
  const isKnown = progress.usage !== undefined || progress.firstMs !== undefined
  return {
    choice: { provider, model },
    purpose: request.purpose,
    conversation: request.conversation,
    usage,
    usd: isKnown ? prices.costOf(provider, model, usage) : freeOrUnknown(provider, outcome),
    tookMs,
    firstMs: progress.firstMs,
    outcome,
  }
}

/** Failures before any token was read cost nothing. After others, the cost is unknown. */
const FREE_OUTCOMES: ReadonlySet<ModelCallOutcome> = new Set<ModelCallOutcome>([
  'refused',
  'limited',
  'overloaded',
  'loading',
  'unreachable',
  'too-long',
  'invalid',
])

const freeOrUnknown = (provider: ModelProviderName, outcome: ModelCallOutcome) =>
  provider === 'local' || FREE_OUTCOMES.has(outcome) ? 0 : null

/** Estimated usage for an answer that the caller cancelled before the count arrived. */
const estimatedUsage = (request: LlmRequest, { firstMs, chars }: Progress): TokenUsage =>
  firstMs === undefined
    ? NO_USAGE
    : { ...NO_USAGE, in: estimateTokens(request), out: Math.ceil(chars / 3.5), exact: false }

/** The maximum cost of the call, as far as it can be estimated. */
const maximumCost = (
  prices: AskOptions['prices'],
  { provider, model }: ModelChoice,
  request: LlmRequest,
): number =>
  prices.costOf(provider, model, {
    ...NO_USAGE,
    cacheWrite: estimateTokens(request),
    out: request.maxTokens + (prices.facts(model)?.thinking ? 0 : THINKING_TOKENS),
  }) ?? 0

/** A database error, such as a full disk, must not lose the answer. */
const record = ({ costStore, budget, log, onRecorded }: AskOptions, callRecord: CallRecord) => {
  try {
    const id = costStore.record(callRecord)
    budget.countRecorded(callRecord.usd ?? 0)
    onRecorded(id, callRecord)
  } catch (error) {
    budget.countUnrecorded(callRecord.usd ?? 0)
    log.error('llm: cannot record the cost of a call', { reason: messageOf(error) })
  }
}
