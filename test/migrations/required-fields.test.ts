/** Migrations 80 and 81 give old rows the fields that today's code requires. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { extrasOf } from '../../lib/assistant/chat/text.ts'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import {
  createLastKnownWriter,
  loadLastKnown,
  readMark,
} from '../../lib/cluster/state/last-known.ts'
import { createScheduleStore } from '../../lib/jobs/updates/schedule/store.ts'
import { startsOf } from '../../lib/workspaces/agents/changes.ts'
import { root } from '../cli/driver.ts'
import { readPacked } from '../releases/dump.ts'
import { dbOf, recorded } from '../releases/upgraded.ts'

const test = suite('required fields')
const all = readMigrations(join(root, 'migrations'))

const upgrade = async (schema: number, rows: string[]): Promise<Db> => {
  const db = await openDb(':memory:')
  migrate(db, all.slice(0, schema))
  db.exec(`pragma foreign_keys = off; ${rows.join(';')}`)
  migrate(db, all)
  return db
}

/** The recordings have no such rows, so `change` writes them as that release did. */
const upgradeWith = async (release: string, change: string): Promise<Db> => {
  const db = await dbOf(release)
  db.exec(change)
  migrate(db, all)
  return db
}

const listJson = (db: Db, column: string, table: string) =>
  db.all(`select ${column} as json from ${table}`).map(({ json }) => JSON.parse(json))

for (const release of ['ab1728d', '83a7847'])
  test(`the guests that ${release} knew are still known`, async () => {
    const db = await dbOf(release)
    const { guests } = readMark(db, 'known')
    assert.ok(guests.length > 1)
    migrate(db, all)
    const memory = loadLastKnown(db)
    assert.equal(Object.fromEntries(memory.guests), Object.fromEntries(guests))
    createLastKnownWriter(db, undefined)(memory)
    assert.equal(loadLastKnown(db).guests, memory.guests)
  })

test('a bare list of offers becomes an object, and the arguments of a call stay', async () => {
  const db = await upgradeWith(
    '83a7847',
    `update steps set args = '["start 303"]';
     insert into steps (turn, round, kind, text, args, state, at) values (1, 1, 'call', '', '[broken', 'done', 1)`,
  )
  const [said, call] = db.all('select kind, args from steps order by id')
  assert.equal([extrasOf(said), call.args], [{ offers: ['start 303'] }, '[broken'])
})

test('a schedule and its run get the usual probation, unless they have their own', async () => {
  const schedules = createScheduleStore(
    await upgradeWith(
      '169498de',
      `insert into update_schedules values ('', '{"hour":3}'), ('berlin', '{"probationHours":0}');
       insert into update_runs values ('', '{"bounds":{"hour":3}}')`,
    ),
  )
  const usual = { hour: 3, probationHours: 24 }
  assert.equal(
    [schedules.of(undefined), schedules.runOf(undefined).bounds, schedules.of('berlin')],
    [usual, usual, { probationHours: 0 }],
  )
})

test('a pairing with Telegram is bound to the present password of its account', async () => {
  const db = await upgradeWith(
    '237ead13',
    `insert into alert_settings values ('bot-1', '{"people":[{"accountId":1},{"accountId":99}],"seen":[7]}'),
       ('bot-2', '{"people":[]}')`,
  )
  const { passwordAt } = db.first('select password_at as passwordAt from accounts where id = 1')
  const people = [
    { accountId: 1, passwordAt },
    { accountId: 99, passwordAt: 0 },
  ]
  assert.equal(listJson(db, 'value', "alert_settings where name glob 'bot-*'"), [
    { people, seen: [7] },
    { people: [] },
  ])
})

test('the run of an agent starts after the second of its base, and never without a time', async () => {
  const db = await upgrade(68, [
    `insert into claude_changes (run, base) values (1, '{"tree":"a","at":50}'), (2, '{"tree":"","at":0}')`,
  ])
  assert.equal(
    listJson(db, 'base', 'claude_changes').flatMap((base) => startsOf({ base })),
    [
      { tree: 'a', at: 51, unseen: [] },
      { tree: '', at: Number.MAX_SAFE_INTEGER, unseen: [] },
    ],
  )
})

const OF_SCHEMA_45 = JSON.parse(recorded('9eb92bd8', 'open-jobs.json'))

test('an open restore gets its empty lists and the time of its last step, but no mark or approval', async () => {
  const db = await upgrade(45, OF_SCHEMA_45['guest_restore_over: Shut down'])
  const [{ saveRoom, leftOut, containers, plan, trial, mark, coversZfs }] = listJson(
    db,
    'input',
    'jobs',
  )
  assert.equal([saveRoom, leftOut, containers, plan.room, trial.room], [[], [], [], [], []])
  assert.equal([mark, coversZfs, plan.isProtected], [undefined, undefined, undefined])
  assert.is(db.first('select seen_at from jobs').seen_at, 1781092818630)
})

test('a plan that a step has stored gets its room, and the other steps stay', async () => {
  const db = await upgrade(45, [
    ...OF_SCHEMA_45['guest_restore: Restore it'],
    `update job_steps set saved = (select json_object('plan', input -> 'plan') from jobs) where position = 0`,
  ])
  const [{ plan }, other] = listJson(db, 'saved', 'job_steps')
  assert.equal([plan.room, other], [[], null])
})

test('a rollback gets its containers, and a former program its own files', async () => {
  const db = await upgrade(68, [
    `insert into jobs (kind, target, title, input, requester, state, started_at) values
       ('rollback', 'guest/1', '', '{}', '{}', 'running', 1),
       ('change-revert', 'guest/2', '', '{"parts":[{"program":{"units":[],"parked":[]}}]}', '{}', 'running', 1)`,
  ])
  const [rollback, { parts }] = listJson(db, 'input', 'jobs order by id')
  assert.equal([rollback.containers, parts[0].program.own], [[], []])
})

test('a mark loses only the hash of `meta`', async () => {
  const [{ rows }] = Object.values(readPacked('237ead13', 'open-updates.json.br'))
  const withMeta = `update jobs set input = json_set(input, '$.guests[0].mark.settings.meta', 'abc')`
  const [plain, hashed] = [await upgrade(68, rows), await upgrade(68, [...rows, withMeta])].map(
    (db) => listJson(db, 'input', 'jobs')[0].guests[0].mark,
  )
  assert.ok(plain.settings.hostname)
  assert.equal(hashed, plain)
})

test.run()
