/** Runs of Claude Code on a real sshd, with a stand-in for the CLI; the server is killed in the middle. */

import { createHash } from 'node:crypto'
import * as assert from 'uvu/assert'
import { systemClock as clock, days } from '../../lib/base/clock.ts'
import { createBus } from '../../lib/base/event-bus.ts'
import type { Events } from '../../lib/base/events/types.ts'
import { silentLog as log } from '../../lib/base/log.ts'
import { createJobs } from '../../lib/jobs/jobs.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { createCommandPolicy } from '../../lib/safety/commands/command-policy.ts'
import { createKillSwitch, type KillSwitch } from '../../lib/safety/kill-switch.ts'
import { type Claude, createClaude } from '../../lib/workspaces/agents/claude.ts'
import type { ModelUsage } from '../../lib/workspaces/agents/protocol.ts'
import { allow, choose, refuse } from '../../lib/workspaces/agents/questions.ts'
import type { ClaudeTarget } from '../../lib/workspaces/agents/types.ts'
import { resolvedShape } from '../../lib/workspaces/environments/files/schema.ts'
import { errorOf, type Stage, stage } from '../lib/cluster/ssh/ssh-client.ts'
import { asks, type Beat, ends, playedClaude, says, start, uses } from '../support/played-claude.ts'
import { suiteNeeding } from '../support/requirements.ts'
import { until } from '../support/until.ts'
import { noSshd, type Sshd, startSshd } from './servers.ts'

const alice = { kind: 'person', name: 'alice', scope: 'admin', from: '' } as const
const KEY = 'sk-ant-not-a-real-key'
const shell = createCommandPolicy()

type Server = { claude: Claude; stop: KillSwitch; costs: ModelUsage[]; close(): void }
type Context = { sshd: Sshd; s: Stage; server: Server }
const runs = suiteNeeding<Context>('claude', noSshd())

const target: ClaudeTarget = {
  name: 'dev-web',
  host: 'dev',
  settings: resolvedShape.parse({ claude: { workdir: '~/app', auth: 'env', budget_usd: 1 } })
    .claude!,
}

/** Another server on the same database. */
const serve = ({ ssh, db }: Stage): Server => {
  const bus = createBus<Events>(() => {})
  const stop = createKillSwitch({ db, clock, log, bus })
  const jobs = createJobs({ db, clock, log, bus, auditLog: createAuditLog({ db, clock }), stop })
  const costs: ModelUsage[] = []
  const claude = createClaude({
    ...{ db, clock, log, jobs, ssh, shell, stop },
    targets: { list: () => [target], named: () => target },
    access: {
      grant: () => ({ env: { ANTHROPIC_API_KEY: KEY }, servers: {} }),
      secretsOf: () => [KEY],
      revoke() {},
      isSubscription: () => false,
    },
    rereadFile() {},
    recordCosts: (_, charge) => void costs.push(charge),
    leftInAll: () => Number.POSITIVE_INFINITY,
    dayStart: () => clock.now() - days(1),
    isOff: () => false,
    tell() {},
    urlFor: async () => ({ url: '' }),
    prices: { costOf: () => null },
    upstream: () => Promise.reject(new Error('These runs use no relay.')),
  })
  claude.recover({ url: '', port: 0 })
  jobs.recover()
  const close = () => {
    claude.close()
    jobs.close()
  }
  return { claude, stop, costs, close }
}

runs.before(async (t) => {
  const programs = { claude: 'exec sh /tmp/play "$@"' }
  t.sshd = await startSshd({ address: '127.0.0.14', programs })
  t.s = await stage({ hosts: { dev: t.sshd }, identity: { keyFile: t.sshd.keyFile } })
  t.server = serve(t.s)
})
runs.after(async (t) => {
  t.server.close()
  t.s.close()
  await t.sshd.stop()
})

const play = async ({ s }: Context, beats: Beat[]) => {
  await s.ssh.exec('dev', 'cat >/tmp/play; rm -f ~/asked', {
    input: playedClaude(['in', 'in', ...beats]),
  })
}
const asked = async ({ s }: Context) => (await s.ssh.exec('dev', 'cat ~/asked')).stdout
const dispatch = (t: Context, more = {}) =>
  t.server.claude.dispatch({ environment: 'dev-web', prompt: 'Fix it.', ...more }, alice)
