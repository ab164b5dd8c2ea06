/** How requests over http and https are answered, by the kind of certificate. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Certificates } from '../../../lib/safety/certificates/certificates.ts'
import { checkTrust, showTrust } from '../../../routes/certificates/trust.ts'
import { openAuthSite } from '../../support/auth-site.ts'
import { alice, oldTablet } from '../../support/cast.ts'

const https = suite('http beside https')

const HOME = 'http://jarvis.home:4000'
const SAFE = 'https://jarvis.home:4000'

/** A server with a certificate for jarvis.home. */
const open = async (
  kind: Certificates['kind'] | 'none',
  { state = {}, server = {}, ...more } = {},
) => {
  const certificates = {
    kind,
    current: () => (kind === 'none' ? undefined : { cert: '', key: '' }),
    isOwn: () => kind === 'own',
    hostFor: (host: string) => host.replace(/192\.168\.1\.5|butler/, 'jarvis.home'),
    reachedAs() {},
    state: () => ({ isOn: true, ...state }),
  } as unknown as Certificates
  const options = { more: [showTrust, checkTrust], certificates, ...more }
  const t = await openAuthSite({ hosts: ['jarvis.home'], ...server }, options)
  await t.auth.accounts.create(alice)
  const ask = (path: string, how = {}) => t.ask(path, { at: HOME, isRemote: true, ...how })
  const logIn = (how = {}) => ask('/login', { ...how, form: { password: alice.password } })
  return { ...t, ask, logIn }
}

https('plain HTTP from the network leads to HTTPS, and takes no password', async () => {
  for (const [kind, origin] of [
    ['own', 'https://192.168.1.5:4000'],
    ['files', SAFE],
  ]) {
    const t = await open(kind)
    for (const path of ['/login', '/f/nodes?a=1', '/welcome?code=1', '/nothing']) {
      const { status, headers } = await t.ask(path, { at: 'http://192.168.1.5:4000' })
      assert.equal([status, headers.get('location')], [307, origin + path])
    }
    const posted = await t.logIn()
    assert.equal([posted.status, t.auth.sessions.list()], [403, []])
    assert.match(await posted.text(), `Use ${SAFE}.`)
    assert.is((await t.logIn({ at: SAFE })).status, 303)
  }
})

https('an old bookmark leads to HTTPS, and no session works on plain HTTP', async () => {
  const t = await open('own')
  const statusWith = async (cookie: string) => (await t.ask('/', { headers: { cookie } })).status
  assert.is(await statusWith('jv_session=ended'), 307)
  assert.is(await statusWith(await t.aliceIsIn({ at: HOME })), 403)
})

https('what only reads stays on plain HTTP, and no other token does', async () => {
  for (const kind of ['own', 'files', 'none']) {
    const t = await open(kind)
    const askWith = async (scope, at) => {
      const { secret } = t.auth.tokens.create({ name: scope + at.length, scope, by: 'alice' })
      const headers = { authorization: `Bearer ${secret}`, accept: 'text/plain' }
      return (await t.ask('/f/nodes', { at, headers })).status
    }
    assert.equal([await askWith('view', HOME), await askWith('operate', HOME)], [200, 403])
    assert.equal([await askWith('admin', HOME), await askWith('operate', SAFE)], [403, 200])
    const { secret: key } = t.auth.wallKeys.create({ name: 'hall', scope: 'view', by: 'alice' })
    const headers = { cookie: `jv_wall=${key}`, 'user-agent': oldTablet }
    for (const path of ['/wall', '/f/nodes', '/healthz', '/trust', '/static/x.css'])
      assert.is((await t.ask(path, { headers })).status, 200, path)
    assert.is.not((await t.ask('/login', { headers })).status, 200)
  }
})

