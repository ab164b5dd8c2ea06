/** What keeps a node busy: as a panel, text and JSON. */
import { html } from 'hono/html'
import { count, percent } from '../../lib/base/format.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { describeLoad, type Load } from '../../lib/cluster/state/load.ts'
import { block } from '../cluster/loaded.ts'
import { panel } from '../components/panel.ts'
import type { Html } from '../layout.ts'
import { notes, sizeList } from './machine.ts'

const TITLE = 'What uses the CPU'
const MOST_GUESTS = 5

export const loadPanel = (
  load: Load | undefined,
  at: number | undefined,
  now: number,
): Html | '' => {
  if (!load) return ''
  const guests = load.guests.slice(0, MOST_GUESTS).map(({ guest, share }) => ({
    name: `${guest.vmid} ${guest.name}`,
    href: paths.guest(guestRef(guest)),
    size: share,
  }))
  const programs = load.programs.map(({ name, count: number, share }) => ({
    name: number > 1 ? `${name} (${count(number, 'process', 'processes')})` : name,
    size: share,
  }))
  const part = (title: string, rows: typeof programs): Html | '' =>
    rows.length > 0 ? html`<h3>${title}</h3>${sizeList(rows, 1, percent)}` : ''
  return panel({
    id: 'cpu-use',
    title: TITLE,
    state: 'fresh',
    at,
    now,
    limit: Number.POSITIVE_INFINITY,
    body: html`${notes([describeLoad(load).join(' ')])}${part('Busiest guests', guests)}${part('Busiest processes of the node', programs)}`,
  })
}

export const loadBlocks = (load: Load | undefined): string[] =>
  load ? [block(TITLE, { value: load }, describeLoad).replaceAll('\u2009', ' ')] : []

export const loadJson = (load: Load | undefined) =>
  load
    ? {
        summary: describeLoad(load).join(' '),
        guests: load.guests.map(({ guest, share }) => ({ vmid: guest.vmid, share })),
        processes: load.programs,
      }
    : null
