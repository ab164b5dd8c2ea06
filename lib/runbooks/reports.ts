/** What an incident and its receivers learn when a runbook has ended. */

import { isMerged } from '../base/account/facts.ts'
import type { Clock } from '../base/clock.ts'
import type { OutcomeCode } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../events/types.ts'
import { publicName } from '../incidents/follow-actions.ts'
import type { Incidents } from '../incidents/incidents.ts'
import type { Incident } from '../incidents/store.ts'
import type { Jobs } from '../jobs/jobs.ts'
import type { Job } from '../jobs/types.ts'
import { kindInfo } from '../problems/registry.ts'
import type { Action } from '../tools/action-store.ts'
import type { ToolExecutor } from '../tools/types.ts'
import { type AttemptReader, hasOnlyPersisted, inputOf, isExhausted } from './attempts.ts'
import { PROOF } from './job.ts'
import { actionOf, RUNBOOK_CALLER } from './tool-step.ts'

export type ReportOptions = {
  jobs: Jobs
  tools: Pick<ToolExecutor, 'action'>
  incidents: Pick<Incidents, 'find' | 'setState' | 'note' | 'reviewStep' | 'creditTo'>
  bus: Pick<Bus<Events>, 'emit'>
  clock: Pick<Clock, 'now'>
  isStopped(): boolean
}

type Needs = {
  attempts: AttemptReader
  /** Whether the steps of the problem have come to one that only a person can take, or to their end. */
  isAtPerson(incident: Incident, job: Job): boolean
}

type Ending = {
  text: string
  /** What the alert says beyond the next step, which names what did not help. */
  failure: string | undefined
  /** A person has said no, and needs no alert about it. */
  isVeto?: boolean
}

const whyNotRepaired = (job: Job, last: Action | undefined): string => {
  const { title, action = title } = inputOf(job)
  if (hasOnlyPersisted(job)) return `"${action}" did not help.`
  // The result of a failed action names it.
  return last?.state === 'failed' ? `${job.text}` : `${title}: ${job.text}`
}

const isOver = ({ state }: Incident): boolean => state === 'resolved' || state === 'dismissed'

export const createReports = (options: ReportOptions, { attempts, isAtPerson }: Needs) => {
  const { jobs, incidents, bus, clock } = options

  const escalate = (incident: number, target: string, ending: Ending): void => {
    const { text, failure, isVeto } = ending
    incidents.setState(incident, 'escalated')
    const decision = incidents.reviewStep(incident)?.button?.text
    bus.emit('incident.changed', { incident, target, text })
    if (!isVeto) bus.emit('incident.escalated', { incident, target, text, failure, decision })
  }

  const actionsOf = ({ id, steps }: Job): Action[] =>
    steps.flatMap(({ name }) => options.tools.action(actionOf(jobs.saved(id, name)) ?? 0) ?? [])
  const doubtOf = (job: Job): string | undefined =>
    actionsOf(job).findLast(({ isInDoubt }) => isInDoubt)?.seen

  const reportRepair = (job: Job): void => {
    const { incident, object, text, title, steps, action } = inputOf(job)
    const changes = actionsOf(job)
    const isDetached = steps.some((step) => step.isDetached)
    // The problem has ended, but not through this repair.
    if (changes.length === 0 || (!isDetached && doubtOf(job))) return
    if (isMerged(incidents.find(incident))) return
    const seen = isDetached ? '' : changes.flatMap((one) => one.seen ?? []).join(' ')
    const after = `${job.by.name} ran "${action ?? title}". ${seen}`.trim()
    const actions = action ? [action] : changes.map(({ tool, label }) => publicName(tool, label))
    // The action of a repair may have another target than its incident: a service of the node.
    incidents.creditTo(incident, { is: 'action', who: job.by.name, actions })
    if (job.by.kind === 'machine')
      bus.emit('incident.repaired', { incident, target: object, before: text, after, seen })
  }

  /** A person has said no, so Jarvis does not try or ask again. */
  const isVetoed = ({ state }: Job, code?: OutcomeCode): boolean =>
    state === 'cancelled' ? !options.isStopped() : code === 'denied'

  /** The problem is still there: after a failure, or after a step that only prepares the next one. */
  const goOn = (job: Job, code?: OutcomeCode): void => {
    const { incident: id, problem, object, runbook } = inputOf(job)
    const incident = incidents.find(id)
    if (!incident || isOver(incident)) return
    const text =
      job.state === 'done' ? (job.text ?? '') : whyNotRepaired(job, actionsOf(job).at(-1))
    incidents.note(id, text, RUNBOOK_CALLER.name)
    if (job.state === 'done' && !inputOf(job).isPreparation) {
      incidents.setState(id, 'open')
      return
    }
    const isVeto = isVetoed(job, code)
    const isError = job.state !== 'done' && !hasOnlyPersisted(job)
    const failure = isError ? text : doubtOf(job)
    const own = attempts.on({ id: problem, object }, incident).of(runbook)
    if (
      isVeto ||
      code === 'unanswered' ||
      isExhausted(own, clock.now()) ||
      isAtPerson(incident, job)
    )
      escalate(id, object, { text, failure, isVeto })
    else incidents.setState(id, 'open')
  }

  return {
    escalate,
    onEnd(job: Job, code?: OutcomeCode): void {
      const isHalfway = inputOf(job).isPreparation || jobs.saved(job.id, PROOF) === 'other-cause'
      if (job.state === 'done' && !isHalfway) reportRepair(job)
      else goOn(job, code)
      incidents.reviewStep(inputOf(job).incident)
    },
    /** Its incident has the failure in its timeline, and sends the alerts. */
    reportsItself(job: Job, code?: OutcomeCode): boolean {
      const incident = incidents.find(inputOf(job).incident)
      if (isMerged(incident)) return true
      // The problem is gone or accepted, but a half-done repair may have left another one.
      if (!incident || isOver(incident))
        return inputOf(job).isPreparation === true || !attempts.hasChangedAnything(job)
      if (job.by.kind === 'machine' || code === 'denied' || code === 'unanswered') return true
      // Nobody was alerted to advice, and nobody tries again what a person has started.
      return incident.severity !== 'info' && !kindInfo(incident.kind).isAdvice
    },
  }
}
