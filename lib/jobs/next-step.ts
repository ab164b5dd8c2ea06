/** The one button of a job that ended badly. */

import type { Job } from '../base/job.ts'
import { paths } from '../base/urls.ts'
import type { Jobs } from './jobs.ts'

/** `path` takes a POST, unless it is a page. */
export type JobButton = { text: string; path: string } & (
  | { isPage: true }
  | { isPage?: never; call: { tool: string; args: Record<string, unknown> } }
  | { isPage?: never; needsPerson: true }
)

export const buttonOf = (jobs: Pick<Jobs, 'followUp' | 'canRetry'>, job: Job): JobButton => {
  const followUp = jobs.followUp(job)
  if (followUp) {
    const { text, tool, args } = followUp
    return { text, path: paths.jobAction(job.id, 'follow-up'), call: { tool, args } }
  }
  return jobs.canRetry(job)
    ? { text: 'Try again', path: paths.jobAction(job.id, 'retry'), needsPerson: true }
    : { text: 'View job', path: paths.job(job.id), isPage: true }
}
