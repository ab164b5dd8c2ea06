/** The feed of the product. It sends updates when the benchmark asks for them. */
import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { streamTo, wantOf } from '../../lib/base/live/stream.ts'
import { createReader } from '../cluster.ts'
import { type Churn, createWorld, resourcesBody } from '../fixtures.ts'
import { answering, pause, rss } from '../frame.ts'
import { openFeed, PANELS } from './feed.ts'

const [, , nodes, guests, data, encoding] = process.argv
const world = createWorld(Number(nodes), Number(guests))
const read = createReader()
let snapshot = read(resourcesBody(world.things))
const { hub, flush } = await openFeed(data!, () => snapshot)
const want = (acceptEncoding?: string) => wantOf({ panels: PANELS.join() }, { acceptEncoding })

/** What one more viewer has got, and so each of them. */
let bytes = 0
hub.join(want(encoding), () => ({
  write({ framed }) {
    bytes += framed.length
  },
  pending: () => 0,
  onDrain() {},
  onClose() {},
  end() {},
  destroy() {},
}))

/** An update waits for these sockets to drain, because the hub skips updates for a viewer who is behind. */
const readers = new Set<Socket>()
const server = createServer(({ url, socket, headers }, outgoing) => {
  if (url !== '/stalled') readers.add(socket)
  streamTo(hub, outgoing, want(headers['accept-encoding']))
})

answering({
  listen: () =>
    new Promise((done) =>
      server.listen(0, '127.0.0.1', () => done((server.address() as AddressInfo).port)),
    ),
  async run({ ticks, everyMs, churn }: { ticks: number; everyMs: number; churn: Churn }) {
    bytes = 0
    for (let i = 0; i < ticks; i++) {
      world.step(churn)
      snapshot = read(resourcesBody(world.things))
      flush()
      do await pause(everyMs)
      while ([...readers].some((socket) => socket.writableLength > 0))
    }
    return bytes
  },
  rss,
})
