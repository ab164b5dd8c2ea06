/** Every way to cause a change, crossed with every way to end the right to it. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Requester } from '../../lib/base/requester.ts'
import { defineJob } from '../../lib/jobs/types.ts'
import { personCaller } from '../../lib/safety/accounts/auth.ts'
import { LIMITS } from '../../lib/safety/limits.ts'
import { allRoutes } from '../../routes/index.ts'
import { allow, call } from '../support/actions.ts'
import { bob } from '../support/cast.ts'
import { carriers, changes, exceptions } from '../support/changing-routes.ts'
import { openRuns, type Runs } from '../support/claude-runs.ts'
import { connectTo, use } from '../support/mcp.ts'
import { ends, playedClaude, start } from '../support/played-claude.ts'
import { scenario } from '../support/scenario.ts'
import { until } from '../support/until.ts'

const table = suite('withdrawn access')
let runs: Runs
let people = 0
const BY_ALICE = { by: 'alice', byKind: 'person' } as const

type Kind = 'person' | 'token'
type Owner = Awaited<ReturnType<typeof newOwner>>

/** A new admin in a browser, or a token that they made. */
const newOwner = async (kind: Kind) => {
  const { auth, app } = runs.jarvis
  const account = await auth.accounts.create({ ...bob, name: `owner${++people}` })
  const session = auth.sessions.open({ accountId: account.id, address: '', browser: '' })
  const { key, secret } = auth.tokens.create({
    name: `script${people}`,
    scope: 'admin',
    by: account.name,
  })
  const headers: Record<string, string> =
    kind === 'token'
      ? { authorization: `Bearer ${secret}` }
      : { cookie: `jv_session=${session.secret}`, origin: 'http://localhost' }
  const caller: Requester =
    kind === 'token'
      ? { kind: 'machine', name: key.name, scope: 'admin', from: '', token: { id: key.id } }
      : personCaller(account, { from: '' })
  const post = async (path: string, json: object = {}) =>
    app.request(`http://localhost${path}`, {
      method: 'POST',
      headers: { ...headers, accept: 'application/json', 'content-type': 'application/json' },
      body: JSON.stringify(json),
    })
  return { kind, account, session, key, headers, caller, post }
}

type Ending = { status: number; why: RegExp; end(owner: Owner): unknown }

const endings: Record<string, Ending> = {
  STOP: {
    status: 503,
    why: /STOP/,
    end: () => runs.jarvis.post('/stop'),
  },
  revocation: {
    status: 401,
    why: /was revoked by alice|was removed/,
    end: ({ kind, key, account }) =>
      kind === 'token'
        ? runs.jarvis.auth.tokens.revoke(key.id, 'alice')
        : runs.jarvis.auth.people.remove(account, BY_ALICE),
  },
  demotion: {
    status: 403,
    why: /now has the role view/,
    end: ({ account }) => runs.jarvis.auth.people.setRole(account, 'view', BY_ALICE),
  },
  expiry: {
    status: 401,
    why: /has expired/,
    async end({ key, session }) {
      const { db, auth } = runs.jarvis
      db.run('update sessions set used_at = 0 where id = ?', [session.id])
      db.run('update keys set expires_at = ? where id = ?', [scenario.clock.now() + 20, key.id])
      // A new token makes Jarvis look for the next expiry.
      auth.tokens.create({ name: `after ${key.name}`, scope: 'view', by: 'alice' })
      await until(() => !auth.tokens.isGood(key.id))
    },
  },
}

/** `begin` starts the work, and returns what lets it go on and checks that it has ended. */
type Way = {
  owners: Kind[]
  /** It goes on without a request, so the audit log must say why it ended. */
  isLasting?: boolean
  begin(owner: Owner, name: string): Promise<(ending: Ending) => Promise<void>>
}

const SNAPSHOT = { tool: 'guest_snapshot', args: { vmid: 303, name: 'late' } }

/** A model that is still answering, and would take a snapshot with its next answer. */
const duringAnswer =
  (ask: (owner: Owner) => Promise<unknown>): Way['begin'] =>
  async (owner) => {
    const { anthropic, jarvis } = runs
    const asked = anthropic.asked.length
    anthropic.play({
      claude: (_, n) =>
        anthropic.asked.length === asked + 1
          ? { text: ['One ', 'moment.'], silent: 'after' }
          : { calls: [{ id: `call${n}`, name: SNAPSHOT.tool, args: SNAPSHOT.args }] },
    })
    const answer = ask(owner)
    await until(() => anthropic.asked.length > asked)
    const turn = () => jarvis.services.chat.turn(lastTurn())!
    return async ({ why }) => {
      await until(() => turn().endedAt)
      await answer
      assert.is(turn().state, 'stopped')
      assert.match(turn().why ?? '', why)
      assert.is(anthropic.asked.length, asked + 1)
    }
  }
