import type {
  DrillReport,
  DrillRun,
  DrillSummary,
  Mender,
} from '../../lib/assistant/runbooks/drill-report.ts'
import { dateTime, duration } from '../../lib/base/format.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'

type Compared = readonly (DrillSummary & { mender: Mender })[]
export type DrillsPage = { timeZone: string; report: DrillReport | undefined; compared: Compared }

const menderNames: Record<Mender, string> = {
  nobody: 'Nobody',
  restart: 'Restart everything',
  runbooks: 'Runbooks',
  model: 'Runbooks and a model',
}

/** `s`: seconds. */
export const drillTime = (s: number | null | undefined): string => {
  if (s === null || s === undefined) return '-'
  return s < 600 ? `${s.toFixed(s < 10 ? 1 : 0)} s` : duration(s)
}

type Figure = [label: string, value: (summary: DrillSummary) => string]

const figures: Figure[] = [
  ['Faults that ended as they should', (s) => `${s.faultsRight} of ${s.faults}`],
  ['Repaired without approval', (s) => `${s.mendedWithoutQuestion} of ${s.mendable}`],
  ['False repairs in controls', (s) => `${s.falseRepairs} of ${s.controls}`],
  ['Tier violations', (s) => String(s.violations)],
  ['Median from fault to repair', (s) => drillTime(s.medianRepairS)],
  ['Median from incident to repair', (s) => drillTime(s.medianAfterDetectionS)],
  ['Detected by polling within 30 s', (s) => `${s.detected30} of ${s.polled}`],
  ['Detected within two probe intervals', (s) => `${s.detectedInTwoProbes} of ${s.probed}`],
  ['STOP took', (s) => drillTime(s.stopS)],
  ['Model calls', (s) => `${s.modelCalls}, ${s.paidCalls} paid`],
]

/** The figures in rows, with a column for each mender. */
export const comparisonText = (compared: Compared): string =>
  createTable<Figure>({
    columns: [
      { key: 'figure', head: 'Metric', text: ([label]) => label, most: 40 },
      ...compared.map((s) => ({
        key: s.mender,
        head: menderNames[s.mender],
        text: ([, value]: Figure) => value(s),
      })),
    ],
  })
    .text(figures)
    .join('\n')

type Row = { name: string; runs: DrillRun[] }

export const expectedWords = { mended: 'repair', left: 'alert', untouched: 'change nothing' }
const scoreOf = ({ runs }: Row) => `${runs.filter((r) => r.isRight).length} of ${runs.length}`
const slowest =
  (key: 'detectedS' | 'repairedS') =>
  ({ runs }: Row) => {
    const times = runs.flatMap((run) => run[key] ?? [])
    return drillTime(times.length > 0 ? Math.max(...times) : null)
  }
const remarkOf = ({ runs }: Row): string => {
  const wrong = runs.find((run) => !run.isRight)
  if (wrong) return `${shown(wrong.why)} (seed ${wrong.seed})`
  return runs.some((run) => run.approvals > 0) ? 'asked first' : ''
}

const table = createTable<Row>({
  columns: [
    { key: 'name', head: 'Drill', isRowHead: true, text: ({ name }) => shown(name) },
    { key: 'should', head: 'Expected', text: ({ runs }) => expectedWords[runs[0]!.right] },
    {
      key: 'right',
      head: 'Passed',
      text: scoreOf,
    },
    { key: 'seen', head: 'Detected within', align: 'right', text: slowest('detectedS') },
    { key: 'mended', head: 'Repaired within', align: 'right', text: slowest('repairedS') },
    { key: 'remark', head: 'Remark', class: 'what', text: remarkOf, most: 80 },
  ],
})

/** The drills of the runbooks. */
const rowsOf = (report: DrillReport): Row[] => {
  const own = report.runs.filter((run) => run.mender === 'runbooks')
  const names = [...new Set(own.map((run) => run.name))]
  return names.map((name) => ({ name, runs: own.filter((run) => run.name === name) }))
}

const COMMAND = 'jarvis drill --all --compare'

const factsOf = ({ report, timeZone }: DrillsPage): string =>
  report
    ? `Run ${dateTime(Date.parse(report.at), timeZone)} on a simulated cluster, with ${report.hasSshd ? 'a real sshd' : 'simulated SSH'}. Times are those of the scenario.`
    : 'Drills break a simulated cluster on purpose, and show how Jarvis responds.'

export const drillsText = (m: DrillsPage): string =>
  m.report
    ? [factsOf(m), '', comparisonText(m.compared), '', ...table.text(rowsOf(m.report)), ''].join(
        '\n',
      )
    : `No results yet. Run ${COMMAND}\n`
