/** When an approved schedule may begin work, and whether Jarvis has missed that. Pure; times in ms. */
import { Cron } from 'croner'
import { days, seconds } from '../../base/clock.ts'
import { dayName, timeOfDay } from '../../base/format.ts'

export const WEEKDAYS = [
  'sunday',
  'monday',
  'tuesday',
  'wednesday',
  'thursday',
  'friday',
  'saturday',
] as const

export type Times = {
  day: (typeof WEEKDAYS)[number] | 'daily'
  /** In the time zone of Jarvis. */
  hour: number
  /** The window ends when the clock shows `hour + hours`, also on a night when the clocks change. */
  hours: number
}

/** Work begins from `from` on, and before `until`. */
export type ScheduleWindow = { from: number; until: number }

type Around = { last: ScheduleWindow; next: ScheduleWindow }

/** Its only hour is the one that summer time skips. */
const isEmpty = ({ from, until }: ScheduleWindow): boolean => from >= until

/** Croner takes milliseconds for a date in a time zone, and a schedule is asked every minute. */
const known = new Map<string, Around & { validUntil: number }>()

/** The window that has begun last, and the next one in which work can begin. */
export const windowsAround = (times: Times, timeZone: string, now: number): Around => {
  const key = [times.day, times.hour, times.hours, timeZone].join()
  const around = known.get(key)
  if (around && around.last.from <= now && now < around.validUntil) return around
  const weekday = times.day === 'daily' ? '*' : WEEKDAYS.indexOf(times.day)
  const begins = new Cron(`0 ${times.hour} * * ${weekday}`, { timezone: timeZone })
  const ends = new Cron(`0 ${(times.hour + times.hours) % 24} * * *`, { timezone: timeZone })
  const after = (at: number): ScheduleWindow => {
    const from = begins.nextRun(new Date(at))!.getTime()
    return { from, until: ends.nextRun(new Date(from - seconds(1)))!.getTime() }
  }
  let last = after(now - days(times.day === 'daily' ? 2 : 8))
  let next = after(last.from)
  while (next.from <= now) {
    last = next
    next = after(last.from)
  }
  known.set(key, { last, next: isEmpty(next) ? after(next.from) : next, validUntil: next.from })
  return known.get(key)!
}

/** The last window, if no run has begun in it or later. Its time before the approval does not count. */
export const windowWithoutRun = (
  schedule: Times & { approvedAt: number },
  lastRun: Pick<ScheduleWindow, 'from'> | undefined,
  timeZone: string,
  now: number,
): (ScheduleWindow & { isMissed: boolean }) | undefined => {
  const { last } = windowsAround(schedule, timeZone, now)
  const from = Math.max(last.from, schedule.approvedAt)
  // A run far in the future was made by a wrong clock.
  const hasRun = lastRun && lastRun.from >= from && lastRun.from < now + days(1)
  if (hasRun || schedule.approvedAt >= last.until || from > now) return undefined
  return { from, until: last.until, isMissed: now >= last.until }
}

export const dayAndTime = (at: number, timeZone: string): string =>
  `${dayName(at, timeZone)} at ${timeOfDay(at, timeZone)}`

/** A missed window is reported, and never made up for at another hour. */
export const describeMissed = (
  times: Times,
  missed: ScheduleWindow,
  timeZone: string,
  now: number,
): string => {
  const { next } = windowsAround(times, timeZone, now)
  const why = isEmpty(missed)
    ? `The change to summer time skipped the window of ${dayName(missed.from, timeZone)}`
    : `Jarvis was not running during the window of ${dayAndTime(missed.from, timeZone)}`
  return `${why}, so all guests are left for the next run, on ${dayAndTime(next.from, timeZone)}.`
}
