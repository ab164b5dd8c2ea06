import { home, withServer } from '../fanout/fanout.ts'
import { atMost, type Line } from '../frame.ts'

/** Polls without visible changes send nothing except the heartbeat every 15 s. */
export const line: Line = {
  id: 5,
  name: 'silence when nothing changed',
  run: ({ quick }) =>
    withServer('identity', home, async (hub, clients) => {
      await clients.ask('open', { port: hub.port, gzip: false, n: 20 })
      const polls = quick ? 5 : 50
      await hub.server.ask('run', { ticks: polls, everyMs: 20, churn: 'none' })
      const bytes = await clients.ask<number>('excess', { ms: 1000 })
      return [
        atMost(0, { id: '5', what: 'bytes when nothing shown changed', value: bytes, unit: 'B' }),
      ]
    }),
}