const lastTurn = () => runs.jarvis.db.first<{ id: number }>('select max(id) as id from turns')!.id

const ways: Record<string, Way> = {
  'page, API and files': {
    owners: ['person', 'token'],
    begin:
      async ({ kind, post }) =>
      async ({ status, why }) => {
        const wrong: string[] = []
        for (const { path, person } of (await allRoutes()).filter(isChanging)) {
          if (!changes[path] || (person && kind === 'token')) continue
          const { json, needs, path: filled = path.replace(':id', '1') } = changes[path]
          const response = await post(filled, json)
          const text = await response.text()
          const isRefused = status === 503 ? needs || why.test(text) : response.status === status
          if (!isRefused) wrong.push(`${path}: ${response.status} ${text.slice(0, 200)}`)
        }
        assert.equal(wrong, [])
      },
  },
  MCP: {
    owners: ['token'],
    async begin({ headers }) {
      const { client } = await connectTo(runs.jarvis.app, headers)
      return async () => {
        const answer = await use(client, SNAPSHOT.tool, SNAPSHOT.args).catch(() => ({
          isError: true,
        }))
        assert.ok(answer.isError)
        await client.close()
      }
    },
  },
  chat: {
    owners: ['person', 'token'],
    isLasting: true,
    begin: duringAnswer(({ post }) => post('/chat', { text: 'Look after the servers for me' })),
  },
  '/v1': {
    owners: ['token'],
    isLasting: true,
    begin: duringAnswer(({ post }) =>
      post('/v1/chat/completions', {
        model: 'jarvis',
        messages: [{ role: 'user', content: 'Look after the servers for me' }],
      }),
    ),
  },
  'a conversation that waits for an approval': {
    owners: ['person', 'token'],
    isLasting: true,
    async begin({ caller }) {
      const { anthropic, jarvis } = runs
      const asked = anthropic.asked.length
      anthropic.play({
        claude: () => ({
          calls: [
            anthropic.asked.length === asked + 1
              ? { name: 'guest_stop', args: { vmid: 303 } }
              : { name: SNAPSHOT.tool, args: SNAPSHOT.args },
          ],
        }),
      })
      const { chat } = jarvis.services
      const { id } = chat.ask({ text: 'Look after the servers for me', caller, origin: 'web' })
      await until(() => chat.turn(id)?.state === 'waiting')
      return async ({ why }) => {
        await until(() => chat.turn(id)?.endedAt)
        assert.match(chat.turn(id)?.why ?? '', why)
        assert.equal(jarvis.safety.approvals.waiting(), [])
        assert.is(anthropic.asked.length, asked + 1)
      }
    },
  },
  'a pending approval': {
    owners: ['person', 'token'],
    isLasting: true,
    async begin({ caller }) {
      const { approval } = await runs.jarvis.tools.call({
        tool: 'guest_stop',
        args: { vmid: 303 },
        caller,
      })
      return async ({ why }) => {
        const error = await allow(runs.jarvis, approval!.id).catch((thrown) => thrown)
        assert.match(error.message, why)
        assert.is(runs.jarvis.safety.approvals.find(approval!.id)?.state, 'void')
      }
    },
  },
  'a scheduled order': {
    owners: ['person'],
    isLasting: true,
    async begin({ caller }) {
      const { db, services } = runs.jarvis
      const { id } = services.chat.ask({ text: 'restart 303 in 2 hours', caller, origin: 'web' })
      const planned = () => db.all('select turn from planned_orders where due_at is not null')
      await until(() => planned().length === 1 && services.chat.turn(id)?.state === 'waiting')
      return async ({ why }) => {
        assert.match(services.chat.turn(id)?.why ?? '', why)
        assert.equal(planned(), [])
      }
    },
  },
  'a runbook': {
    owners: ['person'],
    isLasting: true,
    async begin({ caller }) {
      const { runbooks, incidents, jobs, safety } = runs.jarvis
      const plan = {
        runbook: runbooks.all()[0]!,
        steps: [{ tool: 'guest_stop', args: { vmid: 303 } }],
      }
      const { id } = runbooks.start(incidents.problems()[0]!.incident, caller, plan)
      await until(() => safety.approvals.waiting().length === 1)
      return async ({ why }) => {
        const job = await jobs.ended(id)
        assert.equal([job.state, safety.approvals.waiting()], ['cancelled', []])
        assert.match(job.text ?? '', why)
      }
    },
  },
  'a job, such as a build': {
    owners: ['person', 'token'],
    isLasting: true,
    async begin({ caller }, name) {
      const { jobs } = runs.jarvis
      let endStep = () => {}
      const first = new Promise<void>((done) => {
        endStep = done
      })
      const kind = defineJob<null>({
        kind: name,
        target: () => name,
        title: () => name,
        steps: () => [
          { name: 'first', run: () => first },
          { name: 'second', run: async () => {} },
        ],
      })
      jobs.register(kind)
      const { id } = jobs.start(kind, null, caller)
      return async ({ why, status }) => {
        endStep()
        const { state, text, steps } = await jobs.ended(id)
        // STOP alone breaks off the running step.
        const ofFirst = status === 503 ? 'failed' : 'done'
        assert.equal([state, ...steps.map((step) => step.state)], ['cancelled', ofFirst, 'waiting'])
        assert.match(text ?? '', why)
      }
    },
  },
  'a Claude run': {
    owners: ['person', 'token'],
    isLasting: true,
    async begin({ post }) {
      const { claude, shell, jarvis } = runs
      shell.install('claude', playedClaude(['in', 'in', start]))
      await post('/claude', { environment: 'dev-web', prompt: 'Fix it.' })
      const { id } = claude.list()[0]!
      await until(() => claude.run(id).state === 'working')
      const token = claude.run(id).token!
      assert.ok(jarvis.auth.tokens.isGood(token))
      return async ({ why }) => {
        await runs.ended(id)
        assert.not(jarvis.auth.tokens.isGood(token))
        assert.match(jarvis.jobs.list({ kind: 'claude' })[0]?.text ?? '', why)
      }
    },
  },
}

