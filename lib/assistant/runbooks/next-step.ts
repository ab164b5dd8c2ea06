/** Puts the course of a repair into a sentence and buttons. Pure. */

import { isDeepStrictEqual } from 'node:util'
import { minutes } from '../../base/clock.ts'
import { timeOfDay } from '../../base/format.ts'
import type { Job } from '../../base/job.ts'
import { isKeyOf, parseKey } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { isServiceOutage } from '../../base/sentences/problem.ts'
import { paths } from '../../base/urls.ts'
import { rewordForNode } from '../../incidents/diagnosis/node-words.ts'
import { findQuestioned, isReported, listDiagnoses } from '../../incidents/diagnosis/record.ts'
import { findFault } from '../../incidents/diagnosis/same-fault.ts'
import type { NextStep, Problem } from '../../incidents/problems/problems.ts'
import { kindInfo } from '../../incidents/problems/registry.ts'
import type { FindingButton } from '../../incidents/problems/types.ts'
import type { Course } from '../../incidents/repairs/course.ts'
import {
  explainClick,
  explainWait,
  isWorthAnAlert,
  mayPass,
} from '../../incidents/repairs/decision-words.ts'
import type { RunbookPlan } from '../../incidents/repairs/plan.ts'
import { identifyStep, inputOf, isAttemptOf, wasInVain } from '../../incidents/repairs/plan.ts'
import { PROOF } from './job.ts'
import { wordQuestion, wordRemoval, wordReport } from './owner-questions.ts'
import {
  buildEditButton,
  nameJob,
  nameStep,
  type Occasion,
  sayJob,
  sayPress,
  sayStep,
  sentences,
} from './step-words.ts'
import { describeAttempts, describeRefusal } from './tried-words.ts'

/** A step that interrupts is not offered again for this long, unless a person has the problem checked again. */
const REST_MS = minutes(10)

/** The button of a problem that needs no runbook for it. */
export const plainButton = ({ kind, object, button, cause }: Problem): FindingButton | undefined =>
  button ?? kindInfo(kind).button?.(parseKey(object).ref, cause)

/** The reader of an alert has no button in front of him. `isAwaited`: nothing happens without it. */
const invite = (button: FindingButton | undefined, isAwaited: boolean): string | undefined => {
  if (!button) return undefined
  const press = sayPress(button)
  return isAwaited && !button.isPage
    ? `Jarvis changes nothing until you ${press}.`
    : `You can ${press}.`
}

export const describeWithoutRepair = (problem: Problem): NextStep => {
  const button = plainButton(problem)
  // The link of the alert leads to the incident, which is as good as a button that only opens a page.
  const inAlert =
    button && !button.isPage ? sentences(problem.nextStep, invite(button, true)) : undefined
  return { button, inAlert }
}

export const describeHarm = ({ id, left }: Job): NextStep => {
  if (!left?.followUp) {
    const text = `The application may lack data, so Jarvis repairs nothing in this guest until you have looked and dismissed job ${id}.`
    return { text, besideButton: text, inAlert: text }
  }
  const text =
    'A script may have lost data, so Jarvis repairs nothing in this guest until you roll it back or dismiss that script.'
  const { text: label, tool, args } = left.followUp
  const button = { text: label, path: paths.jobAction(id, 'follow-up'), call: { tool, args } }
  return { text, besideButton: text, inAlert: sentences(text, invite(button, true)), button }
}

/** Says what Jarvis is going to do by itself, and when. */
const describeIntent = (course: Course, occasion: Occasion): string | undefined => {
  const { timeZone, now } = occasion
  const { state, automatic, deadline = 0, attempts } = course
  if (state === 'blocked')
    return `Jarvis cannot ${sayStep(automatic!)} by itself now. ${course.obstacle}`
  if (!automatic && course.futile.some(({ decision }) => decision.code === 'same-file'))
    return 'Another start is of no use until the faulty file has changed.'
  if (state !== 'waiting' || !automatic) return undefined
  if (course.fixesAt && course.next)
    return sentences(
      explainWait(course.next.decision, occasion),
      `Unless you answer, Jarvis will ${sayStep(course.next)} at ${timeOfDay(course.fixesAt, timeZone)}.`,
    )
  const wait = explainWait(automatic.decision, occasion)
  if (wait) return wait
  const when =
    deadline - now < minutes(1) ? 'within a minute' : `at ${timeOfDay(deadline, timeZone)}`
  const what = sayStep(automatic)
  if (attempts.some((one) => isAttemptOf(one, automatic)))
    return automatic.losesNothing
      ? `Jarvis keeps trying to ${what}, and its next try is ${when}.`
      : `Jarvis will try to ${what} again ${when}.`
  const sooner =
    findFault(occasion.problem)?.reason === 'watching' ? ', or sooner if it turns out to hang' : ''
  // The signs of work run out before the step is due, but the next key renews them.
  if (occasion.isSomebodyAtWork)
    return `Somebody is at work in the guest. If that work is over and the problem is not, Jarvis will ${what} ${when}.`
  return `Unless it recovers, Jarvis will ${what} ${when}${sooner}.`
}

