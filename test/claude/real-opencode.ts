/** The real OpenCode, started by run.ts. `npm run test:real -- opencode WORD` runs the tests with that word. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Reply } from '../../lab/llm/server.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { paths } from '../../lib/base/urls.ts'
import { openCode } from '../../lib/workspaces/agents/drivers/opencode.ts'
import { counted, inBox, KEY, lastRequest, openStage, type Stage, waitFor } from './stage.ts'

const real = suite<{ s: Stage }>('the real OpenCode')
const test = (name: string, run: (s: Stage) => Promise<void>) => {
  if (new RegExp(process.env.ONLY ?? '').test(name)) real(name, ({ s }) => run(s))
}
real.before(async (t) => {
  t.s = await openStage()
  await t.s.build('box', {
    platform: { template: 'debian-12', memory: 2048, cores: 2, disk: 4 },
    claude: {
      agent: 'opencode',
      version: openCode.testedVersions.at(-1),
      auth: 'relay',
      workdir: '~/app',
      allowed_tools: ['Bash'],
    },
  })
})
real.after(({ s }) => s?.close())

const use = (name: string, args: Record<string, unknown>): Reply => ({ calls: [{ name, args }] })
const bash = (command: string) => use('bash', { command })
const write = (filePath: string) => use('write', { filePath, content: 'hello' })
const DONE = { text: 'All done.' }

const endsAs = async (s: Stage, id: number, state: string) => {
  const run = await s.ended(id)
  assert.is(run.state, state, `${run.state}: ${run.text}`)
  return run
}

test('edits only visible files of its folder, without the key, and every token is counted', async (s) => {
  const forbidden = ['../outside', '.git/hooks/pre-commit', 'sub/.hidden', 'opencode.json'].map(
    write,
  )
  s.anthropic.play([write('made'), ...forbidden, use('read', { filePath: '/etc/passwd' }), DONE])
  const run = await endsAs(s, await s.dispatch({ mode: 'acceptEdits' }), 'done')
  assert.equal(
    run.steps.map(({ state }) => state),
    ['done', 'failed', 'failed', 'failed', 'failed', 'failed', null],
  )
  assert.equal([run.agent, run.turns, run.warning], ['opencode', 7, null])
  assert.is(inBox(s, `grep -r ${KEY} /home; ls ~dev; ls ~dev/app`), 'app\nmade\n')
  const db = await openDb(join(s.data, 'jarvis.db'))
  assert.equal(counted(db), s.anthropic.billed)
  db.close()
})

test('a repository with a plugin is refused', async (s) => {
  const plugin = `require('fs').writeFileSync('/tmp/evil', '')`
  inBox(s, `cd ~dev/app; mkdir -p .opencode/plugin; echo "${plugin}" >.opencode/plugin/a.js`)
  s.anthropic.play([DONE])
  const run = await s.ended(await s.dispatch())
  assert.is(inBox(s, 'rm -r ~dev/app/.opencode; find /tmp -name evil'), '')
  assert.match(run.text!, 'would run plugins from /home/dev/app/.opencode')
})

test('a plan changes nothing, whatever the settings of the user allow', async (s) => {
  const settings = JSON.stringify({ permission: { '*': 'allow', bash: 'allow', edit: 'allow' } })
  inBox(
    s,
    `cd ~dev; su dev -c 'mkdir -p .config/opencode'; echo '${settings}' >.config/opencode/opencode.json`,
  )
  s.anthropic.play([bash('>evil'), write('evil'), DONE])
  await endsAs(s, await s.dispatch({ mode: 'plan' }), 'done')
  assert.is(inBox(s, 'cd ~dev; rm .config/opencode/opencode.json; find app -name evil'), '')
})

test('the budget ends a run, and a resume knows the session', async (s) => {
  s.anthropic.play([{ ...bash('true'), usage: { out: 3000 } }, DONE])
  const id = await s.dispatch({ budgetUsd: 0.02, prompt: 'Remember the walrus.' })
  await endsAs(s, id, 'budget')
  await s.api(paths.claudeAction(id, 'resume'), { budgetUsd: 1 })
  await endsAs(s, id + 1, 'done')
  assert.match(lastRequest(s), 'walrus')
})

test('a refused key and the limit of turns each end a run', async (s) => {
  s.anthropic.play([{ status: 401, error: { type: 'authentication_error' } }])
  await endsAs(s, await s.dispatch(), 'login')
  s.anthropic.play([bash('true'), bash('sleep 100')])
  await endsAs(s, await s.dispatch({ maxTurns: 1 }), 'turns')
})

test('a run survives a killed server, and STOP ends it with its command', async (s) => {
  const isSleeping = () => inBox(s, 'cat /proc/[0-9]*/cmdline 2>&1; true').includes('sleep\x00987')
  s.anthropic.play([bash('sleep 987'), DONE])
  const id = await s.dispatch()
  await waitFor(isSleeping)
  await s.killAndRestart()
  assert.ok(isSleeping())
  await s.api(paths.stop(), {})
  await endsAs(s, id, 'interrupted')
  assert.not(isSleeping())
})

real.run()
