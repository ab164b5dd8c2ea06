/** Waiting for what announces itself by no event. */
import { setTimeout as pause } from 'node:timers/promises'

/** Only against hangs: beside other files, a step of a second can take ten. */
export const LIMIT_MS = 60_000
const EVERY_MS = 10

/** Waits until the condition holds. If it never does, the next assertion says what is wrong. */
export const until = async (holds: () => unknown): Promise<boolean> => {
  const limit = performance.now() + LIMIT_MS
  while (!(await holds())) {
    if (performance.now() > limit) return false
    await pause(EVERY_MS)
  }
  return true
}

/** Waits until the condition holds, and fails if it never does. */
export const eventually = async (holds: () => unknown, what = String(holds)): Promise<void> => {
  if (!(await until(holds))) throw new Error(`It never came to hold: ${what}`)
}
