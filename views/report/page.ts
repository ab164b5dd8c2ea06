/** The daily report as a page. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { panel } from '../components/panel.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { figureText, type NodeLine, type Report } from './daily.ts'

const table = createTable<NodeLine>({
  class: 'plain',
  columns: [
    { key: 'node', head: 'Node', isRowHead: true, text: (n) => n.name },
    { key: 'cpu', head: 'CPU', align: 'right', text: (n) => n.cpu },
    { key: 'memory', head: 'Memory', align: 'right', text: (n) => n.memory },
    { key: 'disk', head: 'Disk', align: 'right', text: (n) => n.disk },
    { key: 'heat', head: 'Hottest', align: 'right', text: (n) => n.hottest },
  ],
})

export const reportPage = (
  r: Report,
  { now, sentAt }: { now: number; sentAt: string },
): PageBody => {
  const block = (id: string, title: string, body: Html) =>
    panel({ id, title, body, now, limit: Number.POSITIVE_INFINITY, state: 'fresh' })
  return {
    title: 'Report',
    body: html`${head([{ text: 'Report' }], { title: r.first, facts: r.figures.map(figureText) })}
<div class="columns"><div>${block(
      'look-at',
      'Needs attention',
      listOf(
        r.lookAt.map(({ text, next }) => html`<strong>${text}</strong> ${next}`),
        'Nothing.',
      ),
    )}${block('happened', 'Today', listOf(r.happened, 'No incidents resolved.'))}</div>
<div>${block('nodes', 'Nodes', table.html(r.nodes))}${block(
      'by-jarvis',
      'Jarvis',
      html`<p>${r.jarvis}</p>
<p class="note">${sentAt === 'off' ? 'This report is not sent.' : html`It is sent each day at ${sentAt} to the channels in <a href="${paths.alerts()}">Settings, Alerts</a>.`}</p>`,
    )}</div></div>
${formLinks([
  { text: 'text', href: `${paths.report()}?as=text` },
  { text: 'JSON', href: `${paths.report()}?as=json` },
])}`,
  }
}

const listOf = (rows: readonly (Html | string)[], empty: string): Html =>
  rows.length === 0
    ? html`<p class="empty">${empty}</p>`
    : html`<ul class="report">${rows.map((row) => html`<li>${row}</li>\n`)}</ul>`
