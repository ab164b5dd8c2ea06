/** `/updates`: what waits in each site, and below it the forms for several guests or nodes. */

import { html } from 'hono/html'
import { count, DASH, someOf } from '../../lib/base/format.ts'
import { refIn, type SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Kernel } from '../../lib/cluster/probes/commands/kernel.ts'
import type { Package } from '../../lib/jobs/updates/packages.ts'
import { clusterField } from '../backups/forms.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { check } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { type Column, createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { applicationJson, applicationLines, type GuestApplication } from './applications.ts'
import { entriesOf } from './entries.ts'
import { type HoldRow, holdJson, holdLines, holdsPanel } from './holds.ts'
import { countOutdated, type GuestImages, imageLines, imagesJson, withDocker } from './images.ts'
import { type LastRun, lastRunHtml, lastRunWords } from './last-run.ts'
import { type LeftOut, leftoverLines, leftoversJson } from './leftovers.ts'
import { listHtml } from './list.ts'
import { ownGuestHtml } from './own-guest.ts'
import { type ProbationRow, probationJson, probationLines, probationsPanel } from './probations.ts'
import { type ScheduleState, scheduleHtml, scheduleJson, scheduleLines } from './schedule.ts'
import {
  anchorOf,
  guestPager,
  guestsOnPage,
  selectAll,
  type UpdateFormName,
  type UpdateSelectionView,
} from './selection.ts'
import { consentQuestion } from './versions.ts'

/** `waiting` is undefined if it was not counted. */
type Row = {
  name: string
  waiting: number | undefined
  packages?: readonly Package[] | undefined
  /** More may wait than its lists know. */
  hasStaleLists?: boolean | undefined
  last: LastRun | undefined
  left: LeftOut | undefined
}
/** `isVital`: Jarvis depends on it, and so refuses its update. `needsReboot` is a clause that says why. */
export type GuestUpdateRow = Row &
  GuestApplication &
  GuestImages & {
    checks: number
    isContainer: boolean
    hasJarvis?: boolean
    hasNextRelease?: boolean
    releaseWarning?: string | undefined
    isOci?: boolean
    needsReboot: string | undefined
  }
type KernelState = Kernel & { needsReboot: boolean }
export type NodeUpdateRow = Row & { security: number | undefined; kernel: KernelState | undefined }

export type SiteUpdates = {
  site: SiteId
  hasSsh: boolean
  running: { id: number; title: string } | undefined
  guests: GuestUpdateRow[]
  nodes: NodeUpdateRow[]
  /** The guests that do not run, and the nodes that are not online. */
  unseen: string[]
  schedule: ScheduleState
  probations: ProbationRow[]
  holds: HoldRow[]
}
export type UpdatesPage = UpdateSelectionView & {
  now: number
  mayAct: boolean
  isCounting: boolean
  /** The first row of the list. */
  from?: number
  /** What to try in demo mode. */
  hint?: string | undefined
  sites: SiteUpdates[]
}

const figure = <R>(head: string, of: (row: R) => number | undefined): Column<R> => ({
  ...{ key: head, head, align: 'right' },
  text: (row) => String(of(row) ?? DASH),
})

const lastColumn = <R extends Row & Partial<Pick<GuestUpdateRow, 'needsReboot'>>>(
  now: number,
): Column<R> => ({
  key: 'last',
  head: 'Last result',
  headClass: 'last',
  class: ({ last }) => (last ? 'last' : 'last none'),
  text: ({ last, needsReboot }) =>
    `${last ? lastRunWords(last, now) : DASH}${needsReboot ? '; needs a reboot' : ''}`,
  html: ({ last }) => (last ? lastRunHtml(last, now) : DASH),
})

const kernelText = ({ kernel }: NodeUpdateRow): string => {
  if (!kernel) return DASH
  if (kernel.needsReboot) return `Reboot required for ${shown(kernel.next)}`
  return `${shown(kernel.running)}${kernel.isPinned ? ' (pinned)' : ''}`
}

const kernelColumn: Column<NodeUpdateRow> = {
  key: 'kernel',
  head: 'Kernel',
  headClass: 'kernel',
  class: ({ kernel }) => (kernel ? 'kernel' : 'kernel none'),
  text: kernelText,
  html: (row) =>
    row.kernel?.needsReboot ? html`${glyph('attention')} ${kernelText(row)}` : kernelText(row),
}

/** A site runs one update at a time. */
const canStart = ({ mayAct }: UpdatesPage, { hasSsh, running }: SiteUpdates): boolean =>
  mayAct && hasSsh && !running

const checkboxIn =
  (site: SiteId) =>
  (name: string, value: string | number, label: string, isTicked = false): Html =>
    check({
      ...{ id: `${name}-${refIn(site, value)}`, name, value: `${value}`, label },
      checked: isTicked,
    })

