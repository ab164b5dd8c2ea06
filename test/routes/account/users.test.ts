/** The users page: roles, invitations, removal, and logins that wait for a confirmation. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours } from '../../../lib/base/clock.ts'
import { type AuthSite, cookieOf, openAuthSite } from '../../support/auth-site.ts'
import { alice, bob, phone } from '../../support/cast.ts'

type World = AuthSite & { headers: Record<string, string> }
const users = suite<World>('users')

users.before.each(async (t) => {
  Object.assign(t, await openAuthSite())
  t.headers = { cookie: await t.aliceIsIn() }
})
users.after.each((t) => t.db.close())

const ownPassword = { password: alice.password }
const post = (t: World, path: string, form: Record<string, string> = ownPassword) =>
  t.ask(path, { form, headers: t.headers })
const bobIsIn = async (t: World, password = bob.password) => {
  const answer = await t.logIn(password, { from: phone, form: { name: 'bob' } })
  return { cookie: cookieOf(answer, 'jv_session')! }
}
const addBob = async (t: World, role: 'view' | 'operate' | 'admin' = 'operate') => {
  const { id } = await t.auth.accounts.create({ ...bob, role, by: 'alice' })
  return { id, headers: await bobIsIn(t) }
}

users('an invitation makes one account with its role, and logs its owner in', async (t) => {
  assert.match(await (await t.ask('/settings/users', { headers: t.headers })).text(), 'Only one')
  const form = { role: 'operate', password: 'wrong' }
  assert.is((await post(t, '/settings/invitations', form)).status, 401)
  const made = await post(t, '/settings/invitations', { role: 'operate', ...ownPassword })
  assert.is(made.status, 201)
  const [url] = /\/invitation\?code=[\w-]{43}/.exec(await made.text())!
  const page = await (await t.ask(url)).text()
  assert.match(page, 'alice invited you with the role operate')
  const [code] = url.split('=').slice(1)
  const accept = { code: code!, ...bob, again: bob.password }
  const first = await t.ask('/invitation', { form: accept, from: phone })
  assert.is(first.status, 303)
  assert.equal(
    t.auth.accounts.list().map(({ name, role, madeBy }) => [name, role, madeBy]),
    [
      ['alice', 'admin', null],
      ['bob', 'operate', 'alice'],
    ],
  )
  const cookie = cookieOf(first, 'jv_session')!
  assert.is((await t.ask('/', { headers: { cookie } })).status, 200)
  const second = { ...accept, name: 'carol' }
  assert.is((await t.ask('/invitation', { form: second, from: phone })).status, 401)
  assert.is((await t.ask(url)).status, 404)
})

users('an invitation ends after three days, when withdrawn, and with a new password', async (t) => {
  const by = t.auth.accounts.find('alice')!
  const old = t.auth.invitations.create('view', by)
  await t.clock.advance(days(3))
  assert.is(t.auth.invitations.find(old.code), undefined)
  t.headers = { cookie: await t.aliceIsIn() }
  const withdrawn = t.auth.invitations.create('view', by)
  await post(t, `/settings/invitations/${withdrawn.invitation.id}`, {})
  assert.is(t.auth.invitations.find(withdrawn.code), undefined)
  const left = t.auth.invitations.create('admin', by)
  const change = { current: alice.password, next: bob.password, again: bob.password }
  assert.is((await post(t, '/settings/password', change)).status, 303)
  assert.is(t.auth.invitations.find(left.code), undefined)
})

users('two people cannot use one invitation at the same time', async (t) => {
  const { code } = t.auth.invitations.create('view', t.auth.accounts.find('alice')!)
  const both = await Promise.all(
    ['bob', 'carol'].map((name) =>
      t.ask('/invitation', { form: { code, name, password: bob.password } }),
    ),
  )
  assert.equal(both.map((r) => r.status).sort(), [303, 401])
  assert.is(t.auth.accounts.list().length, 2)
})

users('a role is changed with the password, and holds at once', async (t) => {
  const { id, headers } = await addBob(t)
  const act = () => t.ask('/action', { method: 'POST', headers })
  assert.is((await act()).status, 200)
  assert.is((await post(t, `/settings/users/${id}/role`, { role: 'view' })).status, 401)
  const changed = await post(t, `/settings/users/${id}/role`, { role: 'view', ...ownPassword })
  assert.is(changed.headers.get('location'), '/settings/users')
  const refused = await act()
  assert.is(refused.status, 403)
  assert.match(await refused.text(), 'this needs the role &quot;operate&quot;')
  assert.is((await t.ask('/settings/users', { headers })).status, 403)
  assert.is((await t.ask('/settings', { headers })).status, 200, 'the own account')
})

users('people who are no admins see and end only their own sessions, and no keys', async (t) => {
  t.auth.tokens.create({ name: 'grafana', scope: 'view', by: 'alice' })
  const { headers } = await addBob(t, 'view')
  const page = await (await t.ask('/settings', { headers })).text()
  assert.not.match(page, /192\.168\.1\.20|Tokens|Users/)
  const asked = { headers: { ...headers, accept: 'application/json' } }
  const { sessions, tokens } = (await (await t.ask('/settings', asked)).json()) as {
    sessions: object[]
    tokens: object[]
  }
  assert.equal([sessions.length, tokens.length], [1, 0])
  const hers = t.auth.sessions.list().find((s) => s.account === 'alice')!
  const form = { password: bob.password }
  const end = await t.ask(`/settings/sessions/${hers.id}`, { form, headers })
  assert.is(end.status, 404)
  assert.is(t.auth.sessions.list().length, 2)
})

users('a removed account loses its sessions, tokens and wall keys at once', async (t) => {
  const { id, headers } = await addBob(t, 'admin')
  const token = t.auth.tokens.create({ name: 'his', scope: 'operate', by: 'bob' })
  const wall = t.auth.wallKeys.create({ name: 'hall', scope: 'view', by: 'bob' })
  const hers = t.auth.tokens.create({ name: 'hers', scope: 'view', by: 'alice' })
  const removed = await post(t, `/settings/users/${id}/remove`)
  assert.is(removed.headers.get('location'), '/settings/users')
  assert.is((await t.ask('/', { headers })).status, 303)
  assert.is(t.auth.tokens.find(token.secret, phone), undefined)
  assert.is(t.auth.wallKeys.find(wall.secret, phone), undefined)
  assert.ok(t.auth.tokens.find(hers.secret, phone))
  const again = await t.auth.accounts.create(bob).catch((error) => error)
  assert.match(again.message, 'removed account', 'so that the audit log names one person')
  assert.is(t.auditLog.list({ limit: 1 })[0]?.what, 'account.remove')
})

users('the last admin keeps account and role', async (t) => {
  const { id } = t.auth.accounts.find('alice')!
  await addBob(t)
  const unconfirmed = { name: 'agentx', password: bob.password, isUnconfirmed: true }
  await t.auth.accounts.create(unconfirmed)
  const remove = await post(t, `/settings/users/${id}/remove`)
  assert.is(remove.status, 409)
  assert.match(await remove.text(), 'alice is the only admin')
  const role = { role: 'view', ...ownPassword }
  assert.is((await post(t, `/settings/users/${id}/role`, role)).status, 409)
})

users('every page shows a login without a password; one click refuses it', async (t) => {
  const agent = { name: 'agentx', password: bob.password, isUnconfirmed: true, by: 'command line' }
  const { id } = await t.auth.accounts.create(agent)
  const answer = await t.logIn(bob.password, { from: phone, form: { name: 'agentx' } })
  const its = { cookie: cookieOf(answer, 'jv_session')! }
  const page = await (await t.ask('/settings', { headers: t.headers })).text()
  assert.match(page, /agentx was created on the command line without a password/)
  assert.match(page, `action="/settings/users/${id}/refuse"`)
  const own = await (await t.ask('/settings', { headers: its })).text()
  assert.match(own, /This login is not confirmed yet[\s\S]*approve requests in 24/)
  assert.not.match(own, '/refuse"')
  assert.equal(
    [page, own].map((one) => one.includes('id="part-login"')),
    [true, false],
  )
  assert.is((await t.ask('/action', { method: 'POST', headers: its })).status, 200, 'it may act')
  for (const path of ['/settings/users', '/settings/tokens'])
    assert.match(await (await t.ask(path, { headers: its })).text(), 'not confirmed yet')
  const itself = { form: { password: bob.password }, headers: its }
  assert.is((await t.ask(`/settings/users/${id}/confirm`, itself)).status, 403)
  await post(t, `/settings/users/${id}/refuse`, {})
  assert.is(t.auth.accounts.find('agentx'), undefined)
  assert.is((await t.ask('/', { headers: its })).status, 303)
})

users('a person confirms a login with the own password', async (t) => {
  const { id } = await t.auth.accounts.create({ ...bob, isUnconfirmed: true })
  assert.is((await post(t, `/settings/users/${id}/confirm`, {})).status, 401)
  assert.is((await post(t, `/settings/users/${id}/confirm`)).status, 303)
  assert.equal(t.auth.unconfirmed.list(), [])
  assert.is((await post(t, `/settings/users/${id}/confirm`)).status, 404)
})

users('the owner refuses a new password that somebody set on the host', async (t) => {
  await t.auth.accounts.setUnconfirmedPassword('alice', bob.password)
  await t.clock.advance(hours(1))
  const page = await (await t.ask('/settings', { headers: t.headers })).text()
  assert.match(page, /alice got a new password on the command line[\s\S]*in 23/)
  await post(t, `/settings/users/${t.auth.accounts.find('alice')!.id}/refuse`, {})
  assert.is((await t.logIn(bob.password)).status, 401)
  assert.is((await t.logIn()).status, 303)
})

users('tokens read the page as text and JSON, and change nothing', async (t) => {
  const { secret } = t.auth.tokens.create({ name: 'ci', scope: 'admin', by: 'alice' })
  const headers = { authorization: `Bearer ${secret}`, accept: 'text/plain', origin: '' }
  assert.match(await (await t.ask('/settings/users', { headers })).text(), /alice +admin/)
  const { id } = await addBob(t)
  for (const what of ['role', 'remove', 'confirm', 'refuse'])
    assert.is((await t.ask(`/settings/users/${id}/${what}`, { json: {}, headers })).status, 403)
  assert.is((await t.ask('/settings/invitations', { json: { role: 'view' }, headers })).status, 403)
})

users.run()
