/** The models of a configuration: a local one, a paid provider, or both. */
import type { Clock } from '../../base/clock.ts'
import type { ModelsConfig } from '../../base/config/model-settings.ts'
import type { TokenUsage } from '../../base/model-usage.ts'
import { hasKey } from './api-key.ts'
import { costBy, type ModelFacts, type Prices } from './prices.ts'
import { createLocal } from './providers/local.ts'
import { cloudProviderNamed } from './providers/registry.ts'
import type { ModelKnowledge } from './router.ts'
import type { ModelChoice, ModelProviderName } from './types.ts'

export type Models = ReturnType<typeof createModels>

type Options = { config: ModelsConfig; clock: Clock; priceTable(): Prices }

/** Every model of Claude costs this many times its input price for a write to the cache. */
const CLAUDE_CACHE_WRITE = 1.25

/** Contacts nobody. Throws `invalid` if the provider is unknown. */
export const createModels = ({ config, clock, priceTable }: Options) => {
  const { cloud, claude } = config
  const provider = cloudProviderNamed(cloud?.provider ?? 'claude')
  const { apiKey, baseUrl = provider.baseUrl } = cloud ?? claude ?? {}
  const names = cloud ? { routine: cloud.model, complex: cloud.model } : claude?.models
  // Where the discount for the cache is unknown, the budget counts the full price.
  const cacheFactors = baseUrl === provider.baseUrl ? provider.cacheFactors : undefined
  const facts = (model: string): ModelFacts | undefined => {
    if (cloud?.price)
      return { ...cloud.price, cacheRead: 1, cacheWrite: 1, ...cacheFactors?.(model) }
    const [listed, own] = [priceTable().facts(model), claude?.prices?.[model]]
    return own ? { cacheRead: 1, cacheWrite: CLAUDE_CACHE_WRITE, ...listed, ...own } : listed
  }
  const window = (model: string) => cloud?.contextTokens ?? facts(model)?.window ?? provider.window
  const paid = provider.create({
    clock,
    config: { apiKey, baseUrl },
    facts: (model) => ({ ...facts(model), window: window(model) }),
  })
  const local = config.local && createLocal({ clock, config: config.local })

  return {
    local,
    /** The paid models, while there is a key. */
    cloud(): ModelKnowledge['cloud'] {
      if (!names || !hasKey(apiKey)) return undefined
      const hasPrice = (model: string) => facts(model) !== undefined
      return { provider: provider.name, title: provider.title, ...names, window, hasPrice }
    },
    prices: {
      facts,
      costOf: (name: ModelProviderName, model: string, usage: TokenUsage) =>
        name === 'local' ? 0 : costBy(facts(model), usage),
    },
    source: (name: ModelProviderName) => (name === 'local' ? local! : paid),
    choice: (choice: ModelChoice) => (choice.provider === 'local' ? local!.choice() : choice),
  }
}
