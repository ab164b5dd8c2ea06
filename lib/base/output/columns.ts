/** Text in the columns of a terminal: its width, its cut, and aligned tables. */
import { lazy } from '../lazy.ts'

// One column a code unit: ASCII, Latin, dashes, arrows. Asking Intl.Segmenter instead took 40 ms for
// 800 rows (Node 20).
const NARROW = /^[\x20-\x7e\u00a1-\u00ac\u00ae-\u02ff\u2010-\u2027\u2190-\u21ff]*$/
const NO_WIDTH = /^[\p{Mn}\p{Me}\p{Cf}]/u
/** East Asian wide and fullwidth blocks, and what terminals draw as an emoji. */
const WIDE =
  /^(?:[\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\ua960-\ua97f\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6]|[\u{1f1e6}-\u{1f1ff}]|[\u{20000}-\u{3fffd}]|\p{Emoji_Presentation}|.\ufe0f)/u

const graphemes = lazy(() => new Intl.Segmenter('en', { granularity: 'grapheme' }))

/** One visible character; a tower of combining marks is cut to what a line can carry. */
const pieces = (text: string): string[] =>
  Array.from(graphemes().segment(text), ({ segment }) => Array.from(segment).slice(0, 8).join(''))

const widthOf = (piece: string) => (WIDE.test(piece) ? 2 : NO_WIDTH.test(piece) ? 0 : 1)

/** Columns that the text takes in a terminal. */
export const width = (text: string): number =>
  NARROW.test(text) ? text.length : pieces(text).reduce((sum, p) => sum + widthOf(p), 0)

/** At most `columns` wide; an ellipsis marks the cut. */
export const cut = (text: string, columns: number): string => {
  if (NARROW.test(text) && text.length <= columns) return text
  let out = ''
  let used = 0
  const all = pieces(text)
  const fits = all.reduce((sum, p) => sum + widthOf(p), 0) <= columns
  for (const piece of all) {
    if (!fits && used + widthOf(piece) > columns - 1) return `${out}…`
    out += piece
    used += widthOf(piece)
  }
  return out
}

/** One line for each row. Widths count what a terminal shows, not characters. */
export const alignColumns = (grid: readonly string[][], isRight: readonly boolean[]): string[] => {
  const widest = isRight.map((_, i) => Math.max(...grid.map((line) => width(line[i] ?? ''))))
  return grid.map((line) =>
    line
      .map((text, i) => {
        const space = ' '.repeat(widest[i]! - width(text))
        return isRight[i] ? space + text : text + space
      })
      .join('  ')
      .trimEnd(),
  )
}
