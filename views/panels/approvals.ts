/** Requests that wait for approval: who asks, for what, since when. A POST opens the card. */

import { html } from 'hono/html'
import type { Risk } from '../../lib/base/display-names.ts'
import { dateTime } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { actionWords } from '../components/action-labels.ts'
import { adminsOnlyNote } from '../components/approval-card.ts'
import { tierBadge, tierLabels } from '../components/badge.ts'
import { moment } from '../components/labels.ts'
import { iso, jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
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
  risk: Risk
  isForAdmins: boolean
  /** When it was requested, ISO 8601. */
  iso: string
  source: PendingApproval
}

/** HTML shows one `page` of the rows, from 1. Text and JSON have `all`, with the open questions. */
type ApprovalsModel = Model<WaitingRow> & { page: number; all: Model<WaitingRow> }

const PAGE_SIZE = 20

/** The page that exists and is nearest to `wanted`: the list shrinks while people read it. */
export const nearestPage = (wanted: number, total: number): number =>
  Math.max(1, Math.min(wanted, Math.ceil(total / PAGE_SIZE)))

const model = (_: ClusterSnapshot, extra: PanelData): ApprovalsModel => {
  const { waiting = [], requests = waiting } = extra
  const announced = buildList(waiting, extra)
  const all = requests.length === waiting.length ? announced : buildList(requests, extra)
  return { ...announced, page: 1, all }
}

const buildList = (requests: readonly PendingApproval[], extra: PanelData): Model<WaitingRow> => {
  const rows = requests.map((w) => rowOf(w, extra))
  return {
    rows: [...byCard(rows).values()].flat(),
    frame: frameOf({
      name: 'approvals',
      title: 'Approvals',
      // Stored by Jarvis, not read from the cluster.
      part: { at: extra.now, limit: Number.POSITIVE_INFINITY },
      moment: extra,
      rows: rows.length,
      count: rows.length === 0 ? '' : `${rows.length} pending`,
      empty: 'No pending approvals.',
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
  risk: w.risk,
  isForAdmins: w.isForAdmins === true,
  iso: iso(w.since),
  source: w,
})

const effectOf = ({ plan: { goes, expected } = {} }: PendingApproval): string => {
  if (goes) return `Impact: ${goes}`
  return expected ? `Expected result: ${expected}` : ''
}

/** Oldest first; what shares a card stays together. */
const byCard = (rows: WaitingRow[]): Map<string, WaitingRow[]> => {
  const cards = new Map(rows.map((row) => [row.source.card, [] as WaitingRow[]]))
  for (const row of rows) cards.get(row.source.card)!.push(row)
  return cards
}

const waitingRow = (r: Drawn<WaitingRow>): Html => {
  const tier = tierBadge(r.risk)
  const name = html`<a href="${paths.approval(r.number)}">${cut(r.action, 90)}</a>`
  const since = html`<time datetime="${r.iso}">${r.since}</time>`
  const asks = html`<span class="asks">Requested by ${named(r.by)}, ${since}</span>`
  const open = paths.approvalOpen(r.number)
  const decide = html`<form method="post" action="${open}"><button class="btn" data-asks${r.isForAdmins ? html` data-admin` : ''}>Review<span class="unseen">: ${r.action}</span></button><button class="btn refuse" formaction="${paths.approvalDeny(r.number)}">Deny<span class="unseen">: ${r.action}</span></button>${adminsOnlyNote(r.isForAdmins)}</form>`
  return html`<div id="${r.id}" class="waiting" data-risk="${r.risk}">${tier}<strong class="name">${name}</strong><span class="effect">${r.effect}</span>${asks}${decide}</div>
`
}

const listOf = ({ rows, page }: ApprovalsModel): Html => {
  const all = byCard(rows)
  const onPage = byCard(rows.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE))
  const cards = [...onPage].map(([card, part]) => cardOf(part, all.get(card)!.length))
  return html`<div class="waitings">${cards}</div>${pagerOf(page, rows.length)}`
}

/** The page of approvals has the open questions too, so that one can be answered on another device. */
export const questionList = ({ rows, all }: ApprovalsModel): Html | '' => {
  const announced = new Set(rows.map(({ id }) => id))
  const questions = all.rows.filter(({ id }) => !announced.has(id)).slice(-PAGE_SIZE)
  if (questions.length === 0) return ''
  return html`<section class="others"><h2>Being confirmed now</h2><div class="waitings">${questions.map((row) => waitingRow({ ...row, id: domId('question', row.number) }))}</div></section>`
}

const pagerOf = (page: number, total: number): Html | '' => {
  if (total <= PAGE_SIZE) return ''
  const link = (to: number, text: string) =>
    to !== page && to === nearestPage(to, total)
      ? html`<a href="${paths.approvals({ page: to })}">${text}</a>`
      : ''
  const range = `${(page - 1) * PAGE_SIZE + 1} to ${Math.min(page * PAGE_SIZE, total)} of ${total}`
  const links = [
    link(page - 1, 'older'),
    link(page + 1, 'newer'),
    link(nearestPage(total, total), 'newest'),
  ]
  return html`<nav class="pager" aria-label="Pages of approvals"><span>${range}</span>${links}</nav>`
}

/** Each action needs its own approval: there is no "approve all". */
const cardOf = (rows: WaitingRow[], total: number): Html =>
  total === 1
    ? waitingRow(rows[0]!)
    : html`<fieldset class="together"><legend>Requested together: ${total} actions, each with its own approval${rows.length < total ? ` (${rows.length} on this page)` : ''}</legend>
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
  { head: 'Risk', text: (r) => tierLabels[r.risk] },
  { head: 'Action', text: (r) => r.action, most: 60 },
  { head: 'Requested by', text: (r) => r.by, most: 30 },
  { head: 'Since', text: (r) => r.since },
  { head: 'Expires', text: (r) => r.until },
]

export const approvals = {
  name: 'approvals',
  title: 'Approvals',
  topic: {
    words: 'approval waiting_on_me waiting_for_me need_ok need_me to_approve sign_off permission',
    weak: 'pending waiting request',
    beside: 'approve you ok',
    tainted: true,
  },
  model,
  html: (m) => section(m.frame, listOf(m)),
  row: waitingRow,
  text: ({ all }) => textOf(all.frame, columns, all.rows),
  json: ({ all }) =>
    jsonOf(
      all.frame,
      all.rows.map((r) => waitingJson(r.source)),
    ),
} satisfies Panel<ApprovalsModel>
