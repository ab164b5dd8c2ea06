/** Cuts a long log to what matters: its start, its end, and errors and rare lines in between. */

/** The first line of a kind. `count`: lines that differ from it only in numbers. */
type Line = { at: number; text: string; count: number }

export const EXCERPT_LENGTH = 24_000
const MAX_LINE = 800
/** Limits the memory for endless input. */
const MAX_KINDS = 5000
const RARE_UP_TO = 3
/** Room for the remarks around a line from the middle. */
const REMARKS = 55
const ERROR =
  /\b(err|fail|fatal|panic|crit|oom|out of memory|killed|denied|refused|segfault|timed? ?out|corrupt)/i
const GAP = /\[… (\d+) lines omitted …\]/

const kindOf = (line: string) => line.replace(/[\da-f]{6,}|\d+/gi, '0')

/** Takes any number of lines, and keeps about `maxLength` characters. */
export const createExcerpt = (maxLength = EXCERPT_LENGTH) => {
  const head: Line[] = []
  const tail: Line[] = []
  const errors = new Map<string, Line>()
  const others = new Map<string, Line>()
  const sizes = { head: 0, tail: 0 }
  let total = 0

  const trimTail = (length: number) => {
    while (sizes.tail > length && tail.length > 1) {
      const line = tail.shift()!
      sizes.tail -= line.text.length + 1
      const kinds = ERROR.test(line.text) ? errors : others
      const kind = kindOf(line.text)
      const first = kinds.get(kind)
      if (first) first.count += 1
      else if (kinds.size < MAX_KINDS) kinds.set(kind, line)
    }
  }
  const add = (whole: string) => {
    // An excerpt is cut again for a small model; its gaps still count.
    const gap = whole.length < REMARKS && GAP.exec(whole)
    total += gap ? Number(gap[1]) : 1
    if (gap) return
    const text = whole.slice(0, Math.min(MAX_LINE, maxLength / 4))
    const isHead = tail.length === 0 && sizes.head + text.length <= maxLength / 4
    const part = isHead ? head : tail
    part.push({ at: total, text, count: 1 })
    sizes[isHead ? 'head' : 'tail'] += text.length + 1
    trimTail(maxLength - sizes.head)
  }

  return {
    take(lines: readonly string[]) {
      for (const line of lines) add(line)
    },
    text(): string {
      if (errors.size + others.size > 0) trimTail(maxLength / 3)
      const rare = rarestFirst(others).filter(({ count }) => count <= RARE_UP_TO)
      const middle = fitting([...rarestFirst(errors), ...rare], maxLength - sizes.head - sizes.tail)
      return render([...head, ...middle.sort((a, b) => a.at - b.at), ...tail])
    },
  }
}

const rarestFirst = (kinds: Map<string, Line>) =>
  [...kinds.values()].sort((a, b) => a.count - b.count)

const fitting = (lines: Line[], length: number): Line[] => {
  let left = length
  return lines.filter(({ text }) => {
    const fits = text.length + REMARKS <= left
    if (fits) left -= text.length + REMARKS
    return fits
  })
}

const render = (lines: Line[]): string =>
  lines
    .flatMap(({ at, text, count }, i) => {
      const omitted = at - (lines[i - 1]?.at ?? 0) - 1
      const line = count > 1 ? `${text} [${count - 1} more like this]` : text
      return omitted > 0 ? [`[… ${omitted} lines omitted …]`, line] : [line]
    })
    .join('\n')

/** About `maxLength` characters of a text. Text with long lines is no log and loses its middle. */
export const excerptOf = (text: string, maxLength = EXCERPT_LENGTH): string => {
  if (text.length <= maxLength) return text
  const lines = text.split(/\r?\n/)
  if (text.length / lines.length > Math.min(MAX_LINE, maxLength / 4))
    return withoutMiddle(text, maxLength)
  const excerpt = createExcerpt(maxLength)
  excerpt.take(lines.filter(Boolean))
  return excerpt.text()
}

/** The start and the end of a text, together at most `maxLength` characters. */
export const withoutMiddle = (text: string, maxLength: number): string => {
  if (text.length <= maxLength) return text
  const half = Math.max(0, Math.floor((maxLength - 40) / 2))
  const left = text.length - 2 * half
  return `${text.slice(0, half)}\n[… ${left} characters omitted …]\n${half ? text.slice(-half) : ''}`
}

/** Whether a part of the text was left out. */
export const isExcerpt = (text: string): boolean =>
  /\[… \d+ (lines|characters) omitted …\]/.test(text)
