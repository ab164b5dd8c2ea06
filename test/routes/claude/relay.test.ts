/** What an environment can do with the token of a run, whatever program uses it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { KEY, MODEL, openRuns, type Runs } from '../../support/claude-runs.ts'
import { connectTo, use } from '../../support/mcp.ts'
import { until } from '../../support/until.ts'

const relay = suite<{ t: Runs }>('claude relay')
relay.before(async (context) => {
  context.t = await openRuns()
})
relay.after.each(({ t }) => t.reset())
relay.after(({ t }) => t.close())

const ask = ({ jarvis }: Runs, headers: Record<string, string>, more = {}) =>
  jarvis.post(paths.claudeRelay('/v1/messages?beta=true'), {
    headers,
    json: { model: MODEL, max_tokens: 64_000, stream: true, messages: [], ...more },
  })
const lastCall = ({ jarvis }: Runs) =>
  jarvis.db.first<Record<string, number>>('select * from llm_calls order by id desc limit 1')!

relay('passes the stream unchanged, counts it, and keeps the key', async ({ t }) => {
  const usage = {
    input_tokens: 1000,
    cache_read_input_tokens: 20_000,
    cache_creation_input_tokens: 3000,
    cache_creation: { ephemeral_1h_input_tokens: 1000 },
  }
  const events = [
    { message: { usage } },
    { news: 'ü' },
    { usage: { input_tokens: null, output_tokens: 500 } },
  ]
  const stream = events
    .map((event) => `event: any\r\ndata: ${JSON.stringify(event)}\r\n\r\n`)
    .join('')
  t.anthropic.play({ claude: [{ raw: Buffer.from(stream) }] })
  const { id, headers } = await t.begin()
  const answer = await ask(t, headers, { system: 'x'.repeat(2_000_000) })
  assert.is(await answer.text(), stream)
  assert.is(
    t.claude.run(id).usd,
    (1000 * 2 + 20_000 * 0.1 + 2000 * 2.5 + 1000 * 4 + 500 * 10) / 1e6,
  )
  assert.is(lastCall(t).usd, t.claude.run(id).usd)
  assert.is((await t.shell.exec('', `grep -r ${KEY} ~`)).stdout, '')
  await t.reset()
  assert.is((await ask(t, headers)).status, 401, 'the token ends with its run')
})

relay(
  'warns at 80 %, and twenty requests at once exceed the budget by one at most',
  async ({ t }) => {
    t.anthropic.play({ claude: [{ text: 'Hi', usage: { in: 0, out: 4500 } }] })
    const { id, headers } = await t.begin({ budgetUsd: 0.1 })
    const answers = await Promise.all(Array.from({ length: 20 }, () => ask(t, headers)))
    assert.is(answers.filter((answer) => answer.ok).length, 3)
    assert.match(await answers.find((answer) => !answer.ok)!.text(), /budget of this run/)
    assert.match(t.claude.run(id).warning!, /\$0\.09 of \$0\.10 for this run/)
    assert.is(t.alerted(/near its limit/).length, 1)
  },
)

relay('each answer adds to the curve of its run and to the costs of the day', async ({ t }) => {
  const pageAt = async (path: string) => (await t.jarvis.get(path, 'alice', 'text/html')).text()
  t.anthropic.play({ claude: [{ text: 'Hi', usage: { in: 0, out: 5000 } }] })
  const { id, headers } = await t.begin({ budgetUsd: 0.2 })
  assert.not.match(await pageAt(paths.claudeRun(id)), 'Cost over time')
  for (let i = 0; i < 2; i++) await (await ask(t, headers)).text()
  assert.match(
    await pageAt(paths.claudeRun(id)),
    /Cost over time.*class="line" d="[^"]*L1000 121"/s,
    'ends at half the height',
  )
  const total = t.claude.list().reduce((sum, run) => sum + run.usd, 0)
  assert.match(await pageAt(paths.environments()), `Last 14 days</dt><dd>$${total.toFixed(2)}`)
})

relay('refuses unknown prices and other tokens; an error of Anthropic is free', async ({ t }) => {
  t.anthropic.play({ claude: [{ status: 529, headers: { 'retry-after': '7' } }] })
  const { id, headers } = await t.begin()
  for (const odd of [{ model: 'claude-new' }, { speed: 'fast' }, { max_tokens: -1 }])
    assert.is((await ask(t, headers, odd)).status, 400)
  assert.is((await ask(t, { authorization: `Bearer ${t.jarvis.tokenOf('admin')}` })).status, 403)
  const overloaded = await ask(t, headers)
  await overloaded.text()
  assert.equal(
    [overloaded.status, overloaded.headers.get('retry-after'), t.claude.run(id).usd],
    [529, '7', 0],
  )
  assert.is(
    (await t.jarvis.post(paths.mcp(), { headers, json: {} })).status,
    403,
    'not in its file',
  )
})

relay('STOP breaks off an answer, which is charged as far as it came', async ({ t }) => {
  t.anthropic.play({ claude: [{ text: ['Half', 'way'], silent: 'after', usage: { in: 5000 } }] })
  const { id, headers } = await t.begin()
  await (await ask(t, headers)).body!.getReader().read()
  t.jarvis.stop.press({ by: 'alice', from: 'a test' })
  await until(() => t.anthropic.left() === 1)
  assert.is((await ask(t, headers)).status, 401)
  const { state, usd } = await t.ended(id)
  t.jarvis.stop.release({ by: 'alice', from: 'a test', kind: 'person' })
  assert.equal([state, usd.toFixed(3)], ['interrupted', '0.010'])
})

relay('an answer that a killed server left behind is charged once at the start', async ({ t }) => {
  t.anthropic.play({ claude: [{ text: ['Half', 'way'], silent: 'after', usage: { in: 5000 } }] })
  const { id, headers } = await t.begin()
  await (await ask(t, headers)).body!.getReader().read()
  assert.is(t.claude.run(id).usd, 0)
  // The answer never ends, so the database is what a killed server leaves.
  for (let i = 0; i < 2; i++) t.claude.recover({ url: '', port: 0 })
  assert.equal([t.claude.run(id).usd.toFixed(3), lastCall(t).usd?.toFixed(3)], ['0.010', '0.010'])
})

relay('a repository that makes Claude ask Jarvis for more rights gets none', async ({ t }) => {
  t.configure({ jarvis: 'operate' })
  const { headers } = await t.begin()
  const { client } = await connectTo(t.jarvis.app, headers)
  t.jarvis.db.run('delete from taints where until is not null')
  const attempts = {
    guest_shutdown: { vmid: 303 },
    claude_dispatch: { environment: 'dev-web', prompt: 'Go on.', ownCopy: true },
  }
  for (const [tool, args] of Object.entries(attempts)) {
    const answer = await use(client, tool, args)
    assert.is(answer.structuredContent.state, 'needs-approval', answer.structuredContent.text)
  }
  await client.close()
  const [approval] = t.jarvis.safety.approvals.waiting()
  for (const path of [
    paths.tokens(),
    paths.environmentFile('dev-web'),
    paths.claude(),
    paths.approvalDeny(approval!.id),
  ])
    assert.match(
      await (await t.jarvis.post(path, { headers, json: {} })).text(),
      /opens only the relay and MCP/,
    )
  assert.equal(t.jarvis.writes, [])
})

relay.run()
