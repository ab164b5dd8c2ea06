/** The next step of an incident, as a sentence and a button. Pure. */
import { minutes } from '../base/clock.ts'
import { parseKey } from '../base/keys.ts'
import { paths } from '../base/urls.ts'
import type { Job } from '../jobs/types.ts'
import { list } from '../problems/fact-rules.ts'
import type { NextStep, Problem } from '../problems/problems.ts'
import { kindInfo } from '../problems/registry.ts'
import type { FindingButton } from '../problems/types.ts'
import { hasOnlyPersisted, inputOf, isOf } from './attempts.ts'
import type { Course } from './plans.ts'
import type { RunbookPlan } from './types.ts'

/** What has run is not offered again for this long, unless a person has the problem checked again. */
export const REST_MS = minutes(10)

export type Situation = {
  /** The job that works on the incident, and the approval that it waits for. */
  running: Job | undefined
  approval: number | undefined
  /** The next plan is about to start by itself. */
  isDue: boolean
  /** Whether something that ended at this time (ms) is too recent to be offered again. */
  isRecent(at: number): boolean
  wasNotApproved(job: Job): boolean
}

const buttonTextOf = ({ runbook, words }: RunbookPlan): string => words?.action ?? runbook.title

/** The button of a problem that needs no runbook for it. */
export const plainButton = ({ kind, object, button }: Problem): FindingButton | undefined =>
  button ?? kindInfo(kind).button?.(parseKey(object).ref)

const atWork = (action: string): NextStep => ({ text: `A repair is running: ${action}.` })

const actionsOf = (jobs: readonly Job[], ending: string): string | undefined => {
  const actions = new Set(jobs.map(inputOf).map(({ action, title }) => `"${action ?? title}"`))
  return actions.size > 0 ? `${list([...actions].reverse())} ${ending}.` : undefined
}

const triedWords = ({ attempts }: Course): string => {
  const repairs = attempts.inVain.filter((job) => !inputOf(job).isPreparation)
  const withErrors = repairs.filter((job) => !hasOnlyPersisted(job))
  return sentences(
    actionsOf(repairs.filter(hasOnlyPersisted), 'did not help'),
    actionsOf(withErrors, 'failed'),
    actionsOf(attempts.refused, 'could not run'),
  )
}

/** Its proof has passed, so the same failure is a new one. */
const hasHelped = (job: Job): boolean =>
  job.state === 'done' && inputOf(job).overWithinMs !== undefined

const sentences = (...parts: (string | undefined)[]): string => parts.filter(Boolean).join(' ')

export const nextStepIn = (course: Course, situation: Situation): NextStep => {
  const { problem, incident, attempts, plans, next, discouraged, alternative } = course
  const { running, approval, isDue, isRecent, wasNotApproved } = situation
  if (approval !== undefined)
    return { button: { text: 'Review', path: paths.approval(approval), isPage: true } }
  if (running) return atWork(inputOf(running).action ?? inputOf(running).title)
  if (next && isDue) return atWork(buttonTextOf(next))
  if (problem.button || plans.length === 0) return { button: plainButton(problem) }

  const isUsual = (plan: RunbookPlan): boolean =>
    plan.runbook.name === kindInfo(problem.kind).repair?.name
  const hasJustRun = (plan: RunbookPlan): boolean =>
    (isUsual(plan) && isRecent(problem.failedStart?.at ?? 0)) ||
    attempts.lately.some(
      (job) =>
        isOf(job, plan) &&
        job.state !== 'cancelled' &&
        !hasHelped(job) &&
        isRecent(job.endedAt ?? 0) &&
        !wasNotApproved(job),
    )
  const buttonOf = (plan: RunbookPlan | undefined): FindingButton | undefined => {
    if (!plan || !incident || hasJustRun(plan)) return undefined
    const path = paths.incidentRepair(incident.id, plan.runbook.name)
    return (isUsual(plan) ? plainButton(problem) : undefined) ?? { text: buttonTextOf(plan), path }
  }

  const tried = triedWords(course)
  const otherButton = buttonOf(alternative ?? discouraged)
  const or =
    alternative && !hasJustRun(alternative)
      ? `You can also choose "${buttonTextOf(alternative)}".`
      : undefined
  if (!next && plans.every(({ isDiscouraged }) => isDiscouraged))
    return { text: tried ? sentences(problem.nextStep, tried) : undefined, otherButton }
  if (!next)
    return {
      text: sentences(tried, 'Jarvis has nothing else to try. Read the log of the guest.'),
      button: buttonOf(plans.find(({ isDiscouraged }) => !isDiscouraged)),
    }
  const button = buttonOf(next)
  if (!next.words || hasJustRun(next))
    return {
      text: tried || or ? sentences(tried, problem.nextStep, or) : undefined,
      button,
      otherButton: alternative && otherButton,
    }
  return {
    text: sentences(`Next step: ${buttonTextOf(next)}.`, next.words.why, tried, next.whyAsk, or),
    button,
    otherButton,
  }
}
