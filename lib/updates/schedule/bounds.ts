/** When a schedule runs, what it covers, and its bounds in words. Pure. */
import { Cron } from 'croner'
import { days, hours } from '../../base/clock.ts'
import { count, dayName, timeOfDay } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import type { UpdateKind } from '../looks.ts'
import { type Bounds, WEEKDAYS, type Window } from './store.ts'

type Times = Pick<Bounds, 'day' | 'hour' | 'hours'>

/** Croner takes milliseconds for a date in a time zone, and a schedule is asked every minute. */
const known = new Map<string, { last: Window; next: Window }>()

/** The window that has begun last, and the one after it. */
export const windowsAround = (times: Times, timeZone: string, now: number) => {
  const weekday = times.day === 'daily' ? '*' : WEEKDAYS.indexOf(times.day)
  const pattern = `0 ${times.hour} * * ${weekday}`
  const key = [pattern, times.hours, timeZone].join()
  const around = known.get(key)
  if (around && around.last.from <= now && now < around.next.from) return around
  const cron = new Cron(pattern, { timezone: timeZone })
  const after = (at: number): Window => {
    const from = cron.nextRun(new Date(at))!.getTime()
    return { from, until: from + hours(times.hours) }
  }
  let last = after(now - days(8))
  while (after(last.from).from <= now) last = after(last.from)
  known.set(key, { last, next: after(last.from) })
  return known.get(key)!
}

export const kindsOf = ({ packages, images }: Bounds): UpdateKind[] => [
  ...(packages === 'none' ? [] : (['packages'] as const)),
  ...(images ? (['images'] as const) : []),
]

/** Proxmox compares tags without regard to case, unless it is told otherwise. */
export const covers = ({ tag }: Bounds, { tags, template }: GuestState): boolean =>
  !template && (tag === undefined || tags.some((one) => one.toLowerCase() === tag.toLowerCase()))

export const dayAndTime = (at: number, timeZone: string): string =>
  `${dayName(at, timeZone)} at ${timeOfDay(at, timeZone)}`

const PACKAGES = { all: ['all package updates'], security: ['security updates'], none: [] }

const clockTime = (hour: number): string => `${String(hour % 24).padStart(2, '0')}:00`

export const describeBounds = (bounds: Bounds | undefined): string => {
  if (!bounds) return 'No guests are updated on a schedule.'
  const { day, hour, tag, waitDays } = bounds
  const when = day === 'daily' ? 'day' : `${day[0]!.toUpperCase()}${day.slice(1)}`
  const what = [...PACKAGES[bounds.packages], ...(bounds.images ? ['newer Docker images'] : [])]
  const who = tag === undefined ? 'all guests' : `the guests with the tag ${harmless(tag)}`
  return [
    `Every ${when} between ${clockTime(hour)} and ${clockTime(hour + bounds.hours)}, ${who} get ${what.join(' and ')}.`,
    ...(waitDays > 0 ? [`A version must have waited ${count(waitDays, 'day')}.`] : []),
    bounds.reboot
      ? 'A guest is rebooted if its update needs that.'
      : 'No guest is rebooted for its update.',
  ].join(' ')
}
