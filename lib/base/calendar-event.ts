/**
 * Schedules of Proxmox, such as `mon..fri 02:00` or `monthly`. The grammar is that of its crate
 * proxmox-time, which differs from systemd: a lone number is a minute.
 */
import { Cron } from 'croner'
import { days } from './clock.ts'
import { dateTime } from './format.ts'

/** The first run after `after` (ms) on a node in that time zone; undefined if there is none. */
export type CalendarEvent = (after: number, timeZone: string) => number | undefined

const KEYWORDS = new Map([
  ['minutely', '*:*'],
  ['hourly', '*:0'],
  ['daily', '0:0'],
  ['weekly', 'mon'],
  ['monthly', '*-1'],
  ['quarterly', '1/3-1'],
  ['semiannually', '1/6-1'],
  ['semi-annually', '1/6-1'],
  ['yearly', '1-1'],
  ['annually', '1-1'],
])
const WEEKDAYS = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday']

const LIST = '[\\d*.,/]+'
const EVENT = new RegExp(
  `^(?<weekdays>[a-z][a-z.,]*)?\\s*` +
    `(?:(?:(?<year>${LIST})-)?(?<month>${LIST})-(?<day>${LIST})(?:\\s+|$))?` +
    `(?:(?:(?<hour>${LIST}):)?(?<minute>${LIST})(?::(?<second>${LIST}))?)?$`,
  'i',
)
/** Far more than any real schedule needs; it bounds the backtracking of `EVENT`. */
const MOST_CHARACTERS = 300

/** Undefined if the text is not a schedule. */
export const parseCalendarEvent = (text: string): CalendarEvent | undefined => {
  const isUtc = text.trim().endsWith('UTC')
  const words = text.replace(/UTC\s*$/, '').trim()
  if (words === '' || words.length > MOST_CHARACTERS) return undefined
  const fields = EVENT.exec(KEYWORDS.get(words) ?? words)?.groups
  if (!fields) return undefined
  const lists = [
    numbersOf(fields.second ?? '0', 0, 59),
    numbersOf(fields.minute ?? '0', 0, 59),
    numbersOf(fields.hour ?? (fields.minute ? '*' : '0'), 0, 23),
    numbersOf(fields.day ?? '*', 1, 31),
    numbersOf(fields.month ?? '*', 1, 12),
    weekdaysOf(fields.weekdays ?? 'sun..sat'),
    numbersOf(fields.year ?? '*', 0, 2199)?.filter((year) => year >= 1970),
  ]
  if (lists.includes(undefined)) return undefined
  if (lists.some((list) => list?.length === 0)) return () => undefined
  const cron = new Cron(lists.join(' '), { utcOffset: 0, domAndDow: true })
  return (after, timeZone) => nextRun(cron, after, isUtc ? 'UTC' : timeZone)
}

/** Expands `1,5..9/2`, `3/4` or a star, which may have a step too. */
const numbersOf = (list: string, least: number, most: number): number[] | undefined => {
  const numbers = new Set<number>()
  const items = list === '*' ? `${least}/1` : list.replace(/^\*(?=\/\d+$)/, String(least))
  for (const item of items.split(',')) {
    const [, first, last, every] = /^(\d+)(?:\.\.(\d+))?(?:\/(\d+))?$/.exec(item) ?? []
    const [from, step] = [Number(first), Number(every ?? 1)]
    const to = Number(last ?? (every ? most : first))
    if (!first || from > to || to > most || step > most) return undefined
    for (let n = from; n <= to; n += step || Number.POSITIVE_INFINITY)
      if (n >= least) numbers.add(n)
  }
  return [...numbers]
}

/** Sunday is 0. A range may wrap around, as `fri..mon` does. */
const weekdaysOf = (list: string): number[] | undefined => {
  const numbers: number[] = []
  for (const item of list.toLowerCase().split(',')) {
    const ends = item
      .split('..')
      .map((name) => WEEKDAYS.findIndex((day) => name === day || name === day.slice(0, 3)))
    if (ends.length > 2 || ends.includes(-1)) return undefined
    const [from = 0, to = from] = ends
    for (let n = 0; n <= (to - from + 7) % 7; n += 1) numbers.push((from + n) % 7)
  }
  return numbers
}

/** What a clock in the zone shows at that moment, read as if it were UTC. */
const wallTime = (at: number, timeZone: string): number =>
  Date.parse(`${dateTime(at, timeZone).replace(' ', 'T')}Z`)

/** Proxmox skips a time that summer time leaves out, while croner would move it by an hour. */
const nextRun = (cron: Cron, after: number, timeZone: string): number | undefined => {
  let match = cron.nextRun(new Date(wallTime(after, timeZone)))
  while (match) {
    const wall = match.getTime()
    const offsets = [wall - days(1), wall + days(1)].map((at) => wallTime(at, timeZone) - at)
    const moments = offsets.map((offset) => wall - offset)
    const found = moments.find((at) => at > after && wallTime(at, timeZone) === wall)
    if (found !== undefined) return found
    match = cron.nextRun(match)
  }
  return undefined
}
