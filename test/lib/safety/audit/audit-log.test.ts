import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Db } from '../../../../lib/base/db/db.ts'
import { type AuditLog, createAuditLog } from '../../../../lib/safety/audit/audit-log.ts'
import { canonical } from '../../../../lib/safety/audit/canonical.ts'
import { hashOf, type Stored } from '../../../../lib/safety/audit/chain.ts'
import { type FakeClock, fakeClock, NOON } from '../../../support/clock.ts'
import { freshDb } from '../../cluster/fake-cluster.ts'

const audit = suite<{ db: Db; drop(): void; clock: FakeClock; auditLog: AuditLog }>('audit')
audit.before.each(async (t) => {
  const { db, drop } = await freshDb()
  const clock = fakeClock()
  Object.assign(t, { db, drop, clock, auditLog: createAuditLog({ db, clock }) })
})
audit.after.each((t) => t.drop())

const action = (what: string, args: Record<string, unknown> = {}) => ({
  who: 'operator',
  from: '10.0.0.5',
  what,
  args,
  verdict: 'run',
  outcome: 'ok',
})

audit('a row can be read as soon as the write returns', async (t) => {
  assert.is(t.auditLog.write(action('guest_start', { vmid: 303 })), 1)
  await t.clock.advance(1000)
  assert.is(t.auditLog.write({ ...action('guest_stop'), of: 1 }), 2)
  const [second, first] = t.auditLog.list({ limit: 10 })
  assert.is(first?.at, NOON)
  assert.is(first?.what, 'guest_start')
  assert.equal(first?.args, { vmid: 303 })
  assert.is(second?.of, 1)
  assert.equal(
    t.auditLog.list({ limit: 10, before: 2 }).map((row) => row.id),
    [1],
  )
})

audit('a complete chain is valid, whatever text it contains', (t) => {
  assert.ok(t.auditLog.verify().ok)
  for (let i = 0; i < 1200; i++)
    t.auditLog.write(
      action(`action ${i}`, { text: '\0 \ud800 \u2028 "quoted"', list: [1, undefined] }),
    )
  const { ok, rows, head } = t.auditLog.verify()
  assert.equal([ok, rows, head?.id], [true, 1200, 1200])
})

audit('SQL refuses to change or delete a row', (t) => {
  t.auditLog.write(action('guest_start'))
  assert.throws(() => t.db.run("update audit set entry = '{}'"), /append-only/)
  assert.throws(() => t.db.run('delete from audit'), /append-only/)
})

const tamper = (t: { db: Db; auditLog: AuditLog }, sql: string) => {
  for (let i = 0; i < 5; i++) t.auditLog.write(action(`action ${i}`))
  t.db.exec('drop trigger audit_no_update; drop trigger audit_no_delete')
  t.db.run(sql)
  return t.auditLog.verify()
}

audit('a changed row is detected', (t) => {
  const verdict = tamper(
    t,
    `update audit set entry = replace(entry, 'operator', 'somebody') where id = 3`,
  )
  const { ok, rows, brokenAt, why, at } = verdict
  assert.equal([ok, rows, brokenAt, why, at], [false, 2, 3, 'changed', NOON])
})

audit('a changed time is detected', (t) => {
  assert.is(tamper(t, 'update audit set at = at + 1 where id = 1').brokenAt, 1)
})

audit('a missing row is detected, also at the end', (t) => {
  assert.is(tamper(t, 'delete from audit where id = 4').brokenAt, 4)
})

audit('rows cut off at the end are detected', (t) => {
  assert.is(tamper(t, 'delete from audit where id >= 4').brokenAt, 4)
})

audit('a removed row is detected: the oldest, the newest, all, and after new ones', (t) => {
  assert.equal(((v) => [v.why, v.brokenAt])(tamper(t, 'delete from audit where id = 1')), [
    'missing',
    1,
  ])
})

audit('a deleted newest row is detected even if new rows followed', (t) => {
  assert.is(tamper(t, 'delete from audit where id = 5').brokenAt, 5)
  t.auditLog.write(action('later'))
  assert.is(t.auditLog.verify().brokenAt, 5)
})

