/**
 * Access to the models: streams answers, keeps the budget and the privacy setting, and records the
 * costs. No model is contacted without a request.
 */

import type { Clock } from '../../base/clock.ts'
import type { LlmConfig, ModelsConfig } from '../../base/config/model-settings.ts'
import type { Db } from '../../base/db/db.ts'
import { messageOf } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { valueWithoutInvisible } from '../../base/invisible.ts'
import type { Log } from '../../base/log.ts'
import { valueWithoutSecrets, withoutKnownSecrets } from '../../base/mask/mask.ts'
import { type AskOptions, ask } from './ask.ts'
import { createBudget, type PeriodState } from './budget.ts'
import { type Breakers, createBreakers, type ProviderPause } from './circuit-breaker.ts'
import { type ConnectionFinding, testConnection } from './connection-test.ts'
import { type CallRecord, createCostStore, type Sum } from './cost-store.ts'
import { type Costs, costsOf } from './costs.ts'
import { createPriority } from './local-priority.ts'
import { createModels, type Models } from './models.ts'
import { type Prices, readPrices } from './prices.ts'
import type { Local } from './providers/local.ts'
import { choose, type ModelKnowledge, type RoutingChoice, type RoutingRequest } from './router.ts'
import type { LlmRequest, ModelProviderName, Prompt, StreamPart } from './types.ts'

export type ProviderStatus = {
  provider: ModelProviderName
  /** The model for routine requests. */
  model: string
  /** The model for complex requests, if it is a different one. */
  complex?: string | undefined
  window?: number | undefined
  /** Undefined if unknown. */
  condition?: 'ready' | 'loading' | 'away' | undefined
  reason?: string | undefined
  /** Set while the provider is paused after a failure. */
  paused?: ProviderPause | undefined
  /** With a budget, models without a known price are not used. */
  hasPrice: boolean
}

export type LlmStatus = {
  /** Empty if no model is configured. */
  providers: ProviderStatus[]
  budget: PeriodState[]
  /** The period whose limit is reached: no paid model is used until it ends. */
  exhausted?: PeriodState | undefined
}

export type Llm = {
  /**
   * Never throws. Ends with exactly one `done` or `failed`. Leaving the loop early cancels the
   * call.
   */
  stream(request: LlmRequest): AsyncIterable<StreamPart>
  /** Says which model would get this request now. */
  choose(request: RoutingRequest): RoutingChoice
  /** The paid provider, unless `llm.private` keeps private text from it. */
  paidForPrivate(): { provider: ModelProviderName; title: string } | undefined
  status(): LlmStatus
  /** Why providers keep failing, as sentences. */
  lastingFailures(): string[]
  /** Asks the local server for its state. Loads no model. */
  checkLocal(signal?: AbortSignal): Promise<LlmStatus>
  /** The settings in use. */
  settings(): ModelsConfig
  /** Uses other models from the next request on. Throws `invalid` if the provider is unknown. */
  connect(change: ModelsConfig): void
  /** Tries one model without connecting it. The call counts for the budget. */
  test(candidate: ModelsConfig): Promise<ConnectionFinding[]>
  costs(): Costs
  /** The cost of one conversation, in total or within a time span (milliseconds since 1970). */
  costOf(conversation: string, span?: { from: number; to: number }): Sum
  /** Records the cost of a call of an agent. Throws if it cannot be stored. */
  record(call: CallRecord): void
  /** Ends the pauses after failures, because a key has changed. */
  retryNow(): void
  /** Cancels all running calls, for STOP. */
  cancelAll(): void
  /** Deletes old calls. */
  sweep(): number
  close(): void
}

export type LlmOptions = {
  config: LlmConfig
  db: Db
  clock: Clock
  log: Log
  timeZone: string
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  /** Whether an admin has allowed this paid provider to get private text. */
  hasConsent(provider: ModelProviderName): boolean
}

