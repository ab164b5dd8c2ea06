/** What an incident and its receivers learn when a runbook has ended. */
import type { Clock } from '../base/clock.ts'
import type { OutcomeCode } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import { isMerged } from '../base/incident-ends.ts'
import type { Events } from '../events/types.ts'
import type { Incidents } from '../incidents/incidents.ts'
import type { Incident } from '../incidents/store.ts'
import type { Jobs } from '../jobs/jobs.ts'
import type { Job } from '../jobs/types.ts'
import { kindInfo } from '../problems/registry.ts'
import { doubtIn, stateAfter } from '../tools/outcome.ts'
import { type AttemptReader, hasOnlyPersisted, inputOf, isExhausted } from './attempts.ts'
import { PROOF } from './job.ts'
import { hasActed, RUNBOOK_CALLER } from './tool-step.ts'

export type ReportOptions = {
  jobs: Jobs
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

const doubtOf = ({ steps }: Job): string | undefined =>
  steps.map(({ text }) => doubtIn(text ?? '')).findLast(Boolean)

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

  const reportRepair = (job: Job): void => {
    const { incident, object, text, title, steps, action = title } = inputOf(job)
    const changes = job.steps.filter((step) => hasActed(jobs.saved(job.id, step.name)))
    // The problem has ended, but not through this repair.
    if (changes.length === 0 || doubtOf(job) || isMerged(incidents.find(incident)?.endedBy)) return
    const verified = changes.filter((step) => !steps[job.steps.indexOf(step)]?.isDetached)
    const states = verified.map((step) => stateAfter(step.text ?? ''))
    const after = [`${job.by.name} ran "${action}".`, ...states].join(' ')
    // The action of a repair may have another target than its incident: a service of the node.
    incidents.creditTo(incident, `${job.by.name}: ${action}`)
    if (job.by.kind === 'machine')
      bus.emit('incident.repaired', { incident, target: object, before: text, after })
  }

  /** A person has said no, so Jarvis does not try or ask again. */
  const isVetoed = ({ state }: Job, code?: OutcomeCode): boolean =>
    state === 'cancelled' ? !options.isStopped() : code === 'denied'

  /** The problem is still there: after a failure, or after a step that only prepares the next one. */
  const goOn = (job: Job, code?: OutcomeCode): void => {
    const { incident: id, problem, object, title, runbook } = inputOf(job)
    const incident = incidents.find(id)
    if (!incident || isOver(incident)) return
    const result = job.state === 'done' ? job.steps.at(-1)?.text : job.text
    const text = `${title}: ${result ?? job.state} (job ${job.id})`
    incidents.note(id, text, RUNBOOK_CALLER.name)
    if (job.state === 'done' && !inputOf(job).isPreparation) {
      incidents.setState(id, 'open')
      return
    }
    const isVeto = isVetoed(job, code)
    const isError = job.state !== 'done' && !hasOnlyPersisted(job)
    const failure = isError ? `${title}: ${result ?? job.state}` : doubtOf(job)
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
      if (isMerged(incident?.endedBy)) return true
      // The problem is gone or accepted, but a half-done repair may have left another one.
      if (!incident || isOver(incident))
        return inputOf(job).isPreparation === true || !attempts.hasChangedAnything(job)
      if (job.by.kind === 'machine' || code === 'denied' || code === 'unanswered') return true
      // Nobody was alerted to advice, and nobody tries again what a person has started.
      return incident.severity !== 'info' && !kindInfo(incident.kind).isAdvice
    },
  }
}
