import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { AppError, type AppErrorKind } from '../../../../lib/base/errors.ts'
import { createAuth } from '../../../../lib/safety/accounts/auth.ts'
import { parseLifetime } from '../../../../lib/safety/accounts/parse-expiry.ts'
import { browserName } from '../../../../lib/safety/accounts/sessions.ts'
import { CHEAP, openAuth } from '../../../support/auth-site.ts'
import { alice, bob, desk, firefox, mallory, oldTablet, phone } from '../../../support/cast.ts'

type TestJarvis = Awaited<ReturnType<typeof openAuth>>
const who = suite<TestJarvis>('auth')

who.before.each(async (t) => {
  Object.assign(t, await openAuth())
})
who.after.each((t) => t.db.close())

const fails = async (kind: AppErrorKind, work: () => unknown): Promise<AppError> => {
  try {
    await work()
  } catch (error) {
    assert.instance(error, AppError)
    assert.is((error as AppError).kind, kind, (error as AppError).message)
    return error as AppError
  }
  assert.unreachable(`expected ${kind}`)
  throw new Error()
}

const come = (t: TestJarvis, password = alice.password, from = desk, name?: string) =>
  t.auth.logins.open({ name, password, from, browser: 'Firefox on Linux' })

const guess = async (t: TestJarvis, times: number, from = mallory, name?: string) => {
  for (let i = 0; i < times; i++)
    await fails('unauthorized', () => come(t, `guess ${i}`, from, name))
}

who('the right password opens a session, and only the hash of its secret is stored', async (t) => {
  await t.auth.accounts.create(alice)
  const { session, account } = await come(t)
  assert.is(account.name, 'alice')
  assert.is(t.auth.sessions.find(session.secret, desk)?.account, 'alice')
  assert.ok(session.secret.length >= 43)
  const stored = JSON.stringify([
    t.db.all('select * from sessions'),
    t.db.all('select * from accounts'),
  ])
  assert.not.match(stored, session.secret)
  assert.not.match(stored, alice.password)
  assert.equal(t.kinds(), ['session.opened'])
})

who('every login gets a session of its own', async (t) => {
  await t.auth.accounts.create(alice)
  const [one, two] = [await come(t), await come(t)]
  assert.is.not(one.session.secret, two.session.secret)
  assert.is(t.auth.sessions.list().length, 2)
})

who('a session ends after 12 hours without use', async (t) => {
  await t.auth.accounts.create(alice)
  const { session } = await come(t)
  await t.clock.advance(hours(12) - 1)
  assert.ok(t.auth.sessions.find(session.secret, desk))
  await t.clock.advance(hours(12) - 1)
  assert.ok(t.auth.sessions.find(session.secret, desk), 'use keeps it alive')
  await t.clock.advance(hours(12))
  assert.not(t.auth.sessions.find(session.secret, desk))
  assert.equal(t.auth.sessions.list(), [])
})

who('a session ends after 30 days, even if it is in use', async (t) => {
  await t.auth.accounts.create(alice)
  const { session } = await come(t)
  for (let i = 0; i < 60; i++) {
    assert.ok(t.auth.sessions.find(session.secret, desk))
    await t.clock.advance(hours(12) - minutes(1))
  }
  assert.ok(t.auth.sessions.find(session.secret, desk))
  await t.clock.advance(hours(1))
  assert.not(t.auth.sessions.find(session.secret, desk))
})

who('the last use of a session is stored at most once a minute', async (t) => {
  await t.auth.accounts.create(alice)
  const { session } = await come(t)
  const opened = t.clock.now()
  await t.clock.advance(seconds(59))
  t.auth.sessions.find(session.secret, phone)
  assert.is(t.auth.sessions.list()[0]?.usedAt, opened)
  await t.clock.advance(seconds(1))
  t.auth.sessions.find(session.secret, phone)
  assert.is(t.auth.sessions.list()[0]?.usedAt, t.clock.now())
  assert.is(t.auth.sessions.list()[0]?.address, phone)
})

who('a stream is told when its session or token ends', async (t) => {
  await t.auth.accounts.create(alice)
  const { session } = await come(t)
  const { key } = t.auth.tokens.create({ name: 'grafana', scope: 'view', by: 'alice' })
  const person = { kind: 'person', name: 'alice', scope: 'admin', from: desk, session } as const
  const machine = {
    kind: 'machine',
    name: 'grafana',
    scope: 'view',
    from: desk,
    token: key,
  } as const
  assert.ok(t.auth.holds(person) && t.auth.holds(machine))
  t.auth.sessions.end(session.id)
  t.auth.tokens.revoke('grafana', 'alice')
  assert.not(t.auth.holds(person) || t.auth.holds(machine))
})

