/** The daily report as a panel of Activity. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { fold, panel } from '../components/panel.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { type DailyReport, figureText, type NodeLine } from './daily.ts'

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

export const reportPanel = (
  r: DailyReport,
  { now, sentAt, isOpen }: { now: number; sentAt: string; isOpen: boolean },
): Html => {
  const lookAt = r.lookAt.map(({ text, next }) => html`<strong>${text}</strong> ${next}`)
  const rest = html`<h3>Needs attention</h3>${listOf(lookAt, 'Nothing.')}
<h3>Today</h3>${listOf(r.happened, 'No incidents resolved.')}${table.html(r.nodes)}
<p class="note">${sentAt === 'off' ? 'This report is not sent.' : html`It is sent each day at ${sentAt} to the channels in <a href="${paths.alerts()}">Settings, Alerts</a>.`}</p>`
  return panel({
    id: 'report',
    title: 'Daily report',
    now,
    limit: Number.POSITIVE_INFINITY,
    state: 'fresh',
    body: html`<p><b>${r.first}</b></p><p>${r.figures.map(figureText).join(' · ')}</p><p>${r.jarvis}</p>
${fold('whole-report', 'The whole report', rest, isOpen)}`,
  })
}

const listOf = (rows: readonly (Html | string)[], empty: string): Html =>
  rows.length === 0
    ? html`<p class="empty">${empty}</p>`
    : html`<ul class="report">${rows.map((row) => html`<li>${row}</li>\n`)}</ul>`
