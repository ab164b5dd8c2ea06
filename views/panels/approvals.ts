/** Requests that wait for approval: who asks, for what, since when. A POST opens the card. */
import { html } from 'hono/html'
import { dateTime } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { actionWords } from '../components/action-labels.ts'
import { type TierName, tierBadge } from '../components/badge.ts'
import { moment } from '../components/labels.ts'
import { iso, jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { cut, domId, shown } from '../components/safe-text.ts'
import type { TextColumn } from '../components/text-table.ts'
import type { Html } from '../layout.ts'
import type { Drawn, Model, Panel, PanelData, PendingApproval } from './types.ts'

export type WaitingRow = {
  id: string
  action: string
  effect: string
  by: string
  since: string
  until: string
  /** Id of the request, as in URLs. */
  number: number
  tier: string
  /** When it was requested, ISO 8601. */
  iso: string
  source: PendingApproval
}

const model = (_: ClusterSnapshot, extra: PanelData): Model<WaitingRow> => {
  const rows = (extra.waiting ?? []).map((w) => rowOf(w, extra))
  return {
    rows: grouped(rows),
    frame: frameOf({
      name: 'approvals',
      title: 'Approvals',
      // Stored by Jarvis, not read from the cluster.
      part: { at: extra.now, limit: Number.POSITIVE_INFINITY },
      moment: extra,
      rows: rows.length,
      count: rows.length === 0 ? '' : `${rows.length} ${rows.length === 1 ? 'waits' : 'wait'}`,
      empty: 'Nothing awaits you. Do enjoy it.',
    }),
  }
}

const rowOf = (w: PendingApproval, extra: PanelData): WaitingRow => ({
  id: domId('approval', w.id),
  action: actionWords(w),
  effect: cut(shown(effectOf(w), ''), 160),
  by: shown(w.by),
  since: moment(w.since, extra),
  until: dateTime(w.expires, extra.timeZone),
  number: w.id,
  tier: w.tier,
  iso: iso(w.since),
  source: w,
})

const effectOf = ({ plan: { goes, expected } = {} }: PendingApproval): string => {
  if (goes) return `At stake: ${goes}`
  return expected ? `Afterwards: ${expected}` : ''
}

/** Oldest first; what shares a card stays together. */
const grouped = (rows: WaitingRow[]): WaitingRow[] => {
  const cards = [...new Set(rows.map((r) => r.source.card))]
  return cards.flatMap((card) => rows.filter((r) => r.source.card === card))
}

const waitingRow = (r: Drawn<WaitingRow>): Html => {
  const tier = tierBadge(r.tier as TierName)
  const name = html`<a href="${paths.approval(r.number)}">${cut(r.action, 90)}</a>`
  const since = html`<time datetime="${r.iso}">${r.since}</time>`
  const asks = html`<span class="asks">${named(r.by)} asks, since ${since}</span>`
  const open = paths.approvalOpen(r.number)
  const decide = html`<form method="post" action="${open}"><button class="btn">Decide<span class="unseen">: ${r.action}</span></button><button class="btn refuse" formaction="${paths.approvalDeny(r.number)}">Refuse<span class="unseen">: ${r.action}</span></button></form>`
  return html`<div id="${r.id}" class="waiting" data-tier="${r.tier}">${tier}<strong class="name">${name}</strong><span class="effect">${r.effect}</span>${asks}${decide}</div>
`
}

const listOf = (rows: WaitingRow[]): Html => {
  const cards = [...new Set(rows.map((r) => r.source.card))]
  return html`<div class="waitings">${cards.map((card) => cardOf(rows.filter((r) => r.source.card === card)))}</div>`
}

/** Each action needs its own approval: there is no "approve all". */
const cardOf = (rows: WaitingRow[]): Html =>
  rows.length === 1
    ? waitingRow(rows[0]!)
    : html`<fieldset class="together"><legend>Requested together: ${rows.length} actions, each with its own approval</legend>
${rows.map(waitingRow)}</fieldset>
`

export const waitingJson = (w: PendingApproval) => ({
  id: w.id,
  card: w.card,
  action: actionWords(w),
  tool: w.tool,
  args: w.args,
  target: w.target,
  label: w.label,
  tier: w.tier,
  by: w.by,
  kind: w.kind,
  since: iso(w.since),
  expires: iso(w.expires),
  url: paths.approval(w.id),
})

const columns: TextColumn<WaitingRow>[] = [
  { head: 'ID', text: (r) => String(r.number), align: 'right' },
  { head: 'Tier', text: (r) => r.tier },
  { head: 'Action', text: (r) => r.action, most: 60 },
  { head: 'Asked by', text: (r) => r.by, most: 30 },
  { head: 'Since', text: (r) => r.since },
  { head: 'Until', text: (r) => r.until },
]

export const approvals: Panel<Model<WaitingRow>> = {
  name: 'approvals',
  title: 'Approvals',
  model,
  html: (m) => section(m.frame, listOf(m.rows)),
  row: waitingRow,
  text: (m) => textOf(m.frame, columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map((r) => waitingJson(r.source)),
    ),
}
