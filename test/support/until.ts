/** Waiting for what announces itself by no event. */
import { seconds, sleep, systemClock } from '../../lib/base/clock.ts'
import { scenario } from './scenario.ts'

/** Only against hangs: beside other files, a step of a second can take ten. */
export const LIMIT_MS = seconds(60)
/** The pause doubles up to this, so that a long wait leaves the processors to other files. */
const LONGEST_PAUSE_MS = 256

/**
 * Waits until the condition holds, and fails if it never does. `what` names it in that failure. While a
 * scenario is open, its time counts.
 */
export const until = async (holds: () => unknown, what = String(holds), limitMs = LIMIT_MS) => {
  const clock = scenario.isOpen() ? scenario.clock : systemClock
  const limit = clock.monotonic() + limitMs
  for (let ms = 1; !(await holds()); ms = Math.min(2 * ms, LONGEST_PAUSE_MS)) {
    if (clock.monotonic() > limit) throw new Error(`It never came to hold: ${what}`)
    await sleep(clock, ms)
  }
}
