/** `/incidents`: what is wrong with its evidence and buttons, what was, and the week in figures. */
import { html } from 'hono/html'
import { count, dateTime, duration } from '../../lib/base/format.ts'
import { isMerged } from '../../lib/base/incident-ends.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Hold } from '../../lib/incidents/holds.ts'
import type { Incident, LogEntry } from '../../lib/incidents/store.ts'
import { formLinks } from '../cluster/filters.ts'
import { curveBody } from '../cluster/graphs.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { updating } from '../live/updating.ts'
import { CLEARING, incidentJson, signOf, stateOf } from '../panels/incidents.ts'
import type { RunbookRow } from '../runbooks/runbooks.ts'
import { curvesFor, incidentAssets, isShownByCurve, marksFor, type Readings } from './curves.ts'
import { windowText } from './maintenance.ts'
import { offForm } from './object-problems.ts'
import {
  type AwaitedApproval,
  approvalForm,
  objectPage,
  type RepairOffers,
  remedyFor,
} from './remedy.ts'
import { steps, storyLine, timelineOf } from './story.ts'
import { weekPanel } from './week.ts'

export type IncidentsPage = {
  now: number
  timeZone: string
  /** The site that the address chooses. */
  site?: string | undefined
  /** The most urgent first; with those that are only worth knowing. */
  open: readonly Incident[]
  /** Their problem is gone, but not for long yet. */
  clearing: readonly Incident[]
  /** Of the last seven days, the newest first. */
  ended: readonly Incident[]
  /** What happened during an incident. */
  log(incident: number): readonly LogEntry[]
  approval(incident: number): AwaitedApproval | undefined
  repairOf?: RepairOffers | undefined
  readings(incident: Incident): Readings | undefined
  runbooks: readonly RunbookRow[]
  /** Objects about which nothing is said now. */
  holds: readonly Hold[]
  /** The viewer may act. */
  mayAct: boolean
}

/** The problem of a merged incident goes on in another one, so it does not count as resolved. */
const withoutMerged = (m: IncidentsPage): IncidentsPage => ({
  ...m,
  ended: m.ended.filter(({ endedBy }) => !isMerged(endedBy)),
})

export const incidentsPage = (all: IncidentsPage): PageBody => {
  const m = withoutMerged(all)
  const urgent = m.open.filter((i) => i.severity !== 'info')
  const notes = m.open.filter((i) => i.severity === 'info')
  return {
    title: 'Incidents',
    assets: incidentAssets,
    body: html`${head([{ text: 'Incidents' }], { title: 'Incidents', facts: [factsOf(m)] })}
<div class="columns aside"><div>${openPanel(urgent, m)}${clearingPanel(m)}${notes.length > 0 ? notesPanel(notes, m) : ''}${endedPanel(m)}</div>
<div>${weekPanel(m)}${quietPanel(m)}${runbooksPanel(m)}</div></div>
${updating('incidents', paths.incidents({ site: m.site }))}
${formLinks([
  { text: 'text', href: `${paths.incidents()}?as=text` },
  { text: 'JSON', href: `${paths.incidents()}?as=json` },
])}`,
  }
}

const factsOf = ({ open, ended }: IncidentsPage): string => {
  const urgent = open.filter((i) => i.severity !== 'info').length
  return `${urgent === 0 ? 'No open incidents' : count(urgent, 'open incident')}, ${ended.length} resolved this week.`
}

const own = { limit: Number.POSITIVE_INFINITY } as const

const openPanel = (open: readonly Incident[], m: IncidentsPage): Html =>
  panel({
    ...own,
    id: 'open',
    title: 'Open',
    now: m.now,
    state: open.length === 0 ? 'empty' : 'fresh',
    count: open.length > 0 ? String(open.length) : undefined,
    body:
      open.length === 0
        ? nothing('No open incidents.')
        : html`<ul class="problems">${open.map((i, place) => openIncident(i, m, place < MOST_CURVES ? evidenceCurve(i, m) : ''))}</ul>`,
  })

