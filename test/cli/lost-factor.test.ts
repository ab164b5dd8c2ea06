/** `jarvis user lost-factor`: a person with a password takes a lost second factor away, nobody else. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock as clock } from '../../lib/base/clock.ts'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { createAuth } from '../../lib/safety/accounts/auth.ts'
import { codeAt, stepAt } from '../../lib/safety/accounts/factors/totp.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { alice, bob } from '../support/cast.ts'
import { demoEnv, run, withFolder } from './driver.ts'
import { besideDemo } from './servers.ts'

const lost = suite('a lost second factor')

const inDb = async <T>(folder: string, work: (db: Db) => T): Promise<T> => {
  const db = await openDb(join(folder, 'lab/jarvis.db'))
  try {
    return work(db)
  } finally {
    db.close()
  }
}
const factorsOf = (db: Db) =>
  createAuth({ db, clock, sessions: { idleHours: 1, absoluteDays: 1 } }).secondFactors

/** Alice is an admin with an app, Bob may only look. */
const prepare = async (folder: string) => {
  const env = demoEnv(folder)
  for (const { name, password } of [alice, bob])
    await run(['user', 'add', name], { env, piped: password })
  await inDb(folder, (db) => {
    db.run('delete from unconfirmed_logins')
    db.run(`update accounts set role = 'view' where name = 'bob'`)
    for (const id of [1, 2]) {
      const secret = Buffer.alloc(20, id)
      assert.ok(factorsOf(db).addApp(id, secret, codeAt(secret, stepAt(clock.now()))))
    }
  })
  return env
}

const isAsked = (folder: string) =>
  inDb(folder, (db) => [1, 2].map((id) => factorsOf(db).isAsked(id)))

lost('it needs a terminal, and the password of that account or of an admin', () =>
  withFolder(async (folder) => {
    const env = await prepare(folder)
    const take = (words: string[], answers?: string[]) =>
      run(['user', 'lost-factor', ...words], { env, ...(answers && { answers }) })
    const piped = await run(['user', 'lost-factor', 'alice'], { env, piped: alice.password })
    assert.is(piped.code, 1, 'a program cannot do it')
    assert.is((await take(['alice'], ['wrong'])).code, 1)
    const forgotten = await take(['alice'], [''])
    assert.match(forgotten.err, 'jarvis user password alice')
    assert.is((await take(['alice', '--account', 'bob'], [bob.password])).code, 1)
    assert.equal(await isAsked(folder), [true, true])

    const done = await take(['alice'], [alice.password])
    assert.is(done.code, 0, done.err)
    assert.is((await take(['bob', '--account', 'alice'], [alice.password])).code, 0)
    assert.equal(await isAsked(folder), [false, false])
    const rows = await inDb(folder, (db) => createAuditLog({ db, clock }).list({ limit: 2 }))
    assert.equal(
      rows.map(({ what, args }) => [what, args]),
      [
        ['factor.remove', { account: 'bob', confirmedBy: 'alice' }],
        ['factor.remove', { account: 'alice', confirmedBy: 'alice' }],
      ],
    )
  }),
)

lost('a password that is not confirmed yet does not count', () =>
  withFolder(async (folder) => {
    const env = await prepare(folder)
    await inDb(folder, (db) => {
      const row = db.first<{ password: string }>(
        `select password from accounts where name = 'bob'`,
      )!
      db.run(
        'insert into unconfirmed_logins (account_id, password, made_at, left_ms) values (?, ?, ?, ?)',
        [1, row.password, clock.now(), 86_400_000],
      )
    })
    const refused = await run(['user', 'lost-factor', 'alice'], { env, answers: [bob.password] })
    assert.is(refused.code, 1)
    assert.match(refused.err, 'not confirmed yet')
    assert.equal(await isAsked(folder), [true, true])
  }),
)

lost('through the running server it works the same', () =>
  withFolder(async (folder) => {
    const env = await prepare(folder)
    await besideDemo(folder, async () => {
      const done = await run(['user', 'lost-factor', 'alice'], { env, answers: [alice.password] })
      assert.is(done.code, 0, done.err)
      assert.match(done.out, 'alice logs in with the password alone.')
      const again = await run(['user', 'lost-factor', 'alice'], { env, answers: [alice.password] })
      assert.match(again.err, 'alice has no second factor.')
    })
  }),
)

lost.run()
