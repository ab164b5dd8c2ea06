/** Services of environments through the port of Jarvis: who gets in, what passes, hostile services. */
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { WebSocket } from 'ws'
import { createEnvironmentStore } from '../../../lib/workspaces/environments/build/store.ts'
import { createServiceLogins } from '../../../lib/workspaces/environments/services/logins.ts'
import { environment, environmentFile } from '../../../routes/environments/schemas.ts'
import { fakeClock } from '../../support/clock.ts'
import { alice } from '../../support/environments.ts'
import { type Hosted, openHostedServices } from '../../support/hosted-services.ts'
import { until } from '../../support/until.ts'

const PROXY = '127.0.0.9'
const services = suite('services of environments')
let t: Hosted
services.before(async () => {
  t = await openHostedServices({ proxies: [PROXY] })
})
services.after(() => t.close())

const statusOf = async (...what: Parameters<Hosted['ask']>) => (await t.ask(...what)).status
const socketTo = (service: string, headers = {}) =>
  new WebSocket(`ws://127.0.0.1:${t.port}/chat`, {
    headers: { host: t.hostOf(service), ...headers },
  })
const refusalOf = async (socket: WebSocket) => String((await once(socket, 'error'))[0])

services(
  'without a login, browsers are sent to Jarvis and everything else is refused',
  async () => {
    const visit = await t.ask('web', '/a?b=c', { headers: { accept: 'text/html' } })
    assert.is(
      visit.headers.location,
      `${t.address()}/environments/blog/services/web?next=%2Fa%3Fb%3Dc`,
    )
    const authorization = `Bearer ${t.jarvis.tokenOf('admin')}`
    assert.is(await statusOf('web', '/api/state', { headers: { authorization } }), 401)
    assert.is((await t.jarvis.get('/environments/blog/services/web', 'admin')).status, 403)
    assert.match(await refusalOf(socketTo('web')), '401')
    for (const name of ['db', 'other']) assert.is(await statusOf(name, '/login'), 404)
  },
)

services('a ticket works once, and ticket and cookie open one service only', async () => {
  const ticket = await t.ticketFor('web', '/a?b=c')
  assert.is((await t.ask('web', ticket)).headers.location, '/a?b=c')
  assert.is(await statusOf('web', ticket), 403)
  assert.is(await statusOf('api', await t.ticketFor('web')), 403)
  assert.is(await statusOf('api', '/', { headers: await t.logIn('web') }), 401)
  assert.is((await t.ask('web', await t.ticketFor('web', '//evil.test'))).headers.location, '/')
  assert.is(t.jarvis.audit().at(-1)?.what, 'environment-service.open')
})

services('a ticket expires after 30 seconds', () => {
  const clock = fakeClock()
  const logins = createServiceLogins(clock)
  const ticket = logins.issue({ service: 'web', caller: { ...alice, kind: 'person' }, next: '/' })
  clock.jump(30_000)
  assert.is(logins.redeem(ticket, 'web'), undefined)
})

services('a request arrives whole, without the secrets of Jarvis and forged senders', async () => {
  const headers = {
    cookie: `jv_session=a; theme=dark; ${(await t.logIn('web')).cookie}; __Host-jv_session=b`,
    authorization: `Bearer ${t.jarvis.tokenOf('admin')}`,
    'x-forwarded-for': '192.0.2.1',
    'remote-user': 'root',
  }
  const body = 'x'.repeat(5_000_000)
  const seen = JSON.parse((await t.ask('web', '/login?a', { method: 'PUT', headers, body })).text)
  assert.equal([seen.method, seen.url, seen.body.length], ['PUT', '/login?a', body.length])
  assert.equal(seen.headers, {
    cookie: 'theme=dark',
    connection: 'close',
    'content-length': '5000000',
    host: t.hostOf('web'),
    'x-forwarded-for': '127.0.0.1',
    'x-forwarded-host': t.hostOf('web'),
    'x-forwarded-proto': 'http',
  })
})

services('more requests at once than tunnels are all answered', async () => {
  const all = await Promise.all(Array.from({ length: 200 }, () => statusOf('wiki')))
  assert.equal([...new Set(all)], [200])
})

