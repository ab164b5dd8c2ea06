/** The steps of a job, grouped by phase, each with a link to its part of the log. */

import { html } from 'hono/html'
import { stepTitle } from '../../lib/base/display-names.ts'
import { count, duration } from '../../lib/base/format.ts'
import { type Job, listShownSteps, type StepRow } from '../../lib/base/job.ts'
import { isKeyOf } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { meter } from '../components/meter.ts'
import { fold, panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type JobView = {
  now: number
  timeZone: string
  job: Job
  /** The failed step may be skipped. */
  canSkip: boolean
  canRetry: boolean
  /** The text of its one button, while it needs attention. */
  followUp?: string | undefined
  /** The page with its log, if that is another one. */
  href?: string
}

const signs: Record<Job['state'], [StateSign, string]> = {
  running: ['working', 'running'],
  done: ['proven', 'done'],
  failed: ['failed', 'failed'],
  cancelled: ['off', 'cancelled'],
}
type ShownState = StepRow['state'] | 'cancelled'

export const stepSigns: Record<ShownState, [StateSign, string]> = {
  waiting: ['off', 'pending'],
  running: ['working', 'running'],
  done: ['proven', 'done'],
  failed: ['failed', 'failed'],
  cancelled: signs.cancelled,
  skipped: ['unknown', 'skipped'],
}
export const signOf = ({ state }: Pick<Job, 'state'>) => signs[state]

export const stepsId = (id: number) => `job-${id}`

/** The part that is sent again whenever a step changes. */
export const jobSteps = (m: JobView): Html => {
  const { job, now, canSkip, canRetry } = m
  const [sign, word] = signs[job.state]
  const shown = listShownSteps(job)
  const done = shown.filter((s) => s.state === 'done').length
  const steps = html`${phasesOf(shown).map((ofPhase) => phaseList(ofPhase, m))}`
  return panel({
    id: stepsId(job.id),
    title: job.state === 'running' ? 'Progress' : 'Result',
    now,
    limit: Number.POSITIVE_INFINITY,
    state: 'fresh',
    count: `${done} of ${count(shown.length, 'step')}`,
    body: html`<p class="job-end" data-job="${job.state}"${canSkip ? ' data-skip' : ''}${canRetry ? ' data-retry' : ''}>${glyph(sign, word)} ${job.state === 'running' ? `Running for ${duration((now - job.startedAt) / 1000)}` : endOf(job)}</p>${followUpForm(m)}
${job.state === 'running' ? html`${meter({ value: done / shown.length })}${presentStep(job)}` : ''}${fold(`job-steps-${job.id}`, 'All steps', steps, isKeyOf('environment', job.target))}`,
  })
}

/** All viewers get it. The style sheet shows it to those who have the other buttons of a job. */
const followUpForm = ({ job, followUp }: JobView): Html | '' =>
  followUp
    ? html`<form class="job-follow-up" method="post" action="${paths.jobAction(job.id, 'follow-up')}">${button({ text: shown(followUp), kind: 'primary', asks: true })}</form>`
    : ''

const presentStep = ({ steps }: Job): Html | '' => {
  const step = steps.find(({ state }) => state === 'running')
  return step
    ? html`<p class="job-now">${shown(stepTitle(step))}${step.text ? html`: ${stepText(step)}` : ''}</p>`
    : ''
}

/** The text of a job that is done is that of its last step, which says nothing about a build. */
const endOf = ({ state, text, target, startedAt, endedAt = startedAt }: Job): string => {
  if (state !== 'done') return shown(text, state)
  const done = `Done in ${duration((endedAt - startedAt) / 1000)}`
  return text && !isKeyOf('environment', target) ? `${done}. ${shown(text)}` : done
}

/** Neighbours of the same phase together. */
const phasesOf = (steps: readonly StepRow[]): StepRow[][] => {
  const starts = steps.flatMap(({ phase }, i) =>
    i === 0 || phase !== steps[i - 1]!.phase ? [i] : [],
  )
  return starts.map((start, i) => steps.slice(start, starts[i + 1]))
}

/** Empty if none of them has run. */
const timeOf = (steps: readonly StepRow[], now: number): string => {
  const times = steps.flatMap(({ state, startedAt, endedAt = now }) =>
    startedAt === undefined || state === 'skipped' || state === 'waiting'
      ? []
      : [endedAt - startedAt],
  )
  return times.length === 0 ? '' : duration(times.reduce((sum, ms) => sum + ms) / 1000)
}

const phaseList = (steps: readonly StepRow[], m: JobView): Html => {
  const { phase } = steps[0]!
  const done = steps.filter(({ state }) => state === 'done').length
  return html`${
    phase
      ? html`<h3 class="job-phase">${phase} <span class="note">${done} of ${steps.length}</span> <span class="fig">${timeOf(steps, m.now)}</span></h3>`
      : ''
  }<ol class="job-steps">${steps.map((step) => stepItem(step, m))}</ol>`
}

export const stateOfStep = ({ state, isCancelled }: StepRow): ShownState =>
  isCancelled ? 'cancelled' : state

export const signOfStep = (step: StepRow): [StateSign, string] =>
  stepSigns[step.hasFailed ? 'failed' : stateOfStep(step)]

const stepText = ({ state, text, approval }: StepRow): Html | string =>
  approval && state === 'running'
    ? html`<a href="${paths.approval(approval)}">${shown(text)}</a>`
    : shown(text)

const stepItem = (step: StepRow, { job, now, href = '' }: JobView): Html => {
  const name = html`<strong>${shown(stepTitle(step))}</strong>`
  const hasLog = step.log?.to !== undefined && step.state !== 'waiting'
  return html`<li data-state="${stateOfStep(step)}">${glyph(...signOfStep(step))}<div>${
    hasLog ? html`<a href="${href}?step=${job.steps.indexOf(step) + 1}#output">${name}</a>` : name
  }${step.text ? html`<p>${stepText(step)}</p>` : ''}</div><span class="fig">${timeOf([step], now)}</span></li>
`
}
