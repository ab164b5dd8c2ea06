/** What follows a click: the steps, the result, and the next button. */
import { html } from 'hono/html'
import { stepTitle } from '../../lib/base/display-names.ts'
import type { Job, StepRow } from '../../lib/base/job.ts'
import { nameRefusal, withoutPaths } from '../../lib/base/sentences/actions.ts'
import { titleOf } from '../../lib/base/sentences/incidents.ts'
import { paths } from '../../lib/base/urls.ts'
import type { NextStep } from '../../lib/incidents/problems/problems.ts'
import type { FindingButton } from '../../lib/incidents/problems/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import { whenOf } from '../cluster/time-range.ts'
import { actionWords } from '../components/action-labels.ts'
import { button } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { fold, panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { withPathBreaks } from '../incidents/path-breaks.ts'
import { stepButton } from '../incidents/remedy.ts'
import type { Html } from '../layout.ts'
import { listingFigure, shownListing } from '../safety/listings.ts'
import { signOfStep, stateOfStep } from './steps.ts'

export type JobCourse = {
  steps: readonly StepRow[]
  undo?: readonly FindingButton[] | undefined
  approvals: readonly Approval[]
}

/** How an incident stands now. Without `isOfRepair`, it only shares its object with the work. */
export type Standing = {
  incident: Incident
  isOfRepair: boolean
  isPresent: boolean
  step: NextStep | undefined
}

export type JobVerdict = {
  sign: Extract<StateSign, 'working' | 'proven' | 'attention' | 'failed' | 'off'>
  text: string
}

export type JobProgressView = JobVerdict & {
  title: string
  /** The dialog reads the next state from this address. */
  href: string
  steps: readonly StepRow[]
  job?: number
  output?: string | undefined
  /** The next button of the job itself. */
  button?: FindingButton
  undo?: JobCourse['undo']
  standing: Standing | undefined
}

/** A repair numbers its steps, and those numbers are wrong among the steps of the work that it has taken in. */
export const nameStep = (step: StepRow): string => stepTitle(step).replace(/^\d+\. /, '')

/** A step that is done may have found nothing to do, such as a rollback, and only its text says so. */
const stepItem = (step: StepRow): Html => {
  const isTold = step.state === 'running' ? !step.approval : step.state !== 'failed'
  return html`<li data-state="${stateOfStep(step)}">${glyph(...signOfStep(step))}<div>${shown(nameStep(step))}${isTold && step.text ? html`<p>${withPathBreaks(shown(withoutPaths(step.text)))}</p>` : ''}</div></li>`
}

/** Steps that follow each other under one name, such as the deletion of each backup, share a row. */
const joinRepeats = (steps: readonly StepRow[]): StepRow[] => {
  const runs: StepRow[][] = []
  for (const step of steps) {
    const last = runs.at(-1)
    if (last && nameStep(last[0]!) === nameStep(step)) last.push(step)
    else runs.push([step])
  }
  return runs.map((run) => {
    const done = run.filter(({ state, hasFailed }) => state === 'done' && !hasFailed)
    const open = run.find((one) => !done.includes(one))
    const title = `${nameStep(run[0]!)} (${done.length} of ${run.length} done)`
    return run.length === 1 ? run[0]! : { ...(open ?? run[0]!), title, text: undefined }
  })
}

/** The last step of a job sums up what earlier ones have said. */
const dropRetold = (steps: readonly StepRow[]): StepRow[] =>
  steps.map((step, index) => {
    let { text = '' } = step
    for (const earlier of steps.slice(0, index))
      if (earlier.text?.endsWith('.')) text = text.replace(earlier.text, '').trim()
    return { ...step, text }
  })

const stepList = (steps: readonly StepRow[]): Html =>
  html`<ol class="job-steps">${joinRepeats(dropRetold(steps)).map(stepItem)}</ol>`

const verdictLine = ({ sign, text }: JobVerdict): Html =>
  html`${glyph(sign)}<span>${withPathBreaks(shown(withoutPaths(text)))}</span>`

const stopForm = (job: number): Html =>
  html`<form method="post" action="${paths.jobAction(job, 'cancel')}">${button({ text: 'Stop this job', asks: true })}</form>`

/** The next step of an incident may have the same button under a longer name. */
const dropOffered = (buttons: JobCourse['undo'] = [], step: Standing['step']): JobCourse['undo'] =>
  buttons.filter(({ path }) => !step?.answers?.some((one) => one.path === path))

export const undoButtons = (name: string, buttons: JobCourse['undo'] = []): Html | '' =>
  buttons.length > 0
    ? html`<div class="steps">${buttons.map((one) => stepButton({ name, severity: 'info' }, one))}</div>`
    : ''

/** Says what the incident needs next, with its buttons. */
export const nextOfIncident = ({ incident, step, isPresent }: Standing): Html | '' => {
  if (!isPresent) return ''
  const { button: main, otherButton: other, answers = [], besideButton } = step ?? {}
  const advice = (main && besideButton) ?? incident.nextStep
  return html`<p>${shown(advice, '')}</p><div class="steps">${main ? stepButton(incident, main, true) : ''}${[...(other ? [other] : []), ...answers].map((one) => stepButton(incident, one, false))}</div>`
}

const nextOf = ({ sign, standing, button: own, title }: JobProgressView): Html | '' => {
  if (own)
    return html`<div class="steps">${stepButton({ name: title, severity: 'warn' }, own)}</div>`
  if (sign === 'working' || !standing?.isPresent) return ''
  return html`<p><strong>Still open: ${shown(titleOf(standing.incident))}</strong></p>${nextOfIncident(standing)}`
}

/** The dialog replaces each child of the card that has changed, so their number and order are fixed. */
export const progressCard = (progress: JobProgressView): Html => {
  const { title, href, sign, steps, job, output, standing } = progress
  const isRunning = sign === 'working'
  const mayChange = isRunning || standing?.isPresent
  return html`<section class="progress" id="progress" data-is="${sign}"${mayChange ? html` data-next="${href}"` : ''} aria-labelledby="progress-title">
<h2 id="progress-title">${shown(title)}</h2>
<p class="job-end" role="status">${verdictLine(progress)}</p>
<div>${steps.length > 0 ? fold('progress-steps', 'Steps', stepList(steps)) : ''}${output ? listingFigure(shownListing({ title: 'Output', lines: output.split('\n') })) : ''}</div>
<div class="next" aria-live="polite">${nextOf(progress)}${isRunning ? '' : undoButtons(title, dropOffered(progress.undo, standing?.isPresent && !progress.button ? standing.step : undefined))}</div>
<div class="steps"><form method="dialog">${button({ text: isRunning ? 'Close and let it run' : 'Close' })}</form>${job && isRunning ? stopForm(job) : ''}${standing ? html`<a href="${paths.incident(standing.incident.id)}">View incident</a>` : ''}${job ? html`<a href="${paths.job(job)}">View log</a>` : ''}</div>
</section>`
}

export type ShownRepair = { job: Job; course: JobCourse; verdict: JobVerdict }

type Repair = {
  now: number
  timeZone: string
  mayAct: boolean
  reader?: string | undefined
  lastRepair?: ShownRepair | undefined
  step?: Standing['step']
}

const decisionLine = (approval: Approval, m: Repair): Html | '' => {
  const { id, state, endedBy, endedAt } = approval
  if (!endedBy || endedAt === undefined) return ''
  const decision = state === 'denied' ? nameRefusal(approval) : 'Approved'
  return html`<p class="job-end"><span>${decision} by ${endedBy === m.reader ? 'you' : shown(endedBy)}, ${whenOf(endedAt, m)}: <a href="${paths.approval(id)}">${actionWords(approval)}</a></span></p>`
}

/** The newest repair of an incident, for the page of that incident. */
export const repairPanel = (m: Repair): Html | '' => {
  const { lastRepair, now, mayAct } = m
  if (!lastRepair) return ''
  const { job, course, verdict } = lastRepair
  const details = html`${course.approvals.map((one) => decisionLine(one, m))}${stepList(course.steps)}<p><a href="${paths.job(job.id)}">View log</a></p>`
  const isRunning = job.state === 'running'
  return panel({
    id: 'repair',
    title: isRunning ? 'Repair' : 'Last repair',
    state: 'fresh',
    now,
    limit: Number.POSITIVE_INFINITY,
    body: html`<p class="job-end">${verdictLine(verdict)}</p>${fold('repair-steps', 'Steps', details)}${undoButtons(job.title, dropOffered(course.undo, m.step))}${isRunning && mayAct ? html`<div class="steps">${stopForm(job.id)}</div>` : ''}`,
  })
}
