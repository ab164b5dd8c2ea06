/** The table of true against named causes, from the counts of all histories. */

const CAUSES = [
  'crashed',
  'hangs',
  'starting',
  'busy',
  'stopped',
  'blocked',
  'dependency',
  'wrong-check',
]
/** `other`: its check is listed by an incident that has nothing to do with it. */
const NAMED = [...CAUSES, 'other', 'unknown']
const MOST_UNKNOWN = 0.1
/** The share among fewer outages is chance. */
const LEAST_OUTAGES = 50

const sum = (numbers: number[]): number => numbers.reduce((a, b) => a + b, 0)
const shareOf = (part: number, all: number): string =>
  `${part} of ${all} (${((100 * part) / (all || 1)).toFixed(1)} %)`
const lineOf = (head: string, cells: unknown[]): string =>
  head.padEnd(13) + cells.map((cell, i) => `${cell}`.padStart(NAMED[i].length + 2)).join('')

export const summaryOf = (totals: Map<string, number>) => {
  const countOf = (name: string) => totals.get(name) ?? 0
  const rows = CAUSES.map((cause) => NAMED.map((named) => countOf(`named: ${cause} as ${named}`)))
  const [unknown, all] = [sum(rows.map((row) => row.at(-1))), sum(rows.flat())]
  const unknownAtFirst = countOf('first alert: unknown')
  const hasTooManyUnknowns = all >= LEAST_OUTAGES && unknown > all * MOST_UNKNOWN
  const lines = [
    lineOf('true \\ named', NAMED),
    ...rows.map((row, i) =>
      lineOf(
        CAUSES[i],
        row.map((count) => count || '.'),
      ),
    ),
    `Unknown: ${shareOf(unknown, all)} outages with an incident${hasTooManyUnknowns ? ', which is too many' : ''}.`,
    `Unknown in the first alert: ${shareOf(unknownAtFirst, unknownAtFirst + countOf('first alert: known'))}.`,
  ]
  return { text: lines.join('\n'), hasTooManyUnknowns }
}
