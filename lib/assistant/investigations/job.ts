/** An investigation as a job, and what its incident is told at its end. */

import { minutes, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import type { Job } from '../../base/job.ts'
import type { ModelNews } from '../../base/sentences/opinions.ts'
import { isServiceOutage } from '../../base/sentences/problem.ts'
import { siteOfKey } from '../../base/sites.ts'
import { findHarmful } from '../../jobs/trials/script/record.ts'
import { defineJob, type JobKind, type StepContext } from '../../jobs/types.ts'
import { RUNBOOK_CALLER } from '../runbooks/tool-step.ts'
import { type FailedTry, findFailedService, type InvestigationBriefing } from './briefing.ts'
import { type InvestigationDiagnosis, nameProposal } from './diagnosis.ts'
import { describeOutcome, listFailedTries, listScripts, toInvestigation } from './history.ts'
import { INVESTIGATION } from './kind.ts'
import { findProblem, openWork } from './mandate.ts'
import { recallFix } from './recall.ts'
import {
  type Input,
  type InvestigationContext,
  inputOf,
  type Mandate,
  STEP,
  targetOf,
} from './types.ts'

/** After a restart, Jarvis must see the outage again before it can describe it. */
const SEES_AGAIN_MS = minutes(2)
/** A local model without a graphics card takes minutes for each answer, and the last script of a mandate is judged to its end. */
const LONGEST_MS = minutes(60)

const brief = (
  options: InvestigationContext,
  { incident, isHard = false }: Input,
): InvestigationBriefing => {
  const problem = findProblem(options, incident)
  const service = problem && findFailedService(options.sites, problem)
  return {
    incident,
    isHard,
    site: siteOfKey(options.incidents.find(incident)?.object ?? ''),
    service,
    canScript: service !== undefined && options.level() >= 2,
    tries: listFailedTries(options, incident),
  }
}

const askModel = async (
  options: InvestigationContext,
  step: StepContext<Input>,
  briefing: InvestigationBriefing,
  work?: ReturnType<typeof openWork>,
): Promise<InvestigationDiagnosis> => {
  const { investigate } = await import('./investigate.ts')
  return investigate(options, { ...step, ...briefing, tools: options.tools, work })
}

/** It begins with a script that has worked before. After a restart, it goes on with what its scripts have shown. */
const fixOutage = async (
  options: InvestigationContext,
  step: StepContext<Input>,
  mandate: Mandate,
): Promise<InvestigationDiagnosis> => {
  const work = openWork(options, step, mandate)
  const own = options.jobs.find(step.job)!
  const { site, vmid, fixer } = mandate
  await work.awaitScripts()
  const known = step.attempt === 1 && recallFix(options, brief(options, step.input).service)
  const isUntried =
    known &&
    listFailedTries(options, mandate.incident).every(({ diagnosis }) => !diagnosis.workedAt)
  if (isUntried && (await work.runScript(known.cure!).catch(ignoreRefusal))?.hasWorked) return known
  const tries: FailedTry[] = []
  for (const { job, part } of listScripts(options, own)) {
    const { purpose, script } = part
    const cure = { site, vmid, purpose, script }
    const diagnosis = { text: purpose, model: fixer.title, cure, plan: [], evidence: [] }
    if (job.state === 'done' && !part.onlyLooks) return { ...diagnosis, hasReadFiles: true }
    if (!part.onlyLooks)
      tries.push({ diagnosis, job: job.id, outcome: describeOutcome(options, job, true) })
  }
  if (step.attempt > 1) await sleep(options.clock, SEES_AGAIN_MS, step.signal)
  await work.requireBounds()
  const briefing = brief(options, step.input)
  // The outage may have moved on to another guest, or be hidden by the last script.
  if (briefing.service?.vmid !== vmid) briefing.service = mandate.service
  return askModel(options, step, { ...briefing, tries: [...tries, ...briefing.tries] }, work)
}

const ignoreRefusal = (error: unknown): undefined => {
  if (error instanceof AppError && error.kind !== 'halted') return undefined
  throw error
}

const diagnose = async (
  options: InvestigationContext,
  step: StepContext<Input>,
): Promise<InvestigationDiagnosis> => {
  const { mandate, isFromMemory } = step.input
  if (mandate) return fixOutage(options, step, mandate)
  if (step.attempt > 1) await sleep(options.clock, SEES_AGAIN_MS, step.signal)
  const briefing = brief(options, step.input)
  if (!isFromMemory) return askModel(options, step, briefing)
  const known = recallFix(options, briefing.service)
  if (known) return known
  throw new AppError('conflict', 'The error is no longer the one that a script has ended before.')
}

const describeEnd = (job: Job, diagnosis: InvestigationDiagnosis | undefined): string => {
  const { mandate } = inputOf(job)
  if (!diagnosis)
    return mandate
      ? `${mandate.fixer.title} has stopped working on it: ${job.text}`
      : `The investigation has ended without a result: ${job.text}`
  if (diagnosis.workedAt) return `${diagnosis.text} Jarvis offers it again.`
  const proposal = nameProposal(diagnosis)
  return proposal ? `A model proposes ${proposal}.` : 'A model has written a diagnosis.'
}

const classifyEnd = (
  options: InvestigationContext,
  job: Job,
  diagnosis: InvestigationDiagnosis | undefined,
): ModelNews => {
  if (!diagnosis) return 'gave-up'
  if (nameProposal(diagnosis)) return 'proposal'
  const hasFiles = Boolean(brief(options, inputOf(job)).service?.files.length)
  const isKeptFromFiles = !diagnosis.hasReadFiles && options.fileConsent()?.isGiven === false
  return hasFiles && isKeptFromFiles ? 'needs-files' : 'diagnosis'
}

const noteEnd = (options: InvestigationContext, job: Job): void => {
  const { incidents, bus } = options
  const { incident, mandate } = inputOf(job)
  const { object: target, outage, endedAt } = incidents.find(incident) ?? {}
  const { diagnosis, tried } = toInvestigation(options, job)
  if (target === undefined || tried?.state === 'done' || (mandate && endedAt !== undefined)) return
  const text = describeEnd(job, diagnosis)
  incidents.note(incident, text, job.by.name)
  // A script that has lost data has an alert of its own.
  const isTold = job.state === 'cancelled' || findHarmful(options.jobs, mandate?.guest ?? '')
  if (!diagnosis && (!mandate || isTold)) return
  // Alerts that have not left yet get the diagnosis. For an outage, it is worth one of its own.
  const isNews = Boolean(diagnosis?.edit) || isServiceOutage({ outage }) || inputOf(job).isOfOutage
  const ofModel = isNews ? classifyEnd(options, job, diagnosis) : undefined
  const hasProposal = ofModel === 'proposal'
  bus.emit('incident.changed', { incident, target, text, hasProposal, ofModel })
}

export const defineInvestigation = (options: InvestigationContext): JobKind<Input> =>
  defineJob<Input>({
    kind: INVESTIGATION,
    target: ({ incident }) => targetOf(incident),
    title: ({ text, mandate }) =>
      `${mandate ? `Let ${mandate.fixer.title} fix it` : 'Investigate'}: ${text.replace(/\.$/, '')}`,
    steps: ({ incident, mandate }) => [
      {
        name: STEP,
        title: mandate && 'Find the cause, and run scripts',
        timeoutMs: LONGEST_MS,
        isOpenEnded: mandate !== undefined,
        isDone: ({ saved }) => Boolean(saved),
        async run(step) {
          step.save(await diagnose(options, step))
          return `The ${mandate ? 'report' : 'diagnosis'} is on the page of incident ${incident}.`
        },
      },
    ],
    whyNotContinued: (job) =>
      inputOf(job).mandate && 'Its approval was for one attempt. Request it again on the incident.',
    // The incident goes on as it would without a model.
    reportsItself: () => true,
    onEnd: (job) => noteEnd(options, job),
  })

/** A proposal that is tried belongs to one of so many last investigations. */
const RECENT = 20

/** Notes go into alerts, so this one only says where the details are. */
export const noteFix = (options: InvestigationContext, ended: Job): void => {
  const { jobs, incidents } = options
  if (ended.state !== 'done') return
  const found = jobs
    .list({ kind: INVESTIGATION, limit: RECENT })
    .map((job) => toInvestigation(options, job))
    .find(({ tried }) => tried?.id === ended.id)
  const incident = found && incidents.find(inputOf(found.job).incident)
  // A script is offered again by itself.
  if (!incident || !found.diagnosis || found.diagnosis.cure) return
  const text = `Incident ${incident.id} was fixed by ${nameProposal(found.diagnosis)}, which a model had proposed.`
  try {
    incidents.keptNotes.keep(incident, text, RUNBOOK_CALLER.name)
  } catch {
    // The problem has all the notes that it may have, and none of them is given up for this one.
    incidents.note(incident.id, text, RUNBOOK_CALLER.name)
  }
}
