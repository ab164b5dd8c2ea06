/**
 * Chooses the model for a request and says why. Routine requests go to the local model; complex
 * ones, and those on which it failed, go to the paid one. Privacy, budget and recent failures take
 * precedence.
 */
import { dollars, duration } from '../../base/format.ts'
import { paths } from '../../base/urls.ts'
import type { PeriodState } from './budget.ts'
import type { ProviderPause } from './circuit-breaker.ts'
import type { LlmRequest, ModelChoice, ModelProviderName } from './types.ts'

export type ModelKnowledge = {
  cloud?:
    | {
        provider: ModelProviderName
        title: string
        routine: string
        complex: string
        window(model: string): number | undefined
        hasPrice(model: string): boolean
      }
    | undefined
  local?: ModelChoice | undefined
  /** Private text may only go to the local model. */
  keepsPrivate: boolean
  /** Whether an admin has allowed this paid provider to get private text. */
  hasConsent(provider: ModelProviderName): boolean
  pauseOf(provider: ModelProviderName): ProviderPause | undefined
  exhausted: PeriodState | undefined
  isHalfSpent?(): boolean
  /** There is a budget, so the price of the model must be known. */
  isBudgeted: boolean
}

export type RoutingRequest = Pick<
  LlmRequest,
  'weight' | 'localFailed' | 'isPrivate' | 'isMandated' | 'isForViewer' | 'only'
>

export type RoutingChoice =
  | { choice: ModelChoice; reason: string }
  | { choice?: undefined; reason: string; retryAfterMs?: number | undefined }

type Obstacle = { why: string; leftMs?: number | undefined; isSoft?: boolean; isTried?: boolean }

export const sideOf = (provider: ModelProviderName): 'local' | 'paid' =>
  provider === 'local' ? 'local' : 'paid'

/** `tried`: providers that have already failed for this request. */
export const choose = (
  request: RoutingRequest,
  knowledge: ModelKnowledge,
  tried: ReadonlySet<ModelProviderName> = new Set(),
): RoutingChoice => {
  const preference = preferenceFor(request, knowledge)
  if (request.only)
    preference.order = preference.order.filter((one) => sideOf(one) === request.only)
  const obstacles = new Map<ModelProviderName, Obstacle>()
  for (const provider of preference.order) {
    const obstacle = findObstacle(provider, request, knowledge, tried)
    if (!obstacle)
      return {
        choice: choiceOf(provider, request, knowledge)!,
        reason: explainChoice(preference, titleOf(provider, knowledge), obstacles),
      }
    obstacles.set(provider, obstacle)
  }
  // No provider is left, so retry one that failed recently, unless that is useless.
  const retryable = preference.order.find((provider) => obstacles.get(provider)?.isSoft)
  if (retryable) {
    const reason = `${obstacles.get(retryable)!.why} No other model is available, so it is tried again.`
    return { choice: choiceOf(retryable, request, knowledge)!, reason }
  }
  return {
    reason: noModelReason(preference, obstacles, request, knowledge),
    retryAfterMs: shortestWait(obstacles),
  }
}

type Preference = { order: ModelProviderName[]; why: string }

const preferenceFor = (
  { weight, localFailed, isPrivate }: RoutingRequest,
  knowledge: ModelKnowledge,
): Preference => {
  const { cloud } = knowledge
  const local = knowledge.local ? ['local'] : []
  if (isPrivate && knowledge.keepsPrivate)
    return { order: local, why: 'The request is private, so only the local model may be used.' }
  if (!cloud) return { order: local, why: `${LOCAL} is the only model.` }
  const order = [cloud.provider, ...local]
  if (!knowledge.local) return { order, why: `${cloud.title} is the only model.` }
  if (localFailed) return { order, why: `${LOCAL} failed, so ${cloud.title} is used.` }
  if (weight === 'complex') return { order, why: `Complex request: ${cloud.title}.` }
  return { order: order.toReversed(), why: 'Routine request: local model.' }
}

const LOCAL = 'The local model'

const titleOf = (provider: ModelProviderName, { cloud }: ModelKnowledge): string =>
  provider === cloud?.provider ? cloud.title : LOCAL

const choiceOf = (
  provider: ModelProviderName,
  { weight }: RoutingRequest,
  knowledge: ModelKnowledge,
): ModelChoice | undefined => {
  if (provider === 'local') return knowledge.local
  const model = knowledge.cloud?.[weight === 'complex' ? 'complex' : 'routine']
  return model === undefined
    ? undefined
    : { provider, model, window: knowledge.cloud?.window(model) }
}

const findObstacle = (
  provider: ModelProviderName,
  request: RoutingRequest,
  knowledge: ModelKnowledge,
  tried: ReadonlySet<ModelProviderName>,
): Obstacle | undefined => {
  if (tried.has(provider))
    return { why: `${titleOf(provider, knowledge)} has just failed.`, isTried: true }
  if (provider !== 'local') {
    if (request.isPrivate && !request.isMandated && !knowledge.hasConsent(provider))
      return {
        why: `${titleOf(provider, knowledge)} may not read logs and other texts from your machines. An admin can allow that at ${paths.modelSettings()}.`,
      }
    const { exhausted } = knowledge
    if (exhausted) return { why: budgetSpentText(exhausted) }
    if (request.isForViewer && knowledge.isHalfSpent?.())
      return { why: 'Half of the budget is spent. The rest needs the scope "operate".' }
    const { model } = choiceOf(provider, request, knowledge)!
    if (knowledge.isBudgeted && !knowledge.cloud!.hasPrice(model))
      return { why: `The price of ${model} is unknown, so the budget cannot be kept.` }
  }
  const rest = knowledge.pauseOf(provider)
  if (!rest) return undefined
  return {
    why: `${rest.reason} It is paused for another ${duration(rest.leftMs / 1000)}.`,
    leftMs: rest.leftMs,
    isSoft: !rest.isFirm,
  }
}

const budgetSpentText = ({ span, limit = 0 }: PeriodState): string => {
  const setting = `llm.budget.${span}Usd`
  if (limit === 0) return `The ${span}'s budget for paid models is 0 (${setting}).`
  const end = span === 'day' ? 'midnight' : 'next month'
  return `The ${span}'s ${dollars(limit)} for paid models is spent. Wait until ${end}, or raise ${setting}.`
}

/** Why this model, or why not the preferred one. */
const explainChoice = (
  { why }: Preference,
  title: string,
  obstacles: Map<ModelProviderName, Obstacle>,
): string => {
  const [obstacle] = obstacles.values()
  return obstacle
    ? `${obstacle.why} Using ${title === LOCAL ? 'the local model' : title} instead.`
    : why
}

const noModelReason = (
  { order, why }: Preference,
  obstacles: Map<ModelProviderName, Obstacle>,
  { isPrivate }: RoutingRequest,
  knowledge: ModelKnowledge,
): string => {
  if (!knowledge.cloud && !knowledge.local) return 'No model is configured.'
  if (order.length === 0 && isPrivate) return `${why} No local model is configured.`
  // Failures of this request already have their own message.
  return [...obstacles.values()]
    .filter(({ isTried }) => !isTried)
    .map((obstacle) => obstacle.why)
    .join(' ')
}

const shortestWait = (obstacles: Map<ModelProviderName, Obstacle>): number | undefined => {
  const left = [...obstacles.values()].flatMap(({ leftMs }) => leftMs ?? [])
  return left.length > 0 ? Math.min(...left) : undefined
}
