/** Search in the audit log: filters, pages without lost or repeated rows, and no full table scans. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours } from '../../../../lib/base/clock.ts'
import type { Db } from '../../../../lib/base/db/db.ts'
import {
  type AuditActions,
  type AuditEntry,
  type AuditLog,
  createAuditLog,
} from '../../../../lib/safety/audit/audit-log.ts'
import type { AuditFilter } from '../../../../lib/safety/audit/search.ts'
import { type FakeClock, fakeClock, NOON } from '../../../support/clock.ts'
import { freshDb } from '../../cluster/fake-cluster.ts'

const search = suite<{ db: Db; drop(): void; clock: FakeClock; auditLog: AuditLog }>('audit search')
search.before.each(async (t) => {
  const { db, drop } = await freshDb()
  const clock = fakeClock()
  Object.assign(t, { db, drop, clock, auditLog: createAuditLog({ db, clock }) })
})
search.after.each((t) => t.drop())

const alice: AuditEntry = { who: 'alice', from: '10.0.0.5', what: 'guest_start', verdict: 'run' }
const heads = ({ actions }: AuditActions) => actions.map((a) => a.head.id)
const find = (auditLog: AuditLog, wanted: AuditFilter, limit = 50) =>
  auditLog.find(wanted, { limit })

search('filters work alone and combined', ({ auditLog }) => {
  auditLog.write({ ...alice, target: 'guest/303', tier: 'YELLOW' })
  auditLog.write({
    ...alice,
    who: 'ci token',
    verdict: 'refuse',
    outcome: 'refused',
    target: 'guest/300',
  })
  auditLog.write({
    ...alice,
    what: 'guest_delete',
    verdict: 'ask',
    tier: 'RED',
    target: 'guest/303',
  })
  for (const [wanted, ids] of [
    [{}, [3, 2, 1]],
    [{ who: 'alice' }, [3, 1]],
    [{ what: 'guest_start' }, [2, 1]],
    [{ target: 'guest/303' }, [3, 1]],
    [{ verdict: 'refuse' }, [2]],
    [{ outcome: 'refused' }, [2]],
    [{ tier: 'RED' }, [3]],
    [{ who: 'alice', target: 'guest/303', tier: 'YELLOW' }, [1]],
    [{ who: 'alice', verdict: 'refuse' }, []],
    [{ who: 'Alice' }, []],
    [{ who: "x' or 1=1 --" }, []],
  ] as [AuditFilter, number[]][])
    assert.equal(heads(find(auditLog, wanted)), ids, JSON.stringify(wanted))
})

search('text search matches the beginning of words in every field', ({ auditLog }) => {
  auditLog.write({ ...alice, reason: '303 homeassistant is running.' })
  auditLog.write({
    ...alice,
    args: { command: 'systemctl restart nginx', deep: [{ x: 'Überlauf' }] },
  })
  for (const [text, ids] of [
    ['homeass', [1]],
    ['303', [1]],
    ['nginx systemctl', [2]],
    ['überlauf', [2]],
    ['guest_start', [2, 1]],
    ['10.0.0.5', [2, 1]],
    ['nginx homeassistant', []],
    ['" OR rowid:* NEAR(', []],
    // Names of fields are not searched.
    ['verdict', []],
  ] as [string, number[]][])
    assert.equal(heads(find(auditLog, { text })), ids, text)
})

search('filter by time, also after the clock was set back', async ({ auditLog, clock }) => {
  auditLog.write(alice)
  await clock.advance(hours(2))
  auditLog.write(alice)
  clock.jump(-hours(1))
  auditLog.write(alice)
  const at = (h: number) => NOON + hours(h)
  assert.equal(heads(find(auditLog, { since: at(0.5) })), [3, 2])
  assert.equal(heads(find(auditLog, { since: at(1.5) })), [2])
  assert.equal(heads(find(auditLog, { until: at(1.5) })), [3, 1])
  assert.equal(heads(find(auditLog, { since: at(1), until: at(2) })), [3])
  assert.equal(heads(find(auditLog, { since: at(3) })), [])
  assert.equal(heads(find(auditLog, { until: NOON })), [])
})

search(
  'start and end of an action are one result, sorted by the newest matching row',
  ({ auditLog }) => {
    const first = auditLog.write({ ...alice, target: 'guest/303' })
    const other = auditLog.write({ ...alice, who: 'bob' })
    auditLog.write({ ...alice, target: 'guest/303', outcome: 'failed', of: first })
    const all = find(auditLog, {})
    assert.equal(heads(all), [first, other])
    assert.equal(
      all.actions[0]?.ends.map((e) => e.outcome),
      ['failed'],
    )
    const failed = find(auditLog, { outcome: 'failed' })
    assert.equal([heads(failed), failed.actions[0]?.ends.length], [[first], 1])
  },
)

search('pages contain every action once, whatever the filter', ({ auditLog }) => {
  for (let i = 0; i < 40; i++) {
    const of = auditLog.write({ ...alice, who: i % 3 ? 'alice' : 'bob', target: `guest/${i % 5}` })
    if (i % 2) auditLog.write({ ...alice, outcome: i % 4 ? 'done' : 'failed', of })
    if (i % 7 === 0) auditLog.write({ ...alice, who: 'jarvis', what: 'noise' })
  }
  const late = auditLog.write({ ...alice, who: 'bob', outcome: 'done', of: 1 })
  for (const wanted of [
    {},
    { who: 'alice' },
    { who: 'bob' },
    { text: 'alice' },
    { what: 'guest_start' },
  ] as AuditFilter[]) {
    const seen: number[] = []
    let before: number | undefined
    for (let page = 0; page < 99; page++) {
      const { actions, next } = auditLog.find(wanted, { limit: 3, before })
      seen.push(...actions.map((a) => a.head.id))
      if (next === undefined) break
      before = next
    }
    const expected = new Set(auditLog.find(wanted, { limit: 1000 }).actions.map((a) => a.head.id))
    assert.is(new Set(seen).size, seen.length, `twice: ${JSON.stringify(wanted)}`)
    assert.equal(new Set(seen), expected, JSON.stringify(wanted))
  }
  assert.is(heads(find(auditLog, {}))[0], 1, `the act that ended last (row ${late}) is on top`)
})

search('an export contains every matching row, oldest first', ({ auditLog }) => {
  for (let i = 0; i < 1200; i++) auditLog.write({ ...alice, who: i % 2 ? 'alice' : 'bob' })
  const ids = (wanted: AuditFilter) => [...auditLog.parts(wanted)].flat().map((row) => row.id)
  assert.equal(
    ids({}),
    Array.from({ length: 1200 }, (_, i) => i + 1),
  )
  assert.equal(
    ids({ who: 'alice' }),
    Array.from({ length: 600 }, (_, i) => 2 * i + 2),
  )
  assert.is(ids({ text: 'bob' }).length, 600)
})

search('filter choices list each existing value once', ({ auditLog }) => {
  for (const who of ['bob', 'alice', 'bob', 'x \ud800 y', '\u0000', 'alice'])
    auditLog.write({ ...alice, who })
  assert.equal(
    auditLog.values('who').filter((w) => /^\w+$/.test(w)),
    ['alice', 'bob'],
  )
  assert.is(auditLog.values('who').length, 4)
  assert.equal(auditLog.values('tier'), [])
})

search(
  'a search with few matches stops after a number of rows, says so, and can be continued',
  ({ db, auditLog }) => {
    db.tx(() => {
      auditLog.write({ ...alice, who: 'bob', target: 'guest/1' })
      for (let i = 0; i < 2500; i++) {
        auditLog.write({ ...alice, who: 'bob', target: 'guest/2' })
        auditLog.write({ ...alice, target: 'guest/1' })
      }
    })
    let found: AuditActions = find(auditLog, { who: 'bob', target: 'guest/1' })
    while (found.actions.length === 0 && found.next !== undefined) {
      assert.ok(found.isIncomplete)
      found = auditLog.find({ who: 'bob', target: 'guest/1' }, { limit: 50, before: found.next })
    }
    assert.equal(heads(found), [1])
  },
)

search('no search reads the whole table', ({ db, clock }) => {
  const asked = new Map<string, unknown[]>()
  const noting = <T>(verb: 'all' | 'first') =>
    ((sql: string, params?: unknown[]) => {
      asked.set(sql, params ?? [])
      return (db[verb] as (s: string, p?: unknown) => T)(sql, params)
    }) as Db['all'] & Db['first']
  const auditLog = createAuditLog({
    db: { ...db, all: noting('all'), first: noting('first') },
    clock,
  })
  for (let i = 0; i < 50; i++)
    auditLog.write({ ...alice, target: 'guest/303', of: i % 2 ? i : undefined })
  const facets = { who: 'alice', what: 'guest_start', target: 'guest/303', verdict: 'run' }
  const times = { since: NOON - 1, until: NOON + 1 }
  for (const wanted of [
    {},
    ...Object.entries({ ...facets, outcome: 'done', tier: 'RED', text: 'alice', ...times }).map(
      ([name, value]) => ({ [name]: value }),
    ),
    { ...facets, ...times },
    { ...facets, ...times, text: 'alice' },
  ] as AuditFilter[]) {
    auditLog.find(wanted, { limit: 10 })
    auditLog.find(wanted, { limit: 10, before: 20 })
    for (const _ of auditLog.parts(wanted));
  }
  for (const facet of ['who', 'what', 'target', 'verdict', 'outcome', 'tier'] as const)
    auditLog.values(facet)
  auditLog.list({ limit: 5 })
  auditLog.forgotten()
  let plans = 0
  for (const [sql, params] of asked)
    for (const { detail } of db.all<{ detail: string }>(
      `explain query plan ${sql}`,
      params as string[],
    )) {
      plans += 1
      assert.not.match(
        detail,
        /^SCAN audit(?! VIRTUAL)(_words (?!VIRTUAL TABLE INDEX \d+:.*M))?\b(?!_)/,
        `${detail} in ${sql}`,
      )
      assert.not.match(detail, /TEMP B-TREE FOR GROUP|AUTOMATIC/, sql)
    }
  assert.ok(plans > 40, String(plans))
  console.log(`COUNT plans of the audit log without a full scan: ${plans}`)
})

search.run()