const clearingPanel = ({ clearing, now }: IncidentsPage): Html | '' =>
  clearing.length === 0
    ? ''
    : panel({
        ...own,
        id: 'clearing',
        title: 'Recovered, monitoring',
        now,
        state: 'fresh',
        body: html`<ul class="problems">${clearing.map((i) => html`<li id="incident-${i.id}">${glyph(...signOf(i))}<div><h3><a href="${paths.incident(i.id)}">${shown(i.name)} ${shown(i.says)}</a></h3><p class="note">${CLEARING}</p></div></li>`)}</ul>`,
      })

/** A large cluster has hundreds of them, such as one for each guest without a backup. */
const MOST_NOTES = 30

const restOf = ({ length }: readonly Incident[]): Html | '' =>
  length > MOST_NOTES
    ? html`<p class="note">And ${length - MOST_NOTES} more. <a href="${paths.incidents()}?as=text">See all as text</a></p>`
    : ''

const notesPanel = (notes: readonly Incident[], m: IncidentsPage): Html =>
  panel({
    ...own,
    id: 'noticed',
    title: 'Recommendations',
    now: m.now,
    state: 'fresh',
    count: String(notes.length),
    body: html`<ul class="problems">${notes.slice(0, MOST_NOTES).map((i) => openIncident(i, m))}</ul>${restOf(notes)}`,
  })

/** An outage can open hundreds of incidents; only the most urgent get a graph. */
const MOST_CURVES = 5

const evidenceCurve = (i: Incident, m: IncidentsPage): Html | '' => {
  const readings = isShownByCurve(i) && m.readings(i)
  if (!readings) return ''
  const [curve] = curvesFor(i, readings)
  return curve
    ? html`<div class="evidence-curve">${curveBody(readings.past, curve, marksFor(i, m.log(i.id)), m)}</div>`
    : ''
}

const openIncident = (i: Incident, m: IncidentsPage, curve: Html | '' = ''): Html => {
  const [state, label] = i.severity === 'info' ? (['off', 'recommendation'] as const) : signOf(i)
  const awaited = m.approval(i.id)
  const about = [stateOf(i), ...i.evidence.map((e) => `${shown(e.label)}: ${shown(e.value)}`)]
  return html`<li id="incident-${i.id}" data-severity="${i.severity}">${glyph(state, label)}
<div><h3><a href="${paths.incident(i.id)}">${shown(i.name)} ${shown(i.says)}</a></h3>
<p class="note">Since <time datetime="${iso(i.seenSince)}">${whenOf(i.seenSince, m)}</time>. ${about.filter(Boolean).join(' · ')}</p>
${i.nextStep ? html`<p>${shown(i.nextStep)}</p>` : ''}${awaited ? approvalForm(awaited, paths.incidents(), m.mayAct) : ''}${doneSoFar(i, m)}</div>
${m.mayAct && !awaited ? html`<div class="steps">${remedyFor(i, paths.incident(i.id), m.repairOf?.(i.id, i.object))}${offForm(i)}</div>` : ''}${curve}</li>
`
}

const MOST_STEPS = 4

/** What happened since it was seen; nothing for what is only worth knowing. */
const doneSoFar = (i: Incident, m: IncidentsPage): Html | '' => {
  const log = i.severity === 'info' ? [] : m.log(i.id).filter(({ what }) => what !== 'opened')
  return log.length === 0 ? '' : steps(timelineOf(log).slice(-MOST_STEPS), m)
}

const MOST_RUNBOOKS = 6

