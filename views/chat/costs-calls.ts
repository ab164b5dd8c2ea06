/** The last calls of models, one per row; and all costs as text and JSON. */
import { html } from 'hono/html'
import type { ModelCall, ModelCallOutcome } from '../../lib/assistant/llm/cost-store.ts'
import type { Costs } from '../../lib/assistant/llm/costs.ts'
import { count, DASH, dateTime, dollars, dollarsParts } from '../../lib/base/format.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { figure } from '../components/number-with-unit.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { shownPanels } from '../panels/index.ts'
import type { PanelData } from '../panels/types.ts'
import { modelsTable } from './costs-models.ts'
import { tokens } from './token-count.ts'

export const callsPanel = (costs: Costs, extra: PanelData): Html =>
  panel({
    id: 'costs-calls',
    title: 'Recent calls',
    count: count(costs.calls.length, 'call'),
    state: 'fresh',
    now: costs.at,
    limit: Number.POSITIVE_INFINITY,
    body: html`<div class="calls">${callsTable(extra).html(costs.calls)}</div>`,
  })

const callsTable = ({ timeZone }: PanelData) => {
  const when = (c: Pick<ModelCall, 'at'>) => dateTime(c.at, timeZone).slice(5, 16)
  return createTable<ModelCall>({
    is: (c) => c.outcome,
    columns: [
      {
        key: 'when',
        head: 'Time',
        text: when,
        html: (c) => html`<time datetime="${iso(c.at)}">${when(c)}</time>`,
      },
      { key: 'for', head: 'Purpose', text: (c) => shown(c.purpose) },
      { key: 'model', head: 'Model', isRowHead: true, text: (c) => shown(c.model) },
      { key: 'in', head: 'In', text: (c) => tokens(readBy(c)), align: 'right' },
      { key: 'out', head: 'Out', text: (c) => `${about(c)}${tokens(c.out)}`, align: 'right' },
      { key: 'first', head: 'Time to first token', html: (c) => took(c.firstMs), align: 'right' },
      { key: 'took', head: 'Duration', text: (c) => took(c.tookMs), align: 'right' },
      { key: 'cost', head: 'Cost', text: priceText, html: priceOf, align: 'right' },
      { key: 'end', head: 'Result', class: 'is', text: (c) => ends[c.outcome] ?? shown(c.outcome) },
    ],
  })
}

const readBy = (c: ModelCall) => c.in + c.cacheRead + c.cacheWrite
const about = ({ exact }: ModelCall) => (exact ? '' : '~')

/** `0.8 s`, `12 s`. */
const took = (ms: number | null): string => {
  if (ms === null) return DASH
  const s = ms / 1000
  return `${s < 10 ? s.toFixed(1) : Math.round(s)}\u2009s`
}

const priceOf = (c: ModelCall): Html | string => {
  if (c.provider === 'local') return 'local'
  return c.usd === null ? 'unknown' : figure(dollarsParts(c.usd))
}
const priceText = (c: ModelCall): string =>
  c.provider === 'local' ? 'local' : c.usd === null ? 'unknown' : dollars(c.usd)

const ends: Partial<Record<ModelCallOutcome, string>> = {
  done: 'answered',
  refused: 'key rejected',
  limited: 'rate limited',
  overloaded: 'overloaded',
  loading: 'still loading',
  unreachable: 'not responding',
  cut: 'connection lost',
  timeout: 'timed out',
  'too-long': 'too long',
  invalid: 'invalid request',
  garbled: 'invalid response',
  aborted: 'stopped',
}

export const costsText = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
  costs: Costs | undefined,
): string => {
  const first = shownPanels.costs.text(snapshot, extra).trimEnd()
  if (!costs || costs.calls.length === 0) return first
  return [
    first,
    '',
    'BY MODEL',
    ...modelsTable.text(costs.models),
    '',
    'LAST CALLS',
    ...callsTable(extra).text(costs.calls),
    '',
    `Prices of ${costs.pricesOf}. Local models cost nothing.`,
  ].join('\n')
}

/** Stable keys; dollars as numbers, null = not known. */
export const costsJson = (costs: Costs | undefined) => {
  if (!costs) return { at: null, hasModel: false } as const
  const { at, budget, exhausted, calls, forecast, ...rest } = costs
  return {
    at: iso(at),
    ...rest,
    forecastUsd: forecast?.usd ?? null,
    budget: budget.map(({ span, limit, spent, unpriced, until }) => ({
      span,
      limitUsd: limit ?? null,
      spentUsd: spent,
      unpriced,
      until: iso(until),
    })),
    exhausted: exhausted?.span ?? null,
    calls: calls.map((call) => ({ ...call, at: iso(call.at) })),
  }
}
