import { compare, home, large, type Size } from '../fanout/fanout.ts'
import { atMost, type Line, median, type Options, type Result, ratio } from '../frame.ts'

const bytes = async (
  id: string,
  size: Size,
  target: number,
  { quick }: Options,
): Promise<Result> => {
  const few = { ...size, clients: 2 }
  const how = { ticks: quick ? 4 : 12, churn: 'ordinary' as const, everyMs: 20 }
  // The simulated changes are the same in each run, so one round is enough.
  const ran = await compare(['gzip', 'socket.io'], few, how, 1)
  const [mine, theirs] = [ran.gzip.map((r) => r.bytes), ran['socket.io'].map((r) => r.bytes)]
  return atMost(target, {
    id,
    what: `bytes per update and client, ${size.guests} guests, ordinary churn, gzip, to all as plain JSON`,
    value: ratio(mine, theirs),
    note: `${median(mine).toFixed(0)} B, JSON ${median(theirs).toFixed(0)} B`,
  })
}

export const line: Line = {
  id: 4,
  name: 'bytes of changed rows',
  run: async (options) => [
    await bytes('4', large, 0.05, options),
    await bytes('4b', home, 0.08, options),
  ],
}
