/** Puts the course of a repair into a sentence and buttons. Pure. */

import { conjugate, type Phrase, type Tense } from '../base/action-names.ts'
import { minutes } from '../base/clock.ts'
import { capitalised, timeOfDay } from '../base/format.ts'
import { parseKey } from '../base/keys.ts'
import { paths } from '../base/urls.ts'
import type { Job } from '../jobs/types.ts'
import type { Course } from '../outages/course.ts'
import { explainClick, explainWait, type Setting } from '../outages/decision-words.ts'
import type { RunbookPlan } from '../outages/plan.ts'
import { type AttemptResult, inputOf, isAttemptOf } from '../outages/plan.ts'
import { list } from '../problems/fact-rules.ts'
import type { NextStep, Problem } from '../problems/problems.ts'
import { kindInfo } from '../problems/registry.ts'
import type { FindingButton } from '../problems/types.ts'
import { PROOF } from './job.ts'

/** A step that interrupts is not offered again for this long, unless a person has the problem checked again. */
const REST_MS = minutes(10)

/** `incident`: undefined while it is being opened. `checkedAt`: when a person last had it checked again (ms). */
export type Occasion = Setting & {
  problem: Problem
  incident: number | undefined
  now: number
  checkedAt: number
}

const nameStep = ({ runbook, words }: RunbookPlan): string => words?.action ?? runbook.title
const nameJob = (job: Job): string => inputOf(job).action ?? inputOf(job).title
const sentences = (...parts: (string | undefined)[]): string => parts.filter(Boolean).join(' ')

const quoteStep = (label: string): Phrase => [['run', `"${label}"`]]
const sayStep = (plan: RunbookPlan): string =>
  conjugate(plan.words?.phrase ?? plan.runbook.phrase ?? quoteStep(nameStep(plan)), 'plain')
const sayJob = (job: Job, tense: Tense): string =>
  conjugate(inputOf(job).phrase ?? quoteStep(nameJob(job)), tense)

/** The button of a problem that needs no runbook for it. */
export const plainButton = ({ kind, object, button }: Problem): FindingButton | undefined =>
  button ?? kindInfo(kind).button?.(parseKey(object).ref)

const describeAttempts = ({ attempts, didNotHold, relapsed }: Course): string => {
  const describe = (wanted: AttemptResult, ending: string): string | undefined => {
    const jobs = attempts.filter(
      ({ result, job }) => result === wanted && !inputOf(job).isPreparation,
    )
    const names = new Set(jobs.map(({ job }) => sayJob(job, 'progressive')))
    return names.size > 0 ? `${capitalised(list([...names].reverse()))} ${ending}.` : undefined
  }
  const [last] = attempts
  const isRefusal =
    last?.result === 'refused' && last.job.by.kind === 'person' && last.job.state === 'failed'
  const isBack =
    didNotHold && !relapsed && attempts.length === 0 && !inputOf(didNotHold).isPreparation
  return sentences(
    isBack ? `The problem is back after ${sayJob(didNotHold, 'progressive')}.` : undefined,
    relapsed && 'Restarts do not last: it has failed again after each of them.',
    describe('persists', 'did not help'),
    describe('failed', 'failed'),
    isRefusal ? `Jarvis could not ${sayJob(last.job, 'plain')}: ${last.job.text}` : undefined,
  )
}

/** Says what Jarvis is going to do by itself, and when. */
const describeIntent = (course: Course, occasion: Occasion): string | undefined => {
  const { timeZone, now } = occasion
  const { state, automatic, deadline = 0, attempts } = course
  if (state === 'blocked') return `Jarvis cannot do that by itself now. ${course.obstacle}`
  if (state !== 'waiting' || !automatic) return undefined
  const wait = explainWait(automatic.decision, occasion)
  if (wait) return wait
  const when =
    deadline - now < minutes(1) ? 'within a minute' : `at ${timeOfDay(deadline, timeZone)}`
  const what = sayStep(automatic)
  if (attempts.some((one) => isAttemptOf(one, automatic)))
    return `Jarvis will try to ${what} again ${when}.`
  return `Unless it recovers, Jarvis will ${what} ${when}.`
}

