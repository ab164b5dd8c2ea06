/** The chips above the list of guests. */
import { html } from 'hono/html'
import type { Html } from '../layout.ts'
import type { GuestRow } from './guest-row.ts'
import type { GuestQuery } from './types.ts'

const filters: { name: string; text: string; has(row: GuestRow): boolean }[] = [
  { name: 'all', text: 'All', has: () => true },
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

/** Links with their counts among `all` guests. A chip without guests is hidden, unless it is chosen. */
export const filterChips = (all: GuestRow[], { q, sort, site, only = 'all' }: GuestQuery): Html =>
  html`<nav id="list-filters" class="guest-filters" aria-label="Filter guests">${filters.map(
    ({ name, text, has }) => {
      const { length } = all.filter(has)
      const query = new URLSearchParams({
        ...(q && { q }),
        ...(sort && { sort }),
        ...(site && { site }),
        only: name,
      })
      const isChosen = name === only
      return html`<a class="btn" href="?${query.toString()}" data-only="${name}"
  aria-current="${String(isChosen)}"${length > 0 || isChosen ? '' : ' hidden'}>${text} <span class="fig">${length}</span></a>`
    },
  )}</nav>`
