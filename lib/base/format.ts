/**
 * Formats numbers for people: decimal point, one decimal below 100, a thin space before the unit,
 * binary units. Unknown values are a dash, never zero.
 */
export const DASH = '–'
const THIN = '\u2009'

export type Figure = { figure: string; unit: string }

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']

/** Bytes as number and unit, so that a view can dim the unit. */
export const bytesParts = (n: number | null | undefined): Figure => {
  if (n === null || n === undefined || !Number.isFinite(n)) return { figure: DASH, unit: '' }
  let value = Math.abs(n)
  let step = 0
  // At most three digits: 1000 KiB is shown as 1 MiB.
  while (Math.round(value) >= 1000 && step < units.length - 1) {
    value /= 1024
    step += 1
  }
  return { figure: (n < 0 ? '-' : '') + rounded(value, step), unit: units[step]! }
}

/** Bytes in a given unit: 214 MB in `GiB` is `0.2`. */
export const bytesIn = (n: number, unit: string): Figure => {
  const step = Math.max(0, units.indexOf(unit))
  return { figure: rounded(Math.max(0, n) / 1024 ** step, step), unit: '' }
}

const rounded = (value: number, step: number) =>
  value >= 100 || step === 0 ? String(Math.round(value)) : String(Math.round(value * 10) / 10)

/** `14.9 GiB`. */
export const bytes = (n: number | null | undefined): string => joined(bytesParts(n))

/** Bytes per second: `4.1 MiB/s`. */
export const rate = (n: number | null | undefined): string => {
  const { figure, unit } = bytesParts(n)
  return unit ? `${figure}${THIN}${unit}/s` : figure
}

const joined = ({ figure, unit }: Figure) => (unit ? `${figure}${THIN}${unit}` : figure)

/** A fraction from 0 to 1 as whole percent: `67 %`. */
export const percent = (fraction: number | null | undefined): string =>
  fraction === null || fraction === undefined || !Number.isFinite(fraction)
    ? DASH
    : `${Math.round(fraction * 100)}${THIN}%`

/** Seconds in their largest suitable unit: `2 s`, `13 min`, `5 h`, `42 d`. */
export const duration = (seconds: number | null | undefined): string => {
  if (seconds === null || seconds === undefined || !Number.isFinite(seconds)) return DASH
  const s = Math.max(0, Math.round(seconds))
  if (s < 60) return `${s}${THIN}s`
  if (s < 3600) return `${Math.floor(s / 60)}${THIN}min`
  if (s < 172_800) return `${Math.floor(s / 3600)}${THIN}h`
  return `${Math.floor(s / 86_400)}${THIN}d`
}

/** Time since `at` (ms). */
export const age = (at: number | null | undefined, now: number): string =>
  at === null || at === undefined ? DASH : duration((now - at) / 1000)

/** Whether this machine knows a time zone of that name. */
export const isTimeZone = (name: string): boolean => {
  try {
    return Boolean(timeOfDay(0, name))
  } catch {
    return false
  }
}

/** `14:32` in the given time zone. */
export const timeOfDay = (at: number, timeZone: string): string =>
  dated(at, timeZone, { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' })

/** `2026-11-20 14:32:05` in the given time zone. */
export const dateTime = (at: number, timeZone: string): string =>
  dated(at, timeZone, {
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
    hourCycle: 'h23',
  }).replace(',', '')

/** `Friday 20 November` in the given time zone. */
export const dayName = (at: number, timeZone: string): string =>
  new Date(at)
    .toLocaleDateString('en-GB', { weekday: 'long', day: 'numeric', month: 'long', timeZone })
    .replace(',', '')

const formatters = new Map<string, Intl.DateTimeFormat>()
const dated = (at: number, timeZone: string, options: Intl.DateTimeFormatOptions) => {
  const key = timeZone + JSON.stringify(options)
  let formatter = formatters.get(key)
  if (!formatter) {
    formatter = new Intl.DateTimeFormat('sv-SE', { ...options, timeZone })
    formatters.set(key, formatter)
  }
  return formatter.format(at)
}

/** `1 guest`, `5 guests`. */
export const count = (n: number, one: string, many = `${one}s`): string =>
  `${n} ${n === 1 ? one : many}`

/** Dollars as number and unit, with at least two decimals and two significant digits. */
export const dollarsParts = (usd: number | null | undefined): Figure => {
  if (usd === null || usd === undefined || !Number.isFinite(usd)) return { figure: DASH, unit: '' }
  const figure =
    Math.abs(usd) >= 1 ? usd.toFixed(2) : Number(usd.toPrecision(2)).toFixed(places(usd))
  return { figure, unit: 'USD' }
}

/** `1.00 USD`, `0.0042 USD`. */
export const dollars = (usd: number | null | undefined): string => joined(dollarsParts(usd))

/** At most six decimals. */
const places = (usd: number): number =>
  usd === 0 ? 2 : Math.min(6, Math.max(2, 1 - Math.floor(Math.log10(Math.abs(usd)))))

/** What a way back loses, rounded up: `5 min`, `10 h 19 min`, `31 h`, `4 days 2 h`. */
export const lostTime = (ms: number): string => {
  const minutes = Math.max(1, Math.ceil(ms / 60_000))
  if (minutes < 60) return `${minutes} min`
  if (minutes < 24 * 60 && minutes % 60 > 0)
    return `${Math.floor(minutes / 60)} h ${minutes % 60} min`
  const hours = Math.ceil(minutes / 60)
  if (hours <= 72) return `${hours} h`
  return `${Math.floor(hours / 24)} days${hours % 24 > 0 ? ` ${hours % 24} h` : ''}`
}

/** `a, b, c and 4 more` */
export const someOf = (names: readonly string[], most = 3): string => {
  const more = names.length > most ? [`${names.length - most} more`] : []
  return [...names.slice(0, most), ...more].join(', ').replace(/, (?=[^,]*$)/, ' and ')
}

/** `21 GiB (88 % → 71 %)` */
export const freeing = (size: number, { used, total }: { used: number; total: number }): string =>
  `${bytes(size)} (${percent(used / total)} → ${percent(Math.max(0, used - size) / total)})`

export const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

export const withStop = (text: string): string => (/[.!?…]$/.test(text) ? text : `${text}.`)

export const namePartOfDay = (at: number, timeZone: string): string => {
  const time = timeOfDay(at, timeZone)
  if (time < '04:00' || time >= '18:00') return 'evening'
  return time < '12:00' ? 'morning' : 'afternoon'
}

/** `Home, pve and agent` */
export const list = (names: readonly string[]): string =>
  names.length < 2 ? (names[0] ?? '') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
