/** What the job of a script stores, and how pages and models read it. */

import type { Job } from '../../../base/job.ts'
import { keyIn } from '../../../base/sites.ts'
import { machineKey } from '../../../cluster/machine.ts'
import type { Jobs } from '../../jobs.ts'
import { defineRecord } from '../../steps/record.ts'
import type { Step } from '../../steps/types.ts'
import { CHANGE, CHECK, KEEP, type TrialInput, type TrialPlace } from '../types.ts'
import type { KeptFiles } from './in-guest.ts'
import type { FileComparison, ScriptPart, Secured } from './types.ts'

/** `code` is undefined if the script has not ended by itself. The lines are masked, and only for admins. */
export type ScriptRecord = { code: number | undefined; lines: string[]; isScript: true }

export const record = defineRecord<{
  'name of the run': string
  'kept guest': Secured
  'kept files': KeptFiles
  'has begun': boolean
  'is moving': boolean
  'is whole': boolean
  ran: ScriptRecord
  comparison: FileComparison
}>()

type Saved = Pick<Step, 'savedBy'>

export const toSaved = (jobs: Pick<Jobs, 'saved'>, job: number): Saved => ({
  savedBy: (step) => jobs.saved(job, step),
})

export const recallSecured = (jobs: Pick<Jobs, 'saved'>, job: number): Secured | undefined =>
  record.of(toSaved(jobs, job), KEEP)['kept guest']

export const recallComparison = (saved: Saved): FileComparison | undefined =>
  record.of(saved, CHECK).comparison ?? record.of(saved, CHANGE).comparison

export const findScript = (job: Pick<Job, 'kind' | 'input'> | undefined): ScriptPart | undefined =>
  job?.kind === 'change-revert'
    ? ((job.input as TrialInput).parts.find(({ kind }) => kind === 'script')?.part as ScriptPart)
    : undefined

export type ScriptJob = { job: Job; part: ScriptPart }

/** Lists the last ones of a guest, the newest first. */
export const listScriptJobs = (
  jobs: Pick<Jobs, 'list'>,
  { site, guest }: TrialPlace,
): ScriptJob[] =>
  selectScriptJobs(
    jobs.list({ kind: 'change-revert', target: keyIn(site.id, machineKey(guest.ref)) }),
  )

export const selectScriptJobs = (jobs: readonly Job[]): ScriptJob[] =>
  jobs.flatMap((job) => {
    const part = findScript(job)
    return part ? { job, part } : []
  })

export type ScriptReport = ScriptJob & {
  ran?: ScriptRecord | undefined
  comparison?: FileComparison | undefined
}

export const readReport = (jobs: Pick<Jobs, 'saved'>, one: ScriptJob): ScriptReport => {
  const saved = toSaved(jobs, one.job.id)
  return { ...one, ran: record.of(saved, CHANGE).ran, comparison: recallComparison(saved) }
}

/** An application with an empty database passes its checks. So nothing counts as working until a script is judged, and its loss is dealt with. */
export const mayLackData = (
  jobs: Pick<Jobs, 'latestOn' | 'needingAttention'>,
  guest: string,
): boolean =>
  jobs.latestOn('change-revert', guest).some((job) => job.state === 'running' && findScript(job)) ||
  findHarmful(jobs, guest) !== undefined

/** Returns the script whose rollback waits for a person. */
export const findHarmful = (jobs: Pick<Jobs, 'needingAttention'>, guest: string): Job | undefined =>
  jobs.needingAttention().find((job) => job.target === guest && job.left?.mayLackData)
