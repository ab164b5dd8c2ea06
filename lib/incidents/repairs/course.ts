/**
 * Derives where the repair of a problem stands: its state, its next step and its deadline. Pages, alerts
 * and the start of repairs all go by this. Pure.
 */

import { days, hours, minutes, seconds } from '../../base/clock.ts'
import type { Job } from '../../base/job.ts'
import { isUnasked } from './decide.ts'
import type { FileToEdit } from './faulty-file.ts'
import type { DecidedPlan } from './plan.ts'
import {
  doesNotLast,
  inputOf,
  isAttemptOf,
  isRefusedAnnouncement,
  isRequested,
  type RepairAttempt,
  wasInVain,
} from './plan.ts'

/** All that the course depends on. Times in ms. */
export type RepairSituation = {
  now: number
  /** When the problem last came. */
  since: number
  /** The plans that fit the evidence, the mildest first. */
  plans: readonly DecidedPlan[]
  /** The newest first. */
  attempts: readonly RepairAttempt[]
  fileToEdit?: FileToEdit | undefined
  /** The approval that a running job waits for. */
  approvalOf(job: Job): number | undefined
  /** False if the level, STOP, a mute or `repairs.off` leaves this plan to a person. */
  isAllowed(plan: DecidedPlan): boolean
  /** The time until which another job on the object keeps every plan waiting. */
  heldUntil(): number
  /** Why the plan that is due cannot run, as a sentence. */
  findObstacle(): string | undefined
}

/**
 * - `running`: `job` is at work. `approval`: that job waits for a person.
 * - `due`: Jarvis takes `automatic` now. `blocked`: it would, but for `obstacle`.
 * - `waiting`: Jarvis takes `automatic` at `deadline`.
 * - `click`: `next` waits for a person. `manual`: no step is left that Jarvis advises.
 */
export type CourseState =
  | 'running'
  | 'approval'
  | 'due'
  | 'blocked'
  | 'waiting'
  | 'click'
  | 'manual'

export type Course = {
  state: CourseState
  /** The mildest step that has not failed, and a step that a person can take in its place. */
  next: DecidedPlan | undefined
  other: DecidedPlan | undefined
  /** The editor of this file takes the place of `next`. */
  edit: FileToEdit | undefined
  /** These steps would only fail in the same way again, so none of them gets the main button. */
  futile: readonly DecidedPlan[]
  automatic?: DecidedPlan
  deadline?: number
  obstacle?: string
  job?: Job
  approval?: number
  /** Unless somebody answers, Jarvis takes `next` at this time. It may try a milder step before. */
  fixesAt?: number | undefined
  /** Jarvis would have taken this plan by itself, but has used up its tries. */
  spent?: DecidedPlan | undefined
  /** The step that ended this problem within the hour before it came back. */
  didNotHold: Job | undefined
  /** This restart has twice ended the problem only for a while, so it is no longer the next step. */
  relapsed: DecidedPlan | undefined
  plans: readonly DecidedPlan[]
  /** The attempts since the problem last came, the newest first. */
  attempts: readonly RepairAttempt[]
}

/** The pauses between the tries of a step that loses nothing. They add up to an hour. */
const PAUSES_MS = [seconds(30), ...[1, 2, 4, 8, 15, 15, 15].map(minutes)]
/** Any other step gets this many tries, and this many of them may end badly. */
const MOST_TRIES = 3
const MOST_FAILURES = 2
/** Tries that were made this long before a problem returned count for it too. */
const MEMORY_MS = hours(1)
/** After a refusal, a harsher step that loses no data has the main button for this long. The obstacle may be gone by then. */
const REFUSED_MS = minutes(10)

/** An attempt lies in the future after the clock was set back, and must not keep the next one waiting. */
const selectAttempts = (plan: DecidedPlan, { attempts, now }: RepairSituation): RepairAttempt[] =>
  attempts
    .filter((one) => isAttemptOf(one, plan))
    .filter(({ job }) => job.startedAt >= (plan.countsFrom ?? 0) && job.startedAt <= now)

/** A step that STOP has ended has met no obstacle. A lack of room would stand in the way of an older backup too. */
export const isFreshRefusal = (
  { result, job, isOfThisOutage, noRoom }: RepairAttempt,
  now: number,
): boolean =>
  result === 'refused' &&
  job.state !== 'cancelled' &&
  !noRoom &&
  job.by.kind === 'person' &&
  isOfThisOutage &&
  now - (job.endedAt ?? 0) < REFUSED_MS

