/** Finds what became of a proposal. It is read from the stored jobs, so a restart loses nothing. */

import type { Job } from '../../base/job.ts'
import { inputOf } from '../../incidents/repairs/plan.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { guestKey } from '../../jobs/steps/holds.ts'
import { selectScriptJobs } from '../../jobs/trials/script/record.ts'
import type { Edit, EditedFile, TrialInput } from '../../jobs/trials/types.ts'
import type { Runbooks } from '../runbooks/runbooks.ts'
import type { RepairProposal } from './diagnosis.ts'

type Sources = { jobs: Pick<Jobs, 'list'>; runbooks: Pick<Runbooks, 'jobOf'> }

const toKey = (edits: readonly Edit[]): string =>
  edits
    .map(({ path, passage, replacement }) => JSON.stringify([path, passage, replacement]))
    .sort()
    .join()

export const areSameEdits = (some: readonly Edit[], others: readonly Edit[]): boolean =>
  toKey(some) === toKey(others)

const listEdits = ({ input }: Job): Edit[] =>
  (input as TrialInput).parts
    .filter(({ kind }) => kind === 'edits')
    .flatMap(({ part }) => (part as EditedFile[]).flatMap(({ edits }) => edits))

/** Lists the jobs that have done what is proposed, the newest first. */
export const listTries = (
  { jobs, runbooks }: Sources,
  incident: number,
  { edit, cure, step, plan }: RepairProposal,
): Job[] => {
  if (cure)
    return selectScriptJobs(
      jobs.list({ kind: 'change-revert', target: guestKey(cure.site, cure.vmid) }),
    )
      .filter(({ part }) => part.script === cure.script)
      .map(({ job }) => job)
  if (edit)
    return jobs
      .list({ kind: 'change-revert', target: guestKey(edit.site, edit.vmid) })
      .filter((job) => areSameEdits(listEdits(job), edit.edits))
  const repair = (step || plan.length > 0) && runbooks.jobOf(incident)
  if (!repair) return []
  const { kind, target } = repair.outer ?? repair
  return jobs.list({ kind, target }).filter((job) => {
    const input = inputOf(job)
    if (input.incident !== incident) return false
    return step ? input.runbook === step.step : JSON.stringify(input.steps) === JSON.stringify(plan)
  })
}