const ended = async (t: Context, id: number) => {
  await until(() => t.server.claude.run(id).endedAt !== undefined, 'the run ends')
  return t.server.claude.run(id)
}
const waiting = (t: Context, id: number) =>
  until(() => t.server.claude.run(id).state === 'waiting', 'it asks')

runs('a question waits while the server is killed; the output joins without a gap', async (t) => {
  const command = 'npm install left-pad'
  await play(t, [
    start,
    says('Let me see.'),
    asks('q1', 'Bash', { command }),
    'in',
    says('ü'),
    ends(),
  ])
  const run = dispatch(t)
  await waiting(t, run.id)

  t.server.close()
  t.server = serve(t.s)
  const [question] = t.server.claude.openQuestions()
  assert.is(question?.input.command, command)
  const answers = [1, 2].map(() => t.server.claude.answer(question!, allow(question!), 'alice'))
  const [first, second] = await Promise.allSettled(answers)
  assert.is(first!.status, 'fulfilled')
  assert.match(String((second as PromiseRejectedResult).reason), /alice has answered this already/)

  const end = await ended(t, run.id)
  assert.is(end.state, 'done')
  assert.is(end.usd, 0.0114)
  assert.equal(
    t.server.costs.map((c) => [c.in, c.out]),
    [[2400, 74]],
  )
  const stored = t.server.claude
    .output(run.id)
    .map(({ line }) => `${line}\n`)
    .join('')
  const { stdout } = await t.s.ssh.exec('dev', `sha256sum <~/.jarvis/runs/${run.id}/out`)
  assert.is(createHash('sha256').update(stored).digest('hex'), stdout.slice(0, 64))
  assert.match(await asked(t), /"behavior":"allow"/)
})

runs('forbidden commands are refused without a question; a refusal has a reason', async (t) => {
  await play(t, [
    start,
    asks('q2', 'Bash', { command: 'rm -rf /' }),
    'in',
    asks('q3', 'Write', { file_path: '/etc/motd' }),
    'in',
    ends(),
  ])
  const run = dispatch(t)
  await waiting(t, run.id)
  await until(() => t.server.claude.openQuestions()[0]?.request === 'q3', 'only one is open')
  const [left] = t.server.claude.openQuestions()
  assert.is(left!.tool, 'Write')
  await t.server.claude.answer(left!, refuse('alice', 'Not this file.'), 'alice')
  await ended(t, run.id)
  const answers = t.server.claude.questions(run.id).map((q) => [q.answer!.allowed, q.answer!.by])
  assert.equal(answers, [
    [false, 'Jarvis'],
    [false, 'alice'],
  ])
  assert.match(await asked(t), /forbidden for everybody.*\n.*Not this file\./)
})

runs('a choice is answered with its label', async (t) => {
  const questions = [{ question: 'Which way?', header: 'Way', options: [{ label: 'Left' }] }]
  await play(t, [start, asks('q1', 'AskUserQuestion', { questions }), 'in', ends()])
  const run = dispatch(t)
  await waiting(t, run.id)
  const [question] = t.server.claude.openQuestions()
  assert.throws(() => choose(question!, []), /Choose an answer/)
  await t.server.claude.answer(question!, choose(question!, ['Left']), 'alice')
  await ended(t, run.id)
  assert.match(await asked(t), /"answers":\{"Which way\?":"Left"\}/)
})

runs('a refused key ends the run at once, not after minutes of retries', async (t) => {
  const retry = { type: 'system', subtype: 'api_retry', attempt: 1, max_retries: 10 }
  await play(t, [start, { out: { ...retry, error_status: 401 } }, { sh: 'exec sleep 60' }])
  const run = await ended(t, dispatch(t).id)
  assert.is(run.state, 'login')
  assert.match(run.text!, /refuses the key/)
})

