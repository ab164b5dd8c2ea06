/** `/incidents`: what is wrong, with one button each. Text and JSON also have what is resolved. */
import { html } from 'hono/html'
import { count, duration } from '../../lib/base/format.ts'
import { isMerged } from '../../lib/base/sentences/facts.ts'
import { incidentSentence, titleOf } from '../../lib/base/sentences/incidents.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { formLinks } from '../cluster/filters.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { linkButton } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { causeOf, describeClearing, incidentJson, signOf, stateOf } from '../panels/incidents.ts'
import { incidentAssets } from './curves.ts'
import { type InForce, leftAloneNotes } from './leave-alone.ts'
import { type AwaitedApproval, type RepairOffers, remedyFor } from './remedy.ts'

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
  approval(incident: number): AwaitedApproval | undefined
  repairOf?: RepairOffers | undefined
  /** Objects about which nothing is said now. */
  holds: readonly InForce[]
  /** The viewer may act. */
  mayAct: boolean
}

/** The problem of a merged incident goes on in another one, so it does not count as resolved. */
const withoutMerged = (m: IncidentsPage): IncidentsPage => ({
  ...m,
  ended: m.ended.filter((one) => !isMerged(one)),
})

export const incidentsPage = (all: IncidentsPage): PageBody => {
  const m = withoutMerged(all)
  const urgent = m.open.filter((i) => i.severity !== 'info')
  const notes = m.open.filter((i) => i.severity === 'info')
  return {
    reloadS: USUAL_RELOAD_S,
    title: 'Incidents',
    assets: incidentAssets,
    body: html`${head([{ text: 'Incidents' }], { title: 'Incidents', facts: [factsOf(m)] })}
${openPanel(urgent, m)}${clearingPanel(m)}${notes.length > 0 ? notesPanel(notes, m) : ''}${quietPanel(m)}
${formLinks([
  { text: 'text', href: `${paths.incidents()}?as=text` },
  { text: 'JSON', href: `${paths.incidents()}?as=json` },
])}`,
  }
}

const factsOf = ({ open, ended, site }: IncidentsPage): Html => {
  const urgent = open.filter((i) => i.severity !== 'info').length
  return html`${urgent === 0 ? 'No open incidents' : count(urgent, 'open incident')}, <a href="${paths.activity({ show: 'incidents', site })}">${ended.length} resolved this week</a>.`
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
        : html`<ul class="problems">${open.map((i) => openIncident(i, m))}</ul>`,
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
        body: html`<ul class="problems">${clearing.map((i) => html`<li id="incident-${i.id}">${glyph(...signOf(i))}<div><h3><a href="${paths.incident(i.id)}">${shown(incidentSentence(i))}</a></h3><p class="note">${describeClearing(i)}</p></div></li>`)}</ul>`,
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

const buttonOf = (i: Incident, m: IncidentsPage): Html | '' => {
  const awaited = m.approval(i.id)
  if (!awaited) return remedyFor(i, paths.incident(i.id), m.repairOf?.(i.id, i.object))
  const label = `Review the fix: ${shown(i.name)}`
  return linkButton({ text: 'Review', kind: 'primary', label, href: paths.approval(awaited.id) })
}

/** The state that a failed job has left stands beside its button: nobody should press that unaware. */
const noteOf = (i: Incident, m: IncidentsPage): string => {
  const awaited = m.approval(i.id)
  if (awaited) return `. Approval required: ${awaited.action}`
  if (i.kind === 'job.failed') return `. ${shown(i.nextStep)}`
  return stateOf(i) && `, ${stateOf(i)}`
}

const openIncident = (i: Incident, m: IncidentsPage): Html => {
  const [state, label] = i.severity === 'info' ? (['off', 'recommendation'] as const) : signOf(i)
  return html`<li id="incident-${i.id}" data-severity="${i.severity}">${glyph(state, label)}
<div><h3><a href="${paths.incident(i.id)}">${shown(titleOf(i))}</a></h3>
<p class="note">${causeOf(i)}Since <time datetime="${iso(i.seenSince)}">${whenOf(i.seenSince, m)}</time>${noteOf(i, m)}</p></div>
${m.mayAct ? html`<div class="steps">${buttonOf(i, m)}</div>` : ''}</li>
`
}

const quietPanel = (m: IncidentsPage): Html | '' =>
  m.holds.length === 0
    ? ''
    : panel({
        ...own,
        id: 'quiet',
        title: 'Left alone',
        now: m.now,
        state: 'fresh',
        count: String(m.holds.length),
        body: leftAloneNotes({ inForce: m.holds }),
      })

const lastedOf = (i: Incident) => duration((i.end?.lastedMs ?? i.endedAt! - i.seenSince) / 1000)

const endedTable = (m: IncidentsPage) =>
  createTable<Incident>({
    columns: [
      { key: 'what', head: 'Incident', text: (i) => shown(titleOf(i)), most: 80 },
      { key: 'by', head: 'Resolution', text: stateOf, most: 50 },
      { key: 'lasted', head: 'Duration', align: 'right', text: lastedOf },
      { key: 'when', head: 'When', text: (i) => whenOf(i.endedAt!, m) },
    ],
  })

export const incidentsText = (all: IncidentsPage): string => {
  const m = withoutMerged(all)
  const recovered = m.clearing.map((i) => `#${i.id} ${shown(incidentSentence(i))}`)
  return [
    'OPEN',
    ...(m.open.length === 0 ? ['No open incidents.'] : m.open.map((i) => openLine(i, m))),
    '',
    ...(recovered.length === 0 ? [] : ['RECOVERED, MONITORING', ...recovered, '']),
    'RESOLVED',
    ...(m.ended.length === 0 ? ['No incidents resolved this week.'] : endedTable(m).text(m.ended)),
  ].join('\n')
}

const openLine = (i: Incident, m: IncidentsPage): string =>
  `${i.severity.padEnd(4)}  #${i.id} ${shown(titleOf(i))}, since ${whenOf(i.seenSince, m)}.${i.nextStep ? ` ${shown(i.nextStep)}` : ''}`

export const incidentsJson = (m: IncidentsPage) => ({
  open: m.open.map(incidentJson),
  recovered: m.clearing.map(incidentJson),
  ended: m.ended.map(incidentJson),
})
