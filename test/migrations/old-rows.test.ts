/** The migrations in TypeScript rewrite old rows once, so that today's code reads them without allowances. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createAnnounced } from '../../lib/assistant/runbooks/announced.ts'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations, schemaVersion } from '../../lib/base/db/migrate.ts'
import { migrationSteps } from '../../lib/base/db/migration-steps/steps.ts'
import { endText } from '../../lib/base/sentences/incidents.ts'
import { createIncidentStore } from '../../lib/incidents/store.ts'
import { createApprovals } from '../../lib/safety/approvals.ts'
import { canonical } from '../../lib/safety/audit/canonical.ts'
import { createSettings } from '../../lib/safety/settings.ts'
import { withOverrides } from '../../lib/safety/tiers.ts'
import { roleToApprove } from '../../lib/tools/approvers.ts'
import { fakeClock } from '../support/clock.ts'

const test = suite('old rows')
const ROOT = join(import.meta.dirname, '../..')
const all = readMigrations(join(ROOT, 'migrations'))
const BEFORE = 73
const clock = fakeClock()

const FORMER = { tool: 'guest_revert_change', args: { vmid: 303, change: 7 } }
const TODAY = { tool: 'change_revert', args: { vmid: 303, changes: [7] } }

/** Columns that are required but not given get a value of their type. */
const insert = (db: Db, table: string, given: object): void => {
  const required = db.all<{ name: string; type: string }>(
    `select name, type from pragma_table_info('${table}') where "notnull" and dflt_value is null`,
  )
  const row = {
    ...Object.fromEntries(required.map(({ name, type }) => [name, type === 'TEXT' ? '{}' : 1])),
    ...given,
  }
  const values = Object.values(row).map((one) =>
    typeof one === 'object' ? JSON.stringify(one) : one,
  )
  db.run(`insert into ${table} (${Object.keys(row)}) values (${values.map(() => '?')})`, values)
}

const openOld = async (rows: Record<string, object[]>): Promise<Db> => {
  const db = await openDb(':memory:')
  migrate(db, all.slice(0, BEFORE))
  for (const [table, list] of Object.entries(rows)) for (const row of list) insert(db, table, row)
  return db
}

const upgrade = async (rows: Record<string, object[]>): Promise<Db> => {
  const db = await openOld(rows)
  migrate(db, all)
  return db
}

const listJson = (db: Db, column: string, table: string) =>
  db.all(`select ${column} as json from ${table}`).map(({ json }) => JSON.parse(json))

const incident = {
  severity: 'crit',
  state: 'resolved',
  phase: 'present',
  evidence: [],
  ended_at: 61,
}

test('an incident gets its words, its checks, its end and its timeline', async () => {
  const evidence = [
    { label: 'wiki', value: 'refused' },
    { label: 'Same name', value: '304' },
  ]
  const action = 'Force stop and start 103 docker'
  const store = createIncidentStore(
    await upgrade({
      incidents: [
        {
          ...incident,
          kind: 'check.down',
          says: 'is down: refused',
          evidence,
          ended_by: `alice: ${action}`,
        },
        { ...incident, problem: 'b', kind: 'task.failed', ended_by: 'merged into incident #1' },
        {
          ...incident,
          problem: 'c',
          words: {},
          outage: { suspects: [{ vmid: 5 }], diagnoses: [{ failedNeed: { vmid: 6 } }] },
          ending: { cause: { is: 'action', who: 'bob', actions: ['Polish it'] } },
        },
      ],
      incident_log: [
        { what: 'action', text: 'Restart service in 303 web: failed' },
        { what: 'ended', text: 'alice: Start 303 web' },
      ],
    }),
  )
  const [down, task, placed] = [1, 2, 3].map(store.find)
  assert.equal(down.words, {
    headline: '{name} is down',
    why: ['The check reports: refused.'],
    isPlural: false,
  })
  assert.equal(
    [down.outage.checks, down.evidence[1].key, down.end.lastedMs],
    [['wiki'], 'namesake', 60],
  )
  assert.is(endText(down.end.cause), 'resolved after alice force-stopped and started 103 docker')
  assert.equal([task.end.cause, task.end.isOneOff], [{ is: 'merged', into: 1 }, true])
  assert.equal(placed.outage, {
    suspects: [{ machine: 'guest/5' }],
    diagnoses: [{ failedNeed: { machine: 'guest/6' } }],
  })
  assert.is(endText(placed.end.cause), 'resolved after bob ran "Polish it"')
  const [{ action: logged }, { cause }] = store.entries(1)
  assert.equal([logged.phrase, logged.outcome], [[['restart', 'a service in 303 web']], 'failed'])
  assert.is(endText(cause), 'resolved after alice started 303 web')
})

