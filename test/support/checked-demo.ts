/** The demo cluster with the checks that Jarvis proposes, and with a channel whose alerts a test reads. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { getRequestListener } from '@hono/node-server'
import { seconds } from '../../lib/base/clock.ts'
import { definitionFor } from '../../lib/cluster/checks/try-proposal.ts'
import { secretNameOf } from '../../lib/incidents/alerts/secret-fields.ts'
import { proposalsOf } from '../../routes/checks/checks.ts'
import { alice } from './cast.ts'
import { openStage } from './stage.ts'

export type Received = { subject: string; text: string; url?: string; incident?: number }

const TOPICS = ['critical', 'failure', 'warning', 'approval', 'over']

/** Its sockets never keep Node busy, so the clock of the scenario moves on. */
const listen = async (site, received: Received[]) => {
  const pages = getRequestListener(site.fetch, { overrideGlobalObjects: false })
  const server = createServer(async (request, response) => {
    if (request.url !== '/hook') return pages(request, response)
    const message = await json(request)
    received.push({ ...message, ...message.parts?.[0], subject: message.subject })
    response.end()
  })
  server.unref().on('connection', (socket) => socket.unref())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server
}

export const openCheckedDemo = async ({
  level = 3,
  isProtected = true,
  off = [],
  hasFiles = false,
  hasFaultPage = false,
} = {}) => {
  const unmarked = isProtected ? [] : ['guest/103', 'guest/300', 'guest/302']
  const marks = isProtected ? undefined : {}
  // Its tests count every alert and incident, so no probe may be missing.
  const stage = await openStage({
    isDemo: true,
    safety: { level, unmarked },
    marks,
    off,
    hasFiles,
    hasFaultPage,
    probes: 'all',
  })
  const { checks, alerts, secrets, auth, sites } = stage
  const received: Received[] = []
  const server = await listen(stage.website().site, received)
  const url = `http://localhost:${server.address().port}`

  stage.backupServers.start()
  checks.start()
  await Promise.all(stage.world.guests.map(({ vmid }) => sites.home.insides.look(`guest/${vmid}`)))
  const proposed = proposalsOf(stage).map((one) => definitionFor(one, checks.attempt))
  checks.add(
    (await Promise.all(proposed)).map((definition) => ({ definition })),
    alice.name,
  )
  await stage.pass(seconds(30), () => checks.list().every(({ status }) => status === 'up'))

  // Only the first channel hears of what is wrong in the demo from the start.
  alerts.start(url)
  const first = alerts.add({ kind: 'webhook', name: 'first', settings: {}, topics: [] }, '')
  const channel = alerts.add({ kind: 'webhook', name: 'phone', settings: {}, topics: TOPICS }, '')
  alerts.remove(first.id)
  secrets.set(secretNameOf(channel), `http://127.0.0.1:${server.address().port}/hook`, alice.name)
  const { id: accountId } = await auth.accounts.create(alice)
  const session = () => auth.sessions.open({ accountId, address: '', browser: '' }).secret

  return {
    ...stage,
    url,
    received,
    session,
    /** A request of Alice, with JSON as the answer. */
    ask: (path: string, method = 'GET') =>
      fetch(url + path, {
        method,
        headers: { accept: 'application/json', cookie: `jv_session=${session()}`, origin: url },
      }),
    async close() {
      server.closeAllConnections()
      server.close()
      await stage.close()
    },
  }
}

export type CheckedDemo = Awaited<ReturnType<typeof openCheckedDemo>>
