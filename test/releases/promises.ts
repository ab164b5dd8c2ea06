/** The two promises to every release: its data opens whole, and programs written for it keep working. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { messageOf } from '../../lib/base/errors.ts'
import { loadConfig } from '../../lib/config/config.ts'
import type { Db } from '../../lib/db/db.ts'
import { migrate, readMigrations } from '../../lib/db/migrate.ts'
import { root, withFolder } from '../cli/driver.ts'
import { until } from '../support/until.ts'
import { lost, type Survey, surveyFrom } from './names.ts'
import { answerTo, declarationsOf, request } from './survey.ts'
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
  'deed.started': 'action.started',
  'deed.finished': 'action.finished',
}
const renamed = <T>(name: T): T | string => RENAMED[String(name)] ?? name

/** ab1728d described this value, but refused it. */
const NEVER_WORKED = /^GET \/storage\/.*\?span\.=hour$/

/** The upgrade notes tell that these are gone. */
const REMOVED = /^POST \/settings\/https\/switch /

type Row = Record<string, unknown>

const rowsOf = (db: Db, table: string): Row[] => db.all<Row>(`select * from ${table}`)

type Check = (name: string, jarvis: Upgraded) => Promise<void>

const checks = new Map<string, Check>()
const release = (title: string, check: Check): void => void checks.set(title, check)
let declared: Promise<Survey> | undefined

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
      ([column, value]) => JSON.stringify(now[renamed(column)]) === JSON.stringify(renamed(value)),
    )
  assert.ok(before.length > 50)
  assert.equal(
    before.filter(({ table, row }) => !rowsOf(db, renamed(table)).some((r) => isKept(row, r))),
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
  'no route, field, tool, argument, flag, metric, setting or variable is gone',
  async (name, jarvis) => {
    // A backup server that was slow at the start is read again after a minute.
    const hasDatastores = async () =>
      /pbs_snapshots/.test(await (await request(jarvis, 'token GET /metrics')).text())
    declared ??= until(hasDatastores, 'a datastore', 150_000).then(() => declarationsOf(jarvis))
    const now = await declared
    const gone = Object.entries(surveyFrom(recorded(name, 'names.txt'))).flatMap(
      ([place, names]) =>
        now[place] ? lost(names, now[place]).map((path) => `${place}: ${path}`) : place,
    )
    assert.equal(
      gone.filter((one) => !NEVER_WORKED.test(one) && !REMOVED.test(one)),
      [],
    )
  },
)

release(
  'its requests and commands are answered, with every field that they had',
  async (name, jarvis) => {
    const gone: string[] = []
    for (const [line, names] of Object.entries(surveyFrom(recorded(name, 'answers.txt')))) {
      const missing = await answerTo(jarvis, line).then(
        (now) => lost(names, now, true),
        (error) => [messageOf(error)],
      )
      gone.push(...missing.map((what) => `${line}: ${what}`))
    }
    assert.equal(gone, [])
  },
)

/**
 * The releases are tested at once, because most of the time is spent waiting for the simulated cluster.
 * The first of `names` must be the newest: today's metrics are read on its data, and old data has no checks.
 */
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
