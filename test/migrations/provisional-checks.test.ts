/** Checks that an earlier release has proposed are corrected when their service answers. The owner's own stay. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../lib/base/clock.ts'
import { checkShape } from '../../lib/base/config/checks.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { silentLog } from '../../lib/base/log.ts'
import { type Checks, createChecks } from '../../lib/cluster/checks/checks.ts'
import { checkOf } from '../../lib/cluster/checks/define.ts'
import { proposalsFor } from '../../lib/cluster/checks/proposals.ts'
import { improveCheck } from '../../lib/cluster/checks/try-proposal.ts'
import type { Check, CheckResult } from '../../lib/cluster/checks/types.ts'
import { fakeClock } from '../support/clock.ts'

const test = suite('correction of proposed checks')
const BEFORE = 68
const usual = { guest: '303', everySeconds: 40, timeoutSeconds: 10 }
const site = { insecure: true, connectTo: '192.0.2.3' }

/** Each server has its port as its key. Without a status, it speaks no HTTP. */
type Server = { status?: number; owner?: string; certificate?: 'valid' | 'self-signed' | 'expired' }

const answer = (server: Server | undefined, check: Check): CheckResult => {
  if (!server) return { code: 'refused', text: 'connection refused' }
  if (check.type === 'tcp') return { code: 'ok', text: 'open' }
  const { status } = server
  if (!status || check.http.startsWith('https') !== Boolean(server.certificate))
    return { code: 'broken', text: 'invalid response' }
  const certificate = server.certificate && { from: 0, until: 1 }
  const refused = check.anyIssuer ? ['expired'] : ['expired', 'self-signed']
  if (!check.insecure && refused.includes(server.certificate))
    return { code: 'certificate', text: server.certificate, certificate }
  const failure = status >= 500 ? 'server-error' : 'status'
  const isAccepted = check.status?.includes(status) ?? status < 400
  return { code: isAccepted ? 'ok' : failure, text: `HTTP ${status}`, status, certificate }
}

const openUpgraded = async (stored: { name: string }[], servers: Record<number, Server>) => {
  const db = await openDb(join(mkdtempSync(join(tmpdir(), 'jarvis-migration-')), 'jarvis.db'))
  const all = readMigrations(join(import.meta.dirname, '../../migrations'))
  migrate(db, all.slice(0, BEFORE))
  for (const one of stored) {
    db.run("insert into checks values (?, ?, 'alice', 0)", [one.name, JSON.stringify(one)])
    db.run('insert into check_memory values (?, ?)', [one.name, '{"hasPassed":true}'])
  }
  migrate(db, all)
  const clock = fakeClock()
  const corrected: string[] = []
  const ignore = () => undefined
  const guestOf = ({ port }: Check) => {
    const name = servers[port]?.owner
    return name ? { isSeen: true, owner: { kind: 'container', name } } : {}
  }
  const checks: Checks = createChecks({
    db,
    clock,
    log: silentLog,
    configured: [],
    guestOf,
    onChange: ignore,
    onDown: ignore,
    onNew: ignore,
    onBack: ignore,
    onCorrected: ({ name }) => corrected.push(name),
    run: async (check) => answer(servers[check.port], check),
  })
  checks.start()
  const describe = async (): Promise<Record<string, string>> => {
    for (let second = 0; second < 120; second++) {
      await clock.advance(minutes(1) / 60)
      await new Promise(setImmediate)
    }
    const states = checks.list()
    return Object.fromEntries(
      states.map(({ check, status, last }) => [check.name, `${status}: ${last.text}`]),
    )
  }
  return { checks, corrected, describe }
}

