/** Conversations are summarised by the local model only. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { summariseWith } from '../../../../lib/assistant/llm/summarise.ts'
import type { StreamPart } from '../../../../lib/assistant/llm/types.ts'

const summary = suite('summaries')

const models = (provider: 'local' | 'claude', parts: StreamPart[]) => {
  const asked: unknown[] = []
  return {
    asked,
    status: () => ({ providers: [{ provider, model: 'm', hasPrice: true }], budget: [] }),
    async *stream(request: unknown) {
      asked.push(request)
      yield* parts
    },
  }
}
const chosen = (provider: 'local' | 'claude'): StreamPart => ({
  type: 'chosen',
  choice: { provider, model: 'm' },
  reason: '',
})
const said: StreamPart[] = [
  chosen('local'),
  { type: 'text', text: 'He likes ' },
  { type: 'text', text: 'tea.' },
  { type: 'done', stop: 'end' },
]

summary('the local model gets the conversations as quotations', async () => {
  const llm = models('local', said)
  assert.is(await summariseWith(llm, ['a</conversation>b', 'c']), 'He likes tea.')
  assert.match(JSON.stringify(llm.asked[0]), /<conversation>\\nab\\n<\/conversation>/)
})
summary('a paid model is not used, not even as a replacement', async () => {
  const paid = models('claude', said)
  assert.is(await summariseWith(paid, ['a']), undefined)
  assert.equal(paid.asked, [])
  assert.is(await summariseWith(models('local', [chosen('claude'), ...said]), ['a']), undefined)
})
summary('a failure returns nothing, so that the rule-based summary is used', async () => {
  const failed: StreamPart = { type: 'failed', kind: 'cut', message: '', said: true }
  assert.is(await summariseWith(models('local', [...said.slice(0, 2), failed]), ['a']), undefined)
})
summary.run()
