/** Accounts and passwords that were made on the command line without the password of an account. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours, minutes } from '../../../../lib/base/clock.ts'
import { createAuth } from '../../../../lib/safety/accounts/auth.ts'
import { CHEAP, openAuth } from '../../../support/auth-site.ts'
import { alice, bob, desk, phone } from '../../../support/cast.ts'

type World = Awaited<ReturnType<typeof openAuth>>
const unconfirmed = suite<World>('unconfirmed logins')

unconfirmed.before.each(async (t) => {
  Object.assign(t, await openAuth())
  await t.auth.accounts.create(alice)
})
unconfirmed.after.each((t) => t.db.close())

const logIn = async (t: World, { name, password }: typeof alice, from = desk) => {
  const { session } = await t.auth.logins.open({ name, password, from, browser: '' })
  return session.secret
}
/** Whether the person with this session may approve anything. */
const approves = (t: World, secret: string) => {
  const after = t.auth.sessions.find(secret, desk)?.approvesAfter
  return after === undefined ? 'logged out' : after !== null
}
const addBob = async (t: World) => {
  const account = await t.auth.accounts.create(bob)
  t.auth.unconfirmed.addAccount(account)
  return account
}
const forgotten = { name: alice.name, password: 'a whole new sentence 5' }

unconfirmed('a new account approves nothing for 24 hours, then it does', async (t) => {
  await addBob(t)
  const secret = await logIn(t, bob)
  assert.is(approves(t, secret), false)
  assert.equal(
    t.auth.unconfirmed.list().map(({ account, what, leftMs }) => ({ account, what, leftMs })),
    [{ account: 'bob', what: 'account', leftMs: hours(24) }],
  )
  for (let i = 0; i < 3; i++) {
    await t.clock.advance(hours(8) - 1)
    assert.is(t.auth.unconfirmed.list().length, 1)
    assert.is(approves(t, secret), false)
  }
  await t.clock.advance(minutes(1))
  assert.equal(t.auth.unconfirmed.list(), [])
  assert.is(approves(t, secret), true)
})

unconfirmed(
  'setting the clock does not shorten the wait, and a restart does not either',
  async (t) => {
    await addBob(t)
    t.clock.jump(days(400))
    assert.is(t.auth.unconfirmed.list()[0]?.leftMs, hours(24))
    await t.clock.advance(hours(10))
    t.auth.sweep()
    // The server is off for a day, in which nobody can refuse the account.
    await t.clock.advance(hours(24))
    const again = createAuth({ ...t, sessions: { idleHours: 12, absoluteDays: 30 }, cost: CHEAP })
    assert.is(again.unconfirmed.list()[0]?.leftMs, hours(14))
  },
)

unconfirmed('a new password works beside the old one, but approves nothing', async (t) => {
  const here = await logIn(t, alice)
  t.auth.unconfirmed.addPassword(
    t.auth.accounts.find('alice')!,
    await hashOf(t, forgotten.password),
  )
  const there = await logIn(t, forgotten, phone)
  assert.is(approves(t, there), false)
  assert.is(approves(t, here), true)
  assert.is(approves(t, await logIn(t, alice)), true)
  const change = { name: 'alice', current: forgotten.password, next: bob.password, from: phone }
  await t.auth.logins.changePassword(change).then(
    () => assert.unreachable('the new password must not replace the old one'),
    (error) => assert.is(error.kind, 'forbidden'),
  )
})

unconfirmed('a refused password ends its sessions and leaves the owner logged in', async (t) => {
  const here = await logIn(t, alice)
  const { id } = t.auth.accounts.find('alice')!
  t.auth.unconfirmed.addPassword({ id }, await hashOf(t, forgotten.password))
  const there = await logIn(t, forgotten, phone)
  t.auth.unconfirmed.refusePassword(id)
  assert.is(approves(t, there), 'logged out')
  assert.is(approves(t, here), true)
  await logIn(t, forgotten).then(
    () => assert.unreachable('the refused password still works'),
    (error) => assert.is(error.kind, 'unauthorized'),
  )
})

unconfirmed('a second new password does not confirm an account that is not', async (t) => {
  const account = await addBob(t)
  const before = await logIn(t, bob)
  t.auth.unconfirmed.addPassword(account, await hashOf(t, forgotten.password))
  assert.is(approves(t, before), 'logged out')
  assert.is(approves(t, await logIn(t, { ...bob, password: forgotten.password })), false)
  assert.is(await t.auth.accounts.isRight('bob', bob.password), false)
})

unconfirmed('after the wait the new password is the only one, and old sessions end', async (t) => {
  const here = await logIn(t, alice)
  t.auth.unconfirmed.addPassword(
    t.auth.accounts.find('alice')!,
    await hashOf(t, forgotten.password),
  )
  await t.clock.advance(hours(23))
  const there = await logIn(t, forgotten, phone)
  await t.clock.advance(hours(1))
  t.auth.sweep()
  assert.is(approves(t, there), true)
  assert.is(approves(t, here), 'logged out')
  assert.is(await t.auth.accounts.isRight('alice', alice.password), false)
})

unconfirmed(
  'an account decides only about requests made after it, or after its confirmation',
  async (t) => {
    const ask = () =>
      t.db.run(
        `insert into approvals (card, tool, args, target, label, plan, hash, state_hash, tier, rule, asked_by,
         asked_kind, asked_from, state, asked_at, expires_at)
       values ('c', 't', '{}', 'x', 'x', '{}', hex(randomblob(4)), 's', 'RED', 'tier', 'x', 'x', 'x', 'open', 0, 0)`,
      ).id
    const before = ask()
    const account = await addBob(t)
    const secret = await logIn(t, bob)
    const meanwhile = ask()
    assert.ok(meanwhile > before)
    t.auth.unconfirmed.confirm(account.id)
    assert.is(t.auth.sessions.find(secret, desk)?.approvesAfter, meanwhile)
    const later = await t.auth.accounts.create({ name: 'carol', password: bob.password })
    const session = t.auth.sessions.open({ accountId: later.id, address: desk, browser: '' })
    assert.is(t.auth.sessions.find(session.secret, desk)?.approvesAfter, meanwhile)
  },
)

const hashOf = async (t: World, password: string) => {
  const { id } = await t.auth.accounts.create({ name: 'hash', password })
  const row = t.db.first<{ password: string }>('select password from accounts where id = ?', [id])
  t.db.run('delete from accounts where id = ?', [id])
  return row!.password
}

unconfirmed.run()
