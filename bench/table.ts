/** The table of docs/development/benchmarks.md: `| id | what | now | target | met |`. */
import type { Summary } from './passes.ts'

const TABLE = /^(\| id \| what .*\n.*\n)((?:\|.*\n)*)/m

const figure = (value: number) => value.toLocaleString('en', { maximumSignificantDigits: 4 })
const amount = (value: number, unit: string) => `${figure(value)} ${unit === 'x' ? '×' : unit}`

/** `1.2–1.9, 4 runs, 1 more failed`; empty after a single run. */
export const spreadOf = ({ values, failures }: Summary): string => {
  const [lowest, highest] = [Math.min(...values), Math.max(...values)]
  return [
    lowest < highest && `${figure(lowest)}–${figure(highest)}`,
    values.length > 1 && `${values.length} runs`,
    failures > 0 && `${failures} more failed`,
  ]
    .filter(Boolean)
    .join(', ')
}

const cellsOf = (row: string) =>
  row
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim())

const editRows = (page: string, edit: (rows: Map<string, string[]>) => void): string =>
  page.replace(TABLE, (_, head: string, body: string) => {
    const rows = new Map(
      body
        .split('\n')
        .filter(Boolean)
        .map(cellsOf)
        .map((row) => [row[0]!, row]),
    )
    edit(rows)
    const ids = [...rows.keys()].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    return head + ids.map((id) => `| ${rows.get(id)!.join(' | ')} |\n`).join('')
  })

/** Fills in now, target and met of the measured rows, and adds a row for each new id. */
export const withResults = (page: string, summaries: readonly Summary[]): string =>
  editRows(page, (rows) => {
    for (const summary of summaries) {
      const { id, what, value, unit, bound, target, met } = summary
      const spread = spreadOf(summary)
      const now = amount(value, unit) + (spread && ` (${spread})`)
      rows.set(id, [id, what, now, `${bound} ${amount(target, unit)}`, met ? 'yes' : 'no'])
    }
  })

/** Marks the rows of a line that gave no result, so that an old figure does not pass for a new one. */
export const withFailure = (page: string, hasFailed: (id: string) => boolean): string =>
  editRows(page, (rows) => {
    for (const [id, [, what, , target]] of rows)
      if (hasFailed(id)) rows.set(id, [id, what!, 'failed', target!, 'no'])
  })

/** The table without the text around it. */
export const tableIn = (page: string): string => TABLE.exec(page)?.[0] ?? ''
