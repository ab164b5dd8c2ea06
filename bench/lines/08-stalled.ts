import { large, withServer } from '../fanout/fanout.ts'
import { alternate, atMost, type Line, median } from '../frame.ts'

const CLIENTS = 20
const how = { churn: 'all' as const, everyMs: 5 }

/** Updates to 20 readers, with or without one more that reads nothing and takes no gzip. */
const run = (updates: number, isStalled: boolean) => () =>
  withServer('gzip', large, async (bench, clients) => {
    await clients.ask('open', { port: bench.port, gzip: true, n: CLIENTS })
    await bench.tell({ ...how, ticks: updates / 2 })
    const before = await bench.server.ask<number>('rss')
    if (isStalled) await clients.ask('stall', { port: bench.port })
    await bench.tell({ ...how, ticks: updates })
    return ((await bench.server.ask<number>('rss')) - before) / 2 ** 20
  })

export const line: Line = {
  id: 8,
  name: 'stalled reader',
  async run({ quick, rounds }) {
    // Enough that a server which kept them all for the stalled reader would miss the target.
    const updates = quick ? 4 : 120
    const ran = await alternate({ with: run(updates, true), without: run(updates, false) }, rounds)
    return [
      atMost(8, {
        id: '8',
        what: `RSS that one stalled reader adds in ${updates} updates of 800 guests`,
        // The heap grows and shrinks by tens of MB without that reader too.
        value: median(ran.with) - median(ran.without),
        unit: 'MB',
        note: `growth without it ${median(ran.without).toFixed(1)} MB`,
      }),
    ]
  },
}
