/** The costs over HTTP: questions to models of the lab, then the page, text, JSON and the stream. */
import { createServer, type Server } from 'node:http'
import { createAdaptorServer } from '@hono/node-server'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LlmLab, startLlmLab } from '../../../lab/llm/server.ts'
import { costs as costsShape } from '../../../routes/chat/schemas.ts'
import { reader } from '../../lib/base/live/live-server.ts'
import { heard, question } from '../../support/llm.ts'
import { openSite, type Site } from '../../support/site.ts'

type Scene = { lab: LlmLab; site: Site }
const costs = suite<Scene>('/costs')

costs.before.each(async (t) => {
  t.lab = await startLlmLab()
  t.site = await openSite({
    llm: {
      claude: {
        apiKey: 'k',
        baseUrl: t.lab.claudeUrl,
        models: { routine: 'claude-haiku-5-5', complex: 'claude-sonnet-5-5' },
      },
      local: { url: t.lab.llamaUrl, loadMinutes: 5, firstMinutes: 20, pauseSeconds: 120 },
      budget: { dayUsd: 1, monthUsd: 20 },
      private: 'any',
    },
  })
})
costs.after.each(async (t) => {
  t.site.needs.llm?.close()
  await t.site.close()
  await t.lab.close()
})

const think = ({ site, lab }: Scene, usd: number, purpose = 'chat') => {
  lab.play({ claude: [{ text: 'So.', usage: { in: 0, out: usd * 100_000 } }] })
  return heard(site.needs.llm!.stream({ ...question(), purpose, weight: 'complex' }))
}
const read = async (site: Site, path: string, accept = 'text/html') => {
  const r = await site.ask(path, { headers: { accept } })
  assert.is(r.status, 200)
  return r.text()
}

costs('without any costs a short text says so, in every format', async ({ site }) => {
  const page = await read(site, '/costs')
  assert.match(page, 'No costs yet.')
  assert.not.match(page, 'id="costs-calls"')
  assert.match(await read(site, '/costs', 'text/plain'), 'Such thoughts as I had were free.')
  const json = costsShape().parse(JSON.parse(await read(site, '/costs', 'application/json')))
  assert.is(json.hasModel, true)
  const bare = await openSite()
  assert.match(await read(bare, '/costs'), 'No model, no costs.')
  await bare.close()
})

costs('the hours are spread along the axis of the day', async (t) => {
  await think(t, 0.2)
  assert.match(await read(t.site, '/costs'), /<text x="50%"[^>]*>12<\/text>/)
})

costs('costs are listed by day, purpose and model, with the last calls', async (t) => {
  await think(t, 0.2)
  await think(t, 0.05, '<b>summary</b>')
  await heard(t.site.needs.llm!.stream(question()))
  const page = await read(t.site, '/costs')
  for (const part of ['id="panel-costs"', 'id="costs-day"', 'id="costs-month"', 'class="bar now"'])
    assert.match(page, part)
  assert.match(page, '&lt;b&gt;summary')
  assert.not.match(page, '<b>summary')
  assert.not.match(page, /style=|undefined|NaN/)
  const text = await read(t.site, '/costs', 'text/plain')
  assert.match(text, /Today +0\.25 USD +of 1\.00 USD, 3 calls/)
  assert.match(text, /Forecast +– +too early to say/)
  assert.match(text, /claude-sonnet-5-5 +2 .* 0\.25 USD/)
  assert.match(text, /qwen2\.5-7b-instruct-q4_k_m\.gguf +1 .* local/)
  const json = JSON.parse(await read(t.site, '/costs?as=json'))
  assert.ok(costsShape().safeParse(json).success)
  assert.equal([json.month.usd, json.calls.length, json.atHome], [0.25, 3, 1])
  assert.match(await read(t.site, '/f/costs.txt'), /chat +0\.20 USD/)
  assert.is(JSON.parse(await read(t.site, '/f/costs.json')).rows[0].usd, 0.25)
})

costs('a call that was interrupted is marked as estimated', async (t) => {
  t.lab.play({ claude: [{ cut: 'before' }] })
  await heard(t.site.needs.llm!.stream({ ...question(), weight: 'complex' }))
  const text = await read(t.site, '/costs', 'text/plain')
  assert.match(text, /~0 .*connection lost/)
})

costs('an exhausted budget is shown on the panel and in the event log', async (t) => {
  await think(t, 0.85)
  await think(t, 0.2)
  const words = (await read(t.site, '/costs', 'text/plain')).replace(/\u2009/g, ' ')
  assert.match(words, "The day's 1.00 USD is spent. No paid model is used until midnight.")
  const eventLog = (await read(t.site, '/events', 'text/plain')).replace(/\u2009/g, ' ')
  assert.match(
    eventLog,
    "The day's 1.00 USD for models is spent. No paid model is used until the day ends.",
  )
  assert.match(eventLog, "0.85 USD of the day's 1.00 USD for models is spent.")
})

costs('a viewer of the panel gets each call at once', async (t) => {
  const { site } = t
  const server = createAdaptorServer({ fetch: site.app.fetch as never, createServer }) as Server
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const { secret } = site.needs.auth.tokens.create({ name: 'r', scope: 'view', by: 'the test' })
  const stream = await reader(port, '/live?panels=costs&as=text', {
    authorization: `Bearer ${secret}`,
  })
  await stream.sees('No costs yet')
  await think(t, 0.2)
  await site.clock.advance(200)
  await stream.sees('of 1.00 USD, 1 call')
  await think(t, 0.1)
  await site.clock.advance(200)
  await stream.sees('of 1.00 USD, 2 calls')
  await site.live.close()
  await new Promise((done) => {
    server.close(done)
    server.closeAllConnections()
  })
})

costs('without a login the costs cannot be read', async ({ site }) => {
  assert.is((await site.ask('/costs', { as: null })).status, 401)
  assert.is(
    (await site.ask('/costs?as=json', { as: null, headers: { accept: 'application/json' } }))
      .status,
    401,
  )
})

costs.run()