const tablesOf = (m: UpdatesPage, one: SiteUpdates) => {
  const all = m.all?.site === one.site ? m.all?.form : undefined
  const choice = (name: string, value: string | number, label: string, isTicked: boolean) =>
    canStart(m, one) ? checkboxIn(one.site)(name, value, label, isTicked) : label
  const labelOf = ({ vmid, name }: GuestUpdateRow) => `${vmid} ${shown(name, '')}`
  return {
    guests: createTable<GuestUpdateRow>({
      class: 'plain',
      columns: [
        {
          ...{ key: 'guest', head: 'Guest', isRowHead: true, text: labelOf },
          // The update of a container can still be rehearsed, and Docker images can be updated.
          html: (row) =>
            row.isOci || (row.isVital && !row.isContainer && !row.images?.found?.hasDocker)
              ? labelOf(row)
              : choice('vmid', row.vmid, labelOf(row), all === 'guests' && !row.isVital),
        },
        figure('Waiting', (row) => row.waiting),
        figure('Images', (row) => (row.images?.found?.hasDocker ? countOutdated(row) : undefined)),
        figure('Checks', (row) => row.checks),
        lastColumn(m.now),
      ],
    }),
    nodes: createTable<NodeUpdateRow>({
      class: 'plain',
      columns: [
        {
          ...{ key: 'node', head: 'Node', isRowHead: true },
          text: ({ name }) => shown(name),
          html: ({ name }) => choice('node', name, shown(name), all === 'nodes'),
        },
        figure('Waiting', (row) => row.waiting),
        figure('Security', (row) => row.security),
        kernelColumn,
        lastColumn(m.now),
      ],
    }),
  }
}

const selectionForms = (m: UpdatesPage, one: SiteUpdates): Html => {
  const { site, guests, nodes } = one
  const tables = tablesOf(m, one)
  const checkbox = checkboxIn(site)
  const onPage = guestsOnPage(guests, m).rows
  const asked = m.all ?? (m.page ? { site, form: 'guests' } : undefined)
  const form = (what: UpdateFormName, purpose: string, table: Html, controls: Html): Html =>
    html`<details class="updates-${what}" id="${anchorOf(site, what)}"${asked?.site === site && asked?.form === what ? html` open` : ''}><summary>All ${what}${canStart(m, one) ? `: ${purpose}` : ''}</summary>${
      canStart(m, one)
        ? html`<form class="stack" method="post" action="${paths.updatesOf(what)}">${clusterField(site)}${table}${controls}</form>`
        : table
    }</details>`
  const known = [...applicationLines(onPage), ...imageLines(onPage, m.now)]
  const unchecked = onPage.some(({ checks }) => checks === 0)
    ? html`<p class="note">Without a <a href="${paths.services()}">service check</a>, only a unit or container that fails causes a rollback.</p>`
    : ''
  return html`${form(
    'guests',
    'update several, or rehearse first',
    html`${guestPager(site, guests, m)}${tables.guests.html(onPage)}${unchecked}`,
    html`${checkbox('keepSnapshot', 'yes', 'Keep the snapshot until the next update')}${checkbox('leaveOut', 'yes', 'Leave out guests that cannot be updated', m.all?.form === 'guests')}
<div class="steps">${button({ text: 'Update…', kind: 'primary', name: 'verb', value: 'update', label: 'Update the selected guests' })}${withDocker(onPage).length > 0 ? button({ text: 'Update images…', name: 'verb', value: 'images' }) : ''}${button({ text: 'Rehearse in a copy', asks: true, name: 'verb', value: 'rehearse' })}${selectAll(site, 'guests', m)}</div>`,
  )}${form(
    'nodes',
    'update several, or choose how to reboot',
    html`${tables.nodes.html(nodes)}<p class="note">Nothing undoes the update of a node.</p>`,
    html`${checkbox('noReboot', 'yes', 'Do not reboot for a new kernel')}${checkbox('migrate', 'yes', 'Migrate guests before a reboot')}
<div class="steps">${button({ text: 'Update…', label: 'Update the selected nodes' })}${button({ text: 'Reboot…', name: 'verb', value: 'reboot', label: 'Reboot the selected nodes' })}${selectAll(site, 'nodes', m)}</div>`,
  )}${known.length > 0 ? html`<details><summary>All applications and Docker images</summary><p class="report">${known.join('\n')}</p></details>` : ''}`
}

