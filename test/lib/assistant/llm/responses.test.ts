/** OpenAI's Responses API, with events as the types of its SDK describe them. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createModels } from '../../../../lib/assistant/llm/models.ts'
import { readPrices } from '../../../../lib/assistant/llm/prices.ts'
import { openai } from '../../../../lib/assistant/llm/providers/openai.ts'
import { systemClock } from '../../../../lib/base/clock.ts'

const call = { id: 'call_1', name: 'guest_start', raw: '{"vmid":303}', args: { vmid: 303 } }
const request = {
  system: { stable: 'Be brief.', fresh: '' },
  messages: [
    { role: 'user', text: 'Start it.' },
    { role: 'assistant', text: '', calls: [call] },
    { role: 'results', results: [{ id: call.id, text: 'It is locked.', failed: true }] },
  ],
  tools: [{ name: call.name, description: 'Starts a guest.', schema: { type: 'object' } }],
  maxTokens: 100,
  purpose: 'chat',
}

const ask = async (events, requests = [request]) => {
  let body = {}
  const server = createServer(async (asked, answer) => {
    body = await json(asked)
    if (asked.url !== '/responses')
      return answer
        .writeHead(400)
        .end(JSON.stringify({ error: { message: 'No.', param: 'reasoning_effort' } }))
    answer.writeHead(200, { 'content-type': 'text/event-stream' })
    answer.end(events.map((event) => `data: ${JSON.stringify(event)}\n\n`).join(''))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const config = { apiKey: 'sk-of-the-test', baseUrl: `http://127.0.0.1:${server.address().port}` }
  const parts = []
  const provider = openai.create({ clock: systemClock, config, facts: () => ({}) })
  for (const one of requests)
    for await (const part of provider.stream(one, 'gpt-6.1-sol')) parts.push(part)
  server.close()
  server.closeAllConnections()
  return { body, parts }
}

const said = { type: 'response.output_text.delta', delta: 'Again.' }

test('a model that refuses tools in chat completions calls them through the Responses API', async () => {
  const item = {
    type: 'function_call',
    id: 'fc_1',
    call_id: call.id,
    name: call.name,
    arguments: call.raw,
  }
  const usage = {
    input_tokens: 50,
    output_tokens: 7,
    input_tokens_details: { cached_tokens: 20, cache_write_tokens: 5 },
  }
  const { body, parts } = await ask([
    said,
    { type: 'response.output_item.done', item },
    { type: 'response.completed', response: { usage } },
  ])
  assert.equal(parts, [
    { type: 'text', text: 'Again.' },
    { type: 'tool', ...call },
    { type: 'usage', usage: { in: 25, out: 7, cacheRead: 20, cacheWrite: 5, exact: true } },
    { type: 'done', stop: 'tools' },
  ])
  assert.is(body.store, false)
  assert.equal(body.input.at(-1), {
    type: 'function_call_output',
    call_id: call.id,
    output: 'Failed: It is locked.',
  })
})

test('an answer that fails, breaks off or runs out of tokens says so', async () => {
  const endOf = async (...events) => (await ask([said, ...events])).parts.at(-1)
  assert.is((await endOf()).kind, 'cut')
  assert.match(
    (await endOf({ type: 'response.failed', response: { error: { message: 'No quota.' } } }))
      .message,
    'No quota.',
  )
  assert.is(
    (
      await endOf({
        type: 'response.incomplete',
        response: { incomplete_details: { reason: 'max_output_tokens' } },
      })
    ).stop,
    'length',
  )
})

test('a model that labels its messages gets their phases back', async () => {
  const messages = [
    request.messages[0],
    { role: 'assistant', text: 'I will.', calls: [call] },
    request.messages[2],
    { role: 'assistant', text: 'It is locked.' },
    { role: 'user', text: 'Why?' },
  ]
  const phasesAfter = async (phase) => {
    const done = { type: 'response.output_item.done', item: { type: 'message', phase } }
    const events = [said, done, { type: 'response.completed', response: {} }]
    const { body } = await ask(events, [request, { ...request, messages }])
    return body.input.flatMap((item) => item.phase ?? [])
  }
  assert.equal(await phasesAfter('commentary'), ['commentary', 'final_answer'])
  assert.equal(await phasesAfter(null), [])
})

test("cached input is booked at OpenAI's discount, but only at its own address", () => {
  const costOf = (model, baseUrl?) => {
    const cloud = { provider: 'openai', model, baseUrl, price: { in: 10, out: 50 } }
    const { prices } = createModels({
      config: { cloud },
      clock: systemClock,
      priceTable: readPrices,
    })
    return prices.costOf('openai', model, { in: 0, out: 0, cacheRead: 1e6, cacheWrite: 0 })
  }
  assert.equal(
    [costOf('gpt-6.1-sol'), costOf('gpt-4o'), costOf('gpt-5', 'http://127.0.0.1/v1')],
    [1, 5, 10],
  )
})

test('a call that follows a refusal is dropped', async () => {
  const item = { type: 'function_call', call_id: call.id, name: call.name, arguments: call.raw }
  const { parts } = await ask([
    { type: 'response.refusal.done', refusal: 'No.' },
    { type: 'response.output_item.done', item },
    { type: 'response.completed', response: {} },
  ])
  assert.equal(
    parts.filter(({ type }) => type !== 'usage'),
    [{ type: 'done', stop: 'declined' }],
  )
})

test.run()
