/** Where the cause is unknown, or a repair has failed, a model looks for the cause. Each search is a job. */
import { type Clock, days, hours, isWithin, minutes } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import { siteOfKey } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import type { Events } from '../../events/types.ts'
import type { Incidents, PresentProblem } from '../../incidents/incidents.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { defineJob, type Job, type JobRequester } from '../../jobs/types.ts'
import type { Llm } from '../../llm/llm.ts'
import { sentenceOf } from '../../problems/problems.ts'
import type { Level } from '../../safety/levels.ts'
import type { Runbooks } from '../runbooks.ts'
import { RUNBOOK_CALLER } from '../tool-step.ts'
import type { Diagnosis } from './diagnosis.ts'
import type { InvestigateOptions } from './investigate.ts'

/** `diagnosis` is set once the job is done. */
export type Investigation = { job: Job; diagnosis?: Diagnosis | undefined }

export type Investigations = {
  /** The newest one of an incident. */
  of(incident: number): Investigation | undefined
  /** Throws `not-found`, `halted`, and `conflict` without a model or while one runs. */
  start(incident: number, by: JobRequester): Job
  /** Runs the plan that a person has read, named by its job. Throws `forbidden`, `conflict`. */
  runPlan(incident: number, job: number, by: JobRequester): Job
  close(): void
}

type Options = InvestigateOptions & {
  llm: Pick<Llm, 'status'>
  jobs: Jobs
  incidents: Pick<Incidents, 'problems' | 'find' | 'note'>
  runbooks: Pick<Runbooks, 'planFor' | 'start'>
  bus: Pick<Bus<Events>, 'on' | 'emit'>
  clock: Pick<Clock, 'now'>
  level(): Level
  isStopped(): boolean
  /** None starts by itself while there were so many within 24 hours. */
  perDay: number
}

type Input = { incident: number; text: string }

const KIND = 'investigation'
const STEP = 'Look for the cause'
/** What ends by itself within this time is not worth a model. */
const SETTLE_MS = minutes(2)
const RETRY_MS = hours(1)
const LOOK_EVERY_MS = minutes(1)
/** Their cause is known, or no tool can read anything about it. */
const NOT_INVESTIGATED =
  /^(?:cluster|jarvis|job|updates|firewall|ssh)\.|^samba\.open$|^backup\.no-job$|^guest\.(?:no-backup|old-backup|stopped)$/

const targetOf = (incident: number) => `incident/${incident}`

const defineInvestigation = (options: Options) =>
  defineJob<Input>({
    kind: KIND,
    target: ({ incident }) => targetOf(incident),
    title: ({ text }) => `Investigate: ${text.replace(/\.$/, '')}`,
    steps: ({ incident }) => [
      {
        name: STEP,
        // A local model without a graphics card takes minutes for each answer.
        timeoutMs: minutes(30),
        async run(context) {
          const { investigate } = await import('./investigate.ts')
          const site = siteOfKey(options.incidents.find(incident)?.object ?? '')
          const diagnosis = await investigate(options, incident, { ...context, site })
          context.save(diagnosis)
          return `The diagnosis is on the page of incident ${incident}.`
        },
      },
    ],
    // The incident goes on as it would without a model.
    reportsItself: () => true,
    onEnd: (job) => noteEnd(options, job),
  })

const noteEnd = ({ incidents, bus }: Options, { input, state, text: why, by }: Job): void => {
  const { incident } = input as Input
  const target = incidents.find(incident)?.object
  if (target === undefined) return
  if (state !== 'done') {
    incidents.note(incident, `The investigation has ended without a result: ${why}`, by.name)
    return
  }
  const text = 'A model has written a diagnosis.'
  incidents.note(incident, text, by.name)
  // Alerts that have not left yet get the diagnosis.
  bus.emit('incident.changed', { incident, target, text })
}

export const createInvestigations = (options: Options): Investigations => {
  const { jobs, incidents, runbooks, clock, perDay } = options
  const kind = defineInvestigation(options)
  jobs.register(kind)
  const hasModel = () => options.llm.status().providers.length > 0
  const jobOf = (incident: number) =>
    jobs.list({ kind: KIND, target: targetOf(incident), limit: 1 })[0]

  const of = (incident: number): Investigation | undefined => {
    const job = jobOf(incident)
    if (job?.state !== 'done') return job && { job }
    return { job, diagnosis: jobs.saved(job.id, STEP) as Diagnosis }
  }

  const start = (id: number, by: JobRequester): Job => {
    const incident = incidents.find(id)
    if (!incident) throw new AppError('not-found', `There is no incident ${id}.`)
    if (!hasModel())
      throw new AppError('conflict', 'No model is connected.', {
        next: `See ${paths.manual('assistant', 'connect-a-model')}.`,
      })
    return jobs.start(kind, { incident: id, text: sentenceOf(incident) }, by)
  }

  const needsModel = (problem: PresentProblem): boolean => {
    if (problem.severity === 'info' || problem.isUncertain || NOT_INVESTIGATED.test(problem.kind))
      return false
    const incident = incidents.find(problem.incident)
    const last = incident && jobOf(incident.id)
    // The model may have been down together with the service.
    const isDue = !last || (last.state === 'failed' && clock.now() - last.startedAt > RETRY_MS)
    if (!incident || !isDue) return false
    if (incident.state === 'escalated') return true
    const isUnexplained =
      problem.outage?.diagnoses[0]?.cause === 'unknown' || !runbooks.planFor(problem)
    return clock.now() - incident.openedAt >= SETTLE_MS && isUnexplained
  }

  /** One at a time, and so many a day. */
  const hasBudget = (): boolean => {
    const last = jobs.list({ kind: KIND, limit: perDay })
    const today = last.filter((job) => isWithin(job.startedAt, days(1), clock.now()))
    return today.length < perDay && !last.some((job) => job.state === 'running')
  }

  let lookedAt = 0
  const look = () => {
    if (isWithin(lookedAt, LOOK_EVERY_MS, clock.now())) return
    lookedAt = clock.now()
    if (perDay === 0 || options.isStopped() || options.level() === 1) return
    const problem = hasModel() && hasBudget() && incidents.problems().find(needsModel)
    if (problem) start(problem.incident, RUNBOOK_CALLER)
  }

  return {
    of,
    start,
    runPlan(incident, job, by) {
      if (by.kind !== 'person')
        throw new AppError('forbidden', 'Only a person starts the plan of a model.')
      const newest = of(incident)
      const steps = newest?.job.id === job ? newest.diagnosis?.plan : undefined
      if (!steps?.length)
        throw new AppError('conflict', 'This plan is no longer proposed.', {
          next: 'Open the incident again.',
        })
      const runbook = { name: 'proposed plan', title: 'Proposed plan', overWithinMs: minutes(10) }
      return runbooks.start(incident, by, { runbook, steps })
    },
    close: options.bus.on('cluster.polled', look),
  }
}
