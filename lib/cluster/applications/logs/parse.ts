/** Reads the output of script.ts. Its lines are not masked yet. Pure. */
import { LINE_BYTES } from './script.ts'
import type { Gap } from './types.ts'

/** `at` is in ms since 1970, with a fraction. `priority` is that of syslog, from 0 to 7. */
export type RawLine = { at: number; priority: number | undefined; text: string }

/** `isUnread`: Docker has sent no log of this container, or the machine has no journal for this unit. */
export type PartReading = { lines: RawLine[]; gap: Gap | undefined; isUnread: boolean }

/** The parts are in the order of the call. `until` is in seconds since 1970. */
export type LogReading = { until: number; parts: PartReading[] }

const JOURNAL_ROW = /^journal (\d{16}) ([0-7]) (.*)$/s
const DOCKER_ROW = /^docker (\d{4}-\d\d-\d\dT[\d:]{8})(\.\d+)?(Z|[+-][\d:]{5}) ?(.*)$/s
const JSON_TEXT = /^"((?:[^"\\\u0000-\u001f]|\\u[\da-f]{4}|\\["\\/bfnrt])*)("?)/i
/** journalctl prints a message with colours or broken characters as a list of bytes. */
const JSON_BYTES = /^\[([\d, ]*)(\]?)/

/** The mask would not recognise half a secret, so a line that was cut loses its last word. */
const markCut = (text: string): string =>
  `${text.slice(0, Math.max(text.lastIndexOf(' ') + 1, text.length - 400))}…`

const decodeMessage = (json: string): string => {
  const isText = json.startsWith('"')
  const [, value = '', closer] = (isText ? JSON_TEXT : JSON_BYTES).exec(json) ?? []
  if (value === '') return ''
  const text: string = isText
    ? JSON.parse(`"${value}"`)
    : Buffer.from(value.split(',').map(Number)).toString()
  return closer ? text : markCut(text)
}

const parseRow = (row: string): RawLine | undefined => {
  const [, micros, priority, json = ''] = JOURNAL_ROW.exec(row) ?? []
  if (micros)
    return { at: Number(micros) / 1000, priority: Number(priority), text: decodeMessage(json) }
  const [, time, fraction = '0', zone, text = ''] = DOCKER_ROW.exec(row) ?? []
  const at = Date.parse(`${time}${zone}`) + Number(fraction) * 1000
  if (Number.isNaN(at)) return undefined
  const isCut = Buffer.byteLength(row) >= LINE_BYTES
  return { at, priority: undefined, text: isCut ? markCut(text) : text }
}

const parsePart = (text: string): PartReading => {
  const rows = text.split('\n')
  const [, rest = '0', extent] = /\nrest (\d{1,9}) (all|more)(?:\n|$)/.exec(text) ?? []
  const gap = { lines: Number(rest), isAtLeast: extent === 'more' }
  return {
    lines: rows.flatMap((row) => parseRow(row) ?? []).reverse(),
    gap: gap.lines > 0 || gap.isAtLeast ? gap : undefined,
    isUnread: rows.includes('unread'),
  }
}

/** Returns undefined if the output is not complete. */
export const parseReading = (output: string): LogReading | undefined => {
  const [head = '', ...parts] = output.split(/\npart(?=\n)/)
  const until = /^until (\d{1,11})(?:\n|$)/.exec(head)?.[1]
  if (!until || !output.endsWith('\nend\n')) return undefined
  return { until: Number(until), parts: parts.map(parsePart) }
}
