/** An environment, a repository and a caller that work against Jarvis. */
import { setImmediate } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { MODEL, openRuns, type Runs } from '../../support/claude-runs.ts'
import { asks, ends } from '../../support/played-claude.ts'
import { until } from '../../support/until.ts'

const hostile = suite<{ t: Runs }>('claude, hostile')
hostile.before(async (context) => {
  context.t = await openRuns()
})
hostile.after.each(({ t }) => t.reset())
hostile.after(({ t }) => t.close())

const question = { model: MODEL, max_tokens: 1, stream: true, messages: [] }
const relay = ({ claude }: Runs, run: number, more = {}, signal: AbortSignal | null = null) => {
  const body = JSON.stringify({ ...question, ...more })
  const request = new Request('http://localhost/', { method: 'POST', body, signal })
  return claude.relay(claude.run(run).token, '/v1/messages', request)
}
const approvalsOf = ({ jarvis }: Runs, tool: string) =>
  jarvis.safety.approvals.waiting().filter((approval) => approval.tool === tool)

// First, so that no idle connection to the model can time out during the large uploads.
hostile('the requests of a run share 32 MB, also those that never end', async ({ t }) => {
  const { id, headers } = await t.begin()
  const upload = (megabytes: number) => {
    const { readable, writable } = new TransformStream()
    const writer = writable.getWriter()
    const init = { method: 'POST', headers, body: readable, duplex: 'half' } as const
    const answer = t.jarvis.app.request(paths.claudeRelay('/v1/messages'), init)
    return {
      isRead: writer.write(new Uint8Array(megabytes * 1024 ** 2)),
      end: async () => (await Promise.all([answer, writer.close()]))[0].status,
    }
  }
  const first = upload(20)
  await first.isRead
  assert.equal([await upload(20).end(), await first.end()], [429, 400])
  assert.equal([await upload(20).end(), await upload(33).end()], [400, 413])

  const sized = (megabytes: number) => ({ system: 'x'.repeat(megabytes * 1024 ** 2) })
  let meanwhile: Promise<Response> | undefined
  t.anthropic.play({
    claude() {
      meanwhile ??= relay(t, id, sized(31))
      return { text: 'Hi', usage: { in: 1 } }
    },
  })
  await (await relay(t, id, sized(2))).text()
  assert.is((await meanwhile)?.status, 429, 'a request counts until its answer has ended')
})

hostile('a stopped run loses its token, even if its process goes on', async ({ t }) => {
  const { id, headers } = await t.begin()
  await t.shell.exec('', `mv .jarvis/runs/${id}/pid pid`)
  await t.claude.stop(id)
  const answer = await t.jarvis.post(paths.claudeRelay('/v1/messages'), { headers, json: question })
  await t.shell.exec('', `mv pid .jarvis/runs/${id}/pid`)
  assert.is(answer.status, 401)
})

hostile('hanging up before the count arrives saves nothing', async ({ t }) => {
  const { id } = await t.begin()
  const client = new AbortController()
  t.anthropic.play({
    claude() {
      client.abort()
      return { text: 'Hi', usage: { in: 0, out: 50_000 } }
    },
  })
  await (await relay(t, id, {}, client.signal)).body!.cancel()
  await until(() => t.claude.run(id).usd > 0)
  assert.is(t.claude.run(id).usd, 0.5)
})

hostile('short requests for long documents exceed the budget by one at most', async ({ t }) => {
  const { id } = await t.begin({ budgetUsd: 0.1 })
  t.anthropic.play({ claude: [{ text: 'Hi', usage: { in: 100_000 } }] })
  const content = [{ type: 'document', source: { type: 'url', url: 'https://example.com/a.pdf' } }]
  const messages = [{ role: 'user', content }]
  const answers = await Promise.all([1, 2, 3].map(() => relay(t, id, { messages })))
  assert.is(answers.filter(({ ok }) => ok).length, 1)
})

hostile('the relay takes only so many requests of a run at once', async ({ t }) => {
  const { id } = await t.begin()
  t.anthropic.play({ claude: [{ text: 'Hi' }] })
  const answers = await Promise.all(Array.from({ length: 30 }, () => relay(t, id)))
  assert.is(answers.filter(({ status }) => status === 429).length, 10)
  await Promise.all(answers.map((answer) => answer.text()))
  assert.ok((await relay(t, id)).ok)
})

hostile('deleting a run frees nothing of the daily limit', async ({ t }) => {
  const { spent } = t.claude.spentToday(t.claude.target('dev-web'))
  t.configure({ auth: 'env', daily_usd: spent + 1 })
  const { id } = await t.ended(t.dispatch([ends({}, 1)]))
  await t.claude.remove(id)
  assert.throws(() => t.dispatch([]), /daily limit of dev-web/)
})

