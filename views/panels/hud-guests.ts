/** Guests on the dashboard: grouped by node, problems first, with search, filters and pages. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import type { ClusterSnapshot, GuestState } from '../../lib/cluster/state/types.ts'
import { section } from '../components/panel-frame.ts'
import type { Html } from '../layout.ts'
import { filtered, quickFilters } from './guest-filters.ts'
import { conditionOf, createRows } from './guest-row.ts'
import { guestHead, guestParts, guestRow } from './guest-table.ts'
import {
  bodies,
  countWords,
  type GuestsModel,
  groupedByNode,
  guests,
  guestsFrame,
} from './guests.ts'
import { chosen, pageOf, pager, searchForm } from './guests-search.ts'
import { signsOf, worstOf } from './problem-signs.ts'
import type { GuestQuery, Panel, PanelData } from './types.ts'

const PAGE_SIZE = 30
/** Up to so many guests are one plain list, without groups, search or a scroll area. */
const FEW = 8

export type HudGuestsModel = GuestsModel & {
  /** How many guests match, on all pages. */
  found: number
}

/** Whether the list differs from the one that the live stream sends to everybody. */
export const isNarrowed = ({ q, only = 'all', page = 1 }: GuestQuery): boolean =>
  q !== '' || only !== 'all' || page > 1

const model = (snapshot: ClusterSnapshot, extra: PanelData): HudGuestsModel => {
  const query = { q: '', ...extra.asked, sort: '' }
  const worst = worstOf(extra.problems)
  const isOf = (g: GuestState) => conditionOf(g, worst.get(keyOf('guest', guestRef(g))))
  const found = byUrgency(matching(snapshot, extra, query), snapshot, extra)
  const { page, rows } = pageOf(found, query.page, PAGE_SIZE)
  const drawn = rows.map(createRows(snapshot, extra, false))
  const list = snapshot.guests.length > FEW ? groupedByNode(drawn, []) : undefined
  return {
    rows: list?.rows ?? drawn,
    groups: list?.groups,
    asked: { ...query, page },
    found: found.length,
    total: snapshot.guests.length,
    frame: guestsFrame(
      snapshot,
      extra,
      found.length < snapshot.guests.length
        ? `${found.length} of ${count(snapshot.guests.length, 'guest')} found`
        : countWords(snapshot.guests.map(isOf)),
    ),
  }
}

/** Makes a row of every guest only for a search, never for the live stream. */
const matching = (snapshot: ClusterSnapshot, extra: PanelData, { q, only }: GuestQuery) => {
  if (!q && !only) return snapshot.guests
  const all = snapshot.guests.map(createRows(snapshot, extra, true))
  return chosen(filtered(all, only), q).map(({ source }) => source)
}

/** Load and state do not count: each change of the order sends the whole list again. */
const byUrgency = (
  all: readonly GuestState[],
  { nodes, guests }: ClusterSnapshot,
  extra: PanelData,
): GuestState[] => {
  const signs = signsOf({ guests }, extra)
  const waiting = new Set(extra.waiting?.map((w) => w.target))
  const places = new Map(nodes.map(({ name }, i) => [name, i]))
  const offline = new Set(
    nodes.filter((n) => n.reach === 'offline' && !n.planned).map((n) => n.name),
  )
  const rank = (g: GuestState): number => {
    const key = keyOf('guest', guestRef(g))
    if (signs.get(key) === 'failed') return 0
    if (offline.has(g.node)) return 1
    return waiting.has(key) || signs.has(key) ? 2 : 3
  }
  return all
    .map((guest) => ({ guest, at: rank(guest), node: places.get(guest.node) ?? nodes.length }))
    .sort((a, b) => a.at - b.at || a.node - b.node || a.guest.vmid - b.guest.vmid)
    .map(({ guest }) => guest)
}

const isSearchable = (m: HudGuestsModel): boolean => m.total > FEW || isNarrowed(m.asked)

const listOf = (m: HudGuestsModel): Html =>
  html`${isSearchable(m) ? quickFilters(m.asked) : ''}${
    m.found === 0
      ? ''
      : html`<div class="guest-box${m.total > FEW ? ' many' : ''}"><div><table class="guests"><thead>${guestHead()}</thead>${bodies(m)}</table></div></div>`
  }${pager(m.asked, m.found, PAGE_SIZE)}`

export const hudGuests: Panel<HudGuestsModel> = {
  name: guests.name,
  title: guests.title,
  topic: false,
  row: guestRow,
  parts: guestParts,
  model,
  html: (m) => section(m.frame, listOf(m), isSearchable(m) ? { tools: searchForm(m.asked) } : {}),
  text: guests.text,
  json: guests.json,
}
