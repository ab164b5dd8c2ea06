/** The costs page: today and this month as bars, by purpose, by model, and the last calls. */
import { html } from 'hono/html'
import type { Costs } from '../../lib/assistant/llm/costs.ts'
import { count, dollars, dollarsParts } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { bars, roundTop } from '../components/bar-chart.ts'
import { linkButton } from '../components/button.ts'
import { panel, says } from '../components/panel.ts'
import type { Html } from '../layout.ts'
import { shownPanels } from '../panels/index.ts'
import type { PanelData } from '../panels/types.ts'
import { callsPanel } from './costs-calls.ts'
import { modelsTable } from './costs-models.ts'

export type CostsPage = {
  snapshot: ClusterSnapshot
  extra: PanelData
  costs: Costs | undefined
  /** The viewer may connect a model. */
  mayConnect?: boolean
}

export const costsPage = ({ snapshot, extra, costs, mayConnect }: CostsPage): PageBody => ({
  title: 'Costs',
  assets: ['lists.css', 'costs.css'],
  live: ['costs'],
  body: html`${head([{ text: 'Costs' }], { title: 'Costs', facts: costs ? factsOf(costs) : [] })}
${
  costs && costs.calls.length > 0
    ? html`<div class="columns costs">
<div>${shownPanels.costs.html(snapshot, extra)}${modelsPanel(costs)}</div>
<div>${dayPanel(costs, extra)}${monthPanel(costs, extra)}</div>
</div>
${callsPanel(costs, extra)}`
    : html`<div class="reading">${shownPanels.costs.html(snapshot, extra)}${costs?.hasModel ? '' : modelOffer(mayConnect)}</div>`
}
${formLinks([
  { text: 'text', href: `${paths.costs()}?as=text` },
  { text: 'JSON', href: `${paths.costs()}?as=json` },
])}`,
})

const modelOffer = (mayConnect = false): Html =>
  says({
    first: 'A model answers open questions and looks for the cause of incidents.',
    rest: 'A local model is free of charge. For a paid one, this page shows each call and a forecast for the month.',
    step: mayConnect
      ? linkButton({ text: 'Connect a model', href: paths.modelSettings() })
      : undefined,
  })

const factsOf = ({ atHome, pricesOf }: Costs): string[] => [
  ...(atHome > 0 ? [`${count(atHome, 'call')} to local models this month, free of charge`] : []),
  `prices of ${pricesOf}`,
]

type Shape = { id: string; title: string; count?: string; body: Html }
const block = (shape: Shape, { now }: PanelData) =>
  panel({ ...shape, state: 'fresh', now, limit: Number.POSITIVE_INFINITY })

const dayPanel = (costs: Costs, extra: PanelData): Html =>
  block(
    {
      id: 'costs-day',
      title: 'Today',
      count: `${dollars(costs.today.usd)}, ${count(costs.today.calls, 'call')}`,
      body: moneyBars({
        values: costs.hours,
        times: ['00', '06', '12', '18', '24'],
        label: `Dollars by hour today: ${dollars(costs.today.usd)} in all.`,
      }),
    },
    extra,
  )

const monthPanel = (costs: Costs, extra: PanelData): Html => {
  const last = costs.days.length
  return block(
    {
      id: 'costs-month',
      title: 'This month',
      count: `${dollars(costs.month.usd)}, ${count(costs.month.calls, 'call')}`,
      body: moneyBars({
        values: costs.days.map(({ usd }) => usd),
        times: ['1', String(Math.round(last / 2)), String(last)],
        label: `Dollars by day this month: ${dollars(costs.month.usd)} in all, the forecast is ${costs.forecast ? dollars(costs.forecast.usd) : 'too early to say'}.`,
      }),
    },
    extra,
  )
}

const moneyBars = (b: { values: readonly (number | null)[]; times: string[]; label: string }) => {
  const top = roundTop(b.values)
  const word = (usd: number) => dollarsParts(usd).figure
  // Without costs the axis has only a zero.
  const scale = top === 0 ? ['0', ''] : ['0', word(top / 2), word(top)]
  return bars({ ...b, top, scale })
}

const modelsPanel = (costs: Costs): Html =>
  panel({
    id: 'costs-models',
    title: 'By model',
    count: 'this month',
    state: 'fresh',
    now: costs.at,
    limit: Number.POSITIVE_INFINITY,
    body: modelsTable.html(costs.models),
  })
