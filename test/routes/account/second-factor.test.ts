/** Second factors as a browser without JavaScript meets them: set-up, login, recovery. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, minutes, seconds } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import * as schemas from '../../../routes/account/factors/schemas.ts'
import { type AuthSite, cookieOf, openAuthSite } from '../../support/auth-site.ts'
import { alice, bob, mallory, phone } from '../../support/cast.ts'
import { aliceMayChange, codeOf, factorRoutes, setUpApp, stepOf } from '../../support/factors.ts'
import { listInvalid } from '../../support/visitor.ts'

const second = suite<AuthSite>('second factor')

second.before.each(async (t) => {
  Object.assign(t, await openAuthSite({}, { more: factorRoutes }))
})
second.after.each((t) => t.db.close())

/** The right password; the answer is the cookie of the step. */
const afterPassword = async (t: AuthSite, next = '', from?: string): Promise<string> => {
  const answer = await t.logIn(alice.password, { form: { next }, ...(from && { from }) })
  assert.is(answer.status, 303)
  assert.is(answer.headers.get('location'), paths.secondStep())
  assert.is(cookieOf(answer, 'jv_session'), undefined, 'the password alone opens no session')
  return stepOf(answer)
}

const sendCode = (t: AuthSite, cookie: string, code: string, from?: string) =>
  t.ask(paths.secondStep(), { form: { code }, headers: { cookie }, ...(from && { from }) })

second('the app is asked for after the password, and its code opens the page', async (t) => {
  const { secret } = await setUpApp(t)
  const cookie = await afterPassword(t, '/f/nodes')
  const page = await (await t.ask(paths.secondStep(), { headers: { cookie } })).text()
  assert.match(page, 'autocomplete="one-time-code"')
  assert.match(page, 'Use a recovery code')
  const wrong = await sendCode(t, cookie, '000000')
  assert.is(wrong.status, 401)
  assert.match(await wrong.text(), 'role="alert">The code is wrong')
  await t.clock.advance(seconds(30))
  const done = await sendCode(t, cookie, codeOf(secret, t.clock.now()))
  assert.is(done.headers.get('location'), '/f/nodes')
  const session = cookieOf(done, 'jv_session')!
  assert.is(
    await (await t.ask('/f/nodes', { headers: { cookie: session } })).text(),
    'panel for alice',
  )
  const [login] = t.auditLog.list({ limit: 1 })
  assert.is(login?.what, 'login')
  assert.equal(login?.args, { with: 'password, authenticator app' })
  assert.equal(t.news.at(-1)?.payload, {
    account: 'alice',
    from: '192.168.1.20',
    with: 'password, authenticator app',
  })
})

second('the choice to be remembered outlasts the second step', async (t) => {
  const { secret } = await setUpApp(t)
  const step = stepOf(await t.logIn(alice.password, { form: { remember: 'on' } }))
  await t.clock.advance(seconds(30))
  const cookie = cookieOf(await sendCode(t, step, codeOf(secret, t.clock.now())), 'jv_session')!
  await t.clock.advance(days(2))
  assert.is((await t.ask('/f/nodes', { headers: { cookie } })).status, 200)
})

second('a code is accepted once, also in two logins at the same time', async (t) => {
  const { secret } = await setUpApp(t)
  await t.clock.advance(minutes(1))
  const code = codeOf(secret, t.clock.now())
  const [one, two] = [await afterPassword(t), await afterPassword(t)]
  const both = await Promise.all([sendCode(t, one, code), sendCode(t, two, code)])
  assert.equal(both.map((r) => r.status).sort(), [303, 401])
  assert.is((await sendCode(t, await afterPassword(t), code)).status, 401)
})

second('wrong codes are delayed, and the right password does not end the delay', async (t) => {
  const { secret } = await setUpApp(t)
  await t.clock.advance(minutes(1))
  for (let i = 0; i < 5; i++) {
    const cookie = await afterPassword(t, '', mallory)
    assert.is((await sendCode(t, cookie, '000000', mallory)).status, 401)
  }
  const cookie = await afterPassword(t, '', mallory)
  const early = await sendCode(t, cookie, codeOf(secret, t.clock.now()), mallory)
  assert.is(early.status, 429)
  assert.is(early.headers.get('retry-after'), '5')
  const own = await sendCode(t, await afterPassword(t), codeOf(secret, t.clock.now()))
  assert.is(own.status, 303, 'the owner gets in from a known place')
  assert.is(t.kinds().filter((kind) => kind === 'session.refused').length, 5)
})

