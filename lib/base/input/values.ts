/**
 * Values as people type them in files, forms and flags. Each function returns undefined for a text that
 * it cannot read without guessing; `whyUnclear` then tells if it has two meanings.
 */
import { days, hours, minutes, seconds } from '../clock.ts'

const BOOLEANS = /^(?:(true|yes|y|on|1|enabled?)|false|no|n|off|0|disabled?)$/i

export const parseBoolean = (text: string): boolean | undefined => {
  const found = BOOLEANS.exec(text.trim())
  return found ? found[1] !== undefined : undefined
}

/** A thousand in one country, and one in the next. */
const TWO_MEANINGS = /^[+-]?[1-9]\d{0,2}([.,])\d{3}$/
const PLAIN = /^[+-]?(?:\d{1,16}(?:[.,]\d{0,16})?|[.,]\d{1,16})(?:e[+-]?\d{1,2})?$/i
const GROUPED = /^([+-]?[1-9]\d{0,2}([,.'’_\s])\d{3}(?:\2\d{3}){0,3})(?:(?!\2)[.,](\d{1,16}))?$/

/** `1.5`, `1,5`, `1 000`, `1,000,000`. `isWhole`: fractions are not expected, so `1.000` is unclear too. */
export const parseNumber = (typed: string, isWhole = false): number | undefined => {
  const text = typed.trim()
  const mark = TWO_MEANINGS.exec(text)?.[1]
  if (mark === ',' || (mark && isWhole)) return undefined
  if (PLAIN.test(text)) return Number(text.replace(',', '.'))
  const [, groups, , fraction = '0'] = GROUPED.exec(text) ?? []
  return groups ? Number(`${groups.replace(/[^\d-]/g, '')}.${fraction}`) : undefined
}

/** What to write in the place of a text with two meanings; undefined for any other. */
export const whyUnclear = (typed: string): string | undefined => {
  const [, figure = '', unit] = /^\$?\s?([\d.,+-]{1,20})\s?(\D{0,12})$/.exec(typed.trim()) ?? []
  if (TWO_MEANINGS.test(figure)) {
    const [large, small] = [figure.replace(/[.,]/, ''), Number(figure.replace(',', '.'))]
    return `${figure} can mean ${large} or ${small}; write one of these`
  }
  return unit !== 'M'
    ? undefined
    : `${figure}M can mean minutes, months or MiB; write the unit in full`
}

const TIME_UNITS: [names: RegExp, ms: number][] = [
  [/^(?:s|secs?|seconds?)$/i, seconds(1)],
  // A capital M stands for months in other programs.
  [/^m$/, minutes(1)],
  [/^(?:mins?|minutes?)$/i, minutes(1)],
  [/^(?:h|hrs?|hours?)$/i, hours(1)],
  [/^(?:d|days?)$/i, days(1)],
  [/^(?:w|wks?|weeks?)$/i, days(7)],
  [/^(?:y|yrs?|years?)$/i, days(365)],
]
const PART = /([\d.,]{1,9})\s?([a-z]{1,7})\s*/giy

/** `90s`, `30min`, `1h 30m`, `1,5 hours`, `30 days`, in ms. Undefined also for less than a second. */
export const parseDuration = (typed: string): number | undefined => {
  const text = typed.trim()
  let [sum, length, before] = [0, 0, Number.POSITIVE_INFINITY]
  for (const [part, figure = '', name = ''] of text.matchAll(PART)) {
    const count = parseNumber(figure, true)
    const unit = TIME_UNITS.find(([names]) => names.test(name))?.[1]
    if (count === undefined || unit === undefined || unit >= before) return undefined
    sum += count * unit
    length += part.length
    before = unit
  }
  const isInRange = sum >= seconds(1) && sum <= days(365 * 9999)
  return length === text.length && isInRange ? Math.round(sum) : undefined
}

/** `512M`, `2 GB`, `1,5 GiB`, in bytes. All count in 1024s, as in Proxmox. */
export const parseSize = (text: string): number | undefined => {
  const [, figure = '', unit = ''] =
    /^([\d.,]{1,20})\s?([kmgt])(?:i?b|i)?$/i.exec(text.trim()) ?? []
  const count = parseNumber(figure, true)
  return count === undefined ? undefined : count * 1024 ** ' kmgt'.indexOf(unit.toLowerCase())
}

const TIME = /^(\d{1,2})(?:[:.h]([0-5]\d)(?::00)?)?\s?(?:([ap])\.?m\.?)?$/i

/** `7:00`, `07.30`, `7`, `7:30 pm`, as minute of the day. */
export const parseTimeOfDay = (text: string): number | undefined => {
  const [, digits, minute = '0', half] = TIME.exec(text.trim()) ?? []
  const hour = Number(digits)
  if (!half) return hour < 24 ? hour * 60 + Number(minute) : undefined
  if (!(hour >= 1 && hour <= 12)) return undefined
  return ((hour % 12) + (half.toLowerCase() === 'p' ? 12 : 0)) * 60 + Number(minute)
}

/** `22:30-06:30`, `10pm to 6am`, as minutes of the day. */
export const parseTimeRange = (text: string): { from: number; to: number } | undefined => {
  const [from, to, ...more] = text.split(/[-–—]|to/i).map(parseTimeOfDay)
  return from === undefined || to === undefined || more.length > 0 ? undefined : { from, to }
}

const inTime = (unit: number) => (text: string) => (parseDuration(text) ?? Number.NaN) / unit
const inSize = (unit: number) => (text: string) => (parseSize(text) ?? Number.NaN) / unit
const without = (sign: RegExp) => (text: string, isWhole: boolean) =>
  parseNumber(text.replace(sign, ''), isWhole)

const UNITS = {
  seconds: inTime(seconds(1)),
  minutes: inTime(minutes(1)),
  hours: inTime(hours(1)),
  days: inTime(days(1)),
  MiB: inSize(2 ** 20),
  GiB: inSize(2 ** 30),
  percent: without(/%$/),
  dollars: without(/^(?:US)?\$|^USD|(?:\$|USD)$/i),
  hourOfDay: (text: string) => (parseTimeOfDay(text) ?? Number.NaN) / 60,
}
export type AmountUnit = keyof typeof UNITS
export type Amount = { unit?: AmountUnit | undefined; isWhole?: boolean }

/** A number in `unit`, which is typed bare or with any unit of that kind: `2G` is 2048 MiB. */
export const parseAmount = (
  text: string,
  { unit, isWhole = false }: Amount = {},
): number | undefined => {
  const amount = parseNumber(text, isWhole) ?? (unit && UNITS[unit](text.trim(), isWhole))
  return Number.isNaN(amount) ? undefined : amount
}

/** Adds `http://` to `host:port/path`. Only for servers at home: a public one needs https. */
export const withScheme = (text: string): string =>
  /^(?:[\w-]+(?:\.[\w-]+)+|\[[\da-f:]+\]|[\w-]+(?=:\d))(?::\d+)?(?:\/|$)/i.test(text)
    ? `http://${text}`
    : text

/** The address in `j@example.org` or `Jarvis <j@example.org>`. */
export const parseMailAddress = (typed: string): string | undefined => {
  const text = typed.trim()
  const address = /^[^<>\r\n]*<([^<>]*)>$/.exec(text)?.[1] ?? text
  return /^[^\s@<>"]+@[^\s@<>"]+$/.test(address) ? address : undefined
}
