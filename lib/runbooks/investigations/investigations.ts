/** Where the cause is unknown, or a repair has failed, a model looks for the cause. Each search is a job. */

import { isServiceOutage } from '../../base/account/problem.ts'
import { type Clock, days, hours, isWithin, minutes, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import { siteOfKey } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import type { Events } from '../../events/types.ts'
import type { Incidents, PresentProblem } from '../../incidents/incidents.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { defineJob, type Job, type JobRequester } from '../../jobs/types.ts'
import { sentenceOf } from '../../problems/problems.ts'
import type { Level } from '../../safety/levels.ts'
import type { Sites } from '../../sites/types.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import { readNewError } from '../../trials/new-error.ts'
import type { Runbooks } from '../runbooks.ts'
import { RUNBOOK_CALLER } from '../tool-step.ts'
import { type Briefing, type FailedTry, findFailedService } from './briefing.ts'
import { type Diagnosis, nameProposal, withoutFiles } from './diagnosis.ts'
import type { InvestigateOptions } from './investigate.ts'
import { listTries } from './tries.ts'

/** `diagnosis` is set once the job is done. `tried` is the job that has carried out its proposal. */
export type Investigation = {
  job: Job
  diagnosis?: Diagnosis | undefined
  proposal?: string | undefined
  tried?: Job | undefined
}

export type Investigations = {
  /** The newest one of an incident. Only an admin in person gets what may quote a file. */
  of(incident: number, reader?: Pick<JobRequester, 'kind' | 'scope'>): Investigation | undefined
  /** Throws `not-found`, `halted`, and `conflict` without a model or while one runs. */
  start(incident: number, by: JobRequester): Job
  /** Runs the plan that a person has read, named by its job. Throws `forbidden`, `conflict`. */
  runPlan(incident: number, job: number, by: JobRequester): Job
  close(): void
}

type Options = InvestigateOptions & {
  tools: Pick<ToolExecutor, 'call' | 'dryRun'>
  sites: Pick<Sites, 'find'>
  jobs: Jobs
  incidents: Pick<Incidents, 'problems' | 'find' | 'note' | 'keptNotes'>
  runbooks: Pick<Runbooks, 'planFor' | 'start' | 'jobOf'>
  bus: Pick<Bus<Events>, 'on' | 'emit'>
  clock: Clock
  level(): Level
  isStopped(): boolean
  /** None starts by itself while there were so many within 24 hours. */
  perDay: number
}

type Input = { incident: number; text: string; isHard?: boolean }

const KIND = 'investigation'
const STEP = 'Look for the cause'
/** What ends by itself within this time is not worth a model. */
const SETTLE_MS = minutes(2)
const RETRY_MS = hours(1)
const LOOK_EVERY_MS = minutes(1)
/** After so many proposals that have not helped, only a person starts another investigation. */
const MOST_TRIES = 3
/** Their cause is known, or no tool can read anything about it. */
const NOT_INVESTIGATED =
  /^(?:cluster|jarvis|job|updates|firewall|ssh)\.|^samba\.open$|^backup\.no-job$|^guest\.(?:no-backup|old-backup|stopped)$/

const targetOf = (incident: number) => `incident/${incident}`

const toInvestigation = (options: Options, job: Job): Investigation => {
  if (job.state !== 'done') return { job }
  const diagnosis = options.jobs.saved(job.id, STEP) as Diagnosis
  const tries = listTries(options, (job.input as Input).incident, diagnosis)
  return {
    job,
    diagnosis,
    proposal: nameProposal(diagnosis),
    tried: tries.find(({ id }) => id > job.id),
  }
}

/** Lists the last ones, the newest first. */
const listFailedTries = (options: Options, incident: number): FailedTry[] =>
  options.jobs
    .list({ kind: KIND, target: targetOf(incident) })
    .flatMap((job) => {
      const { diagnosis, tried } = toInvestigation(options, job)
      if (!diagnosis || tried?.state !== 'failed') return []
      const logged = readNewError(options.jobs, tried.id).map((line) => `New error: ${line}`)
      return { diagnosis, job: tried.id, outcome: [...logged, tried.text].join('\n') }
    })
    .slice(0, MOST_TRIES)

const brief = (options: Options, { incident, isHard = false }: Input): Briefing => {
  const { incidents, sites } = options
  const problem = incidents.problems().find((one) => one.incident === incident)
  return {
    incident,
    isHard,
    site: siteOfKey(incidents.find(incident)?.object ?? ''),
    service: problem && findFailedService(sites, problem),
    tries: listFailedTries(options, incident),
  }
}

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
        isDone: ({ saved }) => Boolean(saved),
        async run(context) {
          const { investigate } = await import('./investigate.ts')
          // After a restart, Jarvis must see the outage again before it can describe it.
          if (context.attempt > 1) await sleep(options.clock, SETTLE_MS, context.signal)
          const briefing = brief(options, context.input)
          context.save(
            await investigate(options, { ...context, ...briefing, tools: options.tools }),
          )
          return `The diagnosis is on the page of incident ${incident}.`
        },
      },
    ],
    // The incident goes on as it would without a model.
    reportsItself: () => true,
    onEnd: (job) => noteEnd(options, job),
  })

