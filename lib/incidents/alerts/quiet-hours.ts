/** Hours in which only critical messages are sent. Others wait until they are over. */
import { minutes } from '../../base/clock.ts'
import { minutesLeft, type TimeWindow } from '../../base/time-window.ts'

/** Undefined = never quiet. */
export type QuietHours = TimeWindow | undefined

/** In minutes. */
const STEP = 30

/** The first moment at or after `at` (ms) that is not quiet. */
export const afterQuietHours = (at: number, quiet: QuietHours, timeZone: string): number => {
  if (!quiet) return at
  // In steps, because a night in which the clocks change is longer or shorter than its times say.
  const left = minutesLeft(quiet, at, timeZone)
  return left === 0 ? at : afterQuietHours(at + minutes(Math.min(left, STEP)), quiet, timeZone)
}
