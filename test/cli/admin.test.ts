import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../lib/base/clock.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { lockFolder } from '../../lib/base/db/lock.ts'
import { createAuth } from '../../lib/safety/accounts/auth.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { alice, bob } from '../support/cast.ts'
import { demoEnv, run, withFolder } from './driver.ts'
import { besideDemo } from './servers.ts'

const admin = suite('tokens, users and backups from the command line')

/** The logins that nobody has confirmed yet. */
const waiting = (folder: string) =>
  opened(folder, (db) =>
    createAuth({ db, clock: systemClock, sessions: { idleHours: 1, absoluteDays: 1 } })
      .unconfirmed.list()
      .map(({ account, what }) => `${account} ${what}`),
  )

/** Each test runs twice: without a server, and through a running one. */
const ways = {
  'without a server': <T>(_folder: string, work: () => Promise<T>) => work(),
  'through the running server': besideDemo,
}

const opened = async <T>(folder: string, look: (db: Awaited<ReturnType<typeof openDb>>) => T) => {
  const db = await openDb(join(folder, 'lab/jarvis.db'))
  try {
    return look(db)
  } finally {
    db.close()
  }
}

for (const [way, within] of Object.entries(ways)) {
  admin(`${way}: a new token is the only output, works, and can be revoked`, () =>
    withFolder(async (folder) => {
      const given = { env: demoEnv(folder) }
      const made = await within(folder, () =>
        run(['token', 'create', '--name', 'grafana', '--scope', 'view', '--expires', '30d'], given),
      )
      assert.is(made.code, 0, made.err)
      assert.match(made.out, /^jv_[\w-]{43}$/)
      const key = await opened(folder, (db) =>
        createAuth({
          db,
          clock: systemClock,
          sessions: { idleHours: 1, absoluteDays: 1 },
        }).tokens.find(made.out, 'test'),
      )
      assert.is(key?.name, 'grafana')
      assert.is(key?.scope, 'view')
      const days = (key!.expiresAt! - Date.now()) / 86_400_000
      assert.ok(days > 29.9 && days <= 30)
      await within(folder, async () => {
        const listed = await run(['token', 'list'], given)
        assert.match(listed.out, /view +grafana +\(until /, listed.err || listed.out)
        const twice = ['token', 'create', '--name', 'grafana', '--scope', 'view']
        assert.is((await run(twice, given)).code, 1)
        assert.is((await run(['token', 'revoke', 'grafana'], given)).code, 0)
        assert.is((await run(['token', 'revoke', 'grafana'], given)).code, 1)
        const rows = JSON.parse((await run(['token', 'list', '--json'], given)).out)
        const row = rows.find((r: { name: string }) => r.name === 'grafana')
        assert.type(row.revoked, 'string')
        assert.not.match(JSON.stringify(rows), made.out)
      })
    }),
  )

  admin(`${way}: accounts and passwords are vouched for by the password of an account`, () =>
    withFolder(async (folder) => {
      const env = demoEnv(folder)
      const next = 'a whole new sentence 5'
      await within(folder, async () => {
        const none = await run(['user', 'password'], { env, piped: alice.password })
        assert.is(none.code, 1)
        const short = await run(['user', 'add', 'alice'], { env, piped: 'short\n' })
        assert.is(short.code, 2)
        const looker = ['user', 'add', 'alice', '--role', 'view']
        assert.is((await run(looker, { env, piped: alice.password })).code, 2, 'the first is admin')
        const added = await run(['user', 'add', 'alice'], { env, piped: `${alice.password}\n` })
        assert.is(added.code, 0, added.err)
        assert.is(added.err, '')

        const slips = [alice.password, 'one one one one', 'two']
        assert.is((await run(['user', 'password'], { env, answers: slips })).code, 2)
        const wrong = await run(['user', 'password'], { env, answers: ['wrong', next, next] })
        assert.is(wrong.code, 1)
        assert.match(wrong.err, 'Wrong name or password')
        const changed = await run(['user', 'password'], {
          env,
          answers: [alice.password, next, next],
        })
        assert.is(changed.out, 'alice has a new password.')
        assert.not.match(changed.err, /sentence|24 hours/)

        const vouched = await run(['user', 'add', 'bob', '--role', 'view'], {
          env,
          answers: [next, bob.password, bob.password],
        })
        assert.is(vouched.code, 0, vouched.err)
        assert.not.match(vouched.err, '24 hours')
        const byBob = ['user', 'add', 'eve', '--account', 'bob']
        const refused = await run(byBob, { env, answers: [bob.password, next, next] })
        assert.is(refused.code, 1)
        assert.match(refused.err, 'needs the password of an admin')
      })
      assert.equal(await waiting(folder), [])
    }),
  )

  admin(`${way}: an account is removed with the password of an admin, never the last`, () =>
    withFolder(async (folder) => {
      const env = demoEnv(folder)
      await within(folder, async () => {
        await run(['user', 'add', 'alice'], { env, piped: alice.password })
        const add = ['user', 'add', 'bob']
        await run(add, { env, answers: [alice.password, bob.password, bob.password] })
        const remove = (name: string, answers?: string[]) =>
          run(['user', 'remove', name, '--account', 'alice'], { env, ...(answers && { answers }) })
        assert.is((await remove('bob')).code, 1, 'not without a terminal')
        assert.is((await remove('bob', [''])).code, 1)
        assert.is((await remove('bob', ['wrong'])).code, 1)
        const done = await remove('bob', [alice.password])
        assert.match(done.out, 'bob is removed', done.err)
        assert.match((await remove('alice', [alice.password])).err, 'only admin')
        assert.is((await run(['user', 'list'], { env })).out, 'admin    alice')
      })
    }),
  )

  admin(`${way}: without a password, a login is made that is not confirmed`, () =>
    withFolder(async (folder) => {
      const env = demoEnv(folder)
      await within(folder, async () => {
        await run(['user', 'add', 'alice'], { env, piped: alice.password })
        const agent = await run(['user', 'add', 'agentx'], { env, piped: bob.password })
        assert.is(agent.code, 0)
        assert.match(agent.err, 'approves nothing for 24 hours')
        const piped = await run(['user', 'password', 'alice'], { env, piped: bob.password })
        assert.match(piped.err, 'approves nothing for 24 hours')
      })
      assert.equal(await waiting(folder), ['agentx account', 'alice password'])
    }),
  )

  admin(`${way}: a backup is a complete database, is recorded, and never overwrites a file`, () =>
    withFolder(async (folder) => {
      const file = join(folder, 'copy.db')
      const given = { env: demoEnv(folder), cwd: folder }
      await within(folder, async () => {
        await run(['token', 'create', '--name', 'before', '--scope', 'view'], given)
        const made = await run(['backup', 'copy.db'], given)
        assert.is(made.code, 0, made.err)
        assert.is((await run(['backup', 'copy.db'], given)).code, 1)
        assert.is((await run(['backup', 'nowhere/copy.db'], given)).code, 1)
        assert.is((await run(['backup'], given)).code, 2)
      })
      const db = await openDb(file)
      assert.is(
        db.first<{ n: number }>("select count(*) as n from keys where name = 'before'")?.n,
        1,
      )
      db.close()
      await opened(folder, (live) => {
        const auditLog = createAuditLog({ db: live, clock: systemClock })
        assert.ok(auditLog.list({ limit: 10 }).some((row) => row.what === 'database.backup'))
        assert.ok(auditLog.verify().ok)
      })
    }),
  )
}

admin('a secret never reaches the audit log', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    await run(['user', 'add', 'alice'], { env, piped: alice.password })
    const create = ['token', 'create', '--name', 'a', '--scope', 'admin']
    const refused = await run(create, { env })
    assert.is(refused.code, 1, 'an admin token needs a person')
    assert.is((await run(create, { env, answers: ['wrong'] })).code, 1)
    const { out } = await run(create, { env, answers: [alice.password] })
    assert.match(out, /^jv_/)
    await opened(folder, (db) => {
      const written = JSON.stringify(db.all('select * from audit'))
      assert.match(written, 'account.create')
      assert.not.match(written, alice.password)
      assert.not.match(written, out)
    })
  }),
)

