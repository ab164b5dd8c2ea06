/** One incident: what is wrong, how it is known, what was done, and what one can do. */

import { html } from 'hono/html'
import { duration } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Hold } from '../../lib/incidents/holds.ts'
import type { KeptNote } from '../../lib/incidents/kept-notes.ts'
import type { Incident, LogEntry } from '../../lib/incidents/store.ts'
import type { Job } from '../../lib/jobs/types.ts'
import type { Investigation } from '../../lib/runbooks/investigations/investigations.ts'
import { formLinks } from '../cluster/filters.ts'
import { curvePanel } from '../cluster/graphs.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody, type Pair, pairs } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button } from '../components/button.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { jobSteps } from '../jobs/steps.ts'
import type { Html } from '../layout.ts'
import { incidentJson, objectPage, signOf, stateOf } from '../panels/incidents.ts'
import { curvesFor, incidentAssets, marksFor, type Readings } from './curves.ts'
import { diagnosisBlock } from './diagnosis.ts'
import { keptNotesPanel } from './kept-notes.ts'
import { repairLanes } from './lanes.ts'
import { offForm, quietHours, speakAgainForm } from './object-problems.ts'
import { remedyFor } from './remedy.ts'
import { entryText, steps, storyLine } from './story.ts'

export type IncidentPage = {
  now: number
  timeZone: string
  incident: Incident
  log: readonly LogEntry[]
  /** Empty for those who may only look: a note may hold a command. */
  notes: readonly KeptNote[]
  /** Earlier incidents of the same object, the newest first. */
  earlier: readonly Incident[]
  /** Readings of the object around the time; undefined = none are kept. */
  readings?: Readings | undefined
  /** The silence that a person has asked for its object. */
  hold?: Hold | undefined
  mayAct: boolean
  /** What the runbook for it does, if there is one. */
  repair?: string | undefined
  /** A language model can look for the reason. */
  canAsk: boolean
  investigation?: Investigation | undefined
  /** The newest job that worked on it. */
  job?: Job | undefined
}

export const incidentPage = (m: IncidentPage): PageBody => {
  const { incident: i } = m
  const [state, label] = signOf(i)
  return {
    title: `${shown(i.name)} ${shown(i.says)}`,
    assets: incidentAssets,
    body: html`${head([{ text: 'Incidents', href: paths.incidents() }, { text: `#${i.id}` }], {
      sign: { state, label },
      title: `${shown(i.name)} ${shown(i.says)}`,
      facts: [factsOf(m)],
    })}
${linePanel(m)}
<div class="columns three"><div>${m.notes.length > 0 ? keptNotesPanel(m.notes, m) : ''}${evidencePanel(m)}${m.readings ? curvePanels(m, m.readings) : ''}</div>
<div>${m.investigation ? diagnosisBlock(m, m.investigation) : ''}${logPanel(m)}${m.mayAct && m.notes.length === 0 ? keptNotesPanel([], m) : ''}</div>
<div>${i.endedAt === undefined ? nextPanel(m) : ''}${m.job ? jobSteps({ ...m, job: m.job, canSkip: false, href: paths.job(m.job.id) }) : ''}${earlierPanel(m)}</div></div>
${formLinks([
  { text: 'text', href: `${paths.incident(i.id)}?as=text` },
  { text: 'JSON', href: `${paths.incident(i.id)}?as=json` },
])}`,
  }
}

const factsOf = (m: IncidentPage): string => {
  const { seenSince, endedAt } = m.incident
  const since = `since ${whenOf(seenSince, m)}`
  return [
    endedAt === undefined ? since : `${since} until ${whenOf(endedAt, m)}`,
    stateOf(m.incident),
  ]
    .filter(Boolean)
    .join(', ')
}

const own = { limit: Number.POSITIVE_INFINITY, state: 'fresh' } as const

const linePanel = (m: IncidentPage): Html =>
  panel({
    ...own,
    id: 'timeline',
    title: 'Timeline',
    now: m.now,
    count: lastedWords(m),
    body: m.job ? repairLanes(m.incident, m.job, m.now) : storyLine(m.incident, m.log, m),
  })

const lastedWords = ({ incident: { seenSince, endedAt }, now }: IncidentPage): string =>
  endedAt === undefined
    ? `for ${duration((now - seenSince) / 1000)}`
    : `${duration((endedAt - seenSince) / 1000)} until it was over`

const evidencePanel = ({ incident: i, now }: IncidentPage): Html => {
  const object = objectPage(i.object)
  const rows: Pair[] = [
    ['Object', object ? html`<a href="${object}">${shown(i.name)}</a>` : shown(i.name)],
    ...i.evidence.map((e): Pair => [shown(e.label), shown(e.value)]),
  ]
  return panel({ ...own, id: 'evidence', title: 'Evidence', now, body: pairs(rows) })
}

const reasonForm = ({ id }: Incident): Html =>
  html`<form method="post" action="${paths.investigation(id)}">${button({ text: 'Find out why' })}</form>`

const repairForm = ({ incident: i, repair }: IncidentPage): Html =>
  html`${
    repair
      ? html`<form method="post" action="${paths.incidentAction(i.id, 'repair')}"><p class="note">Jarvis can mend it: ${shown(repair)}.</p><div class="steps">${button({ text: 'Mend it', kind: 'primary' })}</div></form>`
      : ''
  }`

const MOST_CURVES = 2

const curvePanels = (m: IncidentPage, readings: Readings): Html[] =>
  curvesFor(m.incident, readings)
    .slice(0, MOST_CURVES)
    .map((curve) => curvePanel(readings.past, curve, marksFor(m.incident, m.log), m))

const nextPanel = (m: IncidentPage): Html => {
  const { incident: i, now } = m
  return panel({
    ...own,
    id: 'next',
    title: 'Next step',
    now,
    body: html`${i.nextStep ? html`<p class="next-step">${shown(i.nextStep)}</p>` : ''}${
      m.mayAct ? answersTo(m) : html`<p class="note">You may look, but not act.</p>`
    }`,
  })
}

const answersTo = (m: IncidentPage): Html => {
  const { incident: i, repair, canAsk } = m
  return html`${repairForm(m)}<div class="steps">${repair ? '' : remedyFor(i)}${canAsk && m.investigation?.job.state !== 'running' ? reasonForm(i) : ''}${offForm(i)}
