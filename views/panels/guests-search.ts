/** The search for guests, and the pages of its results. */
import { html } from 'hono/html'
import type { Html } from '../layout.ts'
import { siteInput } from '../sites/filter.ts'
import type { GuestRow } from './guest-row.ts'
import type { GuestQuery } from './types.ts'

/** More guests than this are shown in figures only. */
export const MANY = 40
/** The search field appears from this many guests on. */
const SEARCHED = 8

/** The guests whose number, name, node, address, kind, state or tags contain every word. */
export const chosen = (rows: GuestRow[], q: string): GuestRow[] =>
  withWords(
    rows,
    q,
    (r) =>
      `${r.vmid} ${r.name} ${r.node} ${r.address} ${r.kind} ${r.state} ${r.source.tags.join(' ')}`,
  )

export const withWords = <Row>(rows: Row[], q: string, textOf: (row: Row) => string): Row[] => {
  const wanted = q.toLowerCase().split(/\s+/).filter(Boolean)
  return rows.filter((row) => wanted.every((word) => textOf(row).toLowerCase().includes(word)))
}

export const guestTools = (query: GuestQuery, total: number): Html | undefined =>
  total < SEARCHED && !query.q ? undefined : searchForm(query)

export const searchForm = (
  { q, sort, only, site }: GuestQuery,
  what = 'guests',
  hint = 'Name, ID, address, tag',
): Html =>
  html`<form class="find" method="get" role="search" data-find="${what}">${
    sort ? html`<input type="hidden" name="sort" value="${sort}">` : ''
  }${only ? html`<input type="hidden" name="only" value="${only}">` : ''}${siteInput(site)}${searchField(q, what, hint)}</form>`

const searchField = (q: string, what: string, hint: string): Html =>
  html`<input class="input" name="q" type="search" value="${q}" aria-label="Find ${what}" placeholder="${hint}" autocomplete="off" spellcheck="false">`

/** The rows of the page that exists and is nearest to `wanted`. */
export const pageOf = <Row>(all: readonly Row[], wanted: number | undefined, size: number) => {
  const page = Math.max(1, Math.min(wanted ?? 1, Math.ceil(all.length / size)))
  return { page, rows: all.slice((page - 1) * size, page * size) }
}

export const pager = (
  { q, sort, only, site, page = 1 }: GuestQuery,
  found: number,
  size: number,
): Html | '' => {
  if (found === 0) return html`<p class="empty">No guest matches.</p>`
  if (found <= size) return ''
  const link = (to: number, rel: string, text: string) => {
    const query = new URLSearchParams({
      ...(q && { q }),
      ...(sort && { sort }),
      ...(only && { only }),
      ...(site && { site }),
      page: String(to),
    })
    return html`<a class="btn" id="page-${rel}" rel="${rel}" data-page="${to}" href="?${query.toString()}">${text}</a>`
  }
  const last = Math.min(found, page * size)
  return html`<nav class="list-pages" aria-label="Pages"><span>${(page - 1) * size + 1} to ${last} of ${found}</span>
${page > 1 ? link(page - 1, 'prev', 'Previous') : ''}${last < found ? link(page + 1, 'next', 'Next') : ''}</nav>`
}
