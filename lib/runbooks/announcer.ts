/** Tells the owner which step Jarvis will take unless somebody answers, and when that no longer holds. */

import type { Bus } from '../base/event-bus.ts'
import { ANSWER_MINUTES } from '../base/limits.ts'
import type { Events } from '../events/types.ts'
import type { Incidents } from '../incidents/incidents.ts'
import type { Incident } from '../incidents/store.ts'
import type { Problem } from '../problems/problems.ts'
import type { Course } from '../problems/steps/course.ts'
import { inputOf, type RunbookPlan } from '../problems/steps/plan.ts'
import type { Announced } from './announced.ts'
import type { Offers } from './offers.ts'
import type { PlanOptions } from './plans.ts'

/** After STOP or a mute, the owner gets a new alert and the whole time again. Returns whether the course has changed. */
export type Announce = (problem: Problem, incident: Incident, course: Course) => boolean

type Options = Pick<PlanOptions, 'choiceOf'> & {
  announced: Announced
  offers: Pick<Offers, 'mayRunUnanswered'>
  incidents: Pick<Incidents, 'isOnHold' | 'repairsMuted'>
  bus: Pick<Bus<Events>, 'emit'>
  mayFixUnanswered(): boolean
  isLeftToJarvis(problem: Problem, incident: Incident, plan: RunbookPlan): boolean
  isClosed(): boolean
}

const RETRACTION = 'Jarvis will not take the step that it has announced.'

export const createAnnouncer = (options: Options): Announce => {
  const { announced, offers, incidents, bus, mayFixUnanswered, isLeftToJarvis } = options

  /** The alert quotes the next step, which is stored only after `describeStep` has returned. */
  const emitLater = (change: Events['incident.changed']): void =>
    queueMicrotask(() => {
      if (!options.isClosed()) bus.emit('incident.changed', change)
    })

  /** An owner who has not answered still counts on the step, unless it has been tried. */
  const retract = (problem: Problem, incident: Incident, course: Course): void => {
    const { id, object: target, state } = incident
    const tried = course.attempts.map(({ job }) => inputOf(job).steps)
    if (!announced.withdraw(id, tried)) return
    if (state === 'dismissed' || incidents.isOnHold(problem) || incidents.repairsMuted(problem))
      return
    emitLater({ incident: id, target, text: RETRACTION, isRetracted: true })
  }

  return (problem, incident, course) => {
    const { id, object: target, state } = incident
    const { next, job } = course
    if (next?.mayBeAnnounced) {
      const mayRun = offers.mayRunUnanswered(id, next.steps)
      const isAnswered = state === 'dismissed' || options.choiceOf(next.runbook.name) === 'ask'
      const isRefused = mayRun === false || !mayFixUnanswered()
      if (isAnswered || isRefused || !isLeftToJarvis(problem, incident, next)) {
        retract(problem, incident, course)
        return next.isAnnounced === true
      }
      if (!job && mayRun && announced.add(id, next.steps)) {
        const text = `Unless somebody answers within ${ANSWER_MINUTES} minutes, Jarvis takes the next step.`
        emitLater({ incident: id, target, text, isAnnounced: true })
        return true
      }
    }
    if (!job && announced.hasLapsed(id)) retract(problem, incident, course)
    return false
  }
}