second('a step ends after ten minutes, with its login, and with a new password', async (t) => {
  const { secret } = await setUpApp(t)
  await t.clock.advance(minutes(1))
  const late = await afterPassword(t)
  await t.clock.advance(minutes(10))
  const refused = await sendCode(t, late, codeOf(secret, t.clock.now()))
  assert.is(refused.status, 401)
  assert.match(await refused.text(), 'This login took too long')

  const used = await afterPassword(t)
  assert.is((await sendCode(t, used, codeOf(secret, t.clock.now()))).status, 303)
  await t.clock.advance(seconds(30))
  assert.is((await sendCode(t, used, codeOf(secret, t.clock.now()))).status, 401)

  const old = await afterPassword(t)
  await t.clock.advance(seconds(30))
  await t.auth.accounts.setPassword(alice.name, bob.password)
  assert.is((await sendCode(t, old, codeOf(secret, t.clock.now()))).status, 401)
})

second('a forged step leads back to the login page', async (t) => {
  await setUpApp(t)
  for (const cookie of ['', 'jv_step=x', `jv_step=${'A'.repeat(400)}`]) {
    const page = await t.ask(paths.secondStep(), { headers: { cookie } })
    assert.is(page.headers.get('location'), paths.login())
    assert.is((await sendCode(t, cookie, '123456')).status, 401)
  }
})

second('each recovery code replaces the app once', async (t) => {
  const { codes } = await setUpApp(t)
  assert.is(new Set(codes).size, 10)
  assert.not.match(JSON.stringify(t.db.all('select * from recovery_codes')), codes[3]!)
  const typed = codes[3]!.toUpperCase().replaceAll('-', ' ')
  const [one, two] = [await afterPassword(t), await afterPassword(t)]
  const both = await Promise.all([sendCode(t, one, typed), sendCode(t, two, typed)])
  assert.equal(both.map((r) => r.status).sort(), [303, 401])
  assert.equal(
    t.auditLog
      .list({ limit: 2 })
      .map((row) => row.args?.with ?? row.outcome)
      .sort(),
    ['password, recovery code', 'refused'],
  )
  const other = codes.find((code) => code !== codes[3])!
  assert.is((await sendCode(t, await afterPassword(t), other)).status, 303)
  assert.is(t.auth.recoveryCodes.count(1), 8)
})

second('new recovery codes need the password and end the old ones', async (t) => {
  const { codes, session } = await setUpApp(t)
  await t.clock.advance(minutes(10))
  const make = () =>
    t.ask(paths.loginSetting('codes'), { method: 'POST', headers: { cookie: session } })
  assert.is((await make()).status, 401)
  await aliceMayChangeAgain(t, session)
  const made = await (await make()).text()
  assert.match(made, 'They are shown only once')
  assert.is((await sendCode(t, await afterPassword(t), codes[0]!)).status, 401)
  const fresh = /<code>([\w-]{14})<\/code>/.exec(made)![1]!
  assert.is((await sendCode(t, await afterPassword(t), fresh)).status, 303)
})

const aliceMayChangeAgain = (t: AuthSite, cookie: string) =>
  t.ask(paths.loginSetting('password'), { form: { password: alice.password }, headers: { cookie } })

second('the secret is shown until the app is confirmed, and never again', async (t) => {
  const { secret, session } = await setUpApp(t)
  const { base32 } = await import('../../../lib/safety/accounts/factors/totp.ts')
  const again = await t.ask(paths.loginSetting('app'), { headers: { cookie: session } })
  assert.is(again.headers.get('location'), paths.loginSettings())
  const kept = [
    await (await t.ask(paths.loginSettings(), { headers: { cookie: session } })).text(),
    ...t.lines,
    JSON.stringify(t.auditLog.list({ limit: 20 })),
    JSON.stringify(t.news),
  ].join('\n')
  for (const form of [base32(secret), secret.toString('hex'), secret.toString('base64')])
    assert.not.match(kept, form)
  assert.match(kept, 'After your password, Jarvis asks for the code of your authenticator app')
})

