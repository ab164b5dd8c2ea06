/** Tells the owner which step Jarvis will take unless somebody answers, and when that no longer holds. */

import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { ANSWER_MINUTES } from '../../base/limits.ts'
import type { Incidents } from '../../incidents/incidents.ts'
import type { Problem } from '../../incidents/problems/problems.ts'
import type { Course } from '../../incidents/repairs/course.ts'
import { inputOf, type RunbookPlan } from '../../incidents/repairs/plan.ts'
import type { Incident } from '../../incidents/store.ts'
import type { Announced } from './announced.ts'
import type { IncidentAnswers } from './answers.ts'
import type { Offers } from './offers.ts'
import type { RunbookPlanOptions } from './plans.ts'

export type Announcer = {
  /** Makes, keeps or takes back the announcement of an incident. Returns whether its course has changed. */
  review(problem: Problem, incident: Incident, course: Course): boolean
  /** A person has answered, so Jarvis reverts nothing of this incident unasked. */
  takeAnswer(incident: Incident): void
  close(): void
}

type Options = Pick<RunbookPlanOptions, 'choiceOf'> & {
  announced: Announced
  answers: IncidentAnswers
  offers: Pick<Offers, 'mayRunUnanswered' | 'whyNotUnanswered'>
  incidents: Pick<Incidents, 'isOnHold' | 'repairsMuted' | 'active' | 'mutes'>
  bus: Pick<Bus<Events>, 'emit' | 'on'>
  mayFixUnanswered(): boolean
  isLeftToJarvis(problem: Problem, incident: Incident, plan: RunbookPlan): boolean
  isClosed(): boolean
}

const RETRACTION = 'Jarvis will not take the step that it has announced.'

export const createAnnouncer = (options: Options): Announcer => {
  const { announced, answers, offers, incidents, bus, mayFixUnanswered, isLeftToJarvis } = options

  /** The alert quotes the next step, which is stored only after `describeStep` has returned. */
  const emitLater = (change: Events['incident.changed']): void =>
    queueMicrotask(() => {
      if (!options.isClosed()) bus.emit('incident.changed', change)
    })

  const isMuted = (incident: Incident): boolean => {
    const problem = { ...incident, id: incident.problem }
    return incidents.isOnHold(problem) || incidents.repairsMuted(problem)
  }

  /** An owner who has not answered still counts on the step, unless it has been tried. */
  const retract = (incident: Incident, course: Course, why?: string): void => {
    const { id, object: target } = incident
    const tried = course.attempts.map(({ job }) => inputOf(job).steps)
    if (!announced.withdraw(id, tried) || isMuted(incident)) return
    const text = why ? `${RETRACTION} ${why}` : RETRACTION
    emitLater({ incident: id, target, text, isRetracted: true })
  }

  const takeAnswer: Announcer['takeAnswer'] = (incident) => {
    answers.add(incident, announced.of(incident.id)?.steps)
    announced.withdraw(incident.id)
  }

  let knownMutes = new Set(incidents.mutes.list().map(({ id }) => id))
  // A maintenance window, or a mute from before the incident, is no answer to it.
  incidents.mutes.onChange(() => {
    const mutes = incidents.mutes.list()
    const isAnswer = mutes.some(({ id, repeats }) => !repeats && !knownMutes.has(id))
    knownMutes = new Set(mutes.map(({ id }) => id))
    if (isAnswer && !options.isClosed()) incidents.active().filter(isMuted).forEach(takeAnswer)
  })
  // STOP may be meant for something else, so the announcement is still taken back by an alert.
  const close = bus.on('stop.pressed', () => {
    for (const incident of incidents.active()) {
      const { steps } = announced.of(incident.id) ?? {}
      if (steps) answers.add(incident, steps)
    }
  })

  const review: Announcer['review'] = (problem, incident, course) => {
    const { id, object: target, state } = incident
    const { next, job, attempts } = course
    if (!next?.mayBeAnnounced && !announced.of(id)) return false
    if (state === 'dismissed' || attempts.some((one) => one.job.by.kind === 'person'))
      takeAnswer(incident)
    if (next?.mayBeAnnounced) {
      const mayRun = offers.mayRunUnanswered(id, next.steps)
      const isAnswered =
        answers.cover(incident, next.steps) || options.choiceOf(next.runbook.name) === 'ask'
      const isRefused = mayRun === false || !mayFixUnanswered()
      if (isAnswered || isRefused || !isLeftToJarvis(problem, incident, next)) {
        retract(incident, course, offers.whyNotUnanswered(id, next.steps))
        return next.isAnnounced === true
      }
      if (!job && mayRun && announced.add(id, next.steps)) {
        const text = `Unless somebody answers within ${ANSWER_MINUTES} minutes, Jarvis takes the next step.`
        emitLater({ incident: id, target, text, isAnnounced: true })
        return true
      }
    }
    if (!job && announced.hasLapsed(id)) retract(incident, course)
    return false
  }

  return { review, takeAnswer, close }
}
