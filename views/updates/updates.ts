/** `/updates`: the guests and nodes of each site with their waiting packages. */
import { html } from 'hono/html'
import { age, DASH } from '../../lib/base/format.ts'
import { refIn, type SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { UpdateResult } from '../../lib/upkeep/updates/results.ts'
import { block } from '../account/block.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { check } from '../components/field.ts'
import { glyph, type State } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { type Column, createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'

/** `waiting` is undefined if it was not counted. */
type GuestRow = {
  vmid: number
  name: string
  waiting: number | undefined
  checks: number
  last: UpdateResult | undefined
}
type NodeRow = { name: string; waiting: number | undefined; security: number | undefined }

export type SiteUpdates = {
  site: SiteId
  hasSsh: boolean
  running: { id: number; title: string } | undefined
  guests: GuestRow[]
  nodes: NodeRow[]
}
export type UpdatesPage = {
  now: number
  mayAct: boolean
  isCounting: boolean
  sites: SiteUpdates[]
}

const outcomes: Record<UpdateResult['outcome'], [State, string]> = {
  updated: ['proven', 'Updated'],
  current: ['proven', 'Up to date'],
  'rolled-back': ['attention', 'Rolled back'],
  failed: ['failed', 'Update failed'],
  passed: ['proven', 'Rehearsal passed'],
  broke: ['failed', 'Rehearsal failed'],
}

const figure = <Row>(head: string, of: (row: Row) => number | undefined): Column<Row> => ({
  ...{ key: head, head, align: 'right' },
  text: (row) => String(of(row) ?? DASH),
})

const checkbox = (site: SiteId, name: string, value: string | number, label: string): Html =>
  check({ id: `${name}-${refIn(site, value)}`, name, value: `${value}`, label })

const tablesOf = ({ now, mayAct }: UpdatesPage, { site, hasSsh }: SiteUpdates) => {
  const choice = (name: string, value: string | number, label: string) =>
    mayAct && hasSsh ? checkbox(site, name, value, label) : label
  const labelOf = ({ vmid, name }: GuestRow) => `${vmid} ${shown(name, '')}`
  const said = ({ outcome, at }: UpdateResult) => `${outcomes[outcome][1]}, ${age(at, now)} ago`
  return {
    guests: createTable<GuestRow>({
      class: 'plain',
      columns: [
        {
          ...{ key: 'guest', head: 'Guest', isRowHead: true, text: labelOf },
          html: (row) => choice('vmid', row.vmid, labelOf(row)),
        },
        figure('Waiting', (row) => row.waiting),
        figure('Checks', (row) => row.checks),
        {
          ...{ key: 'last', head: 'Last result', class: 'what' },
          text: ({ last }) => (last ? said(last) : DASH),
          html: ({ last }) =>
            last
              ? html`${glyph(outcomes[last.outcome][0])} <a href="${paths.job(last.job)}">${said(last)}</a>`
              : DASH,
        },
      ],
    }),
    nodes: createTable<NodeRow>({
      class: 'plain',
      columns: [
        {
          ...{ key: 'node', head: 'Node', isRowHead: true },
          text: ({ name }) => shown(name),
          html: ({ name }) => choice('node', name, shown(name)),
        },
        figure('Waiting', (row) => row.waiting),
        figure('Security', (row) => row.security),
      ],
    }),
  }
}

const NOT_COUNTED = `${DASH} means not counted: Jarvis counts only in containers with apt. Others can be updated too.`

const siteBlocks = (m: UpdatesPage, one: SiteUpdates): Html => {
  const { site, hasSsh, running, guests, nodes } = one
  const tables = tablesOf(m, one)
  const form = (what: 'guests' | 'nodes', table: Html, controls: Html) =>
    block(
      `updates-${what}${site ? `-${site}` : ''}`,
      refIn(site, what === 'guests' ? 'Running guests' : 'Nodes').replace(':', ': '),
      m.mayAct && hasSsh
        ? html`<form class="stack" method="post" action="${paths.updatesOf(what)}">${site ? html`<input type="hidden" name="cluster" value="${site}">` : ''}${table}${controls}</form>`
        : table,
    )
  return html`${hasSsh ? '' : html`<p class="note">Updates need SSH. <a href="${paths.sshSettings()}">Connect SSH</a></p>`}${
    running
      ? html`<p role="status">${glyph('working')} <a href="${paths.job(running.id)}">${shown(running.title)}</a> is running.</p>`
      : ''
  }<div class="columns aside updates"><div>${form(
    'guests',
    html`${tables.guests.html(guests)}<p class="note">${NOT_COUNTED}</p>`,
    html`${checkbox(site, 'keepSnapshot', 'yes', 'Keep the snapshot until the next update')}
<div class="steps">${button({ text: 'Update…', kind: 'primary', name: 'verb', value: 'update', label: 'Update the selected guests' })}${button({ text: 'Rehearse in a copy', name: 'verb', value: 'rehearse' })}</div>`,
  )}</div><div>${form(
    'nodes',
    tables.nodes.html(nodes),
    html`${checkbox(site, 'noReboot', 'yes', 'Do not reboot for a new kernel')}${checkbox(site, 'migrate', 'yes', 'Migrate guests before a reboot')}
<div class="steps">${button({ text: 'Update…', label: 'Update the selected nodes' })}</div>`,
  )}</div></div>`
}

export const updatesPage = (m: UpdatesPage): PageBody => ({
  title: 'Updates',
  assets: ['updates.css'],
  body: html`${head([], { title: 'Updates', facts: ['A guest is rolled back if its update breaks a service.'] })}
${m.isCounting ? html`<p role="status">${glyph('working')} Packages are still being counted. <a href="${paths.updates()}">Reload</a></p>` : ''}${m.sites.map((site) => siteBlocks(m, site))}`,
})

export const updatesText = (m: UpdatesPage): string =>
  m.sites
    .flatMap((one) => {
      const { guests, nodes } = tablesOf(m, one)
      return [
        ...(one.site ? [`Site ${one.site}`] : []),
        ...(one.running ? [`${shown(one.running.title)}: ${paths.job(one.running.id)}`] : []),
        ...[...guests.text(one.guests), '', ...nodes.text(one.nodes), ''],
      ]
    })
    .join('\n')

export const updatesJson = ({ sites }: UpdatesPage) => ({
  sites: sites.map(({ site, running, guests, nodes }) => ({
    site: site ?? null,
    job: running?.id ?? null,
    guests: guests.map(({ vmid, name, waiting = null, checks, last }) => ({
      ...{ vmid, name: shown(name, ''), waiting, checks },
      last: last
        ? { outcome: last.outcome, job: last.job, at: iso(last.at), text: last.text }
        : null,
    })),
    nodes: nodes.map(({ name, waiting = null, security = null }) => ({ name, waiting, security })),
  })),
})