who('a new password ends the other sessions and requires the old one', async (t) => {
  await t.auth.accounts.create(alice)
  const [here, there] = [await come(t), await come(t, alice.password, phone)]
  const change = { name: 'alice', next: bob.password, from: desk, keep: here.session.id }
  await fails('unauthorized', () => t.auth.logins.changePassword({ ...change, current: 'no' }))
  assert.ok(t.auth.sessions.find(there.session.secret, phone))
  const { ended } = await t.auth.logins.changePassword({ ...change, current: alice.password })
  assert.is(ended, 1)
  assert.ok(t.auth.sessions.find(here.session.secret, desk))
  assert.not(t.auth.sessions.find(there.session.secret, phone))
  await fails('unauthorized', () => come(t))
  assert.ok(await come(t, bob.password))
})

who('resetting the password ends every session and every login delay of the account', async (t) => {
  await t.auth.accounts.create(alice)
  const { session } = await come(t)
  await guess(t, 5, phone)
  await t.auth.accounts.setPassword('alice', bob.password)
  assert.not(t.auth.sessions.find(session.secret, desk))
  assert.ok(await come(t, bob.password, desk))
  assert.ok(await come(t, bob.password, '192.168.1.99'))
})

who(
  'with two accounts the name is required, and the password of one does not open the other',
  async (t) => {
    await t.auth.accounts.create(alice)
    assert.not(t.auth.logins.needsName())
    await t.auth.accounts.create(bob)
    assert.ok(t.auth.logins.needsName())
    await fails('unauthorized', () => come(t))
    await fails('unauthorized', () => come(t, alice.password, desk, 'bob'))
    assert.is((await come(t, alice.password, desk, 'ALICE')).account.name, 'alice')
    await fails('conflict', () => t.auth.accounts.create({ ...bob, name: 'Bob' }))
  },
)

who(
  'the fifth wrong password delays the next login by 5 s, then longer, at most 15 minutes',
  async (t) => {
    await t.auth.accounts.create(alice)
    await guess(t, 5)
    const waits: number[] = []
    for (let i = 0; i < 10; i++) {
      const early = await fails('busy', () => come(t, alice.password, mallory))
      const wait = Number(early.details?.retryAfter)
      waits.push(wait)
      await t.clock.advance(seconds(wait))
      await guess(t, 1)
    }
    assert.equal(waits, [5, 10, 20, 40, 80, 160, 320, 640, 900, 900])
    await t.clock.advance(minutes(15))
    assert.ok(await come(t, alice.password, mallory), 'the right password after the delay works')
    await guess(t, 4)
    assert.ok(await come(t, alice.password, mallory), 'and the count began anew')
  },
)

who('failed logins with a time in the future do not block the login', async (t) => {
  await t.auth.accounts.create(alice)
  t.clock.jump(days(365))
  for (let i = 0; i < 6; i++) await come(t, 'wrong', mallory).catch(() => {})
  t.clock.jump(-days(365))
  assert.ok(await come(t, alice.password, mallory))
  t.auth.sweep()
  assert.equal(t.db.all('select * from login_tries'), [])
})

who('trying again during the delay does not extend it', async (t) => {
  await t.auth.accounts.create(alice)
  await guess(t, 5)
  for (let i = 0; i < 50; i++) await fails('busy', () => come(t, 'again', mallory))
  await t.clock.advance(seconds(5))
  assert.ok(await come(t, alice.password, mallory))
})

who('failed logins from many addresses count against the account', async (t) => {
  await t.auth.accounts.create(alice)
  for (let i = 0; i < 5; i++) await guess(t, 1, `203.0.113.${i}`)
  await fails('busy', () => come(t, alice.password, '203.0.113.99'))
})

who('failed logins for many accounts count against the address', async (t) => {
  await t.auth.accounts.create(alice)
  for (let i = 0; i < 5; i++) await guess(t, 1, mallory, `user${i}`)
  await fails('busy', () => come(t, alice.password, mallory, 'alice'))
})

who('addresses in one IPv6 /64 network count as one', async (t) => {
  await t.auth.accounts.create(alice)
  for (let i = 1; i <= 5; i++) await guess(t, 1, `2001:db8:5:7::${i}`, `user${i}`)
  await fails('busy', () => come(t, alice.password, '2001:db8:5:7:aaaa::1', 'alice'))
  assert.ok(await come(t, alice.password, '2001:db8:5:8::1', 'alice'))
})

who(
  'failed logins of strangers do not block Alice at an address she has used before',
  async (t) => {
    await t.auth.accounts.create(alice)
    await come(t, alice.password, desk)
    for (let i = 0; i < 20; i++) await guess(t, 1, `203.0.113.${i}`).catch(() => {})
    await fails('busy', () => come(t, alice.password, phone))
    assert.ok(await come(t, alice.password, desk))
  },
)

