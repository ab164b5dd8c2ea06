/** Reads the scripts of a job or an incident for an admin in person. Their text and output may hold passwords. */

import type { Job } from '../../lib/base/job.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import {
  readReport,
  type ScriptReport,
  selectScriptJobs,
} from '../../lib/jobs/trials/script/record.ts'
import { listFileChanges } from '../../lib/jobs/trials/script/words.ts'
import type { ShownScript } from '../../views/jobs/scripts.ts'
import type { RouteServices } from '../context.ts'
import { listUndoButtons } from './undo-buttons.ts'

const isAdminInPerson = ({ kind, scope }: Requester): boolean =>
  kind === 'person' && scope === 'admin'

const toShown = (report: ScriptReport): ShownScript => ({
  ...report,
  files: report.comparison ? listFileChanges(report.comparison) : [],
  buttons: [],
})

const readReports = ({ jobs }: RouteServices, all: readonly Job[]): ScriptReport[] =>
  selectScriptJobs(all).map((one) => readReport(jobs, one))

/** The page of the job has the buttons already. */
export const readScriptOfJob = (app: RouteServices, job: Job, reader: Requester): ShownScript[] =>
  isAdminInPerson(reader) ? readReports(app, [job]).map(toShown) : []

/** Lists those that ran in its guest while it was open, and those of its mandates. The oldest comes first. */
export const listScriptsOfIncident = (
  app: RouteServices,
  { id, object, seenSince, endedAt = Infinity }: Incident,
  reader: Requester,
): ShownScript[] => {
  if (!isAdminInPerson(reader)) return []
  const { jobs, investigations } = app
  const meanwhile = jobs
    .latestOn('change-revert', object)
    .filter(({ startedAt }) => startedAt >= seenSince && startedAt <= endedAt)
  const all = [...readReports(app, meanwhile), ...investigations.listScripts(id)]
  return [...new Map(all.map((one) => [one.job.id, one])).values()]
    .sort((a, b) => a.job.id - b.job.id)
    .map((report) => {
      const { job, part } = report
      const buttons =
        part.onlyLooks && job.state === 'done' ? [] : listUndoButtons(app, job, reader)
      const rollback = job.needsAttention && jobs.followUp(job)
      if (rollback)
        buttons.unshift({
          text: rollback.text,
          path: paths.jobAction(job.id, 'follow-up'),
          needsPerson: true,
        })
      return { ...toShown(report), buttons }
    })
}
