/** Reads past investigations, and what became of their proposals, from the stored jobs. */

import type { Job } from '../../base/job.ts'
import { guestKey } from '../../jobs/steps/holds.ts'
import { readNewError } from '../../jobs/trials/new-error.ts'
import {
  findScript,
  readReport,
  type ScriptReport,
  selectScriptJobs,
} from '../../jobs/trials/script/record.ts'
import { listFileChanges } from '../../jobs/trials/script/words.ts'
import type { FailedTry } from './briefing.ts'
import { type InvestigationDiagnosis, nameProposal } from './diagnosis.ts'
import { INVESTIGATION } from './kind.ts'
import { listTries } from './tries.ts'
import { type Investigation, type InvestigationContext, inputOf, STEP, targetOf } from './types.ts'

/** After so many proposals that have not helped, only a person starts another investigation. */
export const MOST_TRIES = 3

/** The newest comes first. */
export const listJobs = ({ jobs }: InvestigationContext, incident: number): readonly Job[] =>
  jobs.latestOn(INVESTIGATION, targetOf(incident))

export const toInvestigation = (options: InvestigationContext, job: Job): Investigation => {
  const { incident, mandate } = inputOf(job)
  if (job.state !== 'done') return { job, mandate }
  const diagnosis = options.jobs.saved(job.id, STEP) as InvestigationDiagnosis
  const tried = listTries(options, incident, diagnosis).find(({ id }) => id > job.id)
  return { job, mandate, diagnosis, proposal: nameProposal(diagnosis), tried }
}

/** Lists the scripts that have run under the mandate of this job, the oldest first. */
export const listScripts = (
  { jobs }: Pick<InvestigationContext, 'jobs'>,
  job: Job,
): ScriptReport[] => {
  const { mandate } = inputOf(job)
  if (!mandate) return []
  const target = guestKey(mandate.site, mandate.vmid)
  return selectScriptJobs(jobs.list({ kind: 'change-revert', target, since: job.startedAt }))
    .filter(({ part }) => part.mandate === job.id)
    .map((one) => readReport(jobs, one))
    .reverse()
}

/** Tells a model how a trial has ended. `showsOutput`: it may see what a script has printed, which can be any file. */
export const describeOutcome = (
  { jobs }: Pick<InvestigationContext, 'jobs'>,
  job: Job,
  showsOutput: boolean,
): string => {
  const lines = readNewError(jobs, job.id).map((line) => `New error: ${line}`)
  const part = findScript(job)
  const { ran, comparison } = part ? readReport(jobs, { job, part }) : {}
  if (ran?.code !== undefined) lines.push(`The script ended with the code ${ran.code}.`)
  if (ran && showsOutput) lines.push('Its output:', ...ran.lines.map((line) => `| ${line}`))
  if (comparison && job.state !== 'done') lines.push(...listFileChanges(comparison))
  if (job.state !== 'done') lines.push(job.text ?? '')
  return lines.join('\n')
}

/** Lists the last ones, the newest first. */
export const listFailedTries = (options: InvestigationContext, incident: number): FailedTry[] => {
  const showsOutput = options.fileConsent()?.isGiven !== false
  return listJobs(options, incident)
    .flatMap((job) => {
      const { diagnosis, tried } = toInvestigation(options, job)
      if (!diagnosis || tried?.state !== 'failed') return []
      return { diagnosis, job: tried.id, outcome: describeOutcome(options, tried, showsOutput) }
    })
    .slice(0, MOST_TRIES)
}
