import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ClusterSnapshot } from '../../../lib/cluster/state/types.ts'
import { createAuditLog } from '../../../lib/safety/audit/audit-log.ts'
import { createAdmin } from '../../../lib/startup/setup/admin.ts'
import { createLocal, isLocal, type LocalContext } from '../../../routes/local/control-api.ts'
import { brief, briefText } from '../../../views/cluster/brief.ts'
import { openAuth, openAuthSite } from '../../support/auth-site.ts'
import { alice } from '../../support/cast.ts'
import { NOON } from '../../support/clock.ts'
import { presentIn } from '../../support/incidents.ts'
import { createTestSafety } from '../../support/safety.ts'
import { testSecrets } from '../../support/secrets.ts'

const local = suite('routes of the control socket')

const part = { at: NOON - 2000, limit: 15_000 }
const calm: ClusterSnapshot = {
  version: 3,
  now: NOON,
  parts: {
    resources: part,
    guests: part,
    storages: part,
    status: part,
    tasks: part,
    storage: part,
    backups: part,
    temperatures: part,
  },
  cluster: {
    name: 'home',
    standalone: false,
    quorate: true,
    votes: { online: 2, total: 2, needed: 2 },
  },
  nodes: [
    {
      name: 'pve',
      aliases: [],
      reach: 'online',
      since: 0,
      permitted: true,
      cpu: 0.25,
      memory: { used: 2 ** 30, total: 2 ** 32 },
    },
    { name: 'x\u001b[2J', aliases: [], reach: 'online', since: 0, permitted: true },
  ],
  guests: [],
  storages: [],
  tasks: [],
  backups: [],
}

const open = async () => {
  const jarvis = await openAuth()
  const needs = {
    config: { mode: 'real' },
    version: '1',
    clock: jarvis.clock,
    cluster: { snapshot: () => calm },
    incidents: { problems: () => [] },
    safety: createTestSafety({ db: jarvis.db, clock: jarvis.clock, snapshot: () => calm }),
    stop: { state: () => ({ pressed: false }) },
    self: { told() {}, found() {} },
    failure: () => undefined,
    startedAt: NOON - 5000,
    admin: createAdmin({
      ...jarvis,
      auditLog: createAuditLog(jarvis),
      secrets: testSecrets(jarvis),
    }),
  } as unknown as LocalContext
  const app = createLocal(needs)
  const call = (method: string, path: string, body?: unknown, env: object = { local: true }) =>
    app.request(
      path,
      {
        method,
        ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
      },
      env,
    )
  return { ...jarvis, call }
}

local('requests that did not come through the socket get no answer', async () => {
  const { call, auth } = await open()
  for (const env of [{}, { local: false }, { local: 'true' }]) {
    assert.is((await call('GET', '/local/status', undefined, env)).status, 404)
    const request = { name: 'evil', scope: 'admin' }
    assert.is((await call('POST', '/local/tokens', request, env)).status, 404)
  }
  assert.equal(auth.tokens.list(), [])
})

local('the public site does not have these routes, even for a local caller', async () => {
  const { app } = await openAuthSite()
  const answer = await app.request('/local/tokens', {}, { local: true })
  assert.is(answer.status, 404)
  assert.ok(isLocal(new Request('http://localhost/local/tokens')))
  assert.not.ok(isLocal(new Request('http://localhost/localx')))
})

local('status is a summary of the cluster', async () => {
  const { call } = await open()
  const answer = (await (await call('GET', '/local/status')).json()) as Record<string, unknown>
  assert.is(answer.ageSeconds, 2)
  assert.is(answer.upSeconds, 5)
  assert.equal(answer.failure, [])
})

local('tokens can be created, listed without secrets and revoked; accounts likewise', async () => {
  const { call } = await open()
  const made = (await (
    await call('POST', '/local/tokens', { name: 'a b/c', scope: 'view' })
  ).json()) as { secret: string }
  assert.match(made.secret, /^jv_/)
  const listed = await (await call('GET', '/local/tokens')).text()
  assert.match(listed, 'a b/c')
  assert.not.match(listed, made.secret)
  assert.is((await call('DELETE', `/local/tokens/${encodeURIComponent('a b/c')}`)).status, 200)
  assert.is((await call('DELETE', '/local/tokens/none')).status, 404)
  assert.is((await call('POST', '/local/accounts', alice)).status, 200)
  assert.is((await call('POST', '/local/accounts', alice)).status, 409)
  assert.not.match(await (await call('GET', '/local/accounts')).text(), 'password"')
})

local('a wrong body is 422 with every mistake', async () => {
  const { call } = await open()
  const answer = await call('POST', '/local/tokens', { scope: 'root', more: 1 })
  assert.is(answer.status, 422)
  const { error } = (await answer.json()) as { error: { message: string } }
  for (const word of ['name', 'scope', 'more']) assert.match(error.message, word)
  assert.is((await call('POST', '/local/tokens', 'not json')).status, 422)
  assert.is((await call('POST', '/local/backup', { file: 'relative.db' })).status, 422)
  assert.is((await call('GET', '/local/nothing')).status, 404)
})

local('as text it has an age, a line per node, no control characters, and what is wrong', () => {
  const safety = {
    stopped: false,
    level: 4,
    name: 'operate',
    set: 4,
    breaker: null,
    readOnly: false,
    waiting: 2,
    protectionKnown: true,
    self: { told: 'guest/103', found: null },
  }
  const input = {
    snapshot: calm,
    problems: [],
    mode: 'real',
    version: '1',
    pid: 1,
    upSeconds: 1,
    safety,
  }
  const text = briefText(brief(input))
  assert.match(text, /^home: quorate \(2 of 2\), 2.s old$/m)
  assert.match(text, /^ {2}pve +online +cpu +25.% {2}memory 1.GiB of 4.GiB$/m)
  assert.not.match(text, '\u001b')
  assert.match(text, /^ {2}automation level 4 operate, 2 approvals pending$/m)
  assert.match(text, 'All is well.')
  const held = { ...safety, stopped: true, level: 1, name: 'observe', breaker: 'a script failed' }
  const cut = briefText(brief({ ...input, safety: held }))
  assert.match(cut, 'STOP is pressed: no action runs.')
  assert.match(cut, 'The circuit breaker tripped: a script failed.')
  const sick: ClusterSnapshot = {
    ...calm,
    parts: {
      ...calm.parts,
      resources: { ...part, failure: { kind: 'forbidden', text: 'no permission.', since: NOON } },
      status: { at: NOON - 60_000, limit: 15_000 },
    },
    cluster: { standalone: false, quorate: false },
    nodes: [{ name: 'pve', aliases: [], reach: 'offline', since: 0, permitted: true }],
  }
  const problems = presentIn(sick, { own: [{ part: 'disk', text: 'The disk is full.' }] })
  const told = brief({ ...input, snapshot: sick, problems }).failure
  assert.match(told.join('\n'), 'Jarvis cannot save anything: The disk is full.')
  assert.match(told.join('\n'), 'when pve went offline.')
  assert.match(briefText(brief({ ...input, snapshot: sick })), 'NO QUORUM')
})

local.run()
