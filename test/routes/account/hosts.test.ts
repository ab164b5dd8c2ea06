import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createAcceptedHosts, MOST_SEEN } from '../../../lib/safety/accounts/accepted-hosts.ts'
import { checkUsedProxy, proxyFactsIn } from '../../../lib/startup/setup/doctor/proxy.ts'
import { acceptHost, hostsPart, removeHost, showHosts } from '../../../routes/account/hosts.ts'
import { sendPage } from '../../../routes/http/respond.ts'
import { route } from '../../../routes/http/route.ts'
import { type AuthSite, openAuthSite } from '../../support/auth-site.ts'
import { alice } from '../../support/cast.ts'

const PAGE = '/settings/names'
const NAME = { kind: 'name', value: 'jarvis.example.com' }
const PROXY = { kind: 'proxy', value: '172.18.0.1' }
const at = `http://${NAME.value}`
const forwarded = { 'x-forwarded-proto': 'https', 'x-forwarded-for': '192.0.2.7' }

const echo = route(
  { method: 'get', path: '/client', scope: 'none', summary: 'The client.' },
  ({ c }) => c.text(`${c.get('client').from} ${c.get('client').https ? 'https' : 'http'}`),
)

const part = route(
  { method: 'get', path: '/part', scope: 'admin', summary: 'The part of the page Server.' },
  ({ c }, app) => sendPage(c, app, hostsPart(c, app)),
)

type World = AuthSite & { cookie: string }
const hosts = suite<World>('names and proxies')
hosts.before.each(async (t) => {
  Object.assign(
    t,
    await openAuthSite({}, { more: [showHosts, acceptHost, removeHost, echo, part] }),
  )
  t.cookie = await t.aliceIsIn()
})
hosts.after.each((t) => t.db.close())

const post = async ({ ask, cookie }: World, form: Record<string, string>, path = PAGE) =>
  (await ask(path, { form, headers: { cookie } })).status

hosts('a refused name is offered, accepted, stored, audited and removed', async (t) => {
  const headers = { cookie: t.cookie }
  const visit = async () => (await t.ask('/login', { at })).status
  assert.is(await visit(), 421)
  assert.match(await (await t.ask('/part', { headers })).text(), `Accept ${NAME.value}`)
  assert.equal([await visit(), await post(t, NAME), await visit()], [421, 303, 200])
  assert.equal(t.auth.hosts.seen(), [])
  assert.ok(createAcceptedHosts(t.db, t.clock).hasName(NAME.value))
  assert.is((await t.ask(`${PAGE}/remove`, { at, form: NAME, headers })).status, 409)
  assert.equal([await post(t, NAME, `${PAGE}/remove`), await visit()], [303, 421])
  for (const what of ['name.accept', 'name.remove'])
    assert.is(t.auditLog.find({ what }, { limit: 5 }).actions.length, 1)
})

hosts('tokens, other sites and bad values add nothing', async (t) => {
  const { secret } = t.auth.tokens.create({ name: 'script', scope: 'admin', by: 'alice' })
  const senders: Record<string, string>[] = [
    { authorization: `Bearer ${secret}` },
    { cookie: t.cookie, origin: at },
  ]
  for (const headers of senders) assert.is((await t.ask(PAGE, { form: NAME, headers })).status, 403)
  for (const value of ['', '*.example.com', '<b>', '0.0.0.0/0'])
    for (const kind of ['name', 'proxy']) assert.is(await post(t, { kind, value }), 422, value)
  assert.equal(t.auth.hosts.list(), [])
})

hosts('only a few well-formed names of strangers are kept', async (t) => {
  for (const host of ['<script>', 'press accept', 'a'.repeat(300)])
    await t.ask('/', { headers: { host } })
  assert.equal(t.auth.hosts.seen(), [])
  for (let i = 0; i < 30; i++) await t.ask('/', { at: `http://n${i}.example` })
  assert.is(t.auth.hosts.seen().length, MOST_SEEN)
})

hosts('a proxy is believed only as far as the admin has said', async (t) => {
  const seenAs = async (from: string) =>
    (await t.ask('/client', { from, headers: forwarded })).text()
  assert.is(await seenAs(PROXY.value), '172.18.0.1 http')
  await post(t, PROXY)
  assert.is(await seenAs(PROXY.value), '172.18.0.1 https')
  await post(t, { ...PROXY, tellsVisitors: 'yes' })
  assert.is(await seenAs(PROXY.value), '192.0.2.7 https')
  assert.is(await seenAs('172.18.0.9'), '172.18.0.9 http')
  await post(t, PROXY, `${PAGE}/remove`)
  assert.is(await seenAs(PROXY.value), '172.18.0.1 http')
})

hosts('a forwarded name does not hide DNS rebinding from the address of the proxy', async (t) => {
  await post(t, PROXY)
  const how = { from: PROXY.value, headers: { 'x-forwarded-host': 'localhost' } }
  assert.is((await t.ask('/login', { ...how, at: 'http://evil.example' })).status, 421)
  assert.is((await t.ask('/login', { ...how, at: 'http://jarvis:4000' })).status, 200)
  const former = await openAuthSite({ proxies: [PROXY.value], proxiesOfFile: [PROXY.value] })
  assert.is((await former.ask('/login', { ...how, at: 'http://vm.example.com' })).status, 200)
  former.db.close()
})

hosts('doctor calls HTTPS ok only when the cookie is Secure', async (t) => {
  const from = PROXY.value
  const judge = () => checkUsedProxy(['127.0.0.1'], proxyFactsIn(t.db), t.clock.now())?.state
  const isSecure = async () => {
    const headers = { ...forwarded, origin: 'https://127.0.0.1:4000' }
    const answer = await t.logIn(alice.password, { from, headers })
    return answer.headers.get('set-cookie')!.includes('Secure')
  }
  await t.ask('/login', { from, headers: forwarded })
  assert.is(judge(), undefined, 'a stranger proves nothing')
  await t.ask('/', { from, headers: { ...forwarded, cookie: t.cookie } })
  assert.equal([judge(), await isSecure()], ['warn', false])
  await post(t, PROXY)
  assert.equal([judge(), await isSecure()], ['ok', true])
})

hosts.run()