test('proposed checks fail where a client does, and those of the owner stay as they are', async () => {
  const questions = {
    crashing: { tcp: '192.0.2.3:1' },
    unrouted: { http: 'https://a.test:2/', ...site, status: [200, 404] },
    expired: { http: 'https://a.test:3/', ...site },
    valid: { http: 'https://a.test:4/', ...site },
    login: { http: 'https://a.test:5/', ...site, status: [200, 401] },
    api: { http: 'http://192.0.2.3:6/', status: [200, 404] },
    game: { tcp: '192.0.2.3:7' },
  }
  const proposed = Object.entries(questions).map(([name, one]) => ({ name, ...usual, ...one }))
  const own = proposed.map((one) => checkShape.parse({ ...one, name: `own ${one.name}` }))
  const { checks, corrected, describe } = await openUpgraded([...proposed, ...own], {
    1: { status: 500 },
    2: { status: 404, certificate: 'self-signed' },
    3: { status: 200, certificate: 'expired' },
    4: { status: 200, certificate: 'valid' },
    5: { status: 401, certificate: 'self-signed' },
    6: { status: 404 },
    7: {},
  })
  const states = await describe()
  assert.equal(
    proposed.map(({ name }) => states[name]),
    [
      'down: HTTP 500',
      'down: HTTP 404',
      'down: expired',
      'up: HTTP 200',
      'up: HTTP 401',
      'up: HTTP 404',
      'up: open',
    ],
  )
  assert.equal(corrected.toSorted(), ['crashing', 'expired', 'login', 'unrouted', 'valid'])
  const { insecure, anyIssuer } = checks.find('valid').check
  assert.equal([insecure, anyIssuer], [undefined, undefined], 'its certificate is verified')
  for (const { name } of own) assert.match(states[name], /^up/, name)
  checks.close()
})

test('a check that was proposed during an outage is chosen anew, unless the owner has edited it', async () => {
  const servers: Record<number, Server> = { 2: { status: 502 } }
  const { checks, describe } = await openUpgraded([], servers)
  const closed = { name: 'closed', ...usual, tcp: '192.0.2.3:1' }
  const login = { name: 'login', ...usual, http: 'http://192.0.2.3:2/' }
  const all = [closed, login, { ...closed, name: 'edited' }]
  checks.add(
    all.map((definition) => ({ definition, isProposed: true })),
    'alice',
  )
  assert.is((await describe()).login, 'down: HTTP 502')
  checks.change('edited', { ...closed, name: 'edited', retries: 1 })
  Object.assign(servers, { 1: { status: 200 }, 2: { status: 401 } })
  assert.equal(await describe(), {
    closed: 'up: HTTP 200',
    edited: 'up: open',
    login: 'up: HTTP 401',
  })
  servers[1].status = 403
  assert.is((await describe()).closed, 'down: HTTP 403')
  checks.close()
})

test('a port that has served a page no longer accepts 404, and a proxy never begins to', async () => {
  const servers: Record<number, Server> = {
    1: { status: 404 },
    2: { status: 502, owner: 'traefik' },
    3: { status: 404 },
  }
  const { checks, describe } = await openUpgraded([], servers)
  const all = [
    { name: 'late', ...usual, tcp: '192.0.2.3:1' },
    { name: 'proxy', ...usual, http: 'http://192.0.2.3:2/' },
    { name: 'api', ...usual, http: 'http://192.0.2.3:3/', status: [200, 404] },
  ]
  checks.add(
    all.map((definition) => ({ definition, isProposed: true })),
    'alice',
  )
  await describe()
  // The API shows a page only while it starts.
  for (const [port, status] of [
    [1, 200],
    [2, 404],
    [3, 200],
  ])
    servers[port].status = status
  await describe()
  servers[3].status = 404
  for (let round = 0; round < 3; round++) await describe()
  servers[1].status = 404
  assert.equal(await describe(), {
    api: 'up: HTTP 404',
    late: 'down: HTTP 404',
    proxy: 'down: HTTP 404',
  })
  checks.close()
})

test('a check that looks like one of the owner is offered the correction', async () => {
  const address = '192.0.2.3'
  const definition = { name: 'a', ...usual, http: `https://${address}:8443/app`, insecure: true }
  const check = checkOf(checkShape.parse(definition), 'added')
  const inside = { ports: [{ port: 8443, protocol: 'tcp' }] }
  const propose = (one: Check) => proposalsFor([{ ref: '303', name: 'a', address, inside }], [one])
  const run = async (one: Check) => answer({ status: 200, certificate: 'expired' }, one)
  const [proposal] = propose(check)
  const improved = checkOf(await improveCheck(check, proposal, run), 'added')
  assert.equal([improved.http, (await run(improved)).code], [check.http, 'certificate'])
  assert.equal(propose(improved), [])
})

test.run()
