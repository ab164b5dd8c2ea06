/** Jarvis beside his ring: as a panel of the dashboard, and on his own screen. */
import { html } from 'hono/html'
import { cut } from '../../lib/base/output/columns.ts'
import { putInFirstPerson } from '../../lib/base/sentences/first-person.ts'
import { headlineOf } from '../../lib/base/sentences/problem.ts'
import { paths } from '../../lib/base/urls.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import { whenOf } from '../cluster/time-range.ts'
import { linkButton } from '../components/button.ts'
import { askForm, type ChatLogView, conversationLog } from '../components/chat-turn.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { drawDifference } from '../incidents/difference.ts'
import type { IncidentPage } from '../incidents/incident.ts'
import {
  drawMainButton,
  drawRefusal,
  findDifference,
  isOffering,
  quoteLastError,
} from '../incidents/lead.ts'
import { approvalForm, remedyFor, stepButton } from '../incidents/remedy.ts'
import { timelineOf } from '../incidents/story.ts'
import type { Html } from '../layout.ts'
import { shortenPaths } from '../panels/incidents.ts'
import { signOfProblem } from '../panels/problem-signs.ts'
import type { Briefing, PastRow } from './briefing.ts'

export type BriefingView = {
  briefing: Briefing
  now: number
  timeZone: string
  mayAct: boolean
  /** The page fetches `href` when the gist of its ring is no longer this one. */
  gist: string
  href: string
  /** The incident that Jarvis is busy with, as far as this reader may see it. A wall key gets none. */
  incident?: IncidentPage | undefined
}

const MOST_STEPS = 3
const MOST_OTHERS = 4

const say = (text: string | undefined, kind = 'spoken'): Html | '' =>
  text ? html`<p class="${kind}">${text}</p>` : ''

const drawRows = (rows: readonly PastRow[], m: BriefingView): Html | '' =>
  rows.length === 0
    ? ''
    : html`<ol class="recent">${rows.map(
        ({ at, sign, text, href }) =>
          html`<li><time datetime="${iso(at)}">${whenOf(at, m)}</time>${glyph(sign)}${href ? html`<a href="${href}">${text}</a>` : html`<p>${text}</p>`}</li>`,
      )}</ol>`

const listSteps = ({ timeline, reader, incident }: IncidentPage): PastRow[] => {
  const sinceReturn = timeline.slice(timeline.findLastIndex(({ what }) => what === 'returned') + 1)
  const tries = sinceReturn.filter(({ action }) => action)
  return timelineOf(tries, reader)
    .slice(-MOST_STEPS)
    .map((row) => ({ ...row, text: putInFirstPerson(shortenPaths(row.text, incident)) }))
}

const frame = ({ gist, href }: BriefingView, body: Html): Html =>
  html`<div id="briefing" data-gist="${gist}" data-href="${href}">${body}<p class="cut-off first">This screen has lost its connection to Jarvis, and keeps trying to reconnect.</p></div>`

/** The dashboard names the problems and their causes beside it, so Jarvis only tells his own part. */
export const panelBriefing = (m: BriefingView): Html => {
  const { greeting, news, need, past } = m.briefing
  const words = greeting
    ? html`${say(greeting, 'spoken first')}${say(`${news} ${need}`.trim())}`
    : say(need, 'spoken first')
  return frame(m, html`<div>${words}</div>${drawRows(past, m)}`)
}

export const jarvisPanel = (ring: Html, m: BriefingView): Html =>
  panel({
    id: 'panel-jarvis',
    title: 'Jarvis',
    state: 'fresh',
    now: m.now,
    limit: Number.POSITIVE_INFINITY,
    action: html`<a href="${paths.activity()}">all activity</a> <a href="${paths.jarvis()}">full screen</a>`,
    body: html`${ring}${panelBriefing(m)}`,
  })

