/** `/updates`: the guests and nodes of each site with their waiting packages. */

import { html } from 'hono/html'
import { age, DASH } from '../../lib/base/format.ts'
import { refIn, type SiteId } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Kernel } from '../../lib/cluster/probes/commands/kernel.ts'
import type { UpdateResult } from '../../lib/updates/results.ts'
import { block } from '../account/block.ts'
import { faultLine } from '../account/login.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { check } from '../components/field.ts'
import { glyph, type State } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { type Column, createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { updating } from '../live/updating.ts'
import {
  applicationJson,
  applicationLines,
  applicationsHtml,
  type GuestApplication,
} from './applications.ts'
import {
  countOutdated,
  type GuestImages,
  imageLines,
  imagesHtml,
  imagesJson,
  withDocker,
} from './images.ts'
import { type LeftOut, leftoverLines, leftoversHtml, leftoversJson } from './leftovers.ts'
import { type ProbationRow, probationJson, probationLines, probationsHtml } from './probations.ts'
import {
  type RefusedSchedule,
  type ScheduleState,
  scheduleHtml,
  scheduleJson,
  scheduleLines,
} from './schedule.ts'
import { type Form, guestPager, guestsOnPage, type Selection, selectAll } from './selection.ts'

/**
 * `unchanged`: there was nothing to install, but that does not prove the guest up to date.
 * `interrupted`: it ended after the installation had begun. `unfinished`: before that, or after it was verified.
 */
export type LastRun = Pick<UpdateResult, 'job' | 'at' | 'text'> & {
  outcome:
    | UpdateResult['outcome']
    | 'unchanged'
    | 'rebooted'
    | 'running'
    | 'interrupted'
    | 'unfinished'
  /** Nothing is left to do about it, for example because it was rolled back since. */
  isSettled?: boolean
}

/** `waiting` is undefined if it was not counted. */
type Row = {
  name: string
  waiting: number | undefined
  last: LastRun | undefined
  left: LeftOut | undefined
}
/** `isVital`: Jarvis depends on it, and so refuses its update. `needsReboot` is a clause that says why. */
type GuestRow = Row &
  GuestApplication &
  GuestImages & {
    checks: number
    isContainer: boolean
    needsReboot: string | undefined
  }
type KernelState = Kernel & { needsReboot: boolean }
type NodeRow = Row & { security: number | undefined; kernel: KernelState | undefined }

/** A form that was refused. `ticked` has `name=value` of its checkboxes. */
export type Refused = { site: SiteId; form: Form; fault: string; ticked: string[] }

export type SiteUpdates = {
  site: SiteId
  hasSsh: boolean
  running: { id: number; title: string } | undefined
  guests: GuestRow[]
  nodes: NodeRow[]
  schedule: ScheduleState
  probations: ProbationRow[]
}
export type UpdatesPage = Selection & {
  now: number
  mayAct: boolean
  isCounting: boolean
  sites: SiteUpdates[]
  refused?: Refused | undefined
  refusedSchedule?: (RefusedSchedule & { site: SiteId }) | undefined
}

const outcomes: Record<LastRun['outcome'], [State, string]> = {
  updated: ['proven', 'Updated'],
  rebooted: ['proven', 'Rebooted'],
  current: ['proven', 'Up to date'],
  unchanged: ['attention', 'Nothing installed'],
  'rolled-back': ['attention', 'Rolled back'],
  failed: ['failed', 'Update failed'],
  passed: ['proven', 'Rehearsal passed'],
  broke: ['failed', 'Rehearsal failed'],
  running: ['working', 'Running'],
  interrupted: ['failed', 'Interrupted'],
  unfinished: ['attention', 'Did not finish'],
}

const figure = <R>(head: string, of: (row: R) => number | undefined): Column<R> => ({
  ...{ key: head, head, align: 'right' },
  text: (row) => String(of(row) ?? DASH),
})

const VITAL = 'Jarvis depends on it. Update its packages in a terminal.'
const INTERRUPTED = 'Updates may have been installed, and the result was not checked. See the job.'

const stateOf = ({ outcome, isSettled }: LastRun): State =>
  isSettled ? 'off' : outcomes[outcome][0]

const whyOf = ({ outcome, text, isSettled }: LastRun): string => {
  if (outcome === 'interrupted') return isSettled ? '' : INTERRUPTED
  return outcomes[outcome][0] === 'proven' || outcome === 'unchanged' ? '' : shown(text, '')
}

const lastColumn = <R extends Row & Partial<Pick<GuestRow, 'isVital' | 'needsReboot'>>>(
  now: number,
): Column<R> => {
  const said = ({ outcome, at }: LastRun) =>
    `${outcomes[outcome][1]}${outcome === 'running' ? '' : `, ${age(at, now)} ago`}`
  const note = (text: string) => text && html`<span class="note">${text}</span>`
  return {
    ...{ key: 'last', head: 'Last result', headClass: 'last' },
    class: ({ last, isVital, needsReboot }) =>
      last || isVital || needsReboot ? 'last' : 'last none',
    text: ({ last, needsReboot }) =>
      `${last ? said(last) : DASH}${needsReboot ? '; needs a reboot' : ''}`,
    html: ({ last, isVital, needsReboot }) => {
      const reboot = needsReboot ? `It needs a reboot, because ${shown(needsReboot)}.` : ''
      const vital = note(isVital ? VITAL : reboot)
      if (!last) return vital || DASH
      return html`${glyph(stateOf(last))} <a href="${paths.job(last.job)}">${said(last)}</a>${note(whyOf(last))}${vital}`
    },
  }
}

const kernelText = ({ kernel }: NodeRow): string => {
  if (!kernel) return DASH
  if (kernel.needsReboot) return `Reboot required for ${shown(kernel.next)}`
  return `${shown(kernel.running)}${kernel.isPinned ? ' (pinned)' : ''}`
}

const kernelColumn: Column<NodeRow> = {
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
  ({ refused }: UpdatesPage, site: SiteId) =>
  (name: string, value: string | number, label: string, isTicked = false): Html =>
    check({
      ...{ id: `${name}-${refIn(site, value)}`, name, value: `${value}`, label },
      checked:
        isTicked ||
        (refused?.site === site && refused?.ticked.includes(`${name}=${value}`) === true),
    })

const tablesOf = (m: UpdatesPage, one: SiteUpdates) => {
  const all = m.all?.site === one.site ? m.all?.form : undefined
  const choice = (name: string, value: string | number, label: string, isTicked: boolean) =>
    canStart(m, one) ? checkboxIn(m, one.site)(name, value, label, isTicked) : label
  const labelOf = ({ vmid, name }: GuestRow) => `${vmid} ${shown(name, '')}`
  return {
    guests: createTable<GuestRow>({
      class: 'plain',
      columns: [
        {
          ...{ key: 'guest', head: 'Guest', isRowHead: true, text: labelOf },
          // The update of a container can still be rehearsed, and Docker images can be updated.
          html: (row) =>
            row.isVital && !row.isContainer && !row.images?.found?.hasDocker
              ? labelOf(row)
              : choice('vmid', row.vmid, labelOf(row), all === 'guests' && !row.isVital),
        },
        figure('Waiting', (row) => row.waiting),
        figure('Images', (row) => (row.images?.found?.hasDocker ? countOutdated(row) : undefined)),
        figure('Checks', (row) => row.checks),
        lastColumn(m.now),
      ],
    }),
    nodes: createTable<NodeRow>({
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

const NOT_COUNTED = `Waiting packages are counted only in containers with apt; the others (${DASH}) can be updated too.`

const guestNotes = (guests: readonly GuestRow[]): Html =>
  html`${guests.some(({ waiting }) => waiting === undefined) ? html`<p class="note">${NOT_COUNTED}</p>` : ''}${
    guests.some(({ checks }) => checks === 0)
      ? html`<p class="note">Without a <a href="${paths.services()}">service check</a>, only a unit or container that fails causes a rollback.</p>`
      : ''
  }`

const siteBlocks = (m: UpdatesPage, one: SiteUpdates): Html => {
  const { site, hasSsh, running, guests, nodes } = one
  const tables = tablesOf(m, one)
  const checkbox = checkboxIn(m, site)
  const faultOf = (what: Refused['form']) =>
    faultLine(m.refused?.site === site && m.refused?.form === what ? m.refused.fault : undefined)
  const titled = (name: string, title: string, body: Html) =>
    block(`updates-${name}${site ? `-${site}` : ''}`, refIn(site, title).replace(':', ': '), body)
  const onPage = guestsOnPage(guests, m).rows
  const refusedSchedule = m.refusedSchedule?.site === site ? m.refusedSchedule : undefined
  const hasDocker = withDocker(onPage).length > 0
  const withLeft = [...onPage, ...nodes].filter(({ left }) => left)
  const form = (what: Refused['form'], table: Html, controls: Html) =>
    titled(
      what,
      what === 'guests' ? 'Running guests' : 'Nodes',
      html`${faultOf(what)}${
        canStart(m, one)
          ? html`<form class="stack" method="post" action="${paths.updatesOf(what)}">${site ? html`<input type="hidden" name="cluster" value="${site}">` : ''}${table}${controls}</form>`
          : table
      }`,
    )
  return html`${hasSsh ? '' : html`<p class="note">Updates need SSH. <a href="${paths.sshSettings()}">Connect SSH</a></p>`}${
    running
      ? html`<p role="status">${glyph('working')} <a href="${paths.job(running.id)}">${shown(running.title)}</a> is running. The next can start after it.</p>`
      : ''
  }<div class="updates">${titled('schedule', 'Schedule', scheduleHtml(site, one.schedule, m.mayAct && hasSsh, refusedSchedule))}${one.probations.length > 0 ? titled('probations', 'Recent updates', probationsHtml(one.probations, m.now, m.mayAct)) : ''}${form(
    'guests',
    html`${guestPager(site, guests, m)}${tables.guests.html(onPage)}${guestNotes(onPage)}`,
    html`${checkbox('keepSnapshot', 'yes', 'Keep the snapshot until the next update')}${checkbox('leaveOut', 'yes', 'Leave out guests that cannot be updated', m.all?.form === 'guests')}
<div class="steps">${button({ text: 'Update…', kind: 'primary', name: 'verb', value: 'update', label: 'Update the selected guests' })}${hasDocker ? button({ text: 'Update images…', name: 'verb', value: 'images' }) : ''}${button({ text: 'Rehearse in a copy', name: 'verb', value: 'rehearse' })}${selectAll(site, 'guests', m)}</div>`,
  )}${onPage.some(({ application }) => application) ? titled('applications', 'Applications', applicationsHtml(site, onPage, canStart(m, one))) : ''}${withLeft.length > 0 ? titled('left', 'Packages left out', leftoversHtml(withLeft, m.now)) : ''}${hasDocker ? titled('images', 'Docker images', imagesHtml(onPage, m.now)) : ''}${form(
    'nodes',
    html`${tables.nodes.html(nodes)}<p class="note">Nothing undoes the update of a node.</p>`,
    html`${checkbox('noReboot', 'yes', 'Do not reboot for a new kernel')}${checkbox('migrate', 'yes', 'Migrate guests before a reboot')}
<div class="steps">${button({ text: 'Update…', label: 'Update the selected nodes' })}${button({ text: 'Reboot…', name: 'verb', value: 'reboot', label: 'Reboot the selected nodes' })}${selectAll(site, 'nodes', m)}</div>`,
  )}</div>`
}

const here = ({ chosenSite, page }: Selection): string =>
  paths.updatesAt({ site: chosenSite, page })

export const updatesPage = (m: UpdatesPage): PageBody => ({
  title: 'Updates',
  assets: ['updates.css'],
  body: html`${head([], { title: 'Updates', facts: ['You see the packages before you approve. A guest is rolled back if its update breaks a service.'] })}
${m.isCounting ? html`<p role="status">${glyph('working')} Packages are still being counted. <a href="${here(m)}">Reload</a></p>` : ''}${m.sites.map((site) => siteBlocks(m, site))}
${!m.refused && !m.refusedSchedule && m.sites.some(({ running }) => running) ? updating('incidents', here(m)) : ''}${formLinks(
  [
    { text: 'text', href: `${paths.updates()}?as=text` },
    { text: 'JSON', href: `${paths.updates()}?as=json` },
  ],
)}`,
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
  sites: sites.map(({ site, running, guests, nodes, schedule, probations }) => ({
    site: site ?? null,
    schedule: scheduleJson(schedule),
    probations: probations.map(probationJson),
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
