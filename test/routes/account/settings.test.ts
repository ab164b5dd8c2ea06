import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../lib/base/clock.ts'
import { type AuthSite, cookieOf, openAuthSite } from '../../support/auth-site.ts'
import { alice, bob, phone } from '../../support/cast.ts'

const settings = suite<AuthSite & { cookie: string; headers: Record<string, string> }>('settings')

settings.before.each(async (t) => {
  Object.assign(t, await openAuthSite())
  t.cookie = await t.aliceIsIn()
  t.headers = { cookie: t.cookie }
})
settings.after.each((t) => t.db.close())

settings(
  'the page lists sessions with browser, address and last use, and marks this one',
  async (t) => {
    await t.logIn(alice.password, { from: phone })
    const page = await (await t.ask('/settings', { headers: t.headers })).text()
    assert.match(page, 'Firefox on Linux (this one)')
    assert.match(page, phone)
    const machines = await (await t.ask('/settings/tokens', { headers: t.headers })).text()
    assert.match(machines, 'No tokens.')
    for (const text of [page, machines]) {
      assert.not.match(text, /<script(?! src=)/)
      assert.not.match(text, 'style=')
    }
    assert.not.match(page, t.cookie.split('=')[1]!)
  },
)

settings('another session is ended with the password', async (t) => {
  const other = await t.aliceIsIn({ from: phone })
  const { id } = t.auth.sessions.list().find((s) => s.address === phone)!
  const end = (form: Record<string, string>) =>
    t.ask(`/settings/sessions/${id}`, { form, headers: t.headers })
  assert.is((await end({})).status, 401, 'a stolen session must not log the owner out')
  assert.is((await t.ask('/', { headers: { cookie: other } })).status, 200)
  const answer = await end({ password: alice.password })
  assert.is(answer.headers.get('location'), '/settings')
  assert.is((await t.ask('/', { headers: { cookie: other } })).status, 303)
  assert.is((await t.ask('/', { headers: t.headers })).status, 200)
  assert.is((await end({ password: alice.password })).status, 404)
})

settings('all other sessions of the account end at once', async (t) => {
  await t.auth.accounts.create(bob)
  const others = [await t.aliceIsIn({ from: phone, form: { name: 'alice' } })]
  const form = { name: 'bob' }
  const bobs = cookieOf(await t.logIn(bob.password, { form }), 'jv_session')!
  const end = (password: string) =>
    t.ask('/settings/sessions/others', { form: { password }, headers: t.headers })
  assert.is((await end('wrong')).status, 401)
  assert.is((await end(alice.password)).headers.get('location'), '/settings')
  for (const cookie of others) assert.is((await t.ask('/', { headers: { cookie } })).status, 303)
  for (const cookie of [bobs, t.cookie])
    assert.is((await t.ask('/', { headers: { cookie } })).status, 200)
})

settings('only a person makes an admin token, with the password', async (t) => {
  const make = (form: Record<string, string>) =>
    t.ask('/settings/tokens', { form: { name: 'ci', scope: 'admin', ...form }, headers: t.headers })
  assert.is((await make({})).status, 401)
  assert.is((await make({ password: 'wrong' })).status, 401)
  assert.equal(t.auth.tokens.list(), [])
  const made = await make({ password: alice.password })
  assert.is(made.status, 201)
  const [secret] = /jv_[\w-]{43}/.exec(await made.text())!
  const headers = { authorization: `Bearer ${secret}`, accept: 'application/json', origin: '' }
  const json = { name: 'child', scope: 'admin', password: alice.password }
  assert.is((await t.ask('/settings/tokens', { json, headers })).status, 403)
})

settings('a token cannot carry the name of a person or of another requester', async (t) => {
  for (const name of ['alice', 'Alice', 'jarvis', 'command line', 'chat (alice)'])
    assert.is(
      (await t.ask('/settings/tokens', { form: { name }, headers: t.headers })).status,
      409,
      name,
    )
  await t.ask('/settings/tokens', { form: { name: 'bob' }, headers: t.headers })
  const error = await t.auth.accounts.create(bob).catch((thrown) => thrown)
  assert.is(error.kind, 'conflict', 'nor a person that of a token')
})