const wasJustRefused = (plan: DecidedPlan, situation: RepairSituation): boolean =>
  selectAttempts(plan, situation)
    .slice(0, 1)
    .some((one) => isFreshRefusal(one, situation.now))

const hasGivenWay = (plan: DecidedPlan, situation: RepairSituation): boolean =>
  plan.runbook.isTriedOnce === true &&
  !plan.staysNext &&
  (wasJustRefused(plan, situation) ||
    selectAttempts(plan, situation).some((one) => one.isOfThisOutage && wasInVain(one)))

const selectFailures = (plan: DecidedPlan, situation: RepairSituation): Job[] =>
  selectAttempts(plan, situation)
    .filter((one) => one.isOfThisOutage && wasInVain(one))
    .map(({ job }) => job)

const hasFailedWithFile = (plan: DecidedPlan, situation: RepairSituation): boolean => {
  const [last] = selectFailures(plan, situation)
  return Boolean(last && plan.faultyVersion && inputOf(last).faultyVersion === plan.faultyVersion)
}

/** A job stores the flaw that it has found, which is what the try before it has left. */
const isFutile = (plan: DecidedPlan, situation: RepairSituation): boolean => {
  if (hasFailedWithFile(plan, situation)) return true
  const [last, former] = selectFailures(plan, situation)
  if (!last || !former) return false
  const { flaw } = inputOf(last)
  if (plan.flaw) return flaw?.kind === plan.flaw.kind && flaw.subject === plan.flaw.subject
  // Without an error of its own, a start that stays next is waiting for something else to come up.
  return !plan.staysNext && last.text === former.text
}

/** A service that comes back by itself now and then would otherwise be interrupted each time. */
const recallFailure = (plan: DecidedPlan, situation: RepairSituation): DecidedPlan => {
  const hasMissedTurn = selectAttempts(plan, situation).some(
    (one) => one.isOfThisOutage && isRefusedAnnouncement(one),
  )
  if (plan.mayBeAnnounced && hasMissedTurn) {
    const decision = { when: 'click', code: 'owners-choice' } as const
    return { ...plan, decision, mayBeAnnounced: false, isAnnounced: false }
  }
  if (isUnasked(plan.decision) && hasFailedWithFile(plan, situation))
    return { ...plan, decision: { when: 'click', code: 'same-file' } }
  if (!isUnasked(plan.decision) || plan.losesNothing || !plan.runbook.isTriedOnce) return plan
  const hasFailedToday = selectAttempts(plan, situation).some(
    (one) => wasInVain(one) && situation.now - one.job.startedAt < days(1),
  )
  if (!hasFailedToday) return plan
  const { isDiscouraged } = plan.decision
  return { ...plan, decision: { when: 'click', code: 'failed-today', isDiscouraged } }
}

/** The clicks of a person and the requests of a script use up no tries. */
const selectTries = (plan: DecidedPlan, situation: RepairSituation): RepairAttempt[] =>
  selectAttempts(plan, situation).filter(
    ({ job }) =>
      job.by.kind === 'machine' &&
      !isRequested(job) &&
      job.startedAt >= situation.since - MEMORY_MS,
  )

const isSpent = (plan: DecidedPlan, situation: RepairSituation): boolean => {
  const tries = selectTries(plan, situation)
  if (plan.mostTries !== undefined) return tries.length >= plan.mostTries
  if (plan.losesNothing) return tries.length > PAUSES_MS.length
  const failures = tries.filter(({ result }) => result !== 'done')
  return tries.length >= MOST_TRIES || failures.length >= MOST_FAILURES
}

const mayRunUnasked = (plan: DecidedPlan, situation: RepairSituation): boolean => {
  if (!isUnasked(plan.decision) || !situation.isAllowed(plan)) return false
  return !situation.attempts.some((attempt) => {
    if (!attempt.isOfThisOutage) return false
    const isOwn = inputOf(attempt.job).runbook === plan.runbook.name
    // A person who has said no to a harsher step has not said no to a start.
    if (attempt.result === 'declined') return isOwn || !plan.losesNothing
    // Its tool has proved the cure, and the slow reading behind the problem is older than that.
    return isOwn && attempt.result === 'done' && inputOf(attempt.job).overWithinMs === undefined
  })
}

const findStartTime = (plan: DecidedPlan, situation: RepairSituation): number => {
  const tries = plan.losesNothing ? selectTries(plan, situation) : []
  const afterPause = (tries[0]?.job.endedAt ?? 0) + (PAUSES_MS[tries.length - 1] ?? 0)
  const decidedAt = plan.decision.when === 'at' ? plan.decision.at : 0
  return Math.max(decidedAt, afterPause, situation.heldUntil())
}