services('events and WebSockets pass at once, and end on both sides with the login', async () => {
  let source!: ServerResponse
  t.pages['/events'] = (_, response) => {
    source = response
    response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders()
  }
  const headers = await t.logIn('web')
  const stream = await t.open('web', '/events', { headers })
  const socket = socketTo('web', headers)
  assert.is(String((await once(socket, 'message'))[0]), 'hello')
  await t.clock.advance(60_000)
  source.write('data: 1\n\n')
  assert.is(String(await once(stream, 'data')), 'data: 1\n\n')
  socket.send('a')
  assert.is(String((await once(socket, 'message'))[0]), 'echo a')

  const { sessions } = t.jarvis.auth
  for (const { id } of sessions.list()) sessions.end(id)
  assert.is(await statusOf('web', '/', { headers }), 401)
  await Promise.all([
    once(source, 'close'),
    once(stream, 'error'),
    once(socket, 'close'),
    t.clock.advance(10_000),
  ])
  assert.match(await refusalOf(socketTo('api', await t.logIn('api'))), '403')
})

services('lan needs a private address that a proxy cannot lend', async () => {
  const via = (client: string, from = PROXY) =>
    statusOf('wiki', '/', { from, headers: { 'x-forwarded-for': client } })
  assert.is(await via('192.168.1.7'), 200)
  assert.is(await via('203.0.113.5'), 401)
  assert.is(await via('192.168.1.7, 203.0.113.5'), 401)
  assert.is(await via('203.0.113.5, 172.18.0.2'), 401)
  assert.is(await via('192.168.1.7', '127.0.0.1'), 401, 'an unknown proxy')
  assert.is(await statusOf('wiki', '/', { from: PROXY }), 401, 'a proxy that names nobody')
})

services('public answers only over https', async () => {
  const headers = { 'x-forwarded-for': '203.0.113.5', 'x-forwarded-proto': 'https' }
  assert.is(await statusOf('shop', '/', { from: PROXY, headers }), 200)
  assert.is(await statusOf('shop', '/', { headers }), 403)
})

services('a plan refuses services that could not be served', async () => {
  const errorOf = async (name: string, service: string) => {
    const json = {
      name,
      text: `platform: { template: debian-12 }\nservices: [{ port: 80, ${service} }]`,
    }
    return (
      environmentFile().parse(await (await t.jarvis.post('/environments', { json })).json()).plan
        ?.error ?? ''
    )
  }
  assert.match(await errorOf('shop', 'name: web, expose: public'), 'needs HTTPS')
  assert.match(await errorOf('a'.repeat(32), `name: ${'b'.repeat(31)}`), 'too long')
  assert.is(await errorOf('my-app', 'name: web'), '')
  await t.jarvis.jobs.ended(t.environments.create(t.environments.files.resolve('my-app'), alice).id)
  assert.match(await errorOf('app', 'name: web-my'), 'web-my-app belongs to my-app')
})

services('one service cannot use another in the name of its visitor', async () => {
  const login = await t.logIn('web')
  const headers = { ...login, origin: `http://${t.hostOf('api')}` }
  assert.is(await statusOf('web', '/', { method: 'POST', headers }), 403)
  assert.match(await refusalOf(socketTo('web', headers)), '403')
  const as = (dest: string) => ({
    headers: { ...login, 'sec-fetch-site': 'same-site', 'sec-fetch-dest': dest },
  })
  assert.is(await statusOf('web', '/', as('iframe')), 403)
  assert.is(await statusOf('web', '/', as('document')), 200)
})

services('a service sets no cookie and no rule for the whole domain', async () => {
  t.pages['/toss'] = (_, response) =>
    response
      .setHeader('set-cookie', [
        'a=1; DOMAIN = jarvis.test; Path=/;domain=test',
        'jv_session=x',
        '=jv_service=x',
      ])
      .setHeader('clear-site-data', '"cookies"')
      .setHeader('x-accel-redirect', '/internal')
      .end()
  const { headers } = await t.ask('wiki', '/toss')
  assert.equal(headers['set-cookie'], ['a=1; Path=/'])
  assert.not.match(Object.keys(headers).join(), /clear-site|accel/)
})

services('broken answers become 502, and half an answer never looks whole', async () => {
  const upgrade = 'HTTP/1.1 101 X\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n'
  const huge = `HTTP/1.1 200 OK\r\nA: ${'a'.repeat(100_000)}\r\n\r\n`
  for (const bytes of ['', 'SSH-2.0\r\n', 'HTTP/1.1 099 X\r\n\r\n', upgrade, huge]) {
    t.pages['/raw'] = ({ socket }) => socket.end(bytes)
    assert.is(await statusOf('wiki', '/raw'), 502, bytes.slice(0, 20))
  }
  t.pages['/raw'] = ({ socket }) =>
    socket.end('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n')
  assert.match(String(await t.ask('wiki', '/raw').catch(String)), /aborted|hang up/)
})