/** For an alert: one sentence says that a start has failed, and that the tries go on. */
const describeRetries = (course: Course, occasion: Occasion): string | undefined => {
  const { state, automatic } = course
  if (state !== 'waiting' || !automatic?.losesNothing || explainWait(automatic.decision, occasion))
    return undefined
  const others = course.attempts.filter((one) => !(isAttemptOf(one, automatic) && wasInVain(one)))
  if (others.length === course.attempts.length) return undefined
  return sentences(
    `Jarvis keeps trying to ${sayStep(automatic)}, so far without success.`,
    describeAttempts({ ...course, attempts: others, didNotHold: undefined }, occasion),
  )
}

const describeRunning = (job: Job, { now, timeZone }: Occasion): string => {
  // The plan of a job is read first, and may then need a confirmation.
  const [first] = job.steps
  if (inputOf(job).startsJob && first?.state !== 'done' && !first?.text)
    return `Jarvis is preparing to ${sayJob(job, 'plain')}.`
  const { startedAt } = job.steps.find(({ name }) => name === PROOF) ?? {}
  const until = startedAt === undefined ? 0 : startedAt + (inputOf(job).overWithinMs ?? 0)
  return sentences(
    `A repair is running: ${nameJob(job)}.`,
    until - now > minutes(1)
      ? `Jarvis waits until ${timeOfDay(until, timeZone)} to see whether it has helped.`
      : undefined,
  )
}

const describeProgress = (job: Job): string =>
  job.steps.some(({ name, state }) => name === PROOF && state === 'running')
    ? `Jarvis ${sayJob(job, 'past')}, and is checking whether that has helped.`
    : `Jarvis is now trying to ${sayJob(job, 'plain')}.`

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
    const hasRun = result === 'done' ? inputOf(job).overWithinMs === undefined : wasInVain(attempt)
    return hasRun && isAttemptOf(attempt, plan) && now - endedAt < REST_MS && endedAt > checkedAt
  })

const isMakingProgress = (problem: Problem): boolean =>
  listDiagnoses(problem).some(({ signs }) => signs?.isMakingProgress)

/** "Give it time" would contradict a restart that has been made or is announced. */
const selectAdvice = (problem: Problem, { automatic, attempts }: Course): string | undefined => {
  if (automatic?.decision.code === 'need-is-down') return undefined
  if (listDiagnoses(problem)[0]?.flaw) return problem.nextStep
  if (problem.outage?.isStarved) return problem.nextStep
  const cause = findFault(problem)?.cause
  const isRestarted = attempts.length > 0 || (automatic && !isMakingProgress(problem))
  return isRestarted && (cause === 'starting' || cause === 'busy') ? undefined : problem.nextStep
}