admin('a wrong argument is answered with the valid ones', async () => {
  const cases: [string[], string][] = [
    [['token', 'make'], 'create, list or revoke'],
    [['token', 'create', '--scope', 'view'], '--name is missing'],
    [['token', 'create', '--name', 'a', '--scope', 'root'], 'view, operate or admin'],
    [['token', 'create', '--name', 'a', '--scope', 'view', '--expires', 'soon'], 'Use 12h, 30d'],
    [['token', 'revoke'], 'Add the name of the token'],
    [['user', 'rename'], 'add, password, remove, lost-factor or list'],
    [['user', 'remove'], 'Add the name of the account'],
    [['user', 'add'], 'Add the name of the account'],
    [['restore'], 'Add the file of the backup'],
  ]
  for (const [argv, words] of cases) {
    const { code, err } = await run(argv)
    assert.is(code, 2, argv.join(' '))
    assert.match(err, words)
  }
})

admin('restore replaces the database and keeps the previous one', () =>
  withFolder(async (folder) => {
    const given = { env: demoEnv(folder), cwd: folder }
    const names = async () => {
      const rows: { name: string }[] = JSON.parse(
        (await run(['token', 'list', '--json'], given)).out,
      )
      return rows.map((r) => r.name).sort()
    }
    await run(['token', 'create', '--name', 'one', '--scope', 'view'], given)
    await run(['backup', 'copy.db'], given)
    await run(['token', 'create', '--name', 'two', '--scope', 'view'], given)
    assert.equal(await names(), ['one', 'two'])
    assert.is((await run(['restore', 'copy.db'], given)).code, 0)
    assert.equal(await names(), ['one'])
    assert.ok(existsSync(join(folder, 'lab/jarvis.db.replaced-1')))
    assert.is((await run(['restore', 'absent.db'], given)).code, 1)
  }),
)

admin('restore is refused while the server runs, with its pid', () =>
  withFolder(async (folder) => {
    const given = { env: demoEnv(folder), cwd: folder }
    const lock = await lockFolder(join(folder, 'lab'), 'serve')
    const { code, err } = await run(['restore', 'copy.db'], given)
    lock.release()
    assert.is(code, 1)
    assert.match(err, `process ${process.pid} `)
  }),
)

admin.run()