https('a view token opens no login on plain HTTP', async () => {
  const t = await open('own')
  const { secret } = t.auth.tokens.create({ name: 'kiosk', scope: 'view', by: 'alice' })
  const headers = { authorization: `Bearer ${secret}` }
  assert.equal([(await t.logIn({ headers })).status, t.auth.sessions.list()], [403, []])
  assert.is((await t.ask('/login', { headers })).status, 307)
  assert.is((await t.ask('/healthz', { headers })).status, 200)
})

const PROXY = { 'x-forwarded-proto': 'https', 'x-forwarded-for': '203.0.113.9' }

https(
  'a proxy that was never accepted gets a page and no redirect, until it is accepted',
  async () => {
    const t = await open('own')
    const through = { at: 'http://jarvis.home', from: '192.168.1.2' }
    for (const how of [
      { ...through, headers: PROXY },
      { ...through, at: HOME, headers: { 'sec-fetch-site': 'none' } },
      through,
    ]) {
      const answer = await t.ask('/', how)
      assert.is(answer.status, 403)
      assert.match(await answer.text(), 'accept the proxy 192.168.1.2 under Settings')
    }
    assert.equal(
      t.auth.hosts.seen().map(({ value }) => value),
      ['192.168.1.2'],
    )
    t.auth.hosts.accept({ kind: 'proxy', value: '192.168.1.2', tellsVisitors: false })
    const headers = { ...PROXY, origin: 'https://jarvis.home' }
    assert.is((await t.logIn({ ...through, headers })).status, 303)
    assert.is((await t.logIn(through)).status, 403, 'others may share the address of a proxy')
  },
)

https('the same machine needs no HTTPS, also through the published port of Docker', async () => {
  const [at, from] = ['http://localhost:4000', '172.18.0.1']
  const [plain, docker] = [await open('own'), await open('own', { isContainer: true })]
  const statuses = [
    await plain.logIn({ at, from: '::ffff:127.0.0.1' }),
    await plain.logIn({ at, from }),
    await docker.logIn({ at, from }),
    await docker.logIn({ from }),
    await docker.logIn({ at, from, headers: { 'x-forwarded-for': '192.168.1.9' } }),
  ].map(({ status }) => status)
  assert.equal(statuses, [303, 403, 303, 403, 403])
})

https('without a certificate, the refusal names the way back', async () => {
  const off = await (await open('none', { server: { https: false } })).ask('/login')
  assert.match(await off.text(), 'https: false')
  assert.match(await (await (await open('none')).ask('/login')).text(), 'jarvis doctor')
})

https('browsers are told to keep to https only where nothing else is on the host', async () => {
  const hsts = async (kind: Certificates['kind'], at: string) => {
    const t = await open(kind)
    const { headers } = await t.ask('/healthz', { at })
    t.db.close()
    return headers.get('strict-transport-security')
  }
  assert.match((await hsts('files', 'https://jarvis.home'))!, /^max-age=\d{8}$/)
  assert.is(await hsts('files', SAFE), null, 'it would break the other ports of this host')
  assert.is(await hsts('own', 'https://jarvis.home'), null, 'a lost authority would lock out')
  assert.is(await hsts('files', 'http://jarvis.home'), null)
})

https('a name that the certificate cannot have leads to one that it has', async () => {
  const authority = { domains: ['home', 'local'], issuer: 'Jarvis', fingerprint: 'AB', validTo: 0 }
  const t = await open('own', { state: { authority } })
  const page = async (at: string) => (await t.ask('/trust', { at })).text()
  assert.match(await page('http://butler:4000'), 'http://jarvis.home:4000/trust')
  assert.match(await page(HOME), 'data-check="https://jarvis.home:4000/trust/check"')
  t.db.close()
})

https('the check of a device can be read by the http page of the same host only', async () => {
  const t = await open('own')
  const answer = await t.ask('/trust/check', { at: SAFE, headers: { origin: HOME } })
  assert.is(answer.headers.get('access-control-allow-origin'), HOME)
  assert.equal(await answer.json(), { trusted: true })
  t.db.close()
})

https.run()