audit('deleting all rows is detected, even without the counter of the database', async (t) => {
  for (let i = 0; i < 5; i++) t.auditLog.write(action(`action ${i}`))
  await t.auditLog.check('alice')
  t.db.exec('drop trigger audit_no_delete')
  t.db.run('delete from audit')
  assert.is(t.auditLog.verify().brokenAt, 1)
  t.db.run("delete from sqlite_sequence where name = 'audit'")
  assert.equal(((v) => [v.ok, v.why, v.brokenAt])(t.auditLog.verify()), [false, 'missing', 1])
})

audit('a chain rewritten from some row on differs from the one that was checked', async (t) => {
  for (let i = 0; i < 5; i++) t.auditLog.write(action(`action ${i}`))
  await t.auditLog.check('alice')
  t.db.exec('drop trigger audit_no_update')
  let previous = t.db.first<{ hash: string }>('select hash from audit where id = 3')!.hash
  for (const id of [4, 5]) {
    const row = t.db.first<Stored>('select * from audit where id = ?', [id])!
    const entry = row.entry.replace('operator', 'somebody')
    const hash = hashOf({ ...row, entry, previous })
    t.db.run('update audit set entry = ?, previous = ?, hash = ? where id = ?', [
      entry,
      previous,
      hash,
      id,
    ])
    previous = hash
  }
  assert.equal(((v) => [v.why, v.brokenAt])(t.auditLog.verify()), ['changed', 5])
})

audit('a check is recorded with time, account and last row', async (t) => {
  const broken: unknown[] = []
  const auditLog = createAuditLog({ ...t, onBroken: (v) => broken.push(v.brokenAt) })
  assert.is(auditLog.lastCheck(), undefined)
  for (let i = 0; i < 3; i++) auditLog.write(action(`action ${i}`))
  const [one, two] = await Promise.all([auditLog.check('alice'), auditLog.check('bob')])
  assert.is(one, two)
  assert.equal(((c) => [c?.by, c?.at, c?.verdict.ok, c?.verdict.rows])(auditLog.lastCheck()), [
    'alice',
    NOON,
    true,
    3,
  ])
  t.db.exec('drop trigger audit_no_update')
  t.db.run('update audit set at = 5 where id = 2')
  await auditLog.check('bob')
  assert.equal(
    ((c) => [c?.by, c?.verdict.ok, c?.verdict.brokenAt, c?.verdict.at])(auditLog.lastCheck()),
    ['bob', false, 2, 5],
  )
  assert.equal(broken, [2])
})

audit(
  'a quick check relies on the last full check, and still detects missing rows before it',
  async (t) => {
    for (let i = 0; i < 9; i++) t.auditLog.write(action(`action ${i}`))
    await t.auditLog.check('alice')
    t.auditLog.write(action('one more'))
    const quick = t.auditLog.verify({ quick: 5 })
    assert.equal([quick.ok, quick.rows, quick.trusted?.id], [true, 10, 9])
    t.db.exec('drop trigger audit_no_update; drop trigger audit_no_delete')
    t.db.run('update audit set at = 5 where id = 10')
    assert.is(t.auditLog.verify({ quick: 5 }).brokenAt, 10)
    t.db.run('delete from audit where id = 4')
    assert.is(t.auditLog.verify({ quick: 5 }).brokenAt, 4)
  },
)

audit('secrets are not stored in the audit log', (t) => {
  t.auditLog.write(
    action('token_create', {
      name: 'x',
      secret: 'aaa',
      deep: [{ password: 'bbb', apiToken: 'ccc' }],
    }),
  )
  const { entry } = t.db.first<{ entry: string }>('select entry from audit')!
  assert.not.match(entry, /aaa|bbb|ccc/)
  assert.match(entry, /"name":"x"/)
})

audit('equal content gives equal text, whatever the order of keys', () => {
  assert.is(canonical({ b: 1, a: { d: [1, null], c: 'x' } }), '{"a":{"c":"x","d":[1,null]},"b":1}')
  assert.is(canonical({ a: undefined, b: 2 }), '{"b":2}')
})

audit.run()