const siteBlocks = (m: UpdatesPage, one: SiteUpdates): Html => {
  const { site, hasSsh, running, unseen } = one
  const { now, from = 0 } = m
  const entries = entriesOf(one, now)
  const waiting = entries.filter(({ state }) => state === 'waits' || state === 'manual')
  const recent = probationsPanel(one.probations, now, m.mayAct)
  const isUrgent = one.probations.some(({ state }) => state === 'suspected')
  const list = panel({
    id: `updates-waiting-${site ?? ''}`,
    title: site ? `${site}: Waiting` : 'Waiting',
    count: waiting.length > 0 ? count(waiting.length, 'update') : undefined,
    state: 'fresh',
    now,
    limit: Infinity,
    body: html`${listHtml(entries, { site, now, from, canStart: canStart(m, one) })}${unseen.length > 0 ? html`<p class="note unlisted">Jarvis cannot ask what is off or unreachable: ${shown(someOf(unseen, 5))}.</p>` : ''}${one.guests.filter(({ hasJarvis }) => hasJarvis).map((guest) => ownGuestHtml(site, guest))}${selectionForms(m, one)}`,
  })
  return html`${hasSsh ? '' : html`<p class="note">Updates need SSH. <a href="${paths.sshSettings()}">Connect SSH</a></p>`}${
    running
      ? html`<p role="status">${glyph('working')} <a href="${paths.job(running.id)}">${shown(running.title)}</a> is running. The next can start after it.</p>`
      : ''
  }<div class="updates">${scheduleHtml(site, one.schedule, m.mayAct && hasSsh)}${isUrgent ? [recent, list] : [list, recent]}${holdsPanel(one.holds, now, m.mayAct)}</div>`
}

const here = ({ chosenSite, page, from }: UpdatesPage): string =>
  paths.updatesAt({ site: chosenSite, page, from: from || undefined })

export const updatesPage = (
  m: UpdatesPage & { asksForConsent?: boolean; versions?: Html },
): PageBody => ({
  reloadS: m.sites.some(({ running }) => running) ? USUAL_RELOAD_S : 0,
  title: 'Updates',
  assets: ['backups.css', 'updates.css'],
  body: html`${head([], { title: 'Updates', facts: ['A guest is rolled back if its update breaks a service.'] })}
${m.hint ? html`<p class="demo-hint"><strong>Try it.</strong> ${m.hint}</p>` : ''}${m.isCounting ? html`<p role="status">${glyph('working')} Packages are still being counted. <a href="${here(m)}">Reload</a></p>` : ''}${m.asksForConsent ? consentQuestion() : ''}${m.sites.map((site) => siteBlocks(m, site))}
${m.versions ?? ''}
${formLinks([
  { text: 'text', href: `${paths.updates()}?as=text` },
  { text: 'JSON', href: `${paths.updates()}?as=json` },
])}`,
})

export const updatesText = (m: UpdatesPage): string =>
  m.sites
    .flatMap((one) => {
      const { guests, nodes } = tablesOf(m, one)
      return [
        ...(one.site ? [`Site ${one.site}`] : []),
        ...(one.running ? [`${shown(one.running.title)}: ${paths.job(one.running.id)}`] : []),
        ...[...guests.text(one.guests), '', ...nodes.text(one.nodes), ''],
        ...leftoverLines([...one.guests, ...one.nodes], m.now),
        ...applicationLines(one.guests),
        ...imageLines(one.guests, m.now),
        ...probationLines(one.probations, m.now),
        ...holdLines(one.holds, m.now),
        ...scheduleLines(one.schedule),
        '',
      ]
    })
    .join('\n')

const lastJson = (last: LastRun | undefined) =>
  last ? { outcome: last.outcome, job: last.job, at: iso(last.at), text: last.text } : null

const kernelJson = (kernel: KernelState | undefined) => {
  if (!kernel) return null
  const { running, next = null, isPinned, needsReboot } = kernel
  return { running, next, pinned: isPinned, rebootRequired: needsReboot }
}

export const updatesJson = ({ sites }: UpdatesPage) => ({
  sites: sites.map(({ site, running, guests, nodes, schedule, probations, holds }) => ({
    site: site ?? null,
    schedule: scheduleJson(schedule),
    probations: probations.map(probationJson),
    holds: holds.map(holdJson),
    job: running?.id ?? null,
    guests: guests.map(
      ({
        vmid,
        name,
        waiting = null,
        checks,
        last,
        left,
        images,
        tags,
        application,
        needsReboot = null,
      }) => ({
        vmid,
        name: shown(name, ''),
        waiting,
        checks,
        images: imagesJson({ images, tags }),
        application: applicationJson(application),
        leftOut: leftoversJson(left),
        needsReboot,
        last: lastJson(last),
      }),
    ),
    nodes: nodes.map(({ name, waiting = null, security = null, kernel, last, left }) => ({
      name,
      waiting,
      security,
      leftOut: leftoversJson(left),
      kernel: kernelJson(kernel),
      last: lastJson(last),
    })),
  })),
})
