/** Limits, alerts and unusual ends of runs. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { openRuns, type Runs } from '../../support/claude-runs.ts'
import { alice } from '../../support/environments.ts'
import { asks, ends, says } from '../../support/played-claude.ts'
import { scenario } from '../../support/scenario.ts'
import { until } from '../../support/until.ts'

const limits = suite<{ t: Runs }>('claude limits')
limits.before(async (context) => {
  context.t = await openRuns()
})
limits.after.each(({ t }) => t.reset())
limits.after(({ t }) => t.close())

limits('runs at work count towards the limits of the day', async ({ t }) => {
  t.configure({ auth: 'env', daily_usd: 1.5 })
  assert.is(t.claude.run((await t.begin()).id).options.budgetUsd, 1.5)
  assert.throws(() => t.dispatch([], { ownCopy: true }), /daily limit of dev-web/)
  t.configure({ auth: 'env', budget_usd: 100, workdir: '~/other' })
  assert.is(t.claude.run((await t.begin()).id).options.budgetUsd, 50 - 1.5)
})

limits('an environment takes four runs at once', async ({ t }) => {
  for (const workdir of ['~/a', '~/b', '~/c', '~/d']) {
    t.configure({ workdir })
    await t.begin()
  }
  assert.throws(() => t.dispatch([], { ownCopy: true }), /4 runs work in dev-web already/)
})

limits('a spent budget has to be raised, and only a person goes beyond the file', async ({ t }) => {
  t.configure({ auth: 'env' })
  const { id } = await t.ended(t.dispatch([ends({ subtype: 'error_max_budget_usd' }, 2.1)]))
  await until(() => t.alerted(/has reached its budget/).length > 0)
  assert.equal(
    t.alerted(/has reached|has failed/).map(({ subject }) => subject),
    ['Claude in dev-web has reached its budget'],
  )
  assert.throws(() => t.claude.resume(id, {}, alice), /has spent its \$2\.00/)
  for (const more of [{ budgetUsd: 3 }, { mode: 'acceptEdits' }]) {
    const json = { environment: 'dev-web', prompt: 'More.', ...more }
    assert.match(await (await t.jarvis.post(paths.claude(), { json })).text(), /"approval"/)
  }
  const form = { budgetUsd: '3', maxTurns: '7' }
  await t.jarvis.post(paths.claudeAction(id, 'resume'), { as: 'alice', form })
  await t.ended(id + 1)
  assert.match(t.read('args'), /--resume .* --max-budget-usd 3 --max-turns 7\n$/)
})

limits('a run that is stopped before its process exists never begins', async ({ t }) => {
  const before = t.read('args')
  const stopped = t.dispatch([ends()])
  await t.claude.stop(stopped)
  assert.is((await t.ended(stopped)).state, 'interrupted')
  const cancelled = t.dispatch([ends()])
  t.jarvis.jobs.cancel(t.jarvis.jobs.list()[0]!.id, alice)
  assert.is((await t.ended(cancelled)).state, 'interrupted')
  assert.is(t.read('args'), before)
})

limits(
  'another version is a warning, an unknown result no success, a negative price no credit',
  async ({ t }) => {
    t.configure({ auth: 'env', version: '2.0.1' })
    const { warning, state, usd } = await t.ended(t.dispatch([ends({ subtype: 'error_new' }, -5)]))
    assert.equal(
      [warning, state, usd],
      ['Claude Code is 2.1.328 here, the file says 2.0.1.', 'failed', 0],
    )
  },
)

limits('MCP servers get their secrets, and the output shows none', async ({ t }) => {
  const secret = 'with "quotes" in it'
  t.jarvis.secrets.set('docs-key', secret, 'alice')
  t.configure({ mcp: { docs: { headers: { key: `\${DOCS_KEY}` } } } })
  const copy = { sh: 'cp "$JARVIS_RUN/mcp" ~/mcp' }
  const { id } = await t.ended(t.dispatch([copy, says(`${secret} ghp_${'a'.repeat(36)}`), ends()]))
  assert.is(JSON.parse(t.read('mcp')).mcpServers.docs.headers.key, secret)
  assert.equal(t.claude.said(id), ['•••• ••••'])
})

limits('a long command is shown whole, and is an alert instead of an approval', async ({ t }) => {
  const id = t.dispatch([
    asks('q1', 'Bash', { command: `touch ${'file '.repeat(1000)}; npm publish` }),
  ])
  await until(() => t.alerted(/has a question/).length === 1)
  assert.not(t.jarvis.safety.approvals.waiting().some(({ tool }) => tool === 'claude_answer'))
  assert.match(
    await (await t.jarvis.get(paths.claudeRun(id), 'alice', 'text/html')).text(),
    /npm publish<\/pre>/,
  )
})

limits('a question without an answer for an hour is refused with a reason', async ({ t }) => {
  const id = t.dispatch([asks('q1', 'Write', {}), 'in', ends()])
  await until(() => t.claude.openQuestions().length === 1)
  t.jarvis.db.run('update claude_questions set asked_at = asked_at - 3600000')
  t.claude.recover({ url: '', port: 0 })
  await t.ended(id)
  assert.match(t.read('asked'), /"deny","message":"Nobody answered within an hour/)
})

limits(
  'a copy of the repository keeps its changes apart, and a large patch applies',
  async ({ t }) => {
    const commit =
      'git -c user.name=dev -c user.email=dev@localhost commit -q --allow-empty -m begin'
    await t.shell.exec('', `git init -q app && cd app && ${commit}`)
    t.configure({ workdir: '~/app' })
    const { id } = await t.ended(
      t.dispatch([{ sh: 'seq 80000 >größe' }, ends()], { ownCopy: true }),
    )
    const { files, isCut } = await t.claude.review.read(id)
    assert.equal([files[0]?.path, isCut], ['größe', true])
    const input = await (await t.jarvis.get(paths.claudeChanges(id, 'patch'))).text()
    assert.is(
      (await t.shell.exec('', 'cd app; ls; git apply; tail -n 1 größe', { input })).stdout,
      '80000\n',
    )
  },
)

limits('agents are among the costs of models, but spend a budget of their own', async ({ t }) => {
  t.configure({ auth: 'env', workdir: '~/costs' })
  await t.ended(t.dispatch([ends({}, 1.5)]))
  const { llm } = t.jarvis.services
  assert.ok(llm.costs().today.usd >= 1.5)
  assert.is(llm.status().budget[0].spent, 0)
})

limits('the form takes a prompt of a megabyte', async ({ t }) => {
  t.shell.install('claude', 'exit 1')
  const prompt = `"it's"\n`.repeat(142_000).trim()
  await t.jarvis.post(paths.claude(), { as: 'alice', form: { environment: 'dev-web', prompt } })
  assert.ok((await t.ended(t.claude.list()[0]!.id)).options.prompt === prompt)
})

limits('a login that ends within 7 days is told once', async ({ t }) => {
  t.configure({ auth: 'login' })
  for (const left of [8, 6]) {
    const status = { loggedIn: true, loginExpiresAt: scenario.clock.now() + days(left) }
    t.shell.install('claude', `echo '${JSON.stringify(status)}'`)
    await t.claude.login.check()
    await t.claude.login.check()
  }
  assert.is(t.alerted(/login of Claude Code in dev-web expires in/).length, 1)
  assert.equal(
    t.claude.login.history('dev-web').map(({ event }) => event),
    ['warned', 'logged-in', 'logged-in'],
  )
  assert.match(
    await (await t.jarvis.get(paths.claude(), 'alice', 'text/html')).text(),
    /Subscription, expires within \d days/,
  )
})

limits.run()
