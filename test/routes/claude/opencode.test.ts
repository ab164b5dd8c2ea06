/** OpenCode as a script. Its lines are those of version 1.19.5, without the fields that nothing reads. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import type { Dispatch } from '../../../lib/workspaces/agents/claude.ts'
import { BUDGET_REFUSAL } from '../../../lib/workspaces/agents/protocol.ts'
import { quoted } from '../../../lib/workspaces/agents/runner.ts'
import { KEY, openRuns, type Runs } from '../../support/claude-runs.ts'
import { alice } from '../../support/environments.ts'

const opencode = suite<{ t: Runs }>('opencode')
opencode.before(async (context) => {
  context.t = await openRuns()
})
opencode.before.each(({ t }) => t.configure({ agent: 'opencode' }))
opencode.after.each(({ t }) => t.reset())
opencode.after(({ t }) => t.close())

const SESSION = 'ses_d54c61881ffepEw6lxn5K9bTki'
const writes = (type: string, more: object = {}) =>
  `printf '%s\\n' ${quoted(JSON.stringify({ type, sessionID: SESSION, ...more }))}`
const endsTurn = (reason: string) => writes('step_finish', { part: { reason } })

const dispatch = (t: Runs, lines: string[], wanted: Partial<Dispatch> = {}) => {
  const begin = `[ "$1" != --version ] || { echo 1.19.5; exit; }
echo "$@" >~/args; env >~/env; printenv OPENCODE_CONFIG_CONTENT >~/config; cat >~/asked`
  t.shell.install('opencode', [begin, writes('step_start'), ...lines].join('\n'))
  return t.ended(
    t.claude.dispatch({ environment: 'dev-web', prompt: 'Fix größe.', ...wanted }, alice).id,
  )
}
const permissionsOf = (t: Runs) => JSON.parse(t.read('config')).agent.jarvis.permission
const page = async (t: Runs, path: string) =>
  (await t.jarvis.get(path, 'alice', 'text/html')).text()

opencode('works without the key, and pages name it and say that it cannot ask', async ({ t }) => {
  const error = "Model tried to call unavailable tool 'invalid'."
  const state = { status: 'error', input: { command: 'npm publish' }, error }
  const run = await dispatch(t, [
    writes('tool_use', { part: { tool: 'bash', callID: 'toolu_1', state } }),
    endsTurn('tool-calls'),
    writes('text', { part: { text: 'I may not.' } }),
    endsTurn('stop'),
  ])
  assert.equal([run.state, run.turns, t.claude.said(run.id)], ['done', 2, ['I may not.']])
  assert.match(t.read('asked'), /Fix größe\.$/)
  assert.not.match(t.read('env'), KEY)
  const { '*': rest, bash, edit } = permissionsOf(t)
  assert.equal([rest, bash, edit], ['deny', undefined, undefined])
  const shown = await page(t, paths.claudeRun(run.id))
  for (const text of ['npm publish', 'Refused: this run', 'nothing: OpenCode cannot ask'])
    assert.match(shown, text)
  assert.not.match(shown, /Take over|Asks first/)
  assert.match(await page(t, paths.claude()), 'dev-web (OpenCode)')
  assert.is(t.alerted(/^OpenCode in dev-web is done/).length, 1)
})

opencode('resumes its session, but not in a terminal or as another agent', async ({ t }) => {
  const data = { message: `Jarvis: ${BUDGET_REFUSAL}`, statusCode: 400 }
  const { id, state } = await dispatch(t, [writes('error', { error: { data } }), 'exit 1'])
  assert.is(state, 'budget')
  await t.ended(t.claude.resume(id, {}, alice).id)
  assert.match(t.read('args'), `--session=${SESSION}`)
  assert.throws(() => t.claude.resume(id, { inTerminal: true }, alice), /cannot be taken over/)
  t.configure({})
  assert.throws(() => t.claude.resume(id, {}, alice), /no longer runs OpenCode/)
})

opencode('the last turn ends it, with a command in another process group', async ({ t }) => {
  const holdLock = 'exec 7>~/held; flock 7; setsid -f sleep 60'
  const run = await dispatch(t, [holdLock, endsTurn('tool-calls'), 'sleep 60'], { maxTurns: 1 })
  assert.is(run.state, 'turns')
  assert.is((await t.shell.exec('', 'flock -w 10 held true')).code, 0)
})

opencode('a plan only reads, and an exit without an answer is no success', async ({ t }) => {
  t.configure({ agent: 'opencode', allowed_tools: ['Bash', 'Edit', 'WebFetch'] })
  assert.is((await dispatch(t, [], { mode: 'plan' })).state, 'failed')
  assert.equal(Object.keys(permissionsOf(t)), ['*', 'read', 'glob', 'grep', 'todowrite'])
})

opencode('does not start below settings that could name plugins', async ({ t }) => {
  await t.shell.exec('', 'mkdir repository; touch repository/opencode.json')
  t.configure({ agent: 'opencode', workdir: '~/repository/web' })
  const { state, text } = await dispatch(t, [endsTurn('stop')])
  assert.match(`${state}: ${text}`, /^failed: Not started: .*repository.opencode.json/)
})

opencode('does not start without the relay', ({ t }) => {
  t.configure({ agent: 'opencode', auth: 'env' })
  assert.throws(() => dispatch(t, []), /needs relay/)
})

opencode.run()
