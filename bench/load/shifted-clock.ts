import { type Clock, systemClock } from '../../lib/base/clock.ts'

/** The system clock, with a time of day that can skip the wait for the next poll. */
export const createShiftedClock = (): Clock & { skipToNextPoll(): void } => {
  let aheadMs = 0
  return {
    ...systemClock,
    now: () => systemClock.now() + aheadMs,
    skipToNextPoll() {
      aheadMs += 5000
    },
  }
}