const isChanging = ({ method }: { method: string | readonly string[] }) =>
  [method].flat().some((one) => one !== 'get')

table.before(async () => {
  runs = await openRuns()
  const { jarvis } = runs
  const many = { perTarget: 100, perTool: 100, sameActions: 100 }
  jarvis.safety.settings.set({ limits: { ...LIMITS, ...many } }, 'alice')
  // Run 1, job 1 and approval 1, for the routes that take one.
  await runs.ended(runs.dispatch([ends()]))
  await call(jarvis, 'guest_stop', { vmid: 303 })
})
table.after.each(() => runs.jarvis.post('/stop/release', { as: 'alice' }))
table.after(() => runs.close())

table(
  'every route that takes more than GET is in the table, or is an exception with a reason',
  async () => {
    const excepted = Object.values(exceptions).flatMap((paths) => paths.trim().split(/\s+/))
    const paths = new Set((await allRoutes()).filter(isChanging).map(({ path }) => path))
    assert.equal([...Object.keys(changes), ...carriers, ...excepted].sort(), [...paths].sort())
  },
)

for (const [way, { owners, begin, isLasting }] of Object.entries(ways))
  for (const kind of owners)
    for (const [name, ending] of Object.entries(endings)) {
      // The work of a person belongs to their account, not to a session, and accounts do not expire.
      if (isLasting && kind === 'person' && name === 'expiry') continue
      const title = `${way} of a ${kind}: ${name}`
      table(title, async () => {
        const { jarvis } = runs
        const owner = await newOwner(kind)
        const goOn = await begin(owner, title)
        const before = {
          writes: [...jarvis.writes],
          audit: jarvis.auditLog.list({ limit: 1 })[0]?.id ?? 0,
        }
        await ending.end(owner)
        await goOn(ending)
        assert.equal(jarvis.writes, before.writes)
        if (!isLasting || name === 'STOP') return
        const rows = jarvis.audit().filter(({ id, rule }) => id > before.audit && rule === 'access')
        assert.match(rows[0]?.reason ?? 'no row in the audit log', ending.why)
      })
    }

table(
  'push messages to the browser of a removed account end; its other channels stay',
  async () => {
    const { alerts, auth, db } = runs.jarvis
    const { account } = await newOwner('person')
    for (const kind of ['push', 'ntfy'])
      db.run(
        "insert into alert_channels (kind, name, settings, topics, made_by, made_at) values (?, ?, '{}', '[]', ?, 0)",
        [kind, kind, account.name],
      )
    auth.people.remove(account, BY_ALICE)
    assert.equal(
      alerts
        .channels()
        .map(({ name }) => name)
        .sort(),
      ['ntfy', 'phone'],
    )
  },
)

table('under STOP no order is planned', async () => {
  const { services, db } = runs.jarvis
  const { caller } = await newOwner('person')
  await runs.jarvis.post('/stop')
  const { id } = services.chat.ask({ text: 'restart 303 in 2 hours', caller, origin: 'web' })
  await until(() => services.chat.turn(id)?.endedAt)
  assert.match(services.chat.turn(id)?.steps[0]?.text ?? '', 'STOP is pressed')
  assert.equal(db.all('select turn from planned_orders'), [])
})

table.run()
