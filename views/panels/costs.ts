/** Costs of models: today and this month with their budgets, by purpose, and a forecast. */
import { html } from 'hono/html'
import type { PeriodState } from '../../lib/assistant/llm/budget.ts'
import type { Sum } from '../../lib/assistant/llm/cost-store.ts'
import type { Costs } from '../../lib/assistant/llm/costs.ts'
import { count, dollars, dollarsParts } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { meter } from '../components/meter.ts'
import { figure } from '../components/number-with-unit.ts'
import { jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Model, Panel, PanelData } from './types.ts'

export type CostRow = {
  id: string
  kind: 'today' | 'month' | 'forecast' | 'purpose'
  what: string
  figure: string
  /** Beside the figure: the budget and the number of calls. */
  words: string
  /** Fraction of the budget or of the month; undefined = no budget. */
  share: number | undefined
  /** Amber from here on, 0 to 1. */
  limit: number | undefined
  isWarn: boolean
  usd: number | null
  limitUsd: number | null
  calls: number
  unpriced: number
}

/** Fraction of a budget from which on it is shown as a warning. */
const WARN = 0.8
const MOST_PURPOSES = 5

const model = (_: ClusterSnapshot, extra: PanelData): Model<CostRow> => {
  const { costs: report } = extra
  const rows = report && report.calls.length > 0 ? rowsOf(report) : []
  return {
    rows,
    frame: frameOf({
      name: 'costs',
      title: 'Costs',
      // Stored by Jarvis, not read from the cluster.
      part: { at: extra.now, limit: Number.POSITIVE_INFINITY },
      moment: extra,
      rows: rows.length,
      count: report ? `${dollars(report.today.usd)} today` : '',
      empty: report?.hasModel
        ? 'No costs yet. Such thoughts as I had were free.'
        : 'No model, no costs. I go by the rules; they have served so far.',
      notes: report ? notesOf(report) : [],
    }),
  }
}

const notesOf = ({ exhausted, month }: Costs): (string | false)[] => [
  exhausted !== undefined && spentWords(exhausted),
  month.unpriced > 0 &&
    `${count(month.unpriced, 'call')} without a known price this month. The sums leave them out.`,
]

const spentWords = ({ span, limit = 0 }: PeriodState): string => {
  const until = span === 'day' ? 'midnight' : 'the first'
  return limit === 0
    ? `The budget for this ${span} is 0: no paid model is used.`
    : `The ${span}'s ${dollars(limit)} is spent. No paid model is used until ${until}.`
}

const rowsOf = (report: Costs): CostRow[] => [
  spanRow('today', 'Today', report.today, report.budget[0]),
  spanRow('month', 'This month', report.month, report.budget[1]),
  forecastRow(report),
  ...report.purposes.slice(0, MOST_PURPOSES).map((p) => purposeRow(p, report.month.usd)),
]

const callWords = ({ calls, unpriced }: Pick<Sum, 'calls' | 'unpriced'>) =>
  `${count(calls, 'call')}${unpriced > 0 ? `, ${unpriced} of unknown price` : ''}`

const spanRow = (
  kind: 'today' | 'month',
  what: string,
  sum: Sum,
  budget: PeriodState | undefined,
): CostRow => {
  const limit = budget?.limit
  const share = limit === undefined ? undefined : limit === 0 ? 1 : sum.usd / limit
  return {
    id: `costs-${kind}`,
    kind,
    what,
    figure: dollars(sum.usd),
    words: limit === undefined ? callWords(sum) : `of ${dollars(limit)}, ${callWords(sum)}`,
    share,
    limit: share === undefined ? undefined : WARN,
    isWarn: limit !== 0 && (share ?? 0) >= WARN,
    usd: sum.usd,
    limitUsd: limit ?? null,
    calls: sum.calls,
    unpriced: sum.unpriced,
  }
}

const forecastRow = ({ forecast, budget }: Costs): CostRow => {
  const limit = budget[1]?.limit
  const usd = forecast?.usd ?? null
  return {
    id: 'costs-forecast',
    kind: 'forecast',
    what: 'Forecast',
    figure: dollars(usd),
    words:
      usd === null ? 'too early to say' : 'by the end of the month, at the rate of the last week',
    share: usd === null || !limit ? undefined : usd / limit,
    limit: usd === null || !limit ? undefined : 1,
    isWarn: usd !== null && limit !== undefined && limit > 0 && usd > limit,
    usd,
    limitUsd: limit ?? null,
    calls: 0,
    unpriced: 0,
  }
}

const purposeRow = (p: Sum & { purpose: string }, whole: number): CostRow => ({
  id: domId('costs-for', p.purpose),
  kind: 'purpose',
  what: shown(p.purpose),
  figure: dollars(p.usd),
  words: callWords(p),
  share: whole > 0 ? p.usd / whole : 0,
  limit: undefined,
  isWarn: false,
  usd: p.usd,
  limitUsd: null,
  calls: p.calls,
  unpriced: p.unpriced,
})

const table = createTable<CostRow>({
  class: 'plain costs',
  isHeadHidden: true,
  is: (r) => r.kind,
  columns: [
    {
      key: 'what',
      head: 'Period',
      isRowHead: true,
      text: (r) => r.what,
      html: (r) => named(r.what),
    },
    {
      key: 'share',
      head: 'Share',
      class: 'share',
      html: ({ share, limit }) =>
        share === undefined ? '' : meter({ value: share, limit, size: 'middle' }),
    },
    {
      key: 'cost',
      head: 'Cost',
      class: (r) => `right${r.isWarn ? ' warn' : ''}`,
      text: (r) => r.figure,
      align: 'right',
      html: (r) => figure(dollarsParts(r.usd)),
    },
    { key: 'words', head: 'Details', class: 'words', text: (r) => r.words, most: 60 },
  ],
})

export const costs = {
  name: 'costs',
  title: 'Costs',
  topic: {
    words: 'cost costing spend spent spending budget',
    weak: 'token money usd dollar',
    beside: 'model ai llm api you usage',
  },
  model,
  html: (m) =>
    section(m.frame, table.html(m.rows), {
      tools: html`<a class="further quiet" href="${paths.costs()}">details</a>`,
    }),
  row: table.row,
  text: (m) => textOf(m.frame, table.columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map(({ kind, what, usd, limitUsd, calls, unpriced }) => ({
        kind,
        what,
        usd,
        limitUsd,
        calls,
        unpriced,
      })),
    ),
} satisfies Panel<Model<CostRow>>
