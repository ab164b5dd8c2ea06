/** Old audit rows are deleted by age, and no other deletion goes undetected. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../../lib/base/clock.ts'
import type { Db } from '../../../../lib/base/db/db.ts'
import { type AuditLog, createAuditLog } from '../../../../lib/safety/audit/audit-log.ts'
import { anchorHash, NO_HASH } from '../../../../lib/safety/audit/chain.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { freshDb } from '../../cluster/fake-cluster.ts'

const keeping = suite<{ db: Db; drop(): void; clock: FakeClock; auditLog: AuditLog }>(
  'audit retention',
)
keeping.before.each(async (t) => {
  const { db, drop } = await freshDb()
  const clock = fakeClock()
  Object.assign(t, {
    db,
    drop,
    clock,
    auditLog: createAuditLog({ db, clock, keep: { auditDays: 30 } }),
  })
})
keeping.after.each((t) => t.drop())

const entry = (what: string) => ({ who: 'alice', from: 'test', what, verdict: 'run' })
const ids = (db: Db) => db.all<{ id: number }>('select id from audit order by id').map((r) => r.id)

/** Six expired rows and three current ones. */
const aged = async ({ auditLog, clock }: { auditLog: AuditLog; clock: FakeClock }) => {
  for (let i = 0; i < 6; i++) auditLog.write(entry(`old ${i}`))
  await clock.advance(days(31))
  for (let i = 0; i < 3; i++) auditLog.write(entry(`new ${i}`))
}

keeping(
  'expired rows are deleted, the rest is a valid chain, and the audit log records the deletion',
  async (t) => {
    await aged(t)
    assert.is(await t.auditLog.sweep(), 6)
    assert.equal(ids(t.db), [7, 8, 9, 10])
    const { ok, rows, forgotten } = t.auditLog.verify()
    assert.equal([ok, rows, forgotten?.through, forgotten?.rows], [true, 4, 6, 6])
    const [last] = t.auditLog.list({ limit: 1 })
    assert.equal([last?.who, last?.what, last?.args?.through], ['jarvis', 'audit.forget', 6])
    assert.is(await t.auditLog.sweep(), 0)
    assert.equal(ids(t.db), [7, 8, 9, 10])
    assert.is(t.db.all('select rowid from audit_words').length, 4)
  },
)

keeping('repeated sweeps: each anchor refers to the one before', async (t) => {
  await aged(t)
  await t.auditLog.sweep()
  await t.clock.advance(days(31))
  t.auditLog.write(entry('newest'))
  assert.is(await t.auditLog.sweep(), 4)
  assert.equal(ids(t.db), [11, 12])
  assert.ok(t.auditLog.verify().ok)
  assert.throws(() => t.db.run('update audit_anchors set through = 1'), /append-only/)
  assert.throws(() => t.db.run('delete from audit_anchors'), /append-only/)
  t.db.exec('drop trigger audit_anchors_no_update')
  t.db.run('update audit_anchors set rows = 7 where id = 1')
  assert.equal(((v) => [v.ok, v.why])(t.auditLog.verify()), [false, 'anchor'])
})

keeping('if all rows are expired, only the record of the deletion remains', async (t) => {
  for (let i = 0; i < 3; i++) t.auditLog.write(entry(`old ${i}`))
  await t.clock.advance(days(31))
  assert.is(await t.auditLog.sweep(), 3)
  assert.equal(ids(t.db), [4])
  assert.ok(t.auditLog.verify().ok)
})

keeping('0 keeps rows for ever', async (t) => {
  await aged(t)
  assert.is(await createAuditLog({ ...t, keep: { auditDays: 0 } }).sweep(), 0)
  assert.is(ids(t.db).length, 9)
})

keeping('a current row cannot be deleted, and a forced deletion is detected', async (t) => {
  await aged(t)
  await t.auditLog.sweep()
  assert.throws(() => t.db.run('delete from audit where id = 7'), /append-only/)
  t.db.exec('drop trigger audit_no_delete')
  t.db.run('delete from audit where id = 7')
  assert.equal(((v) => [v.why, v.brokenAt])(t.auditLog.verify()), ['missing', 7])
})

keeping('a forged anchor is detected, because the audit log has no row for it', (t) => {
  for (let i = 0; i < 5; i++) t.auditLog.write(entry(`action ${i}`))
  const { hash: through_hash } = t.db.first<{ hash: string }>(
    'select hash from audit where id = 3',
  )!
  const row = {
    at: 5,
    through: 3,
    through_hash,
    rows: 3,
    older_than: 4,
    entry_id: 4,
    previous: NO_HASH,
  }
  t.db.run(
    `insert into audit_anchors (at, through, through_hash, rows, older_than, entry_id, previous, hash)
     values (:at, :through, :through_hash, :rows, :older_than, :entry_id, :previous, :hash)`,
    { ...row, hash: anchorHash(row) },
  )
  t.db.run('delete from audit where id <= 3')
  assert.equal(((v) => [v.ok, v.why, v.brokenAt])(t.auditLog.verify()), [false, 'anchor', 4])
})

keeping(
  'after a crash during a sweep the chain is valid and the next sweep continues',
  async (t) => {
    await aged(t)
    t.db.exec(
      `create trigger cut before delete on audit when old.id = 4 begin select raise(abort, 'cut'); end`,
    )
    await t.auditLog.sweep().catch(() => undefined)
    t.db.exec('drop trigger cut')
    t.db.run('delete from audit where id = 2')
    assert.ok(t.auditLog.verify().ok)
    assert.is(await t.auditLog.sweep(), 5)
    assert.equal(ids(t.db), [7, 8, 9, 10])
  },
)

keeping('a row with a time in the future does not keep older rows', async (t) => {
  t.auditLog.write(entry('old'))
  t.clock.jump(days(4000))
  t.auditLog.write(entry('from the future'))
  t.clock.jump(-days(4000))
  t.auditLog.write(entry('old too'))
  await t.clock.advance(days(31))
  t.auditLog.write(entry('new'))
  assert.is(await t.auditLog.sweep(), 3)
  assert.ok(t.auditLog.verify().ok)
})

keeping('a check that runs during a sweep sees no gap', async (t) => {
  for (let i = 0; i < 2500; i++) t.auditLog.write(entry(`old ${i}`))
  await t.clock.advance(days(31))
  t.auditLog.write(entry('new'))
  const [check, gone] = await Promise.all([t.auditLog.check('alice'), t.auditLog.sweep()])
  assert.is(gone, 2500)
  assert.ok(check.verdict.ok)
  assert.ok(t.auditLog.verify().ok)
})

keeping('a sweep uses short transactions, so that others can write in between', async (t) => {
  t.db.tx(() => {
    for (let i = 0; i < 6000; i++) t.auditLog.write(entry(`old ${i}`))
  })
  await t.clock.advance(days(31))
  let most = 0
  const counting: Db = {
    ...t.db,
    run(sql, params) {
      const done = t.db.run(sql, params)
      if (/^delete/.test(sql)) most = Math.max(most, done.changes)
      return done
    },
  }
  const auditLog = createAuditLog({ db: counting, clock: t.clock, keep: { auditDays: 30 } })
  assert.is(await auditLog.sweep(), 6000)
  assert.ok(most > 0 && most <= 5000, String(most))
})

keeping.run()
