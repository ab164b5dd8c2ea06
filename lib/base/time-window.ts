/** Hours that return each day or each week. */

import { minutes } from './clock.ts'
import { dateTime, timeOfDay } from './format.ts'
import { parseTimeOfDay } from './input/values.ts'

export type TimeWindow = {
  /** Minutes of the day; the end may be the smaller one. */
  from: number
  until: number
  /** The day on which it begins, 0 = Sunday; undefined = each day. */
  weekday?: number | undefined
}

const DAY = 24 * 60

/** A minute of the day as `22:00`. */
export const minuteText = (minute: number): string => timeOfDay(minutes(minute), 'UTC')

/** Minutes from `at` (ms) to the end of the window; 0 outside of it. */
export const minutesLeft = (
  { from, until, weekday }: TimeWindow,
  at: number,
  timeZone: string,
): number => {
  const now = parseTimeOfDay(timeOfDay(at, timeZone))!
  const today = new Date(dateTime(at, timeZone).slice(0, 10)).getUTCDay()
  const firstDay = now >= from ? today : (today + 6) % 7
  const sinceStart = (minute: number) => (minute - from + DAY) % DAY
  return (weekday ?? firstDay) === firstDay ? Math.max(0, sinceStart(until) - sinceStart(now)) : 0
}