export const createLlm = (options: LlmOptions): Llm => {
  const { config, db, clock, log, timeZone, bus, hasConsent } = options
  // Read on first use, so that servers without models never load it.
  let priceTable: Prices | undefined
  const readPriceTable = () => {
    priceTable ??= readPrices()
    return priceTable
  }
  const costStore = createCostStore({ db, clock })
  const breakers = createBreakers(clock)
  const budget = createBudget({
    costStore,
    clock,
    timeZone,
    limits: config.budget,
    onThreshold: (news) => bus?.emit('llm.budget', news),
  })
  const modelsOf = (config: ModelsConfig) =>
    createModels({ config, clock, priceTable: readPriceTable })
  let settings: ModelsConfig = config
  let models = modelsOf(settings)
  const withPriority = createPriority(clock)
  const running = new Set<AbortController>()
  /** Id of the last recorded call. */
  let lastCallId = 0

  const onRecorded = (id: number) => {
    lastCallId = id
    bus?.emit('llm.booked', { id })
  }
  const askOptionsFor = ({ local, cloud, ...sources }: Models, breakers: Breakers): AskOptions => ({
    ...sources,
    source: (name) => (name === 'local' ? withPriority(local!) : sources.source(name)),
    clock,
    log,
    costStore,
    budget,
    breakers,
    onRecorded,
    knowledge: () => ({
      cloud: cloud(),
      local: local?.choice(),
      keepsPrivate: config.private === 'local',
      hasConsent,
      pauseOf: breakers.pauseOf,
      exhausted: cloud() && budget.exhausted(),
      isHalfSpent: () => budget.exhausted(0.5) !== undefined,
      isBudgeted: budget.isSet,
    }),
  })

  async function* stream(askOptions: AskOptions, request: LlmRequest): AsyncGenerator<StreamPart> {
    const controller = new AbortController()
    running.add(controller)
    const signal = request.signal
      ? AbortSignal.any([request.signal, controller.signal])
      : controller.signal
    let isOver = false
    try {
      for await (const part of ask(askOptions, { ...visible(request), signal })) {
        isOver = part.type === 'done' || part.type === 'failed'
        yield part
      }
    } catch (error) {
      log.error('llm: a request failed', { reason: messageOf(error) })
      if (!isOver)
        yield {
          type: 'failed',
          kind: 'invalid',
          message: 'An internal error occurred. See the server log.',
          said: false,
        }
    } finally {
      running.delete(controller)
      controller.abort()
    }
  }

  /**
   * Cached until a call is recorded or a minute has passed, because open pages ask at every poll.
   */
  let cached: { costs: Costs; lastCallId: number; minute: number } | undefined
  const costs = (): Costs => {
    const now = clock.now()
    const minute = Math.floor(now / 60_000)
    if (cached?.lastCallId === lastCallId && cached.minute === minute) return cached.costs
    const { exhausted, providers } = status()
    cached = {
      lastCallId,
      minute,
      costs: costsOf({
        costStore,
        now,
        timeZone,
        budget: budget.state(),
        exhausted,
        pricesOf: readPriceTable().asOf,
        hasModel: providers.length > 0,
      }),
    }
    return cached.costs
  }

  const status = (): LlmStatus => {
    const cloud = models.cloud()
    return {
      providers: [models.local && localStatus(models.local), cloud && cloudStatus(cloud)]
        .filter((one) => one !== undefined)
        .map((one) => ({ ...one, paused: breakers.pauseOf(one.provider) })),
      budget: budget.state(),
      exhausted: cloud && budget.exhausted(),
    }
  }
  const retryNow = () => {
    cached = undefined
    breakers.reset()
  }
  const cancelAll = () => {
    for (const controller of running) controller.abort()
  }

  return {
    stream: (request) => stream(askOptionsFor(models, breakers), request),
    choose: (request) => choose(request, askOptionsFor(models, breakers).knowledge()),
    paidForPrivate: () => (config.private === 'local' ? undefined : models.cloud()),
    status,
    lastingFailures: breakers.lastingFailures,
    settings: () => settings,
    connect(change) {
      models = modelsOf({ ...settings, ...change })
      settings = { ...settings, ...change }
      retryNow()
    },
    test(candidate) {
      const tried = modelsOf(candidate)
      const options = askOptionsFor(tried, createBreakers(clock))
      return testConnection({ clock, local: tried.local, stream: (r) => stream(options, r) })
    },
    async checkLocal(signal) {
      const seen = await models.local?.check(signal)
      if (seen?.condition === 'ready') breakers.succeeded('local')
      return status()
    },
    costs,
    costOf: (conversation, span) => costStore.ofConversation(conversation, span),
    record(call) {
      const id = costStore.record(call)
      onRecorded(id)
    },
    retryNow,
    cancelAll,
    sweep() {
      cached = undefined
      return costStore.sweep()
    },
    close: cancelAll,
  }
}

const localStatus = (local: Local): ProviderStatus => {
  const { condition, reason } = local.state()
  return { ...local.choice(), condition, reason, hasPrice: true }
}

const cloudStatus = (cloud: NonNullable<ModelKnowledge['cloud']>): ProviderStatus => ({
  provider: cloud.provider,
  model: cloud.routine,
  complex: cloud.complex === cloud.routine ? undefined : cloud.complex,
  window: cloud.window(cloud.routine),
  hasPrice: [cloud.routine, cloud.complex].every(cloud.hasPrice),
})

/** Models read characters that nobody sees, and must not learn a stored secret. */
const visible = ({ fit, ...request }: LlmRequest): Omit<LlmRequest, 'signal'> => {
  const clean = <P extends Prompt>(prompt: P): P => ({
    ...prompt,
    ...valueWithoutSecrets(
      valueWithoutInvisible({ system: prompt.system, messages: prompt.messages }),
      withoutKnownSecrets,
    ),
  })
  return { ...clean(request), ...(fit && { fit: (choice) => clean(fit(choice)) }) }
}
