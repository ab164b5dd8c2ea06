/** Tables as text: aligned columns for terminals, and CSV for spreadsheets. */
import { alignColumns, cut, width } from '../../lib/base/output/columns.ts'

export type TextColumn<Row> = {
  head: string
  /** A column without it is left out. */
  text?: ((row: Row) => string) | undefined
  /** Figures stand right. */
  align?: 'right' | undefined
  /** Widest that the column may become; 32 without it. */
  most?: number | undefined
}

/** `14.9 GiB` has a thin space on a page; in a terminal it is a common one. */
const plain = (text: string) => text.replace(/\u2009/g, ' ')

/** Lines without an end of line, head first. Widths count what a terminal shows, not characters. */
export const columns = <Row>(all: readonly TextColumn<Row>[], rows: readonly Row[]): string[] => {
  const shape = all.filter((c) => c.text !== undefined)
  const grid = [
    shape.map((c) => c.head.toUpperCase()),
    ...rows.map((r) => shape.map((c) => cut(plain(c.text!(r)), c.most ?? 32))),
  ]
  return alignColumns(
    grid,
    shape.map((c) => c.align === 'right'),
  )
}

const TERMINAL_COLUMNS = 80

/** Puts as many items on each line as a terminal has room for. */
export const fillLines = (items: readonly string[], gap: string): string[] => {
  const lines: string[] = []
  for (const item of items) {
    const longer = `${lines.at(-1)}${gap}${item}`
    if (lines.length > 0 && width(longer) <= TERMINAL_COLUMNS) lines[lines.length - 1] = longer
    else lines.push(cut(item, TERMINAL_COLUMNS))
  }
  return lines.map(plain)
}

/** Breaks each paragraph between its words, and leaves out the empty ones. */
export const wrapText = (paragraphs: readonly string[]): string =>
  paragraphs
    .filter(Boolean)
    .flatMap((paragraph) => fillLines(paragraph.split(' '), ' '))
    .join('\n')

/** Spreadsheets take a cell that begins like this for a formula (OWASP, CSV injection). */
const FORMULA = /^[=+\-@\t\r\uff1d\uff0b\uff0d\uff20]/

/** Comma-separated values after RFC 4180; an apostrophe in front keeps a name from being a formula. */
export const csv = (rows: readonly (readonly (string | number)[])[]): string =>
  rows.map((row) => `${row.map(csvCell).join(',')}\r\n`).join('')

const csvCell = (value: string | number): string => {
  if (typeof value === 'number') return String(value)
  const safe = FORMULA.test(value) ? `'${value}` : value
  return /[",\r\n]/.test(safe) ? `"${safe.replace(/"/g, '""')}"` : safe
}
