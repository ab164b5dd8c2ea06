/** Reads the time of an order: "tonight", "in 5 minutes", "at 23:30", "for an hour". */
import { days, hours, minutes, seconds } from '../../../base/clock.ts'
import { timeOfDay } from '../../../base/format.ts'
import type { Language } from './languages/language.ts'

/** `for`: runs now and is undone after `ms`. `time`: `23:30`, in the configured time zone. */
export type OrderTiming = { kind: 'in' | 'for'; ms: number } | { kind: 'at'; time: string }

const TONIGHT = '02:00'
const MAX_DELAY_MS = days(7)

/** By their first letters, in all languages. */
const UNITS = [
  [/^(h|stunde)/, hours],
  [/^(d|tag|jour)/, days],
  [/^m/, minutes],
  [/^s/, seconds],
] as const

/** `phrase` has matched `later` of its language. Undefined if it names no exact time. */
export const readTiming = (
  phrase: string,
  { orders: { times } }: Language,
): OrderTiming | undefined => {
  if (phrase === times.tonight) return { kind: 'at', time: TONIGHT }
  if (phrase.startsWith(`${times.at} `)) return readTimeOfDay(phrase)
  const [, amount = '', unit = ''] =
    / (\d+|half an |an? |eine[rm] |un[ae]? ) ?([a-z]+)$/.exec(phrase) ?? []
  const count = /^\d/.test(amount) ? Number(amount) : amount.startsWith('half') ? 0.5 : 1
  const ms = UNITS.find(([letters]) => letters.test(unit))?.[1](count)
  if (!ms || ms > MAX_DELAY_MS) return undefined
  return { kind: phrase.startsWith(`${times.for} `) ? 'for' : 'in', ms }
}

const readTimeOfDay = (phrase: string): OrderTiming | undefined => {
  const [digits = '', minute = '00'] = phrase.match(/\d+/g) ?? []
  const half = /[ap]m$/.exec(phrase)?.[0]
  const given = Number(digits)
  // "at 3" can be night or afternoon; "03:00", "3 Uhr" and "3 h" cannot.
  const isClear = half
    ? given >= 1 && given <= 12
    : given > 12 || digits[0] === '0' || phrase.includes('h')
  if (!isClear || given > 23 || !/^[0-5]\d$/.test(minute)) return undefined
  const hour = half ? (given % 12) + (half === 'pm' ? 12 : 0) : given
  return { kind: 'at', time: `${String(hour).padStart(2, '0')}:${minute}` }
}

const sinceMidnight = (time: string) =>
  hours(Number(time.slice(0, 2))) + minutes(Number(time.slice(3)))

/** The next such moment, in milliseconds since 1970. */
export const dueAtOf = (timing: OrderTiming, now: number, timeZone: string): number => {
  if (timing.kind !== 'at') return now + timing.ms
  const ahead = sinceMidnight(timing.time) - sinceMidnight(timeOfDay(now, timeZone))
  const due = now - (now % minutes(1)) + (ahead > 0 ? ahead : ahead + days(1))
  // Daylight saving time may begin or end before then.
  const near = [due, due - hours(1), due + hours(1)]
  return near.find((at) => timeOfDay(at, timeZone) === timing.time) ?? due
}
