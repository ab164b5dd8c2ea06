/** A channel with the topics of a new one, on a server of its own. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Stage } from '../../cli/drills/stage.ts'

/** Returns a function that lists the alerts so far, the oldest first. */
export const listenForAlerts = async ({ alerts }: Pick<Stage, 'alerts'>) => {
  const server = createServer((request, response) =>
    request.resume().on('end', () => response.end()),
  )
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const settings = { server: address, topic: 'test' }
  const topics = ['critical', 'failure', 'approval', 'over'] as const
  alerts.add({ kind: 'ntfy', name: 'phone', settings, topics: [...topics] }, 'alice')
  alerts.start(address)
  return () => alerts.latest(100).reverse()
}
