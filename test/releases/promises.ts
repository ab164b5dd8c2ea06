/** The promise to every release: its data opens whole. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loadConfig } from '../../lib/base/config/config.ts'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { root, withFolder } from '../cli/driver.ts'
import { request } from './request.ts'
import { dbOf, recorded, type Upgraded, upgrade } from './upgraded.ts'

/** What migrations rename: tables, columns and stored names. */
const RENAMED: Record<string, string> = {
  deeds: 'actions',
  safety_acts: 'machine_actions',
  talk_words: 'conversation_words',
  deed: 'action',
  mind: 'model',
  mind_why: 'model_why',
  raises: 'overrides',
  nodeDeeds: 'nodeActions',
  sameDeeds: 'sameActions',
  'deed.started': 'action.started',
  'deed.finished': 'action.finished',
}
const renamed = <T>(name: T): T | string => RENAMED[String(name)] ?? name

/** Migrations add fields to the JSON in these columns, or fill them if they are empty. */
const EXTENDED = ['evidence', 'words', 'outage', 'ending', 'facts', 'plan']

const isPartOf = (before: unknown, now: unknown): boolean =>
  typeof before === 'object' && before !== null
    ? Object.entries(before).every(([key, value]) => isPartOf(value, now?.[renamed(key)]))
    : before === now

const isExtended = (column: string, before: unknown, now: unknown): boolean =>
  (EXTENDED.includes(column) || /Deeds"/.test(`${before}`)) &&
  (before === null || isPartOf(JSON.parse(`${before}`), JSON.parse(`${now}`)))

type Row = Record<string, unknown>

const rowsOf = (db: Db, table: string): Row[] => db.all<Row>(`select * from ${table}`)

type Check = (name: string, jarvis: Upgraded) => Promise<void>

const checks = new Map<string, Check>()
const release = (title: string, check: Check): void => void checks.set(title, check)

release('the migrations keep every value of every row, except sessions', async (name) => {
  const db = await dbOf(name)
  const tables = db.all<{ name: string }>(
    "select name from pragma_table_list where type = 'table' and name not like 'sqlite%'",
  )
  const before = tables
    .filter((t) => t.name !== 'sessions')
    .flatMap((t) => rowsOf(db, t.name).map((row) => ({ table: t.name, row })))
  migrate(db, readMigrations(join(root, 'migrations')))
  const isKept = (row: Row, now: Row) =>
    Object.entries(row).every(
      ([column, value]) =>
        JSON.stringify(now[renamed(column)]) === JSON.stringify(renamed(value)) ||
        isExtended(column, value, now[column]),
    )
  const after = new Map(tables.map(({ name }) => [name, rowsOf(db, renamed(name))]))
  assert.ok(before.length > 50)
  assert.equal(
    before.filter(({ table, row }) => !after.get(table).some((r) => isKept(row, r))),
    [],
  )
  assert.equal(db.all('pragma foreign_key_check'), [])
  db.close()
})

release(
  'its password, token and wall key let in, and its session does not',
  async (name, jarvis) => {
    const status = async (line: string) => (await request(jarvis, line)).status
    assert.is(await status('alice GET /settings'), 200)
    assert.is(await status('token GET /api/state'), 200)
    const screen = { headers: { cookie: `jv_wall=${jarvis.wallKey}` } }
    assert.is((await fetch(`${jarvis.url}/wall`, screen)).status, 200)
    const { cookie } = JSON.parse(recorded(name, 'access.json'))
    assert.is((await request({ ...jarvis, cookie }, 'alice GET /settings')).status, 401)
  },
)

release('what people stored is shown and in force', async (name, jarvis) => {
  const text = async (line: string) => (await request(jarvis, line)).text()
  const json = async (line: string) => JSON.parse(await text(line))
  assert.match(await text('alice GET /chat?q=cluster'), 'Grüße vom Dachboden')
  assert.match(await text('alice GET /chat/1'), 'how is the cluster?')
  assert.match(await text('alice GET /memory?q=attic'), 'The NAS stands in the attic.')
  assert.match(await text('alice GET /settings/protection'), 'heats the flat')
  // A release may have taken actions of its own before the recorded ones.
  const [, id] = /into (?:actions|deeds) values \((\d+),'guest_snapshot'/.exec(
    recorded(name, 'jarvis.sql'),
  )
  assert.match(await text(`token GET /api/actions/${id}`), 'before-update')
  assert.match(await text('alice GET /audit.csv?what=guest_snapshot'), 'before-update')
  assert.is((await json('alice GET /approvals/1')).state, 'open')
  assert.is((await json('alice POST /audit/check')).ok, true)
  const { limits, overrides } = await json('alice GET /settings/automation')
  assert.equal([limits.nodeActions, limits.sameActions], [7, 9])
  assert.is(overrides[0].why, 'never unasked')
  if (name === 'ab1728d') return
  const { title, mistakes } = await json('alice GET /runbooks/media')
  assert.equal([title, mistakes], ['Start the media server again', []])
  assert.match(await text('alice GET /settings/secrets'), 'duckdns-token')
  assert.match(await text('alice GET /environments/blog/file'), 'My blog')
})

release('its configuration loads', (name) =>
  withFolder((folder) => {
    writeFileSync(join(folder, 'jarvis.yaml'), recorded(name, 'config.yaml'))
    writeFileSync(join(folder, 'ca.pem'), rootCertificates[0]!)
    const tokens = { JARVIS_TOKEN_AUDIT: 'x', JARVIS_TOKEN_OPERATE: 'x' }
    const env = { JARVIS_CONFIG: join(folder, 'jarvis.yaml'), ...tokens }
    const { cluster, safety } = loadConfig({ root, env })
    assert.equal([cluster?.nodes[0]?.name, safety.roles.dns], ['Home', ['guest/302']])
  }),
)

release(
  'its incidents, jobs and actions have the fields of today, and their pages open',
  async (_, jarvis) => {
    const db = await openDb(join(jarvis.data, 'jarvis.db'))
    const lacking = db.all(
      `select id from incidents where words is null or (ended_at is not null and ending is null)
     union all select id from incident_log where what = 'action' and facts -> 'phrase' is null
     union all select id from incident_log where what = 'ended' and facts is null`,
    )
    const pages = db.all<{ path: string }>(
      `select '/incidents/' || id as path from incidents union all select '/jobs/' || id from jobs
     union all select '/approvals/' || id from approvals union all select '/api/actions/' || id from actions`,
    )
    db.close()
    assert.equal(lacking, [])
    for (const { path } of pages)
      for (const accept of ['text/html', 'application/json']) {
        const answer = await fetch(jarvis.url + path, {
          headers: { cookie: jarvis.cookie, accept },
        })
        assert.is(answer.status, 200, `${path} ${await answer.text()}`)
      }
  },
)

/** The releases are tested at once, because most of the time is spent waiting for the simulated cluster. */
export const createReleaseSuite = (title: string, names: readonly string[]) => {
  const test = suite(title)
  const servers = new Map<string, Upgraded>()
  test.before(async () => {
    assert.ok(names.length >= 2)
    for (const name of names) servers.set(name, await upgrade(name))
  })
  test.after(async () => {
    await Promise.all([...servers.values()].map((jarvis) => jarvis.close()))
  })
  for (const [promise, check] of checks)
    test(promise, async () => {
      await Promise.all(
        [...servers].map(([name, jarvis]) =>
          check(name, jarvis).catch((error) => {
            throw Object.assign(error, { message: `${name}: ${error.message}` })
          }),
        ),
      )
    })
  return test
}