settings('after a new password the page offers to revoke what the account made', async (t) => {
  const form = { name: 'grafana', scope: 'operate' }
  await t.ask('/settings/tokens', { form, headers: t.headers })
  const parent = t.auth.tokens.list()[0]!
  const made = { scope: 'view', by: 'grafana', byKind: 'token', family: parent.id } as const
  const owner = { kind: 'machine', name: 'grafana', token: parent } as const
  t.auth.tokens.create({ name: 'its child', ...made, owner })
  t.auth.tokens.create({ name: 'of bob', scope: 'view', by: 'bob' })
  const change = { current: alice.password, next: bob.password, again: bob.password }
  const changed = await t.ask('/settings/password', { form: change, headers: t.headers })
  const page = await (await t.ask(changed.headers.get('location')!, { headers: t.headers })).text()
  assert.match(page, 'Your active tokens and wall keys')
  assert.match(page, /grafana<\/strong>[\s\S]*its child<\/strong>[\s\S]*Revoke all 2/)
  assert.not.match(page, 'of bob')
  await t.ask('/settings/own-keys', { method: 'POST', headers: t.headers })
  const left = t.auth.tokens.list().filter((k) => k.revokedAt === null)
  assert.equal(
    left.map((k) => k.name),
    ['of bob'],
  )
})

settings('ending the current session leads to the login page', async (t) => {
  const { id } = t.auth.sessions.list()[0]!
  const answer = await t.ask(`/settings/sessions/${id}`, { method: 'POST', headers: t.headers })
  assert.is(answer.headers.get('location'), '/login')
})

settings('a new token is shown once and works', async (t) => {
  const form = { name: 'grafana', scope: 'view', expires: '30d' }
  const made = await t.ask('/settings/tokens', { form, headers: t.headers })
  assert.is(made.status, 201)
  const [secret] = /jv_[\w-]{43}/.exec(await made.text())!
  const later = await (await t.ask('/settings/tokens', { headers: t.headers })).text()
  assert.match(later, 'grafana')
  assert.not.match(later, secret!)
  const bearer = { headers: { authorization: `Bearer ${secret}`, accept: '*/*' } }
  assert.is(await (await t.ask('/f/nodes', bearer)).text(), 'panel for grafana')
  await t.clock.advance(days(30))
  assert.is((await t.ask('/f/nodes', bearer)).status, 401)
})

settings('a token is revoked, by form and by DELETE', async (t) => {
  for (const method of ['POST', 'DELETE']) {
    const { key, secret } = t.auth.tokens.create({ name: method, scope: 'view', by: 'alice' })
    const answer = await t.ask(`/settings/tokens/${key.id}`, { method, headers: t.headers })
    assert.is(answer.status, 303)
    assert.is(
      (await t.ask('/f/nodes', { headers: { authorization: `Bearer ${secret}` } })).status,
      401,
    )
  }
  assert.match(await (await t.ask('/settings/tokens', { headers: t.headers })).text(), 'revoked')
})

settings('a wall key is an address to open, and is read-only', async (t) => {
  const form = { name: 'hall tablet', scope: 'admin', expires: 'never' }
  const made = await t.ask('/settings/wall-keys', { form, headers: t.headers })
  const [url] = /http:\/\/127\.0\.0\.1:4000\/wall\?key=jw_[\w-]{43}/.exec(await made.text())!
  assert.is(t.auth.wallKeys.list()[0]?.scope, 'view')
  assert.is(
    (await t.ask(url!.replace('http://127.0.0.1:4000', ''))).headers.get('location'),
    '/wall',
  )
})

