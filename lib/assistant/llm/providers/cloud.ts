/** What a paid provider is, and how to define one that has OpenAI's chat completions API. */

import { type Clock, minutes } from '../../../base/clock.ts'
import type { ApiKey } from '../../../base/config/model-settings.ts'
import { readAnswer, THINKING_TOKENS } from '../answer.ts'
import { readKey } from '../api-key.ts'
import { createCompletions, openClient } from '../completions/client.ts'
import { ModelError } from '../failures.ts'
import { createFetchWithoutTimeout } from '../fetch-without-timeout.ts'
import type { ModelFacts } from '../prices.ts'
import type { ModelProvider } from '../types.ts'
import { askResponses } from './responses.ts'

export type CloudOptions = {
  clock: Clock
  config: { apiKey?: ApiKey | undefined; baseUrl: string }
  facts(model: string): Pick<ModelFacts, 'window' | 'thinking'>
}

export type CloudProvider = {
  /** In the configuration and the costs. Its key is the secret `NAME-key`. */
  name: string
  title: string
  baseUrl: string
  /** The context window in tokens that is assumed if none is known. */
  window: number
  /** What its cache costs at its own address, as factors of the input price. */
  cacheFactors?(model: string): Pick<ModelFacts, 'cacheRead' | 'cacheWrite'>
  create(options: CloudOptions): ModelProvider
}

type Dialect = Omit<CloudProvider, 'create'> & {
  /** The field that limits the length of an answer. */
  limitField: 'max_tokens' | 'max_completion_tokens'
  /** The `extra_content` of earlier tool calls for which the provider has given none. */
  defaultExtra?: object
  /** Its own address has the Responses API. Another address may be a server that has only chat completions. */
  hasResponses?: boolean
}

/** These models send nothing while they think. */
const LIMITS = { firstMs: minutes(3), pauseMs: minutes(2) }

/** From gpt-5.6 on, chat completions refuse tools with any other effort (BerriAI/litellm#34569). */
const NO_EFFORT = { reasoning_effort: 'none' }

type Way = 'completions' | 'without reasoning' | 'responses'

const isAboutEffort = (thrown: unknown): boolean => {
  const { status, param } = Object(thrown)
  return status === 400 && param === 'reasoning_effort'
}

export const defineCompatible = ({
  limitField,
  defaultExtra,
  hasResponses,
  ...provider
}: Dialect): CloudProvider => ({
  ...provider,
  create({ clock, config, facts }) {
    const fetch = createFetchWithoutTimeout(clock)
    const complete = createCompletions({ url: config.baseUrl, fetch, defaultExtra })
    const firstWay =
      hasResponses && config.baseUrl === provider.baseUrl ? 'responses' : 'completions'
    const ways = new Map<string, Way>()
    const withPhases = new Set<string>()
    return {
      stream(request, model) {
        let key: string | undefined
        return readAnswer({
          clock,
          signal: request.signal,
          limits: LIMITS,
          modelName: `${provider.title} (${model})`,
          secret: () => key,
          async *ask(watch) {
            key = readKey(config.apiKey, `${provider.title}: ${request.purpose}`)
            if (!key) throw new ModelError('refused', 'has no API key any more.')
            const choice = { provider: provider.name, model, window: facts(model).window }
            const fields = { model, [limitField]: request.maxTokens + THINKING_TOKENS }
            const call = { prompt: request.fit?.(choice) ?? request, key, watch }
            let way = ways.get(model) ?? firstWay
            while (way !== 'responses')
              try {
                return yield* complete({
                  ...call,
                  fields: way === 'completions' ? fields : { ...fields, ...NO_EFFORT },
                })
              } catch (thrown) {
                if (!isAboutEffort(thrown)) throw thrown
                way = way === 'completions' ? 'without reasoning' : 'responses'
                ways.set(model, way)
              }
            const client = await openClient(config.baseUrl, fetch, key)
            yield* askResponses(client, {
              ...call,
              model,
              maxTokens: request.maxTokens,
              withPhases,
            })
          },
        })
      },
    }
  },
})
