/**
 * The clock of a Jarvis that a browser looks at. It starts at noon and ticks along with real time, so
 * that pages get their answers. It counts ticks, not time: on a busy machine it falls behind, where the
 * real one would jump past a time limit.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createScenarioClock } from '../../cli/drills/clock.ts'
import { NOON } from './clock.ts'

const TICK_MS = 25
/** Turns of the event loop before time moves on. A request to the simulated cluster takes about two. */
const TURNS = 20

const settle = async () => {
  for (let turn = 0; turn < TURNS; turn++) await nextTurn()
}

export type SteeredClock = ReturnType<typeof steeredClock>

export const steeredClock = () => {
  const time = createScenarioClock(NOON)
  let holders = 0
  const ticker = setInterval(() => {
    if (holders === 0) time.advance(TICK_MS)
  }, TICK_MS).unref()

  /** During `work`, time passes only by `pass`. */
  const hold = async <T>(work: () => Promise<T>): Promise<T> => {
    holders += 1
    try {
      return await work()
    } finally {
      holders -= 1
    }
  }

  /** Lets `ms` pass without waiting. Each timer runs at its own moment. */
  const pass = (ms: number) =>
    hold(async () => {
      const end = time.monotonic() + ms
      await settle()
      while (time.monotonic() < end) {
        time.advance(Math.min(time.untilNext(), end - time.monotonic()))
        await settle()
      }
    })

  const { now, monotonic, after } = time
  return { now, monotonic, after, hold, pass, stop: () => clearInterval(ticker) }
}
