/** The table of docs/figures.md: `| id | what | before | now | target | met |`. */
import type { Result } from './frame.ts'

const TABLE = /^(\| id \| what .*\n.*\n)((?:\|.*\n)*)/m

const amount = (value: number, unit: string) =>
  `${value.toLocaleString('en', { maximumSignificantDigits: 4 })} ${unit === 'x' ? '×' : unit}`

const cellsOf = (row: string) =>
  row
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim())

/** Fills in now, target and met of the measured rows, and adds a row for each new id. */
export const withResults = (page: string, results: readonly Result[]): string =>
  page.replace(TABLE, (_, head: string, body: string) => {
    const rows = new Map(
      body
        .split('\n')
        .filter(Boolean)
        .map(cellsOf)
        .map((row) => [row[0]!, row]),
    )
    for (const { id, what, value, unit, bound, target, met } of results) {
      const before = rows.get(id)?.[2] ?? '–'
      const limit = `${bound} ${amount(target, unit)}`
      rows.set(id, [id, what, before, amount(value, unit), limit, met ? 'yes' : 'no'])
    }
    const ids = [...rows.keys()].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    return head + ids.map((id) => `| ${rows.get(id)!.join(' | ')} |\n`).join('')
  })

/** The table without the text around it. */
export const tableIn = (page: string): string => TABLE.exec(page)?.[0] ?? ''