const noteEnd = ({ incidents, bus, jobs }: Options, job: Job): void => {
  const { state, text: why, by } = job
  const { incident } = job.input as Input
  const { object: target, outage } = incidents.find(incident) ?? {}
  if (target === undefined) return
  if (state !== 'done') {
    incidents.note(incident, `The investigation has ended without a result: ${why}`, by.name)
    return
  }
  const diagnosis = jobs.saved(job.id, STEP) as Diagnosis
  const proposal = nameProposal(diagnosis)
  const text = proposal ? `A model proposes ${proposal}.` : 'A model has written a diagnosis.'
  incidents.note(incident, text, by.name)
  // Alerts that have not left yet get the diagnosis. The fix of an outage is worth one of its own.
  const hasProposal = Boolean(diagnosis.edit || (proposal && isServiceOutage({ outage })))
  bus.emit('incident.changed', { incident, target, text, hasProposal })
}

/** A proposal that is tried belongs to one of so many last investigations. */
const RECENT = 20

/** Notes go into alerts, so this one only says where the details are. */
const noteFix = (options: Options, ended: number): void => {
  const { jobs, incidents } = options
  if (jobs.find(ended)?.state !== 'done') return
  const found = jobs
    .list({ kind: KIND, limit: RECENT })
    .map((job) => toInvestigation(options, job))
    .find(({ tried }) => tried?.id === ended)
  const incident = found && incidents.find((found.job.input as Input).incident)
  if (!incident || !found.diagnosis) return
  const text = `Incident ${incident.id} was fixed by ${nameProposal(found.diagnosis)}, which a model had proposed.`
  try {
    incidents.keptNotes.keep(incident, text, RUNBOOK_CALLER.name)
  } catch {
    // The problem has all the notes that it may have, and none of them is given up for this one.
    incidents.note(incident.id, text, RUNBOOK_CALLER.name)
  }
}

export const createInvestigations = (options: Options): Investigations => {
  const { jobs, incidents, runbooks, clock, perDay } = options
  const kind = defineInvestigation(options)
  jobs.register(kind)
  const hasModel = () => options.llm.status().providers.length > 0
  const jobOf = (incident: number) =>
    jobs.list({ kind: KIND, target: targetOf(incident), limit: 1 })[0]

  const of: Investigations['of'] = (incident, reader) => {
    const job = jobOf(incident)
    const found = job && toInvestigation(options, job)
    if (!found?.diagnosis || (reader?.kind === 'person' && reader.scope === 'admin')) return found
    return { ...found, diagnosis: withoutFiles(found.diagnosis) }
  }

  const isHard = (incident: number): boolean =>
    incidents.find(incident)?.state === 'escalated' ||
    runbooks.jobOf(incident)?.state === 'failed' ||
    listFailedTries(options, incident).length > 0

  const isWorthAnother = (last: Job): boolean => {
    const { incident, isHard: wasHard } = last.input as Input
    // The model may have been down together with the service.
    if (last.state === 'failed') return clock.now() - last.startedAt > RETRY_MS
    const { diagnosis, tried } = toInvestigation(options, last)
    if (tried?.state === 'failed') return listFailedTries(options, incident).length < MOST_TRIES
    if (!diagnosis || nameProposal(diagnosis) || wasHard !== false) return false
    return isHard(incident) && options.fileConsent() !== undefined
  }

  const start = (id: number, by: JobRequester): Job => {
    const incident = incidents.find(id)
    if (!incident) throw new AppError('not-found', `There is no incident ${id}.`)
    if (!hasModel())
      throw new AppError('conflict', 'No model is connected.', {
        next: `See ${paths.manual('assistant', 'connect-a-model')}.`,
      })
    return jobs.start(kind, { incident: id, text: sentenceOf(incident), isHard: isHard(id) }, by)
  }

  const needsModel = (problem: PresentProblem): boolean => {
    if (problem.severity === 'info' || problem.isUncertain || NOT_INVESTIGATED.test(problem.kind))
      return false
    const incident = incidents.find(problem.incident)
    const last = incident && jobOf(incident.id)
    if (!incident) return false
    if (last) return isWorthAnother(last)
    if (incident.state === 'escalated') return true
    const isUnexplained =
      problem.outage?.diagnoses[0]?.cause === 'unknown' || !runbooks.planFor(problem)
    const mayNeedEdit = findFailedService(options.sites, problem)?.isFileBlamed === true
    return clock.now() - incident.openedAt >= SETTLE_MS && (isUnexplained || mayNeedEdit)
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

  const listeners = [
    options.bus.on('cluster.polled', look),
    options.bus.on('job.ended', ({ id }) => noteFix(options, id)),
  ]

  return {
    of,
    start,
    runPlan(incident, job, by) {
      if (by.kind !== 'person')
        throw new AppError('forbidden', 'Only a person starts the plan of a model.')
      const newest = of(incident, by)
      const steps = newest?.job.id === job ? newest.diagnosis?.plan : undefined
      if (!steps?.length)
        throw new AppError('conflict', 'This plan is no longer proposed.', {
          next: 'Open the incident again.',
        })
      const runbook = { name: 'proposed plan', title: 'Proposed plan', overWithinMs: minutes(10) }
      return runbooks.start(incident, by, { runbook, steps })
    },
    close() {
      for (const stop of listeners) stop()
    },
  }
}