/** Says in an alert which buttons there are, and whether Jarvis waits for them. */
const describeChoice = (
  course: Course,
  { problem, promised }: Occasion,
  { button, otherButton }: NextStep,
): string | undefined => {
  const { state, automatic, next, other } = course
  if (!button) {
    if (!otherButton || !other?.decision.isDiscouraged) return invite(otherButton, false)
    // An alert invites nobody to interrupt a migration.
    if (isMakingProgress(problem)) return undefined
    if (listDiagnoses(problem)[0]?.flaw) return `Afterwards, ${sayPress(otherButton)}.`
    return automatic === other
      ? `It may only need more time, but you can ${sayPress(otherButton)}.`
      : `Jarvis does not advise a restart yet, but the incident has the button "${otherButton.text}".`
  }
  // What made a start fail may go by itself, and a check may allow a reboot after a while.
  const mayStillAct =
    !next ||
    promised !== undefined ||
    course.futile.some(({ decision }) => decision.code === 'same-file') ||
    mayPass(next.decision) ||
    problem.outage?.mayReboot ||
    listDiagnoses(problem)[0]?.doubtfulNeed ||
    // A start that fails is tried again.
    listDiagnoses(problem)[0]?.cause === 'starting' ||
    (problem.failedStart && next.decision.code === 'left-by-rule')
  if (course.fixesAt) return 'Open the incident to choose "Do it now" or "Leave it alone".'
  const lead = automatic === next ? 'If you do not want to wait' : 'To take the next step'
  return sentences(
    state === 'waiting'
      ? `${lead}, ${sayPress(button)}.`
      : invite(button, state === 'click' && !mayStillAct),
    otherButton && other?.runbook.isAlternative
      ? `The other choice is "${otherButton.text}".`
      : undefined,
  )
}

const wordCourse = (course: Course, occasion: Occasion, tried: string): NextStep => {
  const { problem, incident } = occasion
  const { state, job, approval, automatic, next, other, edit, futile, plans } = course
  if (approval) return { button: { text: 'Review', path: paths.approval(approval), isPage: true } }
  if (job)
    return {
      text: sentences(tried, describeRunning(job, occasion)),
      inAlert: sentences(tried, describeProgress(job)),
    }
  if (state === 'due')
    return {
      text: sentences(tried, `A repair is running: ${nameStep(automatic!)}.`),
      inAlert: sentences(tried, `Jarvis is now trying to ${sayStep(automatic!)}.`),
    }
  if (problem.outage?.removed && incident) return wordRemoval(course, occasion, tried)
  if (findQuestioned(problem) && incident && !course.attempts.some(wasInVain))
    return wordQuestion(course, occasion, tried)
  const hasNothing = plans.length === 0 && !edit && !describeRefusal(course, occasion)
  if (problem.button || hasNothing) return describeWithoutRepair(problem)

  const offer = (plan: RunbookPlan | undefined): FindingButton | undefined => {
    if (!plan || !incident || isResting(plan, course, occasion)) return undefined
    const isUsual = plan.runbook.name === kindInfo(problem.kind).repair?.name
    const runbook = plan.runbook.name
    const path = paths.incidentRepair(incident, runbook)
    return (isUsual ? plainButton(problem) : undefined) ?? { text: nameStep(plan), path, runbook }
  }
  const intent = describeIntent(course, occasion)
  const first = plans.find(({ decision }) => !decision.isDiscouraged)
  const again = first && futile.includes(first) ? undefined : first
  const button = edit ? buildEditButton(edit, problem) : offer(next ?? again)
  const otherButton = !edit && other === (next ?? again) ? undefined : offer(other)
  const advice = selectAdvice(problem, course)
  const hasAdvice = edit || first?.flaw || (!again && !first?.runbook.isTriedOnce)
  if (!next && !edit && otherButton && other?.decision.code === 'smaller-first') {
    const lastResort = `If the obstacle cannot be removed, the last resort is "${otherButton.text}".`
    const text = sentences(tried, intent, lastResort)
    return { text, inAlert: text, button, otherButton }
  }
  if (!next && first && !hasAdvice) {
    const text = sentences(
      tried,
      intent ?? 'Jarvis has nothing else to try.',
      'Read the log of the guest.',
    )
    const inAlert = sentences(text, invite(button, false))
    return { text, inAlert, button, otherButton: again ? undefined : otherButton }
  }

  const words = next && !isResting(next, course, occasion) ? next.words : undefined
  const whyClick = next && button && explainClick(next.decision, occasion)
  const retries = describeRetries(course, occasion)
  const inAlert = sentences(
    retries ?? tried,
    words ? words.why : advice,
    next && isWorthAnAlert(next.decision) ? whyClick : undefined,
    retries && !course.fixesAt ? undefined : intent,
    describeChoice(course, occasion, { button, otherButton }),
  )
  const or =
    otherButton && other?.runbook.isAlternative
      ? `You can ${button ? 'also ' : ''}choose "${otherButton.text}".`
      : undefined
  if (!words) {
    const text =
      tried || intent || or || whyClick ? sentences(tried, advice, whyClick, intent, or) : undefined
    return { text, inAlert, button, otherButton }
  }
  // Jarvis' tries of an earlier step belong to what has been tried, and not to the next step.
  const [before, after] =
    automatic === next || course.fixesAt ? [tried, intent] : [sentences(tried, intent), undefined]
  const rest = sentences(words.why, whyClick, after, or)
  return {
    text: sentences(before, course.fixesAt ? undefined : `Next step: ${words.action}.`, rest),
    besideButton: sentences(before, rest),
    inAlert,
    news: words.news,
    button,
    otherButton,
  }
}

