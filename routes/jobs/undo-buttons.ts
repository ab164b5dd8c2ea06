/** The buttons with which an admin gets back what a revert, an edit or a script has replaced. */
import { basename } from 'node:path'
import type { Job } from '../../lib/base/job.ts'
import { parseKey } from '../../lib/base/keys.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { paths } from '../../lib/base/urls.ts'
import type { FindingButton } from '../../lib/incidents/problems/types.ts'
import { listOwnVersions, whyNoUndo } from '../../lib/jobs/trials/kept.ts'
import { findScript, recallSecured } from '../../lib/jobs/trials/script/record.ts'
import type { RouteServices } from '../context.ts'

const MOST_FILES = 3
const LINES_BEFORE = 5

export const findUndoButton = (
  { jobs, clock, sites }: RouteServices,
  job: Job,
  { scope }: Requester,
): FindingButton | undefined =>
  scope === 'admin' && !whyNoUndo(jobs, job, clock.now(), sites.find)
    ? { text: 'Undo', path: paths.jobAction(job.id, 'undo'), needsPerson: true }
    : undefined

export const listUndoButtons = (
  app: RouteServices,
  job: Job,
  reader: Requester,
): FindingButton[] => {
  const {
    jobs,
    clusterJobs: { probations },
  } = app
  if (reader.scope !== 'admin') return []
  const files = listOwnVersions(jobs, job).slice(0, MOST_FILES)
  const editors = files.map(
    ({ path, line = 1 }): FindingButton => ({
      text: `Open my version${files.length > 1 ? ` of ${basename(path)}` : ''} in the editor`,
      path: paths.fileEditor(parseKey(job.target).ref, {
        path,
        kept: job.id,
        from: Math.max(1, line - LINES_BEFORE),
      }),
      isPage: true,
    }),
  )
  const buttons: FindingButton[] = editors
  const undo = findUndoButton(app, job, reader)
  if (undo) buttons.push(undo)
  // Only the snapshot holds what a script has changed outside its folders.
  const name =
    job.endedAt &&
    !job.left?.isAsBefore &&
    !job.needsAttention &&
    findScript(job) &&
    recallSecured(jobs, job.id)?.name
  if (
    probations
      .all()
      .some((one) => one.run === name && (one.snapshot || one.backup) && !one.isRolledBack)
  )
    buttons.push({ text: 'Roll the guest back', path: paths.updates(), isPage: true })
  return buttons
}
