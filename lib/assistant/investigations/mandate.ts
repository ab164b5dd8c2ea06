/** Keeps the bounds within which a model runs scripts: one outage, one guest, its minutes and its money. */
import { minutes, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { dollars } from '../../base/format.ts'
import type { Job } from '../../base/job.ts'
import type { Requester } from '../../base/requester.ts'
import { FIX_MINUTES } from '../../base/tools/model-permissions.ts'
import { paths } from '../../base/urls.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import { guestKey } from '../../jobs/steps/holds.ts'
import { USUAL_MINUTES } from '../../jobs/trials/script/plan.ts'
import { findHarmful } from '../../jobs/trials/script/record.ts'
import type { StepContext } from '../../jobs/types.ts'
import type { FixRequest } from '../../tools/pages/pages.ts'
import { siteOfArgs } from '../../tools/site-arguments.ts'
import { chooseFixer } from '../llm/fixer.ts'
import { findFailedService } from './briefing.ts'
import { type ProposedScript, toScriptCall } from './diagnosis.ts'
import { describeOutcome, listScripts } from './history.ts'
import { INVESTIGATION } from './kind.ts'
import { whyNotPermitted } from './permission.ts'
import type { MandatedWork, TrialAnswer } from './readings.ts'
import { type Input, type InvestigationContext, inputOf, type Mandate } from './types.ts'

const MOST_SCRIPTS = 15
const LOOK_EVERY_MS = 500

/** Its own bounds take the place of the hourly limits. */
export const toCaller = (name: string, guest: string, asked: boolean, job?: number): Requester => ({
  kind: 'machine',
  name,
  scope: 'admin',
  from: 'investigation',
  via: 'job',
  asked,
  obeysLimits: false,
  mandate: { guest, job },
})

export const findProblem = (
  { incidents }: InvestigationContext,
  incident: number,
): PresentProblem | undefined => incidents.problems().find((one) => one.incident === incident)

const whyNotUnasked = async (
  options: InvestigationContext,
  request: FixRequest,
): Promise<string | undefined> => {
  const { incidents, presence } = options
  const { incident, site, vmid } = request
  const guest = guestKey(site, vmid)
  const problem = findProblem(options, incident)
  if (problem && (incidents.isOnHold(problem) || incidents.repairsMuted(problem)))
    return 'Somebody has asked Jarvis to leave it alone.'
  const service = problem && findFailedService(options.sites, problem)
  const refusal = await whyNotPermitted(
    options,
    site,
    vmid,
    service?.vmid === vmid ? service.name : undefined,
  )
  if (refusal) return refusal
  await presence.read(guest)
  return presence.of(guest) ? 'Somebody is working in the guest.' : undefined
}

/** This holds at the start and before each script. */
const whyEnded = async (
  options: InvestigationContext,
  request: FixRequest,
): Promise<string | undefined> => {
  const { incidents, jobs } = options
  const guest = guestKey(request.site, request.vmid)
  if (incidents.find(request.incident)?.endedAt !== undefined) return 'The outage is over.'
  if (options.level() < 3) return 'A model runs scripts only from the automation level Repair on.'
  const harmful = findHarmful(jobs, guest)
  if (harmful)
    return `This guest may lack data after an earlier repair. Deal with that first: ${paths.job(harmful.id)}.`
  return request.isStanding ? whyNotUnasked(options, request) : undefined
}

export const findOpenMandate = (
  jobs: Pick<InvestigationContext['jobs'], 'latestOn'>,
  guest: string,
): Job | undefined =>
  jobs
    .latestOn(INVESTIGATION)
    .find((job) => job.state === 'running' && inputOf(job).mandate?.guest === guest)

export const whyNoMandate = async (
  options: InvestigationContext,
  request: FixRequest,
): Promise<string | undefined> => {
  const { incident, site, vmid } = request
  const problem = findProblem(options, incident)
  const service = problem && findFailedService(options.sites, problem)
  if (service?.vmid !== vmid || service.site !== site)
    return `Incident ${incident} is no open outage of a service in this guest.`
  if (findOpenMandate(options.jobs, guestKey(site, vmid)))
    return 'A model is already working in this guest.'
  return whyEnded(options, request)
}

const end = (why: string): AppError => new AppError('halted', why)

export const openWork = (
  options: InvestigationContext,
  step: StepContext<Input>,
  mandate: Mandate,
): MandatedWork & { awaitScripts(): Promise<void> } => {
  const { jobs, clock, llm, tools } = options
  const { guest, fixer, isStanding, usd } = mandate
  const own = jobs.find(step.job)!
  const countMsLeft = (): number =>
    Math.min(minutes(FIX_MINUTES), own.startedAt + minutes(FIX_MINUTES) - clock.now())
  let spentBefore = 0

  const requireTime = (): void => {
    if (countMsLeft() <= 0) throw end(`The ${FIX_MINUTES} minutes are over.`)
    if (chooseFixer(options)?.id !== fixer.id) throw end('The model has been changed.')
  }

  /** Cancelling the work cancels its script too. A server that stops gives no AppError, and goes on later. */
  const awaitEnd = async (id: number): Promise<Job> => {
    for (;;) {
      const job = jobs.find(id)!
      if (job.state !== 'running') return job
      await sleep(clock, LOOK_EVERY_MS, step.signal).catch((reason) => {
        if (reason instanceof AppError && jobs.find(id)?.state === 'running')
          jobs.cancel(id, step.by)
        throw reason
      })
    }
  }

  const runScript = async (script: ProposedScript): Promise<TrialAnswer> => {
    requireTime()
    if (listScripts(options, own).length >= MOST_SCRIPTS)
      throw end(`${MOST_SCRIPTS} scripts have not ended the outage.`)
    const why = await whyEnded(options, mandate)
    if (why) throw end(why)
    step.signal.throwIfAborted()
    const limit = Math.min(script.minutes ?? USUAL_MINUTES, Math.ceil(countMsLeft() / minutes(1)))
    const { data, error, text } = await tools.call({
      ...toScriptCall({ ...script, minutes: Math.max(1, limit) }),
      caller: toCaller(fixer.title, guest, !isStanding, step.job),
      context: `job/${step.job}`,
      job: step.job,
    })
    const id =
      data?.job ?? listScripts(options, own).find(({ job }) => job.state === 'running')?.job.id
    if (typeof id !== 'number') throw error ?? new AppError('failed', text)
    step.report(`follows job ${id}`)
    const job = await awaitEnd(id)
    if (job.state === 'cancelled' || job.left?.followUp) throw end(job.text ?? '')
    return {
      hasWorked: job.state === 'done' && !script.onlyLooks,
      text: describeOutcome(options, job, true),
    }
  }

  return {
    side: fixer.side,
    mayRead: (args) =>
      fixer.side === 'local' ||
      options.fileConsent()?.isGiven === true ||
      (args.vmid === mandate.vmid && siteOfArgs(args) === mandate.site),
    runScript,
    async requireBounds() {
      requireTime()
      if (options.incidents.find(mandate.incident)?.endedAt !== undefined)
        throw end('The outage is over.')
      // Each request repeats the ones before it, so the next costs at least as much as the last.
      const { usd: spent, unpriced } = llm.costOf(`job/${step.job}`)
      const next = spent - spentBefore
      spentBefore = spent
      if (fixer.side === 'paid' && unpriced > 0) throw end('The price of the model is unknown.')
      if (spent + next > usd)
        throw end(`It has reached the limit of ${dollars(usd)} for this outage.`)
    },
    async awaitScripts() {
      for (const { job } of listScripts(options, own)) await awaitEnd(job.id)
      spentBefore = llm.costOf(`job/${step.job}`).usd
    },
  }
}
