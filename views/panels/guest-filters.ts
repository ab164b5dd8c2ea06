/** The chips above the list of guests. */
import { html } from 'hono/html'
import type { Html } from '../layout.ts'
import type { GuestRow } from './guest-row.ts'
import type { GuestQuery } from './types.ts'

export type Chip<Row> = { name: string; text: string; has(row: Row): boolean }

const filters: Chip<GuestRow>[] = [
  { name: 'all', text: 'All', has: () => true },
  {
    name: 'problems',
    text: 'Problems',
    has: ({ sign: [state] }) => state !== 'well' && state !== 'off',
  },
  { name: 'running', text: 'Running', has: (r) => r.is === 'running' },
  { name: 'stopped', text: 'Stopped', has: (r) => r.is === 'stopped' },
  { name: 'crashed', text: 'Crashed', has: (r) => r.is === 'crashed' },
  { name: 'unknown', text: 'Unknown', has: (r) => r.is === 'unknown' },
  { name: 'vm', text: 'VMs', has: (r) => r.kind === 'vm' },
  { name: 'ct', text: 'Containers', has: (r) => r.kind === 'ct' },
  { name: 'no-backup', text: 'No recent backup', has: (r) => r.needsBackup },
  { name: 'updates', text: 'Updates', has: (r) => Boolean(r.updates) },
]

/** The values of `?only=`. */
export const filterNames = filters.map(({ name }) => name)

/** All rows if `only` names no filter. */
export const filtered = (rows: GuestRow[], only: string | undefined): GuestRow[] => {
  const filter = filters.find(({ name }) => name === only)
  return filter ? rows.filter(filter.has) : rows
}

const hrefOf = ({ q, sort, site }: GuestQuery, only: string): string =>
  `?${new URLSearchParams({ ...(q && { q }), ...(sort && { sort }), ...(site && { site }), only })}`

export const filterChips = (all: GuestRow[], query: GuestQuery): Html =>
  chipLinks('guests', filters, all, query)

/** Links with their counts among `all` rows. A chip without rows is hidden, unless it is chosen. */
export const chipLinks = <Row>(
  what: string,
  chips: Chip<Row>[],
  all: Row[],
  query: GuestQuery,
): Html =>
  html`<nav id="list-filters" class="guest-filters" aria-label="Filter ${what}">${chips.map(
    ({ name, text, has }) => {
      const { length } = all.filter(has)
      const isChosen = name === (query.only ?? 'all')
      return html`<a class="btn" href="${hrefOf(query, name)}" data-only="${name}"
  aria-current="${String(isChosen)}"${length > 0 || isChosen ? '' : ' hidden'}>${text} <span class="fig">${length}</span></a>`
    },
  )}</nav>`

const QUICK = ['all', 'problems', 'running', 'stopped', 'vm', 'ct', 'no-backup']

/** For the dashboard. Without counts, each change of which would send the whole list again. */
export const quickFilters = (query: GuestQuery): Html =>
  html`<nav class="guest-filters" aria-label="Filter guests">${filters
    .filter(({ name }) => QUICK.includes(name))
    .map(
      ({ name, text }) =>
        html`<a class="btn" href="${hrefOf(query, name)}" aria-current="${String(name === (query.only ?? 'all'))}">${text}</a>`,
    )}</nav>`
