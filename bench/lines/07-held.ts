import { home, type ServerKind, withServer } from '../fanout/fanout.ts'
import { alternate, atMost, type Line, median, ratio } from '../frame.ts'

/** Memory of one idle stream, kB. Each round uses a new server, because memory pools hide it. */
const held = (kind: ServerKind) => () =>
  withServer(kind, home, async ({ port, server }, clients) => {
    await clients.ask('open', { port, kind, gzip: true, n: 10 })
    const before = await server.ask<number>('rss')
    await clients.ask('open', { port, kind, gzip: true, n: 200 })
    return ((await server.ask<number>('rss')) - before) / 200 / 1024
  })

export const line: Line = {
  id: 7,
  name: 'memory of a held stream',
  async run({ rounds }) {
    const ran = await alternate({ hub: held('gzip'), peer: held('socket.io') }, rounds)
    return [
      atMost(0.75, {
        id: '7',
        what: 'server RSS per held stream, 200 clients, to Socket.IO',
        value: ratio(ran.hub, ran.peer),
        note: `${median(ran.hub).toFixed(1)} kB, Socket.IO ${median(ran.peer).toFixed(1)} kB`,
      }),
    ]
  },
}