const describeRunning = (job: Job, { now, timeZone }: Occasion): string => {
  const { startedAt } = job.steps.find(({ name }) => name === PROOF) ?? {}
  const until = startedAt === undefined ? 0 : startedAt + (inputOf(job).overWithinMs ?? 0)
  return sentences(
    `A repair is running: ${nameJob(job)}.`,
    until - now > minutes(1)
      ? `Jarvis waits until ${timeOfDay(until, timeZone)} to see whether it has helped.`
      : undefined,
  )
}

const isResting = (
  plan: RunbookPlan,
  { attempts }: Course,
  { now, checkedAt }: Occasion,
): boolean =>
  !plan.losesNothing &&
  attempts.some((attempt) => {
    const { result, job } = attempt
    const { endedAt = 0 } = job
    // After a proof that has passed, the same failure is a new one.
    const hasRun =
      result === 'done'
        ? inputOf(job).overWithinMs === undefined
        : result === 'persists' || result === 'failed'
    return hasRun && isAttemptOf(attempt, plan) && now - endedAt < REST_MS && endedAt > checkedAt
  })

export const describeCourse = (course: Course, occasion: Occasion): NextStep => {
  const { problem, incident } = occasion
  const { state, job, approval, automatic, next, other, plans } = course
  if (approval) return { button: { text: 'Review', path: paths.approval(approval), isPage: true } }
  const tried = describeAttempts(course)
  if (job) return { text: sentences(tried, describeRunning(job, occasion)) }
  if (state === 'due')
    return { text: sentences(tried, `A repair is running: ${nameStep(automatic!)}.`) }
  if (problem.button || plans.length === 0) return { button: plainButton(problem) }

  const offer = (plan: RunbookPlan | undefined): FindingButton | undefined => {
    if (!plan || !incident || isResting(plan, course, occasion)) return undefined
    const isUsual = plan.runbook.name === kindInfo(problem.kind).repair?.name
    const runbook = plan.runbook.name
    const path = paths.incidentRepair(incident, runbook)
    return (isUsual ? plainButton(problem) : undefined) ?? { text: nameStep(plan), path, runbook }
  }
  const intent = describeIntent(course, occasion)
  const otherButton = offer(other)
  if (!next && plans.every(({ decision }) => decision.isDiscouraged))
    return {
      text: tried || intent ? sentences(problem.nextStep, tried, intent) : undefined,
      otherButton,
    }
  if (!next)
    return {
      text: sentences(
        tried,
        intent ?? 'Jarvis has nothing else to try.',
        'Read the log of the guest.',
      ),
      button: offer(plans.find(({ decision }) => !decision.isDiscouraged)),
    }
  const or =
    other?.runbook.isAlternative && !isResting(other, course, occasion)
      ? `You can also choose "${nameStep(other)}".`
      : undefined
  const button = offer(next)
  if (!next.words || isResting(next, course, occasion)) {
    const text = tried || intent || or ? sentences(tried, problem.nextStep, intent, or) : undefined
    return { text, button, otherButton }
  }
  const text = sentences(
    `Next step: ${nameStep(next)}.`,
    next.words.why,
    tried,
    explainClick(next.decision, occasion),
    intent,
    or,
  )
  const invitation =
    button &&
    `Open the incident to ${sayStep(next)}${course.automatic === next && intent ? ' now' : ''}.`
  // Another try of an earlier step would distract from the decision that the alert asks for.
  const isAside = state === 'waiting' && automatic !== next && button !== undefined
  const inAlert = sentences(tried, next.words.why, isAside ? undefined : intent, invitation, or)
  return { text, inAlert, button, otherButton }
}
