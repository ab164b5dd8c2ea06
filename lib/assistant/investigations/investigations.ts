/** A model looks for the cause of an outage that lasts, and under a mandate also cures it. Each search is a job. */

import { isWithin, minutes, seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import type { Job, JobRequester } from '../../base/job.ts'
import { asWork } from '../../base/job.ts'
import { parseKey } from '../../base/keys.ts'
import { isOutage, sentenceOf } from '../../base/sentences/problem.ts'
import { type SiteId, splitKey } from '../../base/sites.ts'
import type { Fixer } from '../../base/tools/model-permissions.ts'
import { paths } from '../../base/urls.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import { guestKey } from '../../jobs/steps/holds.ts'
import { findHarmful, type ScriptReport } from '../../jobs/trials/script/record.ts'
import type { ModelFixes } from '../../tools/pages/pages.ts'
import { chooseFixer } from '../llm/fixer.ts'
import { stepIn } from '../runbooks/step-in-site.ts'
import { RUNBOOK_CALLER } from '../runbooks/tool-step.ts'
import { type FailedService, findFailedService } from './briefing.ts'
import { withoutFiles } from './diagnosis.ts'
import { findPermitted, hasKnownFix, isHard, needsModel, whyCounted } from './due.ts'
import { listJobs, listScripts, toInvestigation } from './history.ts'
import { defineInvestigation, noteFix } from './job.ts'
import { INVESTIGATION } from './kind.ts'
import { findOpenMandate, findProblem, toCaller, whyNoMandate } from './mandate.ts'
import { checkFitness, type Fitness } from './permission.ts'
import { measureReach } from './reach.ts'
import { noteScript } from './recall.ts'
import { type Input, type Investigation, type InvestigationContext, inputOf } from './types.ts'

export type { Investigation }

type Reader = Pick<JobRequester, 'kind' | 'scope'>

/** What the button "Let Claude fix it" of an incident would request. */
export type FixOffer = { fixer: Fixer; site: SiteId; vmid: number }

export type Investigations = {
  /** The newest one of an incident. Only an admin in person gets what may quote a file. */
  of(incident: number, reader?: Reader): Investigation | undefined
  /** The scripts that models have run for an incident under a mandate, the oldest first. They are only for admins. */
  listScripts(incident: number): ScriptReport[]
  /** Returns a sentence if only the owner's count keeps a model from the incident. */
  whyWaiting(incident: number): string | undefined
  /** Throws `not-found`, `halted`, and `conflict` without a model or while one runs. */
  start(incident: number, by: JobRequester): Job
  /** Runs the plan that a person has read, named by its job. Throws `forbidden`, `conflict`. */
  runPlan(incident: number, job: number, by: JobRequester): Job
  offerFix(incident: number): FixOffer | undefined
  /** Only the tool `incident_model_fix` uses these. */
  fixes: ModelFixes
  /** Tells whether a guest may get the standing permission. */
  checkFitness(site: SiteId, vmid: number): Promise<Fitness>
  close(): void
}

const LOOK_EVERY_MS = seconds(15)
/** After a refusal, the permission of a guest is tried again this much later. */
const REFUSED_MS = minutes(5)
const MEASURE_EVERY_MS = minutes(5)

export const createInvestigations = (options: InvestigationContext): Investigations => {
  const { jobs, incidents, runbooks, clock, perDay } = options
  const kind = defineInvestigation(options)
  jobs.register(kind)
  const hasModel = () => options.llm.status().providers.length > 0

  const of: Investigations['of'] = (incident, reader) => {
    const [job] = listJobs(options, incident)
    const found = job && toInvestigation(options, job)
    if (!found?.diagnosis || (reader?.kind === 'person' && reader.scope === 'admin')) return found
    return { ...found, diagnosis: withoutFiles(found.diagnosis) }
  }

  const begin = (id: number, by: JobRequester, more?: Partial<Input>): Job => {
    const incident = incidents.find(id)
    if (!incident) throw new AppError('not-found', `There is no incident ${id}.`)
    const input = { incident: id, text: sentenceOf(incident), isHard: isHard(options, id) }
    return jobs.start(kind, { ...input, isOfOutage: isOutage(incident), ...more }, by)
  }

  const start = (id: number, by: JobRequester): Job => {
    if (incidents.find(id) && !hasModel())
      throw new AppError('conflict', 'No model is connected.', {
        next: `See ${paths.manual('assistant', 'connect-a-model')}.`,
      })
    return begin(id, by)
  }

  const findService = (incident: number): FailedService | undefined => {
    const problem = findProblem(options, incident)
    return problem && findFailedService(options.sites, problem)
  }

  const fixes: ModelFixes = {
    requireFixer() {
      const fixer = chooseFixer(options)
      if (fixer) return fixer
      throw new AppError('conflict', 'No model may fix outages.', {
        next: `Connect a paid model, or choose the local one, at ${paths.modelSettings()}.`,
      })
    },
    async whyNot(request) {
      const why = await whyNoMandate(options, request)
      const isLooking = listJobs(options, request.incident)[0]?.state === 'running'
      return why ?? (isLooking ? 'A model is still looking for the cause.' : undefined)
    },
    start(request, by) {
      const guest = guestKey(request.site, request.vmid)
      const service = findService(request.incident)
      if (!service) throw new AppError('conflict', 'The outage is over.')
      const mandate = {
        ...request,
        guest,
        fixer: fixes.requireFixer(),
        service: { ...service, error: undefined },
      }
      const job = begin(request.incident, by, { mandate })
      const how = request.isStanding
        ? 'as the permission of this guest allows'
        : `as ${by.name} has approved`
      incidents.note(request.incident, `${mandate.fixer.title} is working on it, ${how}.`, by.name)
      return job
    },
  }

  /** By incident: when its permission was last tried (ms), and why it was refused. */
  const tried = new Map<number, { at: number; why?: string }>()

  const usePermission = async (
    { incident }: PresentProblem,
    { site, vmid }: FailedService,
  ): Promise<void> => {
    const before = tried.get(incident)
    tried.set(incident, { at: clock.now() })
    const call = stepIn(site, { tool: 'incident_model_fix', args: { incident, vmid } })
    const caller = toCaller(RUNBOOK_CALLER.name, guestKey(site, vmid), false)
    const { error, text } = await options.tools.call({ ...call, caller })
    tried.set(incident, { at: clock.now(), why: text })
    if (error && text !== before?.why)
      incidents.note(incident, `No model runs scripts for this outage: ${text}`, caller.name)
  }

  /** Tells whether the permission of its guest takes care of the problem for now. */
  const takeOver = (problem: PresentProblem): boolean => {
    const last = tried.get(problem.incident)
    if (last && last.why === undefined) return true
    if (last && isWithin(last.at, REFUSED_MS, clock.now())) return false
    const service = findPermitted(options, problem)
    if (!service || whyCounted(options, problem)) return false
    usePermission(problem, service).catch(() =>
      tried.set(problem.incident, { at: clock.now(), why: '' }),
    )
    return true
  }

  let lookedAt = 0
  const look = () => {
    if (isWithin(lookedAt, LOOK_EVERY_MS, clock.now())) return
    lookedAt = clock.now()
    if (options.isStopped() || options.level() === 1) return
    const problems = incidents.problems().filter((one) => one.severity !== 'info' && !takeOver(one))
    for (const problem of problems.filter((one) => hasKnownFix(options, one)))
      begin(problem.incident, RUNBOOK_CALLER, { isFromMemory: true })
    // A mandate lasts for minutes, so only the other investigations take turns.
    const isBusy = jobs
      .latestOn(INVESTIGATION)
      .some((job) => job.state === 'running' && !inputOf(job).mandate)
    if (perDay === 0 || isBusy || problems.length === 0 || !hasModel()) return
    const due = problems
      .filter((one) => !findOpenMandate(jobs, one.object) && needsModel(options, one))
      .filter((one) => !whyCounted(options, one))
    const problem = due.find(isOutage) ?? due[0]
    if (problem) start(problem.incident, RUNBOOK_CALLER)
  }

  let measuredAt = 0
  /** A guest that cannot be read keeps what was measured before, and the next round tries again. */
  const measurePermitted = async (): Promise<void> => {
    if (isWithin(measuredAt, MEASURE_EVERY_MS, clock.now())) return
    measuredAt = clock.now()
    for (const guest of Object.keys(options.safety.settings.get().modelPermissions)) {
      const { site, key } = splitKey(guest)
      if (!findOpenMandate(jobs, guest))
        await measureReach(options, site, Number(parseKey(key).ref)).catch(() => undefined)
    }
  }

  const listeners = [
    options.bus.on('cluster.polled', () => void measurePermitted()),
    options.bus.on('cluster.polled', look),
    options.bus.on('incident.ended', ({ incident }) => void tried.delete(incident)),
    options.bus.on('job.ended', ({ id }) => {
      const job = jobs.find(id)
      if (job) noteFix(options, asWork(job))
      if (job) noteScript(options, asWork(job))
    }),
  ]

  return {
    of,
    start,
    fixes,
    async checkFitness(site, vmid) {
      await measureReach(options, site, vmid)
      return checkFitness(options, site, vmid)
    },
    listScripts: (incident) =>
      listJobs(options, incident)
        .toReversed()
        .flatMap((job) => listScripts(options, job)),
    whyWaiting(incident) {
      const problem = findProblem(options, incident)
      if (!problem || perDay === 0 || !hasModel() || !needsModel(options, problem)) return undefined
      return whyCounted(options, problem)
    },
    offerFix(incident) {
      const [fixer, service] = [chooseFixer(options), findService(incident)]
      if (!fixer || !service || options.level() < 3) return undefined
      const { site, vmid } = service
      const isBusy =
        listJobs(options, incident)[0]?.state === 'running' ||
        findOpenMandate(jobs, guestKey(site, vmid))
      return isBusy || findHarmful(jobs, guestKey(site, vmid)) ? undefined : { fixer, site, vmid }
    },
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
