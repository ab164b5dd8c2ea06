import { defineCompatible } from './cloud.ts'

export const gemini = defineCompatible({
  name: 'gemini',
  title: 'Gemini',
  baseUrl: 'https://generativelanguage.googleapis.com/v1beta/openai',
  window: 128_000,
  limitField: 'max_tokens',
  // Calls of another model, or from before a restart, have no signature and would be rejected:
  // https://ai.google.dev/gemini-api/docs/thought-signatures
  defaultExtra: { google: { thought_signature: 'skip_thought_signature_validator' } },
})
