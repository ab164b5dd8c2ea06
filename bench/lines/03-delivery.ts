import { compare, large } from '../fanout/fanout.ts'
import { atMost, type Line, median, ratio } from '../frame.ts'

const size = { ...large, clients: 500 }

/** Milliseconds until the last byte arrives, including the time that the server needs before. */
export const line: Line = {
  id: 3,
  name: 'delivery',
  async run({ quick, rounds }) {
    const how = { ticks: quick ? 1 : 3, churn: 'all' as const, everyMs: 150 }
    const ran = await compare(['gzip', 'socket.io'], size, how, rounds)
    const [mine, theirs] = [ran.gzip.map((r) => r.p99), ran['socket.io'].map((r) => r.p99)]
    return [
      atMost(0.6, {
        id: '3',
        what: 'delivery p99, 800 guests, 500 clients, gzip, to Socket.IO',
        value: ratio(mine, theirs),
        note: `${median(mine).toFixed(0)} ms, Socket.IO ${median(theirs).toFixed(0)} ms`,
      }),
    ]
  },
}
