/** Checks and Docker containers in one list, which the server searches, sorts and cuts into pages. */
import { html } from 'hono/html'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { panel } from '../components/panel.ts'
import type { Html } from '../layout.ts'
import { checks, type ServiceRow, table } from '../panels/checks.ts'
import { type Chip, chipLinks } from '../panels/guest-filters.ts'
import { pageOf, pager, withWords } from '../panels/guests-search.ts'
import type { GuestQuery, PanelData } from '../panels/types.ts'
import { type Containers, joinContainers, unseenNote } from './containers.ts'
import { signs } from './state.ts'

export type ServiceList = {
  snapshot: ClusterSnapshot
  extra: PanelData
  query: GuestQuery
  containers: Containers
}

const PAGE_SIZE = 100

const chips: Chip<ServiceRow>[] = [
  { name: 'all', text: 'All', has: () => true },
  { name: 'problems', text: 'Problems', has: ({ is }) => is !== 'up' && signs[is] !== 'off' },
  { name: 'checks', text: 'Checks', has: ({ source }) => source !== undefined },
  { name: 'docker', text: 'Docker', has: ({ container }) => container !== undefined },
]

export const serviceList = ({ snapshot, extra, query, containers }: ServiceList): Html => {
  const { rows: checked, frame } = checks.model(snapshot, extra)
  const all = joinContainers(checked, containers.found, extra)
  const { has } = chips.find(({ name }) => name === query.only) ?? chips[0]!
  const found = withWords(
    all.filter(has),
    query.q,
    (r) => `${r.name} ${r.status} ${r.target} ${r.guest} ${r.host} ${r.container ?? ''}`,
  )
  const sort = query.sort || 'status'
  const { page, rows } = pageOf(table.sorted(found, sort), query.page, PAGE_SIZE)
  const list =
    rows.length > 0
      ? html`<table class="plain checks"><thead>${table.head({ ...query, sort })}</thead><tbody>
${rows.map((row) => table.row(row))}</tbody></table>${pager({ ...query, page }, found.length, PAGE_SIZE)}`
      : all.length > 0 && html`<p class="empty">No service matches.</p>`
  const running = containers.found.filter(({ state }) => state === 'running').length
  return html`<div id="panel-services">${chipLinks('services', chips, all, query)}${panel({
    id: 'panel-checks',
    title: 'Checks and containers',
    count: `${frame.count || 'no checks yet'}${containers.found.length > 0 ? `; Docker: ${running} of ${containers.found.length} running` : ''}`,
    state: 'fresh',
    now: extra.now,
    limit: frame.limit,
    body: html`${list}<p class="note">${frame.empty} ${unseenNote(containers)}</p>`,
  })}</div>`
}