settings('mistakes are shown in their form', async (t) => {
  const post = async (form: Record<string, string>) =>
    (await t.ask('/settings/tokens', { form, headers: t.headers })).status
  assert.is(await post({ name: '' }), 422)
  assert.is(await post({ name: 'x', scope: 'root' }), 422)
  assert.is(await post({ name: 'x', expires: 'soon' }), 422)
  assert.is(await post({ name: 'x' }), 201)
  assert.is(await post({ name: 'x' }), 409)
})

settings('a hostile name is shown as text', async (t) => {
  const name = '<script>alert(1)</script>"\u202e'
  const made = await t.ask('/settings/tokens', { form: { name }, headers: t.headers })
  const list = await t.ask('/settings/tokens', { headers: t.headers })
  const pages = [await made.text(), await list.text()]
  assert.not.match(pages.join(), /<script(?! src="\/static)/)
  assert.not.match(pages.join(), '\u202e')
  assert.match(pages.join(), '&lt;script&gt;')
})

settings('a script can create a token with JSON', async (t) => {
  const admin = t.auth.tokens.create({ name: 'ci', scope: 'admin', by: 'alice' }).secret
  const headers = { authorization: `Bearer ${admin}`, accept: 'application/json', origin: '' }
  const json = { name: 'n8n', scope: 'operate', expires: '8w' }
  const made = await t.ask('/settings/tokens', { json, headers })
  assert.is(made.status, 201)
  const { secret, scope } = (await made.json()) as { secret: string; scope: string }
  assert.is(scope, 'operate')
  assert.ok(t.auth.tokens.find(secret, phone))
  assert.is(t.auth.tokens.list().find((k) => k.name === 'n8n')?.madeBy, 'ci')
  const change = { current: 'x', next: bob.password }
  assert.is((await t.ask('/settings/password', { json: change, headers })).status, 403)
})

settings('changing the password needs the old one and ends the other sessions', async (t) => {
  const other = await t.aliceIsIn({ from: phone })
  const change = (fields: Record<string, string>) =>
    t.ask('/settings/password', { form: fields, headers: t.headers })
  const next = { next: bob.password, again: bob.password }
  assert.is((await change({ current: 'not it', ...next })).status, 401)
  assert.is((await change({ current: alice.password, ...next, again: 'typo' })).status, 422)
  assert.is((await change({ current: alice.password, next: 'short', again: 'short' })).status, 422)
  const done = await change({ current: alice.password, ...next })
  assert.is(done.headers.get('location'), '/settings?done=password')
  assert.is((await t.ask('/', { headers: { cookie: other } })).status, 303)
  assert.is((await t.ask('/', { headers: t.headers })).status, 200)
  assert.is((await t.logIn(alice.password)).status, 401)
  assert.is((await t.logIn(bob.password)).status, 303)
})

settings('wrong old passwords cause the same delay as at the login', async (t) => {
  const form = { current: 'no', next: bob.password, again: bob.password }
  const change = () => t.ask('/settings/password', { form, headers: t.headers })
  for (let i = 0; i < 5; i++) assert.is((await change()).status, 401)
  const early = await change()
  assert.is(early.status, 429)
  assert.ok(Number(early.headers.get('retry-after')) > 0)
})

settings('every change is in the audit log, without secrets', async (t) => {
  const form = { name: 'grafana' }
  const made = await (await t.ask('/settings/tokens', { form, headers: t.headers })).text()
  await t.ask('/settings/wall-keys', { form: { name: 'hall' }, headers: t.headers })
  await t.ask(`/settings/tokens/${t.auth.tokens.list()[0]!.id}`, {
    method: 'POST',
    headers: t.headers,
  })
  await t.ask(`/settings/wall-keys/${t.auth.wallKeys.list()[0]!.id}`, {
    method: 'POST',
    headers: t.headers,
  })
  const next = { next: bob.password, again: bob.password }
  await t.ask('/settings/password', {
    form: { current: alice.password, ...next },
    headers: t.headers,
  })
  const rows = t.auditLog.list({ limit: 9 }).reverse()
  assert.equal(
    rows.map((r) => r.what),
    [
      'login',
      'token.create',
      'wall-key.create',
      'token.revoke',
      'wall-key.revoke',
      'password.change',
    ],
  )
  assert.ok(rows.every((r) => r.who === 'alice' && r.outcome === 'done'))
  const kept = JSON.stringify([rows, t.news, t.lines])
  for (const secret of [/jv_[\w-]{43}/.exec(made)![0], alice.password, bob.password])
    assert.not.match(kept, secret)
})

settings('a part lies on its page, which is marked as the current one', async (t) => {
  for (const [path, title, tab] of [
    ['/settings/appearance', 'Account', '/settings'],
    ['/settings/tokens', 'Access', '/settings/users'],
    ['/settings/wall-keys', 'Access', '/settings/users'],
  ] as const) {
    const page = await (await t.ask(path, { headers: t.headers })).text()
    assert.match(page, `<title>Settings: ${title} · Jarvis`)
    assert.match(page, `<a href="${tab}" aria-current="page">`)
  }
})

settings('appearance is stored on the device, the form of address with the account', async (t) => {
  const form = { mode: 'calm', density: 'dense', keys: 'off' }
  const kept = await t.ask('/settings/appearance', { form, headers: t.headers })
  assert.is(kept.headers.get('location'), '/settings/appearance')
  const cookies = kept.headers.getSetCookie().map((line) => line.split(';')[0])
  assert.equal(cookies, ['mode=calm', 'density=dense', 'keys=off'])
  const spoken = await t.ask('/settings/appearance', {
    form: { address: "ma'am" },
    headers: t.headers,
  })
  assert.is(spoken.status, 303)
  assert.equal(spoken.headers.getSetCookie(), [])
  assert.is(t.auth.accounts.address(alice.name), "ma'am")
  const headers = { cookie: [t.cookie, ...cookies].join('; ') }
  const page = await (await t.ask('/settings/appearance', { headers })).text()
  for (const id of ['mode-calm', 'density-dense', 'keys-off', 'address-maam'])
    assert.match(page, new RegExp(`id="${id}"[^>]* checked`))
  assert.match(page, 'data-mode="calm"')
})

settings('an unknown appearance or form of address is refused', async (t) => {
  const wrong: Record<string, string>[] = [
    { mode: 'neon' },
    { density: '1' },
    { keys: '' },
    { address: 'your grace' },
  ]
  for (const form of wrong)
    assert.is(
      (await t.ask('/settings/appearance', { form, headers: t.headers })).status,
      422,
      JSON.stringify(form),
    )
  assert.is(t.auth.accounts.address(alice.name), 'sir')
  const admin = t.auth.tokens.create({ name: 'ci', scope: 'admin', by: 'alice' }).secret
  const machine = { authorization: `Bearer ${admin}`, accept: 'application/json', origin: '' }
  const asked = await t.ask('/settings/appearance', { json: { address: 'sir' }, headers: machine })
  assert.is(asked.status, 422)
})

settings('a script can read the settings, but no secret', async (t) => {
  const { secret } = t.auth.tokens.create({ name: 'ci', scope: 'admin', by: 'alice' })
  const headers = { authorization: `Bearer ${secret}`, accept: 'application/json' }
  const text = await (await t.ask('/settings', { headers })).text()
  const { tokens, sessions } = JSON.parse(text) as { tokens: object[]; sessions: object[] }
  assert.is(tokens.length, 1)
  assert.is(sessions.length, 1)
  assert.not.match(text, secret)
})

settings('a page of another site cannot create a token', async (t) => {
  const headers = { ...t.headers, origin: 'https://evil.example' }
  assert.is((await t.ask('/settings/tokens', { form: { name: 'x' }, headers })).status, 403)
  assert.is((await t.ask('/settings/tokens', { json: { name: 'x' }, headers })).status, 403)
  assert.equal(t.auth.tokens.list(), [])
})

settings.run()