services('a client that pipelines requests and leaves holds no tunnel', async () => {
  const waiting: ServerResponse[] = []
  t.pages['/hang'] = (_, response) => waiting.push(response)
  const head = `GET /hang HTTP/1.1\r\nHost: ${t.hostOf('wiki')}\r\n`
  const client = connect(t.port, '127.0.0.1').on('error', () => {})
  client.write(`${head}\r\n`.repeat(2))
  await until(() => waiting.length === 2)
  client.end(`${head}Connection: Upgrade\r\nUpgrade: websocket\r\n\r\n`)
  await Promise.all(waiting.map((response) => once(response, 'close')))
  assert.is(t.clock.waiting(), 0)
})

services('the page tells the health and the address of each service', async () => {
  const read = async () =>
    environment().parse(await (await t.jarvis.get('/environments/blog')).json()).services
  const all = await read()
  assert.equal(
    all.map(({ state }) => state),
    ['up', 'up', 'up', 'up', 'up', 'down'],
  )
  assert.equal([all[0]?.url, all[4]?.url], [`http://${t.hostOf('web')}`, null])
  t.pages['/healthz'] = (_, response) => response.writeHead(503).end()
  const text = await (await t.jarvis.get('/environments/blog?as=text')).text()
  assert.match(text, /Service web: down, .* \/healthz answers 503/)
  const args = { node: 'pve', to: String(t.environments.named('blog').vmid) }
  const check = await t.jarvis.post('/api/tools/execute', { json: { tool: 'network_check', args } })
  assert.match(await check.text(), /Service web: down.*Service wiki: up/)
})

services(
  'the services of an environment are checks, asked through its SSH connection',
  async () => {
    const { checks } = t.jarvis.services
    t.pages['/healthz'] = (_, response) => response.writeHead(503).end()
    checks.provide(t.environments.services.checks())
    for (const name of ['web-blog', 'web-blog', 'wiki-blog']) await checks.runNow(name)
    assert.equal(
      [checks.find('web-blog').last?.text, checks.find('wiki-blog').status],
      ['HTTP 503', 'up'],
    )
    assert.throws(() => checks.remove('web-blog'), /defined in the file of its environment/)
    checks.provide([])
    assert.equal(checks.list(), [])
  },
)

services('visits put off the idle stop, refusals and health checks do not', async () => {
  createEnvironmentStore(t.jarvis.db).change(t.environments.named('blog').id, { usedAt: 1 })
  await Promise.all([t.environments.services.check(), t.ask('web')])
  assert.is(t.environments.named('blog').usedAt, 1)
  await t.ask('wiki')
  assert.is.not(t.environments.named('blog').usedAt, 1)
})

services('a download that is given up ends in the service, too', async () => {
  let source!: ServerResponse
  t.pages['/large'] = (_, response) => {
    source = response
    response.write(Buffer.alloc(20_000_000))
  }
  const download = await t.open('wiki', '/large')
  await once(download, 'readable')
  download.destroy()
  await once(source, 'close')
  assert.is(await statusOf('wiki'), 200)
})

services('a stop of the environment ends its WebSockets, and a start brings it back', async () => {
  const { environments, jarvis } = t
  const blog = environments.named('blog')
  const socket = socketTo('wiki')
  await once(socket, 'message')
  await Promise.all([once(socket, 'close'), environments.ended(environments.stop(blog, alice).id)])
  assert.is(await statusOf('wiki'), 503)
  await environments.ended(environments.start(blog, alice).id)
  await jarvis.cluster.refresh()
  assert.is(await statusOf('wiki'), 200)
})

services('neither the port of Jarvis nor a false address leads out of the container', async () => {
  const headers = await t.logIn('loop')
  assert.is(
    (await t.ask('loop', '/healthz', { headers })).text,
    `Nothing listens on port ${t.port}.\n`,
  )
  const { id } = t.environments.named('blog')
  const store = createEnvironmentStore(t.jarvis.db)
  store.change(id, { address: '127.0.0.1' })
  assert.is(await statusOf('loop', '/healthz', { headers }), 503)
  store.change(id, { address: t.environments.named('my-app').address })
  assert.match((await t.ask('loop', '/', { headers })).text, /host key/i)
  assert.not.match((await t.ask('wiki')).text, /host key|127\./i, 'strangers learn no details')
})

services.run()
