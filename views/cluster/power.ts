/** The power page: which nodes are on, which can be woken, and their temperatures. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { shownPanels } from '../panels/index.ts'
import type { PanelData } from '../panels/types.ts'
import { formLinks } from './filters.ts'
import { head, type PageBody } from './page-header.ts'

export const powerPage = (snapshot: ClusterSnapshot, extra: PanelData): PageBody => ({
  title: 'Power',
  assets: ['lists.css'],
  live: ['power', 'temperatures'],
  body: html`${head([{ text: 'Power' }], { title: 'Power' })}
<div class="columns"><div>${shownPanels.power.html(snapshot, extra)}</div>
<div>${shownPanels.temperatures.html(snapshot, extra)}</div></div>
${formLinks([
  { text: 'text', href: paths.powerStatus('txt') },
  { text: 'JSON', href: paths.powerStatus('json') },
])}`,
})

/** The same for a terminal. */
export const powerText = (snapshot: ClusterSnapshot, extra: PanelData): string =>
  `${shownPanels.power.text(snapshot, extra)}\n${shownPanels.temperatures.text(snapshot, extra)}`