second('a wrong first code changes nothing and shows the QR code again', async (t) => {
  const session = await aliceMayChange(t)
  const begun = await t.ask(paths.loginSetting('app'), {
    form: { ask: 'on' },
    headers: { cookie: session },
  })
  const cookie = `${session}; ${stepOf(begun)}`
  const wrong = await t
    .visit(cookie)
    .submit(paths.loginSetting('app'), paths.loginSetting('app/confirm'), { code: '000000' })
  assert.equal(listInvalid(wrong), ['code'])
  assert.match(wrong.html, 'class="qr"')
  assert.is((await t.logIn()).headers.get('location'), '/')
})

second('a session without the password changes nothing', async (t) => {
  const cookie = await t.aliceIsIn()
  const changes: [string, Record<string, string>][] = [
    [paths.loginSetting('app'), { ask: 'on' }],
    [paths.loginSetting('app'), { ask: 'off' }],
    [paths.loginSetting('app/confirm'), { code: '123456' }],
    [paths.loginSetting('codes'), {}],
    [paths.loginSetting('second-passkey'), { ask: 'on' }],
    [paths.loginSetting('second-passkey'), { ask: 'off' }],
    [paths.loginSetting('provider'), { connect: 'on' }],
    [paths.passkey('x'), {}],
  ]
  for (const [path, form] of changes)
    assert.is((await t.ask(path, { form, headers: { cookie } })).status, 401, path)
  const wrong = await t.ask(paths.loginSetting('password'), {
    form: { password: 'no' },
    headers: { cookie },
  })
  assert.is(wrong.status, 401)
  const other = cookieOf(await t.logIn(alice.password, { from: phone }), 'jv_session')!
  await aliceMayChangeAgain(t, other)
  const here = await t.ask(paths.loginSetting('app'), { form: { ask: 'on' }, headers: { cookie } })
  assert.is(here.status, 401, 'the password counts for the session in which it was entered')
})

second('a token cannot change how a person logs in', async (t) => {
  const { secret } = t.auth.tokens.create({ name: 'x', scope: 'admin', by: 'alice' })
  const headers = { authorization: `Bearer ${secret}` }
  for (const path of [paths.loginSetting('password'), paths.loginSetting('app')])
    assert.is((await t.ask(path, { form: {}, headers })).status, 403, path)
})

second('a script reads the same as JSON and as text', async (t) => {
  const { session } = await setUpApp(t)
  const read = async (accept: string) =>
    (await t.ask(paths.loginSettings(), { headers: { cookie: session, accept } })).text()
  const state = schemas.loginSettings().parse(JSON.parse(await read('application/json')))
  assert.equal(state, {
    account: 'alice',
    secondFactor: { app: new Date(t.clock.now()).toISOString(), passkey: null },
    recoveryCodes: 10,
    passkeys: [],
    provider: null,
  })
  assert.match(await read('text/plain'), '10 recovery codes are left.')
})

second('without the app the password is enough again', async (t) => {
  const { session } = await setUpApp(t)
  const removed = await t.ask(paths.loginSetting('app'), {
    form: { ask: 'off' },
    headers: { cookie: session },
  })
  assert.is(removed.status, 303)
  assert.is((await t.logIn()).headers.get('location'), '/')
  assert.is(t.auth.recoveryCodes.count(1), 0)
  assert.equal(
    t.kinds().filter((kind) => kind.startsWith('factor.')),
    ['factor.added', 'factor.removed'],
  )
})

second('what only knows passwords does not pass a second factor', async (t) => {
  await setUpApp(t)
  const login = { password: alice.password, from: phone, browser: '' }
  try {
    await t.auth.logins.open(login)
    assert.unreachable()
  } catch (error) {
    assert.match(String(error), 'also needs its second factor')
  }
})

second('after a restore without its secret, the pages lead to a new app', async (t) => {
  const { codes } = await setUpApp(t)
  t.db.run(`update second_factors set secret = x''`)
  const step = await afterPassword(t)
  const page = await (await t.ask(paths.secondStep(), { headers: { cookie: step } })).text()
  assert.match(page, 'jarvis user lost-factor')
  assert.not.match(page, 'one-time-code')
  const done = await sendCode(t, step, codes[0]!)
  const cookie = cookieOf(done, 'jv_session')!
  const settings = await t.ask(paths.loginSettings(), { headers: { cookie } })
  assert.match(await settings.text(), 'Set it up again')
})

second.run()