runs(
  'errors that call themselves a success, and a process without a word, are failures',
  async (t) => {
    const low = { is_error: true, api_error_status: 400, result: 'Credit balance is too low' }
    await play(t, [start, ends(low, 0), { sh: 'exit 1' }])
    const run = await ended(t, dispatch(t).id)
    assert.equal([run.state, run.text], ['failed', 'Credit balance is too low'])
    await play(t, [{ sh: 'echo "error: unknown option" >&2; exit 1' }])
    assert.is((await ended(t, dispatch(t).id)).text, 'error: unknown option')
  },
)

runs('the same step five times in a row ends the run', async (t) => {
  const again = [1, 2, 3, 4, 5].map((n) => uses('Bash', { command: 'npm test' }, `t${n}`))
  await play(t, [start, ...again, { sh: 'exec sleep 60' }])
  const run = await ended(t, dispatch(t).id)
  assert.equal(
    [run.state, run.text],
    ['failed', 'Stopped: it did the same thing 5 times in a row.'],
  )
})

runs('huge and broken lines do no harm, and keys are masked', async (t) => {
  const huge = {
    sh: `printf '{"type":"user","x":"'; head -c 10000000 /dev/zero | tr '\\0' x; echo '"}'`,
  }
  await play(t, [start, huge, { sh: 'echo "{half"' }, { out: { type: 'news' } }, says(KEY), ends()])
  const run = await ended(t, dispatch(t).id)
  assert.is(run.state, 'done')
  const lines = t.server.claude.output(run.id).map(({ line }) => line)
  assert.is(lines[1], '{"type":"left-out","bytes":10000023}')
  assert.is(lines.join('').includes(KEY), false)
})

runs('a prompt with a megabyte, quotes and line feeds arrives unchanged', async (t) => {
  await play(t, [start, ends()])
  const prompt = `it's "$HOME"\n\`id\` ${'é'.repeat(400_000)}`
  await ended(t, dispatch(t, { prompt }).id)
  const line = (await t.s.ssh.exec('dev', `sed -n 2p ~/asked | sha256sum`)).stdout
  const sent = JSON.stringify({
    type: 'user',
    message: { role: 'user', content: [{ type: 'text', text: prompt }] },
    parent_tool_use_id: null,
    session_id: '',
  })
  assert.is(createHash('sha256').update(`${sent}\n`).digest('hex'), line.slice(0, 64))
})

runs('STOP ends a run, which still says what it cost; one run at a time in a folder', async (t) => {
  const trap = `trap 'cat /tmp/end; exit 0' INT; while :; do sleep 0.05; done`
  const end = ends({ subtype: 'error_during_execution', terminal_reason: 'aborted_tools' }, 0.5)
  await t.s.ssh.exec('dev', 'cat >/tmp/end', {
    input: `${JSON.stringify((end as { out: object }).out)}\n`,
  })
  await play(t, [start, { sh: trap }])
  const run = dispatch(t)
  await until(() => t.server.claude.run(run.id).state === 'working', 'it works')
  assert.throws(() => dispatch(t), /still running/)
  t.server.stop.press({ by: 'alice', from: 'a test' })
  const { state, usd } = await ended(t, run.id)
  assert.equal([state, usd], ['interrupted', 0.5])
  t.server.stop.release({ by: 'alice', from: 'a test', kind: 'person' })
})

runs('a run that ended can be resumed in its session, with the rest of its budget', async (t) => {
  await play(t, [start, ends()])
  const [last] = t.server.claude.list({ limit: 1 })
  const run = t.server.claude.resume(last!.id, { prompt: 'And now?' }, alice)
  assert.is(run.session, last!.session)
  await ended(t, run.id)
  const { stdout } = await t.s.ssh.exec('dev', 'tail -n 1 ~/args')
  assert.match(stdout, new RegExp(`--resume ${last!.session} .*--max-budget-usd 0.5 `))
})

runs('without the CLI, the run says what to do', async (t) => {
  await t.s.ssh.exec('dev', 'echo "exit 127" >/tmp/play')
  const run = await ended(t, dispatch(t).id)
  assert.match(run.text!, /not installed in dev-web\. Apply the file/)
  await t.server.claude.remove(run.id)
  assert.is(
    (await errorOf(Promise.resolve().then(() => t.server.claude.run(run.id)))).kind,
    'not-found',
  )
})

runs.run()