/** Those that fit the most incidents of the week come first. */
const runbooksPanel = ({ runbooks, now }: IncidentsPage): Html =>
  panel({
    ...own,
    id: 'runbooks',
    title: 'Repairs',
    now,
    state: 'fresh',
    action: html`<a href="${paths.runbooks()}">all ${runbooks.length}</a>`,
    body: html`<ul class="report">${runbooks
      .toSorted((a, b) => b.lastWeek - a.lastWeek)
      .slice(0, MOST_RUNBOOKS)
      .map(
        ({ title, when, tier }) =>
          html`<li><strong>${shown(title)}</strong> <span class="note">${tier === 'RED' ? 'needs approval' : 'per automation level'}</span><p class="note">${shown(when)}</p></li>`,
      )}</ul>`,
  })

const quietPanel = (m: IncidentsPage): Html | '' =>
  m.holds.length === 0
    ? ''
    : panel({
        ...own,
        id: 'quiet',
        title: 'Muted',
        now: m.now,
        state: 'fresh',
        count: String(m.holds.length),
        body: html`<ul class="plain">${m.holds.map((hold) => {
          const page = objectPage(hold.object)
          const name = shown(hold.object)
          const hours = hold.repeats ? ` ${windowText(hold.repeats)}` : ''
          const end = hold.until === undefined ? '' : ` until ${dateTime(hold.until, m.timeZone)}`
          return html`<li>${page ? html`<a href="${page}">${name}</a>` : name}<span class="note">${hours}${end}, by ${shown(hold.madeBy)}</span></li>
`
        })}</ul>`,
      })

const endedPanel = (m: IncidentsPage): Html =>
  panel({
    ...own,
    id: 'over',
    title: 'Resolved',
    now: m.now,
    state: m.ended.length === 0 ? 'empty' : 'fresh',
    count: m.ended.length === 0 ? undefined : `${m.ended.length} in seven days`,
    body:
      m.ended.length === 0
        ? nothing('No incidents resolved this week.')
        : endedTable(m).html(m.ended),
  })

const lastedOf = (i: Incident) => duration(((i.endedAt ?? i.seenSince) - i.seenSince) / 1000)

const endedTable = (m: IncidentsPage) =>
  createTable<Incident>({
    class: 'plain long',
    id: (i) => `incident-${i.id}`,
    columns: [
      { key: 'sign', head: '', class: 'sign', html: (i) => glyph(...signOf(i)) },
      {
        key: 'what',
        head: 'Incident',
        isRowHead: true,
        text: (i) => `${shown(i.name)} ${shown(i.says)}`,
        most: 80,
        html: (i) => html`<a href="${paths.incident(i.id)}">${shown(i.name)} ${shown(i.says)}</a>`,
      },
      {
        key: 'track',
        head: 'Timeline',
        class: 'track',
        headClass: 'track',
        html: (i) => storyLine(i, m.log(i.id), m, true),
      },
      { key: 'by', head: 'Resolution', text: stateOf, most: 50 },
      { key: 'lasted', head: 'Duration', align: 'right', text: lastedOf },
      {
        key: 'when',
        head: 'When',
        class: 'right',
        headClass: 'n',
        text: (i) => whenOf(i.endedAt!, m),
        html: (i) => html`<time datetime="${iso(i.endedAt!)}">${whenOf(i.endedAt!, m)}</time>`,
      },
    ],
  })

export const incidentsText = (all: IncidentsPage): string => {
  const m = withoutMerged(all)
  return [
    'OPEN',
    ...(m.open.length === 0 ? ['No open incidents.'] : m.open.map((i) => openLine(i, m))),
    '',
    'RESOLVED',
    ...(m.ended.length === 0 ? ['No incidents resolved this week.'] : endedTable(m).text(m.ended)),
  ].join('\n')
}

const openLine = (i: Incident, m: IncidentsPage): string =>
  `${i.severity.padEnd(4)}  #${i.id} ${shown(i.name)} ${shown(i.says)}, since ${whenOf(i.seenSince, m)}.${i.nextStep ? ` ${shown(i.nextStep)}` : ''}`

export const incidentsJson = (m: IncidentsPage) => ({
  open: m.open.map(incidentJson),
  ended: m.ended.map(incidentJson),
})
