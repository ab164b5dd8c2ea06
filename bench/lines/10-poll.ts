import { atMost, helper, type Line, median } from '../frame.ts'
import { withInstallation } from '../load/installation.ts'
import { createShiftedClock } from '../load/shifted-clock.ts'

/** CPU milliseconds. The first half of the polls warms up. */
const measure = (nodes: number, guests: number, polls: number) => {
  const clock = createShiftedClock()
  return withInstallation({ nodes, guests, clock }, async ({ env, onStop }) => {
    const server = helper('inside/poll.ts', [JSON.stringify(env)])
    onStop(server.end)
    const costs: number[] = []
    for (let tries = 0; costs.length < polls; tries++) {
      if (tries > polls + 3) throw new Error('The simulated cluster answers too slowly.')
      clock.skipToNextPoll()
      const cost = await server.ask<number | null>('poll')
      if (cost !== null) costs.push(cost)
    }
    return {
      guests,
      poll: median(costs.slice(polls / 2)),
      parse: await server.ask<number>('parse'),
    }
  })
}

const claim = (id: string, { guests, poll, parse }: Awaited<ReturnType<typeof measure>>) => ({
  id,
  what: `whole poll (TLS, snapshot, incidents, runbooks, HUD) to JSON.parse, ${guests} guests`,
  value: poll / parse,
  note: `${poll.toFixed(1)} ms, parse ${parse.toFixed(2)} ms`,
})

export const line: Line = {
  id: 10,
  name: 'poll cycle',
  async run({ quick }) {
    const polls = quick ? 2 : 10
    const [small, large] = [await measure(16, 800, polls), await measure(32, 5000, polls)]
    return [
      atMost(1.5, claim('10', small)),
      atMost(1.7, claim('10b', large)),
      atMost(1, {
        id: '10c',
        what: 'cost of a poll per guest, 5,000 guests to 800',
        value: large.poll / large.guests / (small.poll / small.guests),
      }),
    ]
  },
}