test('actions and jobs get their facts, and the steps of runbooks their names', async () => {
  const steps = [{ tool: 'guest_stop', args: {} }, FORMER]
  const db = await upgrade({
    actions: [
      { state: 'done', text: 'It has begun. See /jobs/4.' },
      { ...FORMER, target: 'guest/303', state: 'done', text: 'Revert done: It runs.' },
    ],
    jobs: [
      { kind: 'runbook', state: 'running', input: { steps } },
      { kind: 'restore-test', state: 'failed', ended_at: 1, text: 'It does not boot.' },
    ],
    job_steps: [
      { position: 0, state: 'done', name: '1. Force a guest off', text: 'failed: locked' },
      { position: 1, state: 'running', name: '2. Revert a configuration change' },
    ],
  })
  assert.equal(listJson(db, 'facts', 'actions'), [{ job: 4 }, { seen: 'It runs.' }])
  assert.equal(listJson(db, 'args', `actions where tool = '${TODAY.tool}'`), [TODAY.args])
  assert.equal(listJson(db, 'facts', 'jobs order by id'), [null, { code: 'bad-backup' }])
  assert.equal(listJson(db, 'input', 'jobs where id = 1')[0].steps[1], TODAY)
  assert.equal(listJson(db, 'json_array(name, facts)', 'job_steps'), [
    ['1. Force stop a guest', '{"hasFailed":true}'],
    ['2. Revert a change', null],
  ])
})

test('the limits and the overrides of the owner stay in force', async () => {
  const db = await upgrade({
    safety_settings: [
      { key: 'limits', value: { nodeDeeds: 0, sameDeeds: 6, sameActions: 2 } },
      { key: 'overrides', value: [{ tool: FORMER.tool, tier: 'BLACK', why: 'never' }] },
    ],
  })
  const { limits, overrides } = createSettings({ db, clock }).get()
  assert.equal([limits.nodeActions, limits.sameActions, 'nodeDeeds' in limits], [0, 2, false])
  const call = { tool: TODAY.tool, targets: [], hour: 0 }
  assert.is(withOverrides({ tier: 'RED', reason: '' }, overrides, call).tier, 'BLACK')
})

test('a waiting or announced revert of settings is the same call of change_revert', async () => {
  const asked = {
    target: 'guest/303',
    asked_by: 'alice',
    state: 'open',
    expires_at: clock.now() + 1,
  }
  const db = await upgrade({
    approvals: [{ ...FORMER, ...asked }],
    announced_repairs: [{ change: [[FORMER.tool, FORMER.args]] }],
  })
  const approval = createApprovals({ db, clock, canonical }).latest(
    { ...TODAY, target: 'guest/303' },
    'alice',
  )
  assert.equal(
    [approval.state, approval.args, roleToApprove(approval)],
    ['open', TODAY.args, 'operate'],
  )
  assert.is(roleToApprove({ ...approval, plan: {} }), 'admin')
  assert.ok(createAnnounced({ db, clock }).dueAt(1, [TODAY]))
})

test('a step that fails takes back all migrations of its update', async () => {
  const db = await openOld({
    incidents: [incident],
    approvals: [{ tool: FORMER.tool, args: 'broken' }],
  })
  assert.throws(() => migrate(db, all), /Migration 76 .* nothing was changed/)
  assert.equal([schemaVersion(db), listJson(db, 'words', 'incidents')], [BEFORE, [null]])
})

test('each step has its migration, and imports no code of the product', () => {
  assert.is(all.filter(({ step }) => step).length, Object.keys(migrationSteps).length)
  const folder = join(ROOT, 'lib/base/db/migration-steps')
  for (const file of readdirSync(folder))
    for (const [line] of readFileSync(join(folder, file), 'utf8').matchAll(/^.*from '\.\.\/.*/gm))
      assert.is(line, "import type { Db } from '../db.ts'", file)
})

test.run()
