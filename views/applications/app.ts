/** `/apps/:id`: all that Jarvis knows of one application. */

import { html } from 'hono/html'
import { capitalised, count } from '../../lib/base/format.ts'
import { isOutage } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ApplicationState, JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { uptimeText } from '../checks/uptime.ts'
import type { PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { button, linkButton } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { type IncidentLead, incidentLead, tellProblem } from '../incidents/lead.ts'
import { type LeaveAlone, leaveAlone, leftAloneNotes } from '../incidents/leave-alone.ts'
import type { Html } from '../layout.ts'
import { USUAL_RELOAD_S } from '../live/reloading.ts'
import { APP_ASSETS, openButton } from './apps.ts'
import { type Availability, availabilityBars, SHOWN_DAYS } from './availability.ts'
import { type HistoryEntry, historyPanel } from './history.ts'
import { appIcon } from './icons.ts'
import { LOG_ASSETS, logPanel } from './log.ts'
import { type ApplicationPartsView, describeCheck, filesPanel, partsPanel } from './parts.ts'
import { type Assurance, protectionPanel } from './protection.ts'
import { type SettingsForms, settingsForms } from './settings.ts'
import { linkHome, nameHome, SIGNS } from './tiles.ts'
import { type AppUpdates, updateLines, updatePanels } from './update.ts'
import { usageFigures, usagePairs } from './usage.ts'
import { offeredVerbs } from './verbs.ts'

/** The part of the page that follows the state of the application. */
export type AppState = ApplicationPartsView & {
  now: number
  timeZone: string
  state: ApplicationState
  address: string | undefined
  /** A terminal or the console of its machine, for those who may open one. `opens` is the target of a new terminal. */
  shell: { text: string; href: string; opens?: string | undefined } | undefined
  /** The job that is starting or restarting it. */
  restart: number | undefined
  leads: readonly IncidentLead[]
  leftAlone: LeaveAlone
}

export type AppPage = AppState & {
  availability: Availability
  outages: number
  assurances: readonly Assurance[]
  updates: AppUpdates | undefined
  files: readonly string[]
  editor: ((path: string) => string | undefined) | undefined
  history: readonly HistoryEntry[]
  mayAct: boolean
  /** Only an admin gets these forms. */
  settings: SettingsForms | undefined
}

const nameManager = ({ services }: JudgedApplication): string => {
  const containers = services.filter(({ kind }) => kind === 'container').length
  if (services.length === 0) return 'runs'
  return containers === services.length
    ? count(containers, 'Docker container')
    : count(services.length, 'service')
}

const listFacts = ({ application, state }: AppState): string[] => [
  capitalised(state),
  ...(application.version ? [`version ${shown(application.version)}`] : []),
  ...(application.isHidden ? ['hidden'] : []),
]

const nameWhere = (application: JudgedApplication): string =>
  `${nameManager(application)} ${application.machine?.startsWith('node') ? 'on' : 'in'}`

const drawShell = ({ text, href, opens }: NonNullable<AppState['shell']>): Html =>
  opens
    ? html`<form method="post" action="${paths.terminals()}"><input type="hidden" name="target" value="${opens}">${button({ text })}</form>`
    : linkButton({ text, href })

const drawRestart = ({ restart, application }: AppState): Html | '' =>
  restart
    ? html`<div class="left-alone">${glyph('working')}<p><a href="${paths.job(restart)}">Jarvis is starting ${shown(application.name)}, and checks that it works.</a></p></div>`
    : ''

const drawButtons = ({
  application,
  address,
  shell,
  canAct,
  state,
  restart,
  leads,
}: AppState): Html => {
  const { id, name, parts } = application
  const form = (verb: 'restart' | 'stop', text: string): Html =>
    html`<form method="post" action="${paths.appAction(id, verb)}">${button({ text, asks: true })}</form>`
  const offers = canAct ? offeredVerbs({ parts, state }) : []
  const forms = offers
    .filter(({ verb }) => !restart || verb !== 'restart')
    .map(({ verb, text }) => form(verb, text))
  const canReport =
    canAct &&
    parts.some((one) => one.kind !== 'check' && one.state === 'up') &&
    !restart &&
    !leads.some(({ incident }) => isOutage(incident))
  const report = html`<form method="post" action="${paths.appAction(id, 'broken')}">${button({ text: 'It is broken' })}</form>`
  return html`${address ? openButton(address, name, state === 'up') : ''}${forms}${canReport ? report : ''}${shell ? drawShell(shell) : ''}`
}

const drawTop = (m: AppState): Html => {
  const { application, state } = m
  // An incident has the button Leave it alone, and says whether that is in force.
  const hasLead = m.leads.length > 0
  const home = application.machine
    ? html`${nameWhere(application)} <a href="${linkHome(application)}">${nameHome(application)}</a>`
    : 'outside the cluster'
  return html`<div id="panel-apps"><div class="app-head" data-is="${SIGNS[state]}">${appIcon(application)}<div><h1 class="display">${shown(application.name)}</h1>
<p>${glyph(SIGNS[state])}${listFacts(m).join(' · ')} · ${home}</p></div><div class="right">${drawButtons(m)}${hasLead ? '' : leaveAlone(m.leftAlone)}</div></div>${hasLead ? m.leads.map((lead) => incidentLead(lead)) : html`${drawRestart(m)}${leftAloneNotes(m.leftAlone)}`}</div>`
}

const describeAvailability = ({ availability, outages }: AppPage): string => {
  if (availability.share === undefined) return 'no check has measured it'
  return outages === 0 ? 'no outage' : count(outages, 'outage')
}

const figuresPanel = (m: AppPage): Html =>
  panel({
    id: 'app-figures',
    title: 'Figures',
    state: 'fresh',
    now: m.now,
    limit: Number.POSITIVE_INFINITY,
    body: html`<div class="app-figures"><div class="figure"><h3>${SHOWN_DAYS} days</h3><p><b>${uptimeText(m.availability.share)}</b> <span>${describeAvailability(m)}</span></p>${availabilityBars(m.availability)}</div><div id="app-usage">${usageFigures(m)}</div></div>`,
  })

export const appPage = (m: AppPage): PageBody => ({
  title: shown(m.application.name),
  assets: [...APP_ASSETS, ...LOG_ASSETS, 'updates.css'],
  reloadS: USUAL_RELOAD_S,
  body: html`${drawTop(m)}<div class="app-columns"><div>${figuresPanel(m)}${m.application.services.length > 0 ? logPanel(m.application, m.mayAct, m.now) : ''}${historyPanel(m.history, m)}</div>
<div>${m.assurances.length > 0 ? protectionPanel(m.assurances, m.settings !== undefined) : ''}${m.updates ? updatePanels(m.updates, m.mayAct, m.now) : ''}${partsPanel(m)}${filesPanel(m.files, m.editor)}${m.settings ? settingsForms(m.settings) : ''}</div></div>`,
})

export const appText = (m: AppPage): string => {
  const { application, availability } = m
  const services = application.parts.filter(({ kind }) => kind !== 'check')
  const blocks: Record<string, readonly string[]> = {
    Incidents: m.leads.map(
      ({ incident }) => `${tellProblem(incident).verdict} ${paths.incident(incident.id)}`,
    ),
    Parts: [
      ...services.map(({ name, state }) => `${shown(name)}: ${state}`),
      ...m.checks.map(describeCheck),
    ],
    'If it breaks': m.assurances.map(({ text }) => text),
    Update: m.updates ? updateLines(m.updates, m.now) : [],
    Files: m.files.map((path) => shown(path)),
    History: m.history.map(({ at, text }) => `${whenOf(at, m)}  ${text}`),
  }
  return [
    `${shown(application.name)}: ${[...listFacts(m), nameHome(application)].join(', ')}`,
    ...(m.address ? [m.address] : []),
    `${SHOWN_DAYS} days: ${uptimeText(availability.share)}, ${describeAvailability(m)}`,
    ...usagePairs(m).map((pair) => pair.join(': ')),
    ...Object.entries(blocks).flatMap(([title, lines]) =>
      lines.length > 0 ? ['', title, ...lines.map((line) => `  ${line}`)] : [],
    ),
  ].join('\n')
}