const chooseMain = (
  plans: readonly DecidedPlan[],
  relapsed: DecidedPlan | undefined,
  file: FileToEdit | undefined,
): { next?: DecidedPlan | undefined; edit?: FileToEdit } => {
  const advised = plans.filter(({ decision }) => !decision.isDiscouraged)
  const leading = advised.find(({ runbook }) => runbook.leads)
  if (leading) return { next: leading }
  const next = advised.find((plan) => plan !== relapsed) ?? advised[0]
  if (file?.path && (file.leads || !next)) return { edit: file }
  const step = next ?? plans.find(({ decision }) => decision.code === 'last-way')
  return file && !step ? { edit: file } : { next: step }
}

const chooseSteps = (plans: readonly DecidedPlan[], situation: RepairSituation) => {
  const left = plans.filter((plan) => !hasGivenWay(plan, situation))
  const relapsed = left.find(
    ({ runbook, losesNothing }) =>
      runbook.does === 'service' && !losesNothing && doesNotLast(runbook.name, situation.attempts),
  )
  const futile = plans.filter((plan) => isFutile(plan, situation))
  const promising = left.filter((plan) => !futile.includes(plan))
  const { next, edit } = chooseMain(promising, relapsed, situation.fileToEdit)
  const others = plans.filter((plan) => plan !== next)
  const other =
    others.find((plan) => left.includes(plan) && plan.runbook.isAlternative) ??
    others.find((plan) => !next && left.includes(plan) && plan.decision.code === 'smaller-first') ??
    others.find((plan) => plan === relapsed) ??
    others.find((plan) => wasJustRefused(plan, situation)) ??
    // An owner who has removed the cause by hand needs that step again.
    futile.find((plan) => plan.losesNothing || !next) ??
    others.find((plan) => left.includes(plan) && plan.decision.isDiscouraged) ??
    others.find((plan) => plan.losesNothing) ??
    others.find(
      (plan) => (next?.runbook.isAlternative || next?.runbook.leads) && left.includes(plan),
    )
  // A harsher step never starts by itself while a milder one waits for its time.
  const first = left.find(
    ({ decision }) =>
      !decision.isDiscouraged || decision.when === 'at' || decision.code === 'failed-today',
  )
  const isRepeated = (plan: DecidedPlan): boolean =>
    plan.losesNothing === true && !left.includes(plan)
  // Until somebody takes the next step, a restart that does not last is better than none.
  const candidates = plans.filter(
    (plan) =>
      plan === first ||
      isRepeated(plan) ||
      (plan === next && (relapsed !== undefined || plan.isAnnounced)),
  )
  return { next, other, edit, futile, relapsed, candidates }
}

export const deriveCourse = (situation: RepairSituation): Course => {
  const plans = situation.plans.map((plan) => recallFailure(plan, situation))
  const attempts = situation.attempts.filter(({ isOfThisOutage }) => isOfThisOutage)
  const { next, other, edit, futile, relapsed, candidates } = chooseSteps(plans, situation)
  const didNotHold = situation.attempts.find(
    ({ job, result, isOfThisOutage }) =>
      !isOfThisOutage && result === 'done' && job.startedAt > situation.since - MEMORY_MS,
  )?.job
  const course = { next, other, edit, futile, plans, attempts, didNotHold, relapsed }

  const job = attempts.find(({ result }) => result === 'running')?.job
  const approval = job && situation.approvalOf(job)
  if (job)
    return approval
      ? { ...course, state: 'approval', job, approval }
      : { ...course, state: 'running', job }

  const allowed = candidates.filter((plan) => mayRunUnasked(plan, situation))
  const timed = allowed
    .filter((plan) => !isSpent(plan, situation))
    .map((automatic) => ({ automatic, deadline: findStartTime(automatic, situation) }))
    .sort((a, b) => a.deadline - b.deadline)
  const [soonest] = timed
  const fixesAt = timed.find(({ automatic }) => automatic.isAnnounced)?.deadline
  if (!soonest) return { ...course, state: next ? 'click' : 'manual', spent: allowed[0] }
  if (soonest.deadline > situation.now) return { ...course, ...soonest, fixesAt, state: 'waiting' }
  const obstacle = situation.findObstacle()
  const { automatic } = soonest
  return obstacle
    ? { ...course, state: 'blocked', automatic, obstacle }
    : { ...course, state: 'due', automatic }
}
