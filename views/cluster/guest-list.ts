/**
 * The page of all guests. The server searches, sorts and cuts the list into pages, so the browser
 * holds the same number of rows in a cluster of any size.
 */
import { html } from 'hono/html'
import { DASH } from '../../lib/base/format.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { section } from '../components/panel-frame.ts'
import type { Frame } from '../components/panel-state.ts'
import { type Column, createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { QUICK_FIGURES_S } from '../live/following.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { filterChips, filtered } from '../panels/guest-filters.ts'
import { actionButton } from '../panels/guest-menu.ts'
import { createRows, type GuestRow } from '../panels/guest-row.ts'
import { guestTable } from '../panels/guest-table.ts'
import { countWords, guestsFrame } from '../panels/guests.ts'
import { chosen, MANY, pageOf, pager, searchForm } from '../panels/guests-search.ts'
import type { Drawn, GuestQuery, PanelData } from '../panels/types.ts'
import { MOST_TOGETHER, selectionBar } from './guests-bulk.ts'
import { type PageBody, subject } from './page-header.ts'

/** One action can take a whole page. */
const PAGE_SIZE = MOST_TOGETHER

export type ListQuery = GuestQuery & {
  /** Guests that come first, in this order, so that no row moves under the pointer. */
  keep: readonly string[]
}

export type GuestList = {
  query: ListQuery
  frame: Frame
  all: GuestRow[]
  /** How many guests match, on all pages. */
  found: number
  rows: GuestRow[]
}

export const guestList = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
  query: ListQuery,
): GuestList => {
  const all = snapshot.guests.map(createRows(snapshot, extra, true))
  const matching = chosen(filtered(all, query.only), query.q)
  const found = query.sort
    ? guestTable.sorted(matching, query.sort)
    : matching.toSorted((a, b) => urgency(b) - urgency(a))
  const { page, rows } = pageOf(found, query.page, PAGE_SIZE)
  const kept = query.keep.flatMap((vmid) => all.find((r) => r.vmid === vmid) ?? [])
  const onPage = new Set([...kept, ...rows])
  const fullRow = createRows(snapshot, extra, false)
  return {
    query: { ...query, page },
    frame: guestsFrame(snapshot, extra, countWords(all.map((r) => r.is))),
    all,
    found: found.length,
    rows: [...onPage].slice(0, PAGE_SIZE).map((r) => fullRow(r.source)),
  }
}

const urgency = ({ sign: [state] }: GuestRow) => ['unknown', 'attention', 'failed'].indexOf(state)

const checkbox = (r: Drawn<GuestRow>): Html | '' => {
  if (r.verbs.length === 0) return ''
  const possible = r.verbs.flatMap(({ verb, whyNot }) => (whyNot ? [] : verb)).join(' ')
  return html`<label><input type="checkbox" form="selection" name="vmid" value="${r.vmid}" aria-label="Select ${r.name}" data-verbs="${possible}"></label>`
}

const pick: Column<GuestRow> = {
  key: 'pick',
  head: 'Select',
  isHeadHidden: true,
  class: 'pick',
  html: checkbox,
}
const updates: Column<GuestRow> = {
  key: 'updates',
  head: 'Updates',
  class: 'n updates',
  headClass: 'n updates',
  html: (r) => String(r.updates ?? DASH),
}

/** Among many guests a row has no menu, which would be half of its markup. */
const firstAction = (r: Drawn<GuestRow>) => (r.verbs[0] ? actionButton(r, r.verbs[0]) : '')

const tableFor = ({ all }: GuestList, mayAct: boolean) => {
  const columns = guestTable.columns.flatMap((column) => {
    if (column.key === 'hour') return []
    if (column.key !== 'acts') return [column]
    if (!mayAct) return [updates]
    return [updates, all.length > MANY ? { ...column, html: firstAction } : column]
  })
  return createTable<GuestRow>({ is: (r) => r.is, columns: mayAct ? [pick, ...columns] : columns })
}

const listPanel = (list: GuestList, mayAct: boolean): Html => {
  const table = tableFor(list, mayAct)
  const head = table.head({ ...list.query, sort: list.query.sort || 'urgency' })
  return section(
    list.frame,
    html`<table class="guests"><thead>${head}</thead><tbody>
${list.rows.map((r) => table.row(r))}</tbody></table>${pager(list.query, list.found, PAGE_SIZE)}`,
  )
}

/** `pane`: the details of one guest, shown beside the list on wide screens. */
export const guestListPage = (
  list: GuestList,
  { pane, mayAct }: { pane: Html | ''; mayAct: boolean },
): PageBody => ({
  title: 'Guests',
  assets: ['guest-list.css', 'guest-list.js'],
  reloadS: USUAL_RELOAD_S,
  figuresS: QUICK_FIGURES_S,
  body: html`<div class="list-tools">${subject({ title: 'Guests' })}${searchForm(list.query)}${filterChips(list.all, list.query)}</div>
<div class="list-and-pane"><div>${listPanel(list, mayAct)}${mayAct ? selectionBar() : ''}</div>
<div id="pane">${pane}</div></div>`,
})