who('failed logins from a known address count too', async (t) => {
  await t.auth.accounts.create(alice)
  await come(t, alice.password, desk)
  await guess(t, 5, desk)
  await fails('busy', () => come(t, alice.password, desk))
})

who('a hundred simultaneous failed logins count as a hundred', async (t) => {
  await t.auth.accounts.create(alice)
  const all = await Promise.allSettled(
    Array.from({ length: 100 }, (_, i) => come(t, `guess ${i}`, mallory)),
  )
  const kinds = all.map((r) => (r.status === 'rejected' ? (r.reason as AppError).kind : 'let in'))
  assert.is(kinds.filter((k) => k === 'unauthorized').length, 5)
  assert.is(kinds.filter((k) => k === 'busy').length, 95)
})

who('a restart does not end the delay', async (t) => {
  await t.auth.accounts.create(alice)
  await guess(t, 5)
  const again = createAuth({ ...t, sessions: { idleHours: 12, absoluteDays: 30 }, cost: CHEAP })
  const login = { password: alice.password, from: mallory, browser: '' }
  await fails('busy', () => again.logins.open(login))
})

who('a failed login is forgotten after a day', async (t) => {
  await t.auth.accounts.create(alice)
  await guess(t, 4)
  await t.clock.advance(days(1))
  await guess(t, 4)
  assert.ok(await come(t, alice.password, mallory))
})

who('an unknown account is delayed like an existing one', async (t) => {
  await t.auth.accounts.create(alice)
  for (let i = 0; i < 5; i++) await guess(t, 1, `203.0.113.${i}`, 'nobody')
  await fails('busy', () => come(t, 'x', '203.0.113.99', 'nobody'))
})

who('a token is accepted until it is revoked', async (t) => {
  const { key, secret } = t.auth.tokens.create({ name: 'grafana', scope: 'view', by: 'alice' })
  assert.match(secret, /^jv_[\w-]{43}$/)
  assert.not.match(JSON.stringify(t.db.all('select * from keys')), secret)
  assert.is(t.auth.tokens.find(secret, desk)?.name, 'grafana')
  assert.is(t.auth.tokens.list()[0]?.usedFrom, desk)
  assert.not(t.auth.tokens.find(`${secret.slice(0, -1)}x`, desk))
  t.auth.tokens.revoke(key.id, 'alice')
  assert.not(t.auth.tokens.find(secret, desk))
  assert.is(t.auth.tokens.list()[0]?.revokedBy, 'alice')
  await fails('not-found', () => t.auth.tokens.revoke('grafana', 'alice'))
  assert.equal(t.kinds(), ['token.created', 'token.revoked'])
})

who('a token ends at its expiry, and its name can be used again', async (t) => {
  const request = { name: 'n8n', scope: 'operate', by: 'alice' } as const
  const { secret } = t.auth.tokens.create({ ...request, expiresAt: t.clock.now() + days(30) })
  await fails('conflict', () => t.auth.tokens.create(request))
  await t.clock.advance(days(30) - 1)
  assert.ok(t.auth.tokens.find(secret, desk))
  await t.clock.advance(1)
  assert.not(t.auth.tokens.find(secret, desk))
  assert.ok(t.auth.tokens.create(request))
  await fails('invalid', () =>
    t.auth.tokens.create({ ...request, name: 'x', expiresAt: t.clock.now() }),
  )
  await fails('invalid', () => t.auth.tokens.create({ ...request, name: ' \n ' }))
})

who('a wall key is not accepted as a token, nor a token as a wall key', async (t) => {
  const wall = t.auth.wallKeys.create({ name: 'hall', scope: 'view', by: 'alice' })
  const token = t.auth.tokens.create({ name: 'hall', scope: 'admin', by: 'alice' })
  assert.not(t.auth.tokens.find(wall.secret, desk))
  assert.not(t.auth.wallKeys.find(token.secret, desk))
  assert.is(t.auth.wallKeys.find(wall.secret, desk)?.scope, 'view')
  await fails('not-found', () => t.auth.tokens.revoke(wall.key.id, 'alice'))
})

who('if nothing can be stored, existing sessions and tokens still work', async (t) => {
  await t.auth.accounts.create(alice)
  const { session } = await come(t)
  const { secret } = t.auth.tokens.create({ name: 'grafana', scope: 'view', by: 'alice' })
  await t.clock.advance(minutes(2))
  t.db.exec('pragma query_only = on')
  assert.is(t.auth.sessions.find(session.secret, desk)?.account, 'alice')
  assert.is(t.auth.tokens.find(secret, desk)?.name, 'grafana')
  await fails('broken', () => come(t))
})

