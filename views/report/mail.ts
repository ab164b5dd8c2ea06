/** The daily report as a mail. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import {
  type MailPlace,
  MONO,
  mailBar,
  mailButton,
  mailCell,
  mailFrame,
  mailHeading,
  mailLead,
  mailLink,
  mailTable,
  RULE,
} from '../alerts/mail.ts'
import type { Html } from '../layout.ts'
import type { DailyReport, NodeLine } from './daily.ts'

export const reportMail = (r: DailyReport, place: MailPlace, sentAt: string): string =>
  mailFrame(
    {
      tone: r.isDown ? 'crit' : 'info',
      first: r.first,
      place,
      why: `The daily report is sent at ${sentAt}.`,
    },
    html`${r.lead ? mailLead(r.lead) : ''}${figures(r)}
${r.lookAt.length > 0 ? html`${mailHeading('Needs attention')}${mailTable(r.lookAt.map((one) => lookAt(one, place)))}` : ''}
${mailHeading('Nodes', 'now')}${mailTable(r.nodes.map(nodeRow), nodeHead)}
${r.happened.length > 0 ? html`${mailHeading('What happened')}${mailTable(r.happened.map((line) => mailCell(line)))}` : ''}
${mailHeading('Jarvis')}<p style="margin:0">${r.jarvis}</p>
${place.base ? mailButton('Open dashboard', place.base) : ''}`,
  )

/** The numbers of the cluster side by side. */
export const figures = ({ figures: all }: Pick<DailyReport, 'figures'>): Html =>
  mailTable([
    html`${all.map(([figure, words], i) => mailCell(html`<b style="font-size:22px">${figure}</b><br><span class="quiet" style="font-size:13px;color:#55636f">${words}</span>`, { style: `width:25%;border-bottom:${RULE};${i > 0 ? `border-left:${RULE};padding-left:12px` : ''}` }))}`,
  ])

const lookAt = (
  { text, next, incident }: DailyReport['lookAt'][number],
  { base }: MailPlace,
): Html =>
  html`${mailCell('■', { tone: 'warn', style: 'width:14px' })}${mailCell(html`<b>${text}</b>${next ? html`<br><span class="quiet" style="color:#55636f">${next}</span>` : ''}`)}${mailCell(
    base && incident ? mailLink('View details', `${base}${paths.incident(incident)}`) : '',
    { align: 'right', style: 'white-space:nowrap' },
  )}`

const nodeHead = html`<tr>${['', 'CPU', 'Memory', 'Disk', 'Hottest'].map((name) => html`<td class="quiet" align="${name === 'Hottest' ? 'right' : 'left'}" style="padding-bottom:4px;font-size:13px;color:#55636f">${name}</td>`)}</tr>`

const nodeRow = (n: NodeLine): Html =>
  html`${mailCell(html`<b>${n.name}</b>`)}${[n.cpu, n.memory, n.disk].map((share) => mailCell(barWith(share)))}${mailCell(n.hottest, { align: 'right', style: `${MONO};white-space:nowrap;padding-right:0` })}`

/** `23 %` with its bar; what is no share stands alone. */
const barWith = (share: string): Html => {
  const percent = Number.parseInt(share, 10)
  const figure = html`<span style="${MONO};white-space:nowrap">${share}</span>`
  return Number.isNaN(percent)
    ? figure
    : html`<table role="presentation" cellpadding="0" cellspacing="0"><tr><td style="padding-right:8px">${mailBar(percent / 100)}</td><td>${figure}</td></tr></table>`
}
