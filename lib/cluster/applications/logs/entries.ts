/** Turns the raw lines of one part into masked entries, across its readings. */
import { maskLines } from '../../../base/mask/file.ts'
import { disarmed } from '../../../base/sanitize.ts'
import type { PartReading, RawLine } from './parse.ts'
import type { AppLogEntry, AppLogLevel, Gap } from './types.ts'

const SHOWN_LENGTH = 1000
/** The mask sees this much of the earlier readings again. A private key of 8192 bits has 6,400 characters. */
const CONTEXT_LENGTH = 8000

/** Most programs print everything at one priority, and name the level near the start of the line. */
const NAMED_LEVEL =
  /(?<![\w./-])(?:(emerg|crit(?:ical)?|fatal|panic|severe|err(?:or)?|ftl)|(warn(?:ing)?|wrn)|info|inf|notice|debug|dbg|trace)(?![\w/=-])/i
const FAILURE = /^Traceback |\b\w*(?:Error|Exception):|\b[Ff]ailed (?:to|with)\b/
const HEAD_LENGTH = 120

const judgeLevel = (
  text: string,
  priority: number | undefined,
  before: AppLogLevel,
): AppLogLevel => {
  // The frames of a stack trace belong to the line above them.
  if (/^\s/.test(text) && before !== 'info') return before
  if (priority !== undefined && priority <= 3) return 'error'
  const [named, error, warning] = NAMED_LEVEL.exec(text.slice(0, HEAD_LENGTH)) ?? []
  if (error || (!named && FAILURE.test(text))) return 'error'
  return warning || priority === 4 ? 'warning' : 'info'
}

/** A slice would keep the text of its whole reading in memory. */
const detach = (text: string): string => Buffer.from(text).toString()

const shorten = (text: string): string =>
  detach(text.length > SHOWN_LENGTH ? `${text.slice(0, SHOWN_LENGTH)}…` : text)

/** Colours go before the mask looks, because they may stand between a name and its password. */
const splitLines = (line: RawLine): RawLine[] =>
  disarmed(line.text)
    .split('\n')
    .filter((text) => text.trim() !== '')
    .map((text) => ({ ...line, text }))

/** A reading may begin in the middle of a key, which the mask knows by its first line. */
const findLostHeader = (text: string): string[] => {
  const [, edge, kind] = /-----(BEGIN|END) ([A-Z ]{0,40}PRIVATE KEY)-----/.exec(text) ?? []
  return edge === 'END' ? [`-----BEGIN ${kind}-----`] : []
}

export const describeGap = (at: number, part: string | undefined, gap: Gap): AppLogEntry => {
  const number = `${gap.isAtLeast ? 'At least ' : ''}${gap.lines.toLocaleString('en')}`
  const counted = gap.lines === 1 ? `${number} line was` : `${number} lines were`
  const text = gap.lines > 0 ? `${counted} left out.` : 'Some lines may be missing here.'
  return { at, part, level: 'info', text, gap }
}

/** `until` is the end of the reading in ms, for a gap without lines. */
export type EntryMaker = (reading: PartReading, until: number) => AppLogEntry[]

/** `maskKnown` hides the passwords that stand in the files of the machine. */
export const createEntryMaker = (part: string, maskKnown: (line: string) => string): EntryMaker => {
  let context = ''
  let level: AppLogLevel = 'info'

  return ({ lines: raw, gap }, until) => {
    const lines = raw.flatMap(splitLines)
    const gaps = gap ? [describeGap(lines[0]?.at ?? until, part, gap)] : []
    if (lines.length === 0) return gaps
    const fresh = lines.map(({ text }) => text).join('\n')
    const before = gap || context === '' ? [context, ...findLostHeader(fresh)] : [context]
    const text = [...before, fresh].join('\n')
    const masked = maskLines(undefined, text).slice(-lines.length)
    context = detach(text.slice(-CONTEXT_LENGTH))
    const entries = lines.map(({ at, priority }, index): AppLogEntry => {
      const shown = shorten(maskKnown(masked[index]!))
      level = judgeLevel(shown, priority, level)
      return { at, part, level, text: shown }
    })
    return [...gaps, ...entries]
  }
}
