/** Logins at a real OpenID Connect provider: who comes in, as whom, and what is said when it fails. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { type AuthSite, cookieOf, openAuthSite } from '../../support/auth-site.ts'
import { alice, bob } from '../../support/cast.ts'
import { aliceMayChange, codeOf, factorRoutes, setUpApp, stepOf } from '../../support/factors.ts'
import { openProvider, type TestProvider } from '../../support/open-id-provider.ts'

type Context = AuthSite & { provider: TestProvider }
const logins = suite<Context>('logins at a provider')

const HERE = 'http://127.0.0.1:4000'
const clientSecret = 'a secret: with/odd+signs'

const open = async (t: Context, more: { clientSecret?: string; issuer?: string } = {}) =>
  Object.assign(
    t,
    await openAuthSite(
      {},
      {
        more: factorRoutes,
        provider: {
          name: 'Test ID',
          issuer: more.issuer ?? t.provider.issuer,
          clientId: 'jarvis',
          clientSecret: () => more.clientSecret ?? clientSecret,
          claim: 'groups',
          roles: { admin: ['admins'], operate: ['family', 'friends'], view: [] },
        },
      },
    ),
  )

logins.before.each(async (t) => {
  t.provider = await openProvider({
    clientSecret,
    redirect: () => HERE + paths.providerAnswer(),
    people: {
      u1: { name: 'mia@home.example', groups: ['family', 'chess'] },
      u2: { name: 'alice', groups: ['admins'] },
      u3: { name: 'eve', groups: ['chess'] },
    },
  })
  await open(t)
  await t.auth.accounts.create(alice)
})
logins.after.each(async (t) => {
  t.db.close()
  await t.provider.close()
})

/** The address at the provider to which a page leads. */
const addressIn = (answer: Response) =>
  /url=(.+)$/.exec(answer.headers.get('refresh') ?? '')?.[1] ?? assert.unreachable('no address')

const begin = async (t: Context, next = '') => {
  const answer = await t.ask(paths.providerLogin(), { form: { next } })
  assert.is(answer.status, 200)
  return { url: addressIn(answer) as string, cookie: stepOf(answer) }
}

/** Follows the way back of the provider. */
const comeBack = (t: Context, url: string, cookie: string) =>
  t.ask(url.slice(HERE.length), { headers: { cookie, 'sec-fetch-site': 'cross-site' } })

const logIn = async (t: Context, person: string, next = '') => {
  const { url, cookie } = await begin(t, next)
  return comeBack(t, await t.provider.visit(url, person), cookie)
}

logins('a member of a group gets an account with its role, and a session', async (t) => {
  assert.match(await (await t.ask('/login')).text(), 'Log in at Test ID')
  const done = await logIn(t, 'u1', '/f/nodes')
  assert.is(done.status, 303)
  assert.is(done.headers.get('location'), '/f/nodes')
  const mia = t.auth.accounts.find('mia')
  assert.is(mia?.role, 'operate')
  assert.is(mia?.madeBy, 'Test ID')
  const cookie = cookieOf(done, 'jv_session')!
  assert.is(await (await t.ask('/f/nodes', { headers: { cookie } })).text(), 'panel for mia')
  assert.equal(t.auditLog.list({ limit: 1 })[0]?.args, { with: 'Test ID' })
  assert.is((await logIn(t, 'u1')).status, 303)
  assert.is(t.auth.accounts.list().length, 2, 'the second login opens the same account')
})

logins('the provider gets a challenge, a state and a nonce of each login', async (t) => {
  const [one, two] = [new URL((await begin(t)).url), new URL((await begin(t)).url)]
  assert.is(one.searchParams.get('code_challenge_method'), 'S256')
  assert.is(one.searchParams.get('scope'), 'openid profile groups')
  for (const name of ['code_challenge', 'state', 'nonce']) {
    assert.ok(one.searchParams.get(name)!.length >= 43, name)
    assert.is.not(one.searchParams.get(name), two.searchParams.get(name), name)
  }
})

logins('people without a group stay out, and the page says why', async (t) => {
  const done = await logIn(t, 'u3')
  assert.is(done.status, 403)
  assert.is(cookieOf(done, 'jv_session'), undefined)
  const page = await done.text()
  assert.match(page, 'Test ID knows eve, but no account here belongs to them.')
  assert.match(page, 'login.oidc.roles')
  assert.is(t.auth.accounts.list().length, 1)
  assert.is(t.auditLog.list({ limit: 1 })[0]?.outcome, 'refused')
})