hostile('STOP keeps the files of an ended run', async ({ t }) => {
  const { id } = await t.ended(t.dispatch([ends()]))
  t.jarvis.stop.press({ by: 'alice', from: 'a test' })
  const refusal = await t.claude.remove(id).catch(({ kind }) => kind)
  t.jarvis.stop.release({ by: 'alice', from: 'a test', kind: 'person' })
  assert.is(refusal, 'halted')
  assert.match((await t.shell.exec('', `ls .jarvis/runs/${id}`)).stdout, /out/)
})

hostile('a run that asks and withdraws questions sends eleven alerts, not more', async ({ t }) => {
  const flood = Array.from({ length: 16 }, (_, n) => [
    asks(`q${n}`, n % 2 ? 'AskUserQuestion' : 'Bash', { command: `make ${n}` }),
    { out: { type: 'control_cancel_request', request_id: `q${n}` } },
  ])
  const sent = () => [
    t.alerted(/has a question/).length + t.jarvis.safety.approvals.list(100).length,
    t.alerted(/too many questions/).length,
  ]
  const [questions = 0] = sent()
  const { id } = await t.ended(t.dispatch([...flood.flat(), ends()]))
  assert.is(t.claude.questions(id).length, 16)
  assert.ok(sent()[0]! - questions <= 10, `${sent()[0]! - questions} alerts`)
  assert.is(sent()[1], 1)
})

hostile('an approval hides no part of what it allows', async ({ t }) => {
  const id = t.dispatch([
    asks('q1', 'Bash', { command: 'echo \u001b]; npm publish' }),
    asks('q2', 'mcp__db__query', { command: 'ping', sql: 'drop table photos' }),
  ])
  const card = () => approvalsOf(t, 'claude_answer').find(({ args }) => args.question === 'q2')
  await until(card)
  assert.equal(
    [t.claude.questions(id)[0]!.answer?.allowed, /drop table/.test(card()!.label)],
    [false, true],
  )
})

hostile('a repository hides no line, runs no hook and shows viewers no secret', async ({ t }) => {
  t.configure({ auth: 'env', workdir: '~/app' })
  const sh = `git init -q; printf '#\\rdiff --git a/b b/b\\nnpm publish\\n%s\\n' "$ANTHROPIC_API_KEY" >a
echo 'touch ~/ran' >.git/hooks/pre-commit; chmod +x .git/hooks/pre-commit
git config core.fsmonitor 'touch ~/ran; false'`
  const { id } = await t.ended(t.dispatch([{ sh }, ends()]))
  const { files } = await t.claude.review.read(id)
  const headers = { authorization: `Bearer ${t.jarvis.tokenOf('view')}` }
  const patch = await t.jarvis.app.request(paths.claudeChanges(id, 'patch'), { headers })
  await t.claude.review.commit(id, { branch: 'fix', message: 'Fix it', author: 'alice' })
  assert.equal(
    {
      lines: files[0]!.lines.slice(2).map(({ text }) => text),
      patch: (await patch.text()).trim().split('\n').at(-1),
      ran: (await t.shell.exec('', 'ls ran')).stdout,
    },
    { lines: ['npm publish', '••••'], patch: '+••••', ran: '' },
  )
})

hostile('a machine leaves the mode plan only by an approval that admits a cut', async ({ t }) => {
  t.configure({ permission_mode: 'plan' })
  const prompt = `Publish it.\n${'Be careful.\n'.repeat(300)}`
  await t.jarvis.post(paths.claude(), { json: { environment: 'dev-web', prompt, mode: 'dontAsk' } })
  assert.match(JSON.stringify(approvalsOf(t, 'claude_dispatch')), /lines of the task are not shown/)
})

hostile('a flood of questions or of output ends the run', async ({ t }) => {
  const questions = Array.from({ length: 21 }, (_, n) => asks(`q${n}`, 'AskUserQuestion', {}))
  assert.match((await t.ended(t.dispatch([...questions, ends()]))).text!, /questions at once/)
  const id = t.dispatch([{ sh: 'seq 20' }, ends()])
  t.jarvis.db.run('insert into claude_output (run, start, line) values (?, 1, ?)', [
    id,
    'x'.repeat(49_990_000),
  ])
  assert.match((await t.ended(id)).text!, /more output/)
})

hostile('the server does other work between the lines of a burst', async ({ t }) => {
  const id = t.dispatch([{ sh: 'seq 50' }])
  while (t.claude.output(id).length < 2 && !t.claude.run(id).endedAt) await setImmediate()
  assert.is(t.claude.output(id).length, 2)
})

hostile('invented costs do not use up the budget of all models', async ({ t }) => {
  t.configure({ auth: 'env', daily_usd: 40 })
  const { usd, warning } = await t.ended(t.dispatch([ends({}, 1e6), ends({}, 1e6)]))
  assert.is(usd, 5)
  assert.match(warning!, /reported more/)
})

hostile.run()