<form method="post" action="${paths.incidentAction(i.id, 'dismiss')}">${button({ text: 'Accept it', label: 'Accept the problem until it is over' })}</form></div>
${holdForm(m)}
<form class="stack" method="post" action="${paths.incidentAction(i.id, 'note')}"><div class="field"><label for="note">Note</label><input id="note" name="text" maxlength="500" required autocomplete="off"></div>
<div class="steps">${button({ text: 'Add' })}</div></form>`
}

const holdForm = (m: IncidentPage): Html => {
  const action = paths.incidentAction(m.incident.id, 'hold')
  if (m.hold) return speakAgainForm(m.hold, action, m)
  return html`<form class="stack" method="post" action="${action}"><p class="note">Say nothing about this object for a while, for example during maintenance.</p>
<div class="steps"><select class="input" name="hours" aria-label="For how long">${quietHours}</select>${button({ text: 'Be quiet' })}</div></form>`
}

const logPanel = (m: IncidentPage): Html =>
  panel({
    ...own,
    id: 'log',
    title: 'What was done',
    now: m.now,
    body: html`${m.log.length === 0 ? nothing('Nothing yet.') : steps(m.log, m)}
${m.job ? html`<p>Repair: <a href="${paths.job(m.job.id)}">${shown(m.job.title)}</a></p>` : ''}`,
  })

const earlierPanel = (m: IncidentPage): Html | '' =>
  m.earlier.length === 0
    ? ''
    : panel({
        ...own,
        id: 'earlier',
        title: 'Earlier on this object',
        now: m.now,
        body: html`<ul class="plain">${m.earlier.map(
          (
            i,
          ) => html`<li><a href="${paths.incident(i.id)}">${shown(i.name)} ${shown(i.says)}</a> <span class="note">${whenOf(i.seenSince, m)}, ${stateOf(i)}</span></li>
`,
        )}</ul>`,
      })

export const incidentText = (m: IncidentPage): string =>
  [
    `#${m.incident.id} ${shown(m.incident.name)} ${shown(m.incident.says)}.`,
    factsOf(m),
    ...m.incident.evidence.map((e) => `  ${shown(e.label)}: ${shown(e.value)}`),
    ...(m.incident.nextStep ? [shown(m.incident.nextStep)] : []),
    ...m.notes.map(({ text, madeBy }) => `Note by ${shown(madeBy)}: ${text}`),
    '',
    ...m.log.map((e) => `${whenOf(e.at, m)}  ${entryText(e)}${e.who ? ` (${shown(e.who)})` : ''}`),
  ].join('\n')

export const incidentDetailJson = (m: IncidentPage) => ({
  ...incidentJson(m.incident),
  notes: m.notes.map(({ id, text, madeBy, madeAt }) => ({ id, text, by: madeBy, at: iso(madeAt) })),
  log: m.log.map(({ at, what, text, who }) => ({
    at: iso(at),
    what,
    text: shown(text),
    who: who ?? null,
  })),
})
