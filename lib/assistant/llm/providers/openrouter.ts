import { defineCompatible } from './cloud.ts'

export const openrouter = defineCompatible({
  name: 'openrouter',
  title: 'OpenRouter',
  baseUrl: 'https://openrouter.ai/api/v1',
  window: 32_000,
  limitField: 'max_tokens',
})
