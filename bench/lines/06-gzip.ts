import { compare, home, large, type Size } from '../fanout/fanout.ts'
import { atMost, type Line, median, type Options, type Result, ratio } from '../frame.ts'

const gzip = async (id: string, size: Size, { quick, rounds }: Options): Promise<Result> => {
  const how = { ticks: quick ? 1 : 6, churn: 'ordinary' as const }
  const ran = await compare(['gzip', 'hub'], size, how, rounds)
  const [mine, theirs] = [ran.gzip.map((r) => r.cpu), ran.hub.map((r) => r.cpu)]
  return atMost(1.25, {
    id,
    what: `CPU with shared gzip to the same without, ${size.guests} guests, 200 clients`,
    value: ratio(mine, theirs),
    note: `${median(mine).toFixed(1)} us, plain ${median(theirs).toFixed(1)} us`,
  })
}

export const line: Line = {
  id: 6,
  name: 'shared gzip',
  run: async (options) => [await gzip('6', large, options), await gzip('6b', home, options)],
}