logins(
  'a person of the same name does not get the account, until its owner connects them',
  async (t) => {
    const taken = await logIn(t, 'u2')
    assert.is(taken.status, 403)
    assert.match(await taken.text(), 'There is already an account named alice.')

    const session = await aliceMayChange(t)
    const connect = await t.ask(paths.loginSetting('provider'), {
      form: { connect: 'on' },
      headers: { cookie: session },
    })
    const url = await t.provider.visit(addressIn(connect) as string, 'u2')
    const foreign = await comeBack(t, url, stepOf(connect))
    assert.is(foreign.status, 401, 'without the session of the owner')
    const again = await t.ask(paths.loginSetting('provider'), {
      form: { connect: 'on' },
      headers: { cookie: session },
    })
    const back = await t.provider.visit(addressIn(again) as string, 'u2')
    const connected = await comeBack(t, back, `${session}; ${stepOf(again)}`)
    assert.is(connected.headers.get('location'), `${paths.loginSettings()}`)

    const done = await logIn(t, 'u2')
    const cookie = cookieOf(done, 'jv_session')!
    assert.is(await (await t.ask('/f/nodes', { headers: { cookie } })).text(), 'panel for alice')
    const ended = await t.ask(paths.loginSetting('provider'), {
      form: { connect: 'off' },
      headers: { cookie: session },
    })
    assert.is(ended.status, 303)
    assert.is((await logIn(t, 'u2')).status, 403)
  },
)

logins('a connected account with a second factor asks for it here too', async (t) => {
  const { secret } = await setUpApp(t)
  const { id } = t.auth.accounts.find(alice.name)!
  t.db.run(`insert into identities values (?, 'u2', ?, 'alice', 0, 0, null)`, [
    t.provider.issuer,
    id,
  ])
  await t.clock.advance(minutes(1))
  const first = await logIn(t, 'u2', '/f/nodes')
  assert.is(first.headers.get('location'), paths.secondStep())
  assert.is(cookieOf(first, 'jv_session'), undefined)
  const done = await t.ask(paths.secondStep(), {
    form: { code: codeOf(secret, t.clock.now()) },
    headers: { cookie: stepOf(first) },
  })
  assert.is(done.headers.get('location'), '/f/nodes')
  assert.equal(t.auditLog.list({ limit: 1 })[0]?.args, { with: 'Test ID, authenticator app' })
})

logins('the role follows the groups, and without one the sessions end', async (t) => {
  const cookie = cookieOf(await logIn(t, 'u1'), 'jv_session')!
  t.provider.people.u1!.groups = ['admins', 'family']
  await logIn(t, 'u1')
  assert.is(t.auth.accounts.find('mia')?.role, 'admin')
  const token = t.auth.tokens.create({ name: 'hers', scope: 'view', by: 'mia' })
  t.provider.people.u1!.groups = []
  assert.is((await logIn(t, 'u1')).status, 403)
  assert.is((await t.ask('/', { headers: { cookie } })).status, 303)
  assert.is(t.auth.tokens.isGood(token.key.id), false, 'what she made ends too')
  assert.equal(
    t.kinds().filter((kind) => kind.startsWith('account.')),
    ['account.created', 'account.role', 'account.left'],
  )
})

logins('nobody gets a name that the audit log gives to others', async (t) => {
  t.auth.tokens.create({ name: 'grafana', scope: 'view', by: 'alice' })
  for (const name of ['jarvis@home.example', 'Somebody', 'command line', 'ＡＬＩＣＥ', 'Grafana']) {
    t.provider.people.u1!.name = name
    const refused = await logIn(t, 'u1')
    assert.is(refused.status, 403, name)
    assert.match(await refused.text(), 'Otherwise ask an admin for an invitation.')
  }
  assert.is(t.auth.accounts.list().length, 1)
})

logins('an answer counts once, and only in the browser that began the login', async (t) => {
  const { url, cookie } = await begin(t)
  const back = await t.provider.visit(url, 'u1')
  const other = await begin(t)
  for (const wrong of ['', other.cookie]) {
    const refused = await comeBack(t, back, wrong)
    assert.is(refused.status, 401)
    assert.match(await refused.text(), 'This answer does not belong to a login of this browser.')
  }
  assert.is((await comeBack(t, back, cookie)).status, 303)
  assert.is((await comeBack(t, back, cookie)).status, 401)
})

logins('a refusal by the person or the provider is told in plain words', async (t) => {
  const said = async (query: string) => {
    const { url, cookie } = await begin(t)
    const state = new URL(url).searchParams.get('state')
    const address = `${HERE}${paths.providerAnswer()}?state=${state}&iss=${t.provider.issuer}&${query}`
    return (await comeBack(t, address, cookie)).text()
  }
  assert.match(await said('error=access_denied'), 'Test ID did not let you in.')
  assert.match(await said('code=used'), 'This login was used already, or took too long.')
  const odd = await said('error=invalid_scope&error_description=%3Cb%3Eno%3C/b%3E')
  assert.match(odd, 'Test ID refused the login: invalid_scope: &lt;b&gt;no&lt;/b&gt;.')
})

logins('a wrong secret and a silent provider are named', async (t) => {
  t.db.close()
  await open(t, { clientSecret: 'wrong' })
  await t.auth.accounts.create(bob)
  const refused = await logIn(t, 'u1')
  assert.is(refused.status, 502)
  assert.match(await refused.text(), 'Test ID does not accept Jarvis as a client.')
  t.db.close()
  await open(t, { issuer: 'http://127.0.0.1:9' })
  await t.auth.accounts.create(bob)
  const silent = await t.ask(paths.providerLogin(), { form: {} })
  assert.is(silent.status, 503)
  const page = await silent.text()
  assert.match(page, 'Test ID does not answer')
  assert.match(page, 'name="password"', 'the password still works')
})

logins.run()