const drawChoice = (page: IncidentPage): Html => {
  const { incident, approval, step, mayAct } = page
  if (approval) return approvalForm(approval, paths.jarvis(), mayAct)
  const isOffered = isOffering(page)
  const main =
    drawMainButton(page, true) || remedyFor(incident, paths.incident(incident.id), undefined)
  const removed =
    isOffered && step?.otherButton?.needsPerson && !step.isQuestion
      ? stepButton(incident, step.otherButton, false)
      : ''
  const details =
    mayAct && incident.kind === 'job.failed' && step?.button
      ? remedyFor(incident, paths.incident(incident.id), undefined)
      : ''
  return html`<div class="steps">${main}${removed}${details}${drawRefusal(page)}</div>`
}

/** Where the timeline tells what was tried, the next step does not repeat it. */
const tellPlan = ({ step, nextStep = '' }: PresentProblem, m: BriefingView): string => {
  const text = m.mayAct && step?.button ? (step.besideButton ?? nextStep) : nextStep
  const isTold = m.incident !== undefined && step?.tried !== undefined
  return putInFirstPerson(shown(isTold ? text.replace(step.tried!, '').trim() : text, ''))
}

const drawOutage = (problem: PresentProblem, m: BriefingView): Html | '' => {
  const { incident, briefing } = m
  const plan = briefing.state.is === 'stopped' ? briefing.need : tellPlan(problem, m)
  if (!incident) return say(plan || briefing.need)
  const rows = listSteps(incident)
  const isTold = briefing.state.is === 'repairing' && rows.at(-1)?.sign === 'working'
  const error = quoteLastError(incident)
  if (error) rows.unshift({ at: problem.since, sign: 'failed', text: error })
  return html`${drawRows(rows, m)}${drawDifference(findDifference(incident))}${drawChoice(incident)}${say(isTold ? '' : plan, 'spoken note')}`
}

const drawOther = (problem: PresentProblem, { mayAct }: BriefingView): Html => {
  const { button } = problem.step ?? {}
  return html`<li>${glyph(signOfProblem(problem))}<a href="${paths.incident(problem.incident)}">${cut(shown(headlineOf(problem)), 110)}</a>${mayAct && button ? stepButton(problem, button, false) : ''}</li>`
}

const drawOthers = (m: BriefingView): Html | '' => {
  const { others } = m.briefing
  if (others.length === 0) return ''
  const more = others.length - MOST_OTHERS
  return html`<ul class="others" aria-label="Open problems">${others.slice(0, MOST_OTHERS).map((one) => drawOther(one, m))}${
    more > 0 ? html`<li><a href="${paths.incidents()}">${more} more</a></li>` : ''
  }</ul>`
}

export const screenBriefing = (m: BriefingView): Html => {
  const { state, greeting, verdict, why, news, need, past } = m.briefing
  const title = state.problem
    ? html`<a href="${paths.incident(state.problem.incident)}">${verdict}</a>`
    : verdict
  const head = html`<h1 class="spoken">${greeting ? html`${greeting} <br>` : ''}${title}</h1>${say(why)}`
  if (state.problem) return frame(m, html`${head}${drawOutage(state.problem, m)}${drawOthers(m)}`)
  const review =
    state.is === 'waiting' && m.mayAct
      ? html`<div class="steps">${linkButton({ text: 'Review', kind: 'primary', href: paths.approvals() })}</div>`
      : ''
  const rows = drawRows(
    greeting ? past.filter(({ isAside }) => !isAside).slice(0, MOST_STEPS) : [],
    m,
  )
  return frame(m, html`${head}${say(news)}${say(need)}${review}${drawOthers(m)}${rows}`)
}

export const jarvisScreen = (ring: Html, m: BriefingView, chat: ChatLogView | undefined): Html =>
  html`<main id="main" class="presence" tabindex="-1"><div class="speech">${screenBriefing(m)}${
    chat
      ? html`${conversationLog(chat)}${askForm({ action: paths.chat(), conversation: chat.conversation })}`
      : ''
  }</div>
${ring}</main>`

export const briefingLines = ({ greeting, verdict, why, news, need, others }: Briefing): string[] =>
  [greeting, verdict, why, news, need, ...others.map((one) => `${shown(headlineOf(one))}.`)].filter(
    Boolean,
  )
