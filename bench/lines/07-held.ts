import { home, type ServerKind, withServer } from '../fanout/fanout.ts'
import { alternate, atMost, type Line, median } from '../frame.ts'

/** With fewer, the growth drowns in what the process frees meanwhile, and can be negative. */
const STREAMS = 1000

/** Memory of one idle stream, kB. Each round uses a new server, because memory pools hide it. */
const held = (kind: ServerKind) => () =>
  withServer(kind, home, async ({ port, server }, clients) => {
    await clients.ask('open', { port, kind, gzip: true, n: 10 })
    const before = await server.ask<number>('rss')
    await clients.ask('open', { port, kind, gzip: true, n: STREAMS })
    return ((await server.ask<number>('rss')) - before) / STREAMS / 1024
  })

export const line: Line = {
  id: 7,
  name: 'memory of a held stream',
  async run({ rounds }) {
    const ran = await alternate({ hub: held('gzip'), peer: held('socket.io') }, rounds)
    return [
      atMost(0.75, {
        id: '7',
        what: 'server RSS per held stream, 1,000 clients, to Socket.IO',
        value: median(ran.hub) / median(ran.peer),
        note: `${median(ran.hub).toFixed(1)} kB, Socket.IO ${median(ran.peer).toFixed(1)} kB`,
      }),
    ]
  },
}
