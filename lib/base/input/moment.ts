/** Reads a moment of the past as people type it into a filter. */
import { days, minutes } from '../clock.ts'
import { dateTime } from '../format.ts'
import { parseDuration, parseTimeOfDay } from './values.ts'

export type Present = { now: number; timeZone: string }

export const A_MOMENT = 'a time such as 19:00, yesterday, 3 days ago or 2026-11-20 14:00'

/** Returns what the clocks of the zone show, as if that were UTC. */
const toLocal = (at: number, timeZone: string): number =>
  Date.parse(`${dateTime(at, timeZone).replace(' ', 'T')}Z`)

/** The second step takes the offset from the other side of a change to summer time. */
const fromLocal = (local: number, timeZone: string): number => {
  const near = local - (toLocal(local, timeZone) - local)
  return near - (toLocal(near, timeZone) - local)
}

const parseDay = (word: string, today: number): number | undefined => {
  if (word === 'today') return today
  if (word === 'yesterday') return today - days(1)
  const iso = word.replace(
    /^(\d\d?)\.(\d\d?)\.(\d{4})$/,
    (_, day, month, year) => `${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}`,
  )
  const at = /^\d{4}-\d\d-\d\d$/.test(iso) ? Date.parse(iso) : Number.NaN
  return dateTime(at || 0, 'UTC').startsWith(iso) && Number.isFinite(at) ? at : undefined
}

/** Without a zone of its own, a time is one of `timeZone`. A time of day alone is the last one that has passed. */
export const parseMoment = (typed: string, { now, timeZone }: Present): number | undefined => {
  const text = typed.trim().toLowerCase()
  const exact = /^\d{4}-\d\d-\d\d[t ]\d\d:\d\d[\d:.]*(z|[+-][\d:]{4,5})?$/.exec(text)
  if (exact) {
    const at = Date.parse(`${text}${exact[1] ? '' : 'z'}`.toUpperCase().replace(' ', 'T'))
    if (Number.isNaN(at)) return undefined
    return exact[1] ? at : fromLocal(at, timeZone)
  }
  // A bare number may be an hour, a count of days or seconds since 1970.
  if (/^[\d.]+$/.test(text) && parseDay(text, 0) === undefined) return undefined
  const local = toLocal(now, timeZone)
  const today = local - (local % days(1))
  const [word = '', ...rest] = text.split(/[\s,]+/)
  const day = parseDay(word, today)
  const time = day === undefined ? text : rest.join(' ') || '0'
  const minute = parseTimeOfDay(time)
  if (minute === undefined) {
    const ago = parseDuration(text.replace(/ ago$/, ''))
    return ago === undefined ? undefined : now - ago
  }
  const at = (day ?? today) + minutes(minute)
  return fromLocal(day === undefined && at > local ? at - days(1) : at, timeZone)
}