/** Further tries of a step that has failed do not hide that the next step waits for a person. */
const findActivity = ({ state, automatic, next, edit, fixesAt }: Course): NextStep['activity'] => {
  if (state === 'running' || state === 'due') return 'repairing'
  if (fixesAt) return undefined
  return state === 'waiting' && (automatic === next || !(next || edit)) ? 'examining' : undefined
}

/** The restore keeps the main button, because only its next request can tell whether there is room by now. */
const offerRoom = (
  step: NextStep,
  { next, attempts, job }: Course,
  { incident }: Occasion,
): void => {
  const lacking = attempts.find(({ noRoom }) => noRoom)
  if (
    !lacking?.noRoom ||
    !incident ||
    job ||
    !next?.steps.some(({ tool }) => tool === 'guest_restore_over')
  )
    return
  const { node, storage } = lacking.noRoom
  const text = `Free space on ${harmless(storage)}`
  step.fullStorage = { node, storage }
  step.otherButton = { text, path: paths.incidentLook(incident, 'space'), isPage: true }
  // The sentence on a refused restore has named the room already.
  const need =
    lacking === attempts[0] && lacking.result === 'refused' ? undefined : lacking.noRoom.text
  const advice = sentences(
    need,
    `If the restore is refused for lack of room, press "${text}" first.`,
  )
  for (const part of ['text', 'besideButton', 'inAlert'] as const)
    step[part] = sentences(step[part], advice)
}

/** An announcement also holds while another step runs, or while a look leaves its cause in doubt. */
const recallPromise = (
  { fixesAt, automatic, attempts }: Course,
  { promised, timeZone, now }: Occasion,
): string | undefined => {
  if (!promised) return undefined
  const hasHadTurn = attempts.some(({ job }) =>
    isDeepStrictEqual(inputOf(job).steps.map(identifyStep), promised.steps.map(identifyStep)),
  )
  if (hasHadTurn || (automatic?.isAnnounced && !fixesAt)) return undefined
  const time = timeOfDay(fixesAt ?? Math.max(promised.dueAt, now), timeZone)
  return `Unless you answer, Jarvis will revert the change at ${time}.`
}

/** A service that flaps passes its checks anyway, so only time shows whether a step has helped. */
const wordWait = ({ attempts, job }: Course, { problem }: Occasion): NextStep | undefined => {
  const done = attempts.find(({ result, isOfThisOutage }) => result === 'done' && isOfThisOutage)
  if (job || !done || problem.outage?.flapsSince === undefined) return undefined
  return {
    text: `Jarvis ${sayJob(done.job, 'past')}. It now waits to see whether the service stays up for longer than before.`,
  }
}

export const describeCourse = (course: Course, occasion: Occasion): NextStep => {
  const tried = describeAttempts(course, occasion)
  const usual = wordWait(course, occasion) ?? wordCourse(course, occasion, tried)
  const step = isReported(occasion.problem) ? wordReport(usual, course, occasion) : usual
  offerRoom(step, course, occasion)
  if (isKeyOf('node', occasion.problem.object) && isServiceOutage(occasion.problem))
    for (const part of ['text', 'besideButton', 'inAlert'] as const)
      step[part] &&= rewordForNode(step[part])
  step.promise = recallPromise(course, occasion)
  if (step.promise && !course.fixesAt) {
    step.inAlert = sentences(step.inAlert ?? step.text ?? occasion.problem.nextStep, step.promise)
    step.text = sentences(step.text ?? occasion.problem.nextStep, step.promise)
    step.besideButton &&= sentences(step.besideButton, step.promise)
  }
  step.tried = tried
  if (step.button?.runbook === course.next?.runbook.name) step.fixesAt = course.fixesAt
  step.activity = findActivity(course)
  return step
}
