/** The guests with state and load. The state of a guest on a lost node is unknown. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { type Encoded, encode } from '../../lib/base/output/encode.ts'
import { guestFields } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot, GuestState } from '../../lib/cluster/state/types.ts'
import * as schemas from '../cluster/schemas.ts'
import { jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { filtered } from './guest-filters.ts'
import { createRows, type GuestRow, type ShownCondition } from './guest-row.ts'
import { guestParts, guestRow, guestTable } from './guest-table.ts'
import { chosen, guestTools, MANY } from './guests-search.ts'
import type { GuestQuery, Model, Panel, PanelData } from './types.ts'

export type GuestsModel = Model<GuestRow> & {
  asked: GuestQuery
  total: number
  /** In this order, where there are many; their heads are part of what is shown. */
  groups: { node: string; count: number }[] | undefined
}

const model = (snapshot: ClusterSnapshot, extra: PanelData): GuestsModel => {
  const asked = extra.asked ?? { q: '', sort: '' }
  const rowOf = createRows(snapshot, extra, snapshot.guests.length > MANY)
  const all = snapshot.guests.map(rowOf)
  const found = guestTable.sorted(chosen(filtered(all, asked.only), asked.q), asked.sort)
  const isGrouped = all.length > GROUPED && !asked.sort && !asked.q
  return {
    ...(isGrouped ? groupedByNode(found, snapshot.nodes) : { rows: found, groups: undefined }),
    asked,
    total: all.length,
    frame: guestsFrame(
      snapshot,
      extra,
      asked.q || asked.only
        ? `${found.length} of ${count(all.length, 'guest')} found`
        : countWords(all.map((r) => r.is)),
    ),
  }
}

export const guestsFrame = (snapshot: ClusterSnapshot, extra: PanelData, words: string) =>
  frameOf({
    name: 'guests',
    title: 'Guests',
    part: snapshot.parts.guests,
    moment: extra,
    rows: snapshot.guests.length,
    count: words,
    empty: 'No guests.',
  })

/** More rows than this are grouped by node. */
const GROUPED = 12

/** In the order of `nodes`, then of the rows; nodes without guests are left out. */
export const groupedByNode = (
  rows: GuestRow[],
  nodes: readonly { name: string }[],
): Pick<GuestsModel, 'rows' | 'groups'> => {
  const groups = new Map<string, GuestRow[]>(nodes.map(({ name }) => [name, []]))
  for (const row of rows) {
    const group = groups.get(row.source.node)
    if (group) group.push(row)
    else groups.set(row.source.node, [row])
  }
  for (const [node, group] of groups) if (group.length === 0) groups.delete(node)
  return {
    rows: [...groups.values()].flat(),
    groups: [...groups].map(([node, { length }]) => ({ node, count: length })),
  }
}

/** `24 running, 3 stopped, 1 crashed` */
export const countWords = (all: readonly ShownCondition[]): string => {
  const tallies: Partial<Record<ShownCondition, number>> = {}
  for (const is of all) tallies[is] = (tallies[is] ?? 0) + 1
  const tally = (is: ShownCondition, word: string = is) =>
    tallies[is] ? [`${tallies[is]} ${word}`] : []
  const parts = [
    ...tally('running'),
    ...tally('paused'),
    ...tally('other', 'in an unusual state'),
    ...tally('stopped'),
    ...tally('crashed'),
    ...tally('unknown'),
  ]
  return parts.length > 0 ? parts.join(', ') : count(0, 'guest')
}

/** Stable keys; what is not known is null. */
export const guestJson = (g: GuestState): Encoded<typeof schemas.guest> =>
  encode(schemas.guest, { ...g, ...guestFields(g), uptimeS: g.uptime })

const tableOf = (m: GuestsModel): Html =>
  html`<table class="guests${m.total > MANY ? ' many' : ''}"><thead>${guestTable.head(m.asked)}</thead>${bodies(m)}</table>
${m.rows.length === 0 ? html`<p class="empty">No guest matches.</p>` : ''}`

/** The rows stand in the order of the groups. */
export const bodies = ({ groups, rows }: GuestsModel): Html[] => {
  if (!groups) return [html`<tbody>\n${rows.map(guestRow)}</tbody>`]
  let at = 0
  return groups.map((group) => {
    const theirs = rows.slice(at, at + group.count)
    at += group.count
    return html`<tbody>${groupHead(group)}\n${theirs.map(guestRow)}</tbody>`
  })
}

const groupHead = ({ node, count: n }: { node: string; count: number }): Html => {
  const link = html`<a href="${paths.node(node)}">${named(shown(node))}</a>`
  const guestCount = html`<span class="count">${count(n, 'guest')}</span>`
  return html`<tr class="group"><th colspan="${guestTable.span}" scope="rowgroup">${link} ${guestCount}</th></tr>`
}

export const guests = {
  name: 'guests',
  title: 'Guests',
  topic: false,
  model,
  html: (m) => section(m.frame, tableOf(m), { tools: guestTools(m.asked, m.total) }),
  row: guestRow,
  parts: guestParts,
  text: (m) => textOf(m.frame, guestTable.columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map((r) => guestJson(r.source)),
    ),
} satisfies Panel<GuestsModel>
