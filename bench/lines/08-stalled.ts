import { large, withServer } from '../fanout/fanout.ts'
import { alternate, atMost, type Line, median, ratio } from '../frame.ts'

const CLIENTS = 20
const how = { churn: 'all' as const, everyMs: 5 }

/** Updates to 20 readers, with or without one more that reads nothing and takes no gzip. */
const run = (updates: number, isStalled: boolean) => () =>
  withServer('gzip', { ...large, clients: CLIENTS }, async (bench, clients) => {
    await clients.ask('open', { port: bench.port, kind: 'hub', gzip: true, n: CLIENTS })
    await bench.tell({ ...how, ticks: updates / 2 })
    const before = await bench.server.ask<number>('rss')
    if (isStalled) await clients.ask('stall', { port: bench.port })
    const { p99 } = await bench.tell({ ...how, ticks: updates })
    return { mb: ((await bench.server.ask<number>('rss')) - before) / 2 ** 20, p99 }
  })

export const line: Line = {
  id: 8,
  name: 'stalled reader',
  async run({ quick, rounds }) {
    // Enough that a server which kept them all for the stalled reader would miss the target.
    const updates = quick ? 4 : 120
    const ran = await alternate({ with: run(updates, true), without: run(updates, false) }, rounds)
    const [with99, without99] = [ran.with.map((r) => r.p99), ran.without.map((r) => r.p99)]
    return [
      atMost(8, {
        id: '8',
        what: `RSS growth with one stalled reader, ${updates} updates of 800 guests`,
        value: median(ran.with.map((r) => r.mb)),
        unit: 'MB',
        note: `without it ${median(ran.without.map((r) => r.mb)).toFixed(1)} MB`,
      }),
      atMost(1.2, {
        id: '8b',
        what: "the others' delivery p99, to the same without it",
        value: ratio(with99, without99),
        note: `${median(with99).toFixed(1)} ms, without ${median(without99).toFixed(1)} ms`,
      }),
    ]
  },
}
