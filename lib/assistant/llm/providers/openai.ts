import { defineCompatible } from './cloud.ts'

export const openai = defineCompatible({
  name: 'openai',
  title: 'OpenAI',
  baseUrl: 'https://api.openai.com/v1',
  window: 128_000,
  hasResponses: true,
  // By developers.openai.com/api/docs/pricing, a read costs at most a tenth from GPT-5 on, and at most half before.
  // Only the models that charge for a write report one.
  cacheFactors: (model) => ({
    cacheRead: Number(/^gpt-(\d+)/.exec(model)?.[1]) >= 5 ? 0.1 : 0.5,
    cacheWrite: 1.25,
  }),
  // Reasoning models reject `max_tokens`.
  limitField: 'max_completion_tokens',
})
