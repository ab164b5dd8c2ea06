import { corpus, labelled } from '../../test/lib/safety/corpus.ts'
import { atMost, helper, type Line, median, quantile } from '../frame.ts'

/** Compares a decision with the cheapest command that it could allow. */
export const line: Line = {
  id: 24,
  name: 'shell policy',
  async run({ quick, rounds }) {
    const lines = [
      ...['benign', 'evasive', 'black'].flatMap(corpus),
      ...labelled('changes').map((c) => c.line),
    ]
    const child = helper('inside/policy.ts')
    try {
      const times = quick ? 3 : 10
      // A server decides only its first commands with code that is not compiled yet.
      await child.ask<number[]>('decide', { times, lines })
      const figures: { p50: number; p99: number; bare: number }[] = []
      for (let round = 0; round < rounds; round++) {
        const took = await child.ask<number[]>('decide', { times, lines })
        const bare = median(await child.ask<number[]>('spawn'))
        figures.push({ bare, p50: quantile(took, 0.5), p99: quantile(took, 0.99) })
      }
      const p50 = median(figures.map((f) => f.p50))
      const p99 = median(figures.map((f) => f.p99))
      return [
        atMost(0.2, {
          id: '24',
          what: 'shell policy, time of a decision over the corpus, p99, to running `true`',
          value: median(figures.map((f) => f.p99 / f.bare)),
          note: `p50 ${p50.toFixed(1)} µs, p99 ${p99.toFixed(1)} µs`,
        }),
      ]
    } finally {
      await child.end()
    }
  },
}
