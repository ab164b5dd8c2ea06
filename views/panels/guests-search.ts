/** The search for guests. */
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
export const chosen = (rows: GuestRow[], q: string): GuestRow[] => {
  const wanted = q.toLowerCase().split(/\s+/).filter(Boolean)
  if (wanted.length === 0) return rows
  return rows.filter((r) => {
    const text =
      `${r.vmid} ${r.name} ${r.node} ${r.address} ${r.kind} ${r.state} ${r.source.tags.join(' ')}`.toLowerCase()
    return wanted.every((word) => text.includes(word))
  })
}

export const guestTools = (query: GuestQuery, total: number): Html | undefined =>
  total < SEARCHED && !query.q ? undefined : searchForm(query)

export const searchForm = ({ q, sort, only, site }: GuestQuery): Html =>
  html`<form class="find" method="get" role="search" data-find="guests">${
    sort ? html`<input type="hidden" name="sort" value="${sort}">` : ''
  }${only ? html`<input type="hidden" name="only" value="${only}">` : ''}${siteInput(site)}${searchField(q)}</form>`

const searchField = (q: string): Html =>
  html`<input class="input" name="q" type="search" value="${q}" aria-label="Find guests" placeholder="Name, ID, address, tag" autocomplete="off" spellcheck="false">`