who('on a full disk people log in and out, and guesses are delayed', async (t) => {
  await t.auth.accounts.create(alice)
  const before = await come(t)
  const { run, tx } = t.db
  const full = () => {
    throw new AppError('broken', 'The disk is full.', { details: { disk: 'full' } })
  }
  t.db.run = (sql, ...more) => (/temp\./.test(sql) ? run(sql, ...more) : full())
  t.db.tx = full
  for (let i = 0; i < 5; i++) await fails('unauthorized', () => come(t, 'guess', mallory))
  await fails('busy', () => come(t, alice.password, mallory))
  const { session } = await come(t)
  assert.is(t.auth.sessions.find(session.secret, desk)?.account, 'alice')
  for (const { id, secret } of [before.session, session]) {
    assert.ok(t.auth.sessions.end(id))
    assert.is(t.auth.sessions.find(secret, desk), undefined)
  }
  Object.assign(t.db, { run, tx })
  t.auth.sweep()
  assert.equal(t.auth.sessions.list(), [])
})

who('the first account is created once, and only with the code', async (t) => {
  const code = t.auth.welcome.code()!
  assert.is(t.auth.welcome.code(), code)
  assert.ok(Buffer.from(code, 'base64url').length >= 16)
  assert.not.match(JSON.stringify(t.db.all('select * from welcome_code')), code)
  const request = { ...alice, from: desk }
  await fails('unauthorized', () => t.auth.welcome.accept({ ...request, code: 'guess' }))
  await fails('invalid', () => t.auth.welcome.accept({ ...request, code, password: 'short' }))
  assert.is((await t.auth.welcome.accept({ ...request, code })).name, 'alice')
  await fails('conflict', () => t.auth.welcome.accept({ ...request, ...bob, code }))
  assert.is(t.auth.welcome.code(), undefined)
  assert.equal(t.db.all('select * from welcome_code'), [])
})

who(
  'of two simultaneous requests with the same code exactly one creates the account',
  async (t) => {
    const code = t.auth.welcome.code()!
    const both = await Promise.allSettled([
      t.auth.welcome.accept({ ...alice, code, from: desk }),
      t.auth.welcome.accept({ ...bob, code, from: phone }),
    ])
    assert.is(both.filter((r) => r.status === 'fulfilled').length, 1)
    assert.is(t.auth.accounts.list().length, 1)
  },
)

who('a restart creates a new code, and the old link stops working', async (t) => {
  const old = t.auth.welcome.code()!
  const again = createAuth({ ...t, sessions: { idleHours: 12, absoluteDays: 30 }, cost: CHEAP })
  const fresh = again.welcome.code()!
  assert.is.not(fresh, old)
  const request = { ...alice, from: desk }
  await fails('unauthorized', () => again.welcome.accept({ ...request, code: old }))
  assert.ok(await again.welcome.accept({ ...request, code: fresh }))
})

who('wrong codes are delayed like wrong passwords', async (t) => {
  const code = t.auth.welcome.code()!
  const request = { ...alice, from: mallory }
  for (let i = 0; i < 5; i++)
    await fails('unauthorized', () => t.auth.welcome.accept({ ...request, code: `x${i}` }))
  const early = await fails('busy', () => t.auth.welcome.accept({ ...request, code }))
  await t.clock.advance(seconds(Number(early.details?.retryAfter)))
  assert.ok(await t.auth.welcome.accept({ ...request, code }))
})

who('the sweep deletes what has expired and keeps the rest', async (t) => {
  await t.auth.accounts.create(alice)
  await come(t)
  await guess(t, 3)
  t.auth.tokens.create({ name: 'old', scope: 'view', by: 'alice' })
  t.auth.tokens.create({ name: 'good', scope: 'view', by: 'alice' })
  t.auth.tokens.revoke('old', 'alice')
  await t.clock.advance(days(91))
  t.auth.sweep()
  const rows = (table: string) => t.db.all(`select * from ${table}`).length
  assert.equal([rows('sessions'), rows('login_tries'), rows('login_places')], [0, 0, 0])
  assert.equal(
    t.auth.tokens.list().map((k) => k.name),
    ['good'],
  )
})

who('a browser is described in a few words', () => {
  assert.is(browserName(firefox), 'Firefox on Linux')
  assert.is(browserName(oldTablet), 'Safari on an iPad')
  assert.is(browserName('curl/8.5.0'), 'curl')
  assert.is(browserName('<script>'), 'An unknown browser')
})

who('a duration is written in plain words', async () => {
  assert.equal(['12h', '30d', '8w', '1y'].map(parseLifetime), [
    hours(12),
    days(30),
    days(56),
    days(365),
  ])
  assert.equal(['', 'never', undefined].map(parseLifetime), [undefined, undefined, undefined])
  for (const wrong of ['30', '0d', '-1d', 'soon', '99999y'])
    await fails('invalid', () => parseLifetime(wrong))
})

who.run()
