/** Jarvis on a port, with the environment `blog`, whose services are a web application of the test. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type RequestListener, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import * as assert from 'uvu/assert'
import { WebSocketServer } from 'ws'
import type { Config } from '../../lib/base/config/config.ts'
import { silentLog } from '../../lib/base/log.ts'
import { paths } from '../../lib/base/urls.ts'
import { createGateway } from '../../routes/environments/gateway/gateway.ts'
import { listen } from '../../routes/http/listen.ts'
import { fakeClock } from './clock.ts'
import { alice, explain, settingsOf } from './environments.ts'
import { openTestJarvis } from './test-jarvis.ts'

/** Answers with the request as JSON, except at the paths in `pages`. Its WebSockets greet and echo. */
const startApplication = async () => {
  const pages: Record<string, RequestListener> = {}
  const server = createServer(async (incoming, response) => {
    const { url = '', method, headers } = incoming
    const page = pages[url]
    if (page) page(incoming, response)
    else response.end(JSON.stringify({ url, method, headers, body: await text(incoming) }))
  })
  new WebSocketServer({ server }).on('connection', (socket) => {
    socket.on('error', () => {}).on('message', (data) => socket.send(`echo ${data}`))
    socket.send('hello')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return { server, pages, port: (server.address() as AddressInfo).port }
}

type Ask = { method?: string; headers?: Record<string, string>; body?: string; from?: string }

export const openHostedServices = async (server: Partial<Config['server']> = {}) => {
  const application = await startApplication()
  const jarvis = await openTestJarvis({
    probes: 'all',
    ssh: 'real',
    server: {
      host: '127.0.0.1',
      port: 0,
      serviceDomain: 'env.jarvis.test',
      hosts: ['jarvis.test'],
      ...server,
    },
  })
  const clock = fakeClock()
  const address = (): string => server.url ?? `http://jarvis.test:${port}`
  const hosts = createGateway({ ...jarvis, clock, log: silentLog, address })
  const listening = await listen(jarvis.config, jarvis.app.fetch, { hosts })
  const { port } = listening
  const environments = jarvis.environments!
  const services = [
    { name: 'web', port: 3000, health: '/healthz' },
    { name: 'api', port: 3000, websocket: false },
    { name: 'wiki', port: 3000, expose: 'lan' },
    { name: 'shop', port: 3000, expose: 'public' },
    { name: 'db', port: 3000, expose: 'none' },
    { name: 'loop', port },
  ]
  const job = await jarvis.jobs.ended(
    environments.create(settingsOf('blog', { services }), alice).id,
  )
  assert.is(job.state, 'done', explain(job))
  const vmid = environments.named('blog').vmid!
  jarvis.lab.world.guest(vmid)!.ports = { 3000: application.port }
  while (jarvis.cluster.guest(vmid)?.condition !== 'running') await jarvis.cluster.refresh()

  const hostOf = (service: string) => `${service}-blog.${jarvis.config.server.serviceDomain}`
  /** Resolves when the headers have arrived. */
  const open = async (service: string, path = '/', { method, headers, body, from }: Ask = {}) => {
    const all = { host: hostOf(service), ...headers }
    const to = { host: '127.0.0.1', port, localAddress: from, agent: false }
    const [response] = await once(
      request({ ...to, path, method, headers: all }).end(body),
      'response',
    )
    return response as IncomingMessage
  }
  const ask = async (...what: Parameters<typeof open>) => {
    const response = await open(...what)
    return { status: response.statusCode, headers: response.headers, text: await text(response) }
  }
  /** The path with a new ticket of Alice. */
  const ticketFor = async (service: string, next?: string) => {
    const page = await jarvis.get(
      paths.environmentService('blog', service, next),
      'alice',
      'text/html',
    )
    return /\/\.jarvis.*/.exec(page.headers.get('refresh') ?? '')![0]
  }
  return {
    ...{ jarvis, environments, clock, port, address, hostOf, open, ask, ticketFor },
    pages: application.pages,
    /** The header with the cookie of Alice for a service. */
    async logIn(service: string) {
      const { headers } = await ask(service, await ticketFor(service))
      return { cookie: headers['set-cookie']![0]!.split(';')[0]! }
    },
    async close() {
      await listening.close()
      await jarvis.close()
      application.server.close().closeAllConnections()
    },
  }
}

export type Hosted = Awaited<ReturnType<typeof openHostedServices>>
