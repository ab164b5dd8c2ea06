/** Ties a job to its repair and to its incident. */

import { RUNBOOK_JOB } from '../../lib/assistant/runbooks/job.ts'
import { actionOf, approvalOf } from '../../lib/assistant/runbooks/tool-step.ts'
import { visibleTo } from '../../lib/base/hidden-commands.ts'
import type { Job } from '../../lib/base/job.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { isServiceOutage } from '../../lib/base/sentences/problem.ts'
import { splitKey } from '../../lib/base/sites.ts'
import { isOfOtherApplication } from '../../lib/incidents/other-application.ts'
import { inputOf } from '../../lib/incidents/repairs/plan.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { findRestarted } from '../../lib/jobs/trials/origin.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import type { JobCourse, Standing } from '../../views/jobs/progress.ts'
import type { RepairProgress } from '../../views/panels/types.ts'
import type { RouteServices } from '../context.ts'
import { listUndoButtons } from './undo-buttons.ts'

type JobSources = Pick<RouteServices, 'jobs' | 'tools'>

/** A job is looked for among this many of the newest repairs. */
const MOST_REPAIRS = 100

const listSaved = ({ jobs }: JobSources, job: Job): unknown[] =>
  job.kind === RUNBOOK_JOB ? job.steps.map(({ name }) => jobs.saved(job.id, name)) : []

/** Finds, for each step of a repair, the job that does its work, such as a restore. */
const listInnerJobs = (app: JobSources, job: Job): (Job | undefined)[] =>
  listSaved(app, job).map((saved) =>
    app.jobs.find(app.tools.action(actionOf(saved) ?? 0)?.job ?? 0),
  )

/** Returns the job itself if it is a repair, or else the repair that has started it. */
export const findRepair = (app: RouteServices, job: Job): Job | undefined => {
  if (job.kind === RUNBOOK_JOB) return job
  return app.jobs
    .list({ kind: RUNBOOK_JOB, limit: MOST_REPAIRS })
    .filter(({ id, endedAt = job.startedAt }) => id < job.id && endedAt >= job.startedAt)
    .find((repair) => listInnerJobs(app, repair).some((inner) => inner?.id === job.id))
}

export const readCourse = (app: RouteServices, job: Job, reader: Requester): JobCourse => {
  const inner = listInnerJobs(app, job)
  return {
    steps: job.steps
      .flatMap((step, i) => inner[i]?.steps ?? step)
      .filter(({ state }) => job.state === 'running' || state !== 'waiting'),
    inner: inner.findLast(Boolean),
    undo: listUndoButtons(app, inner.findLast(Boolean) ?? job, reader),
    approvals: listSaved(app, job)
      .flatMap((saved) => app.safety.approvals.current(approvalOf(saved) ?? 0) ?? [])
      .map((approval) => visibleTo(reader, approval)),
  }
}

const followMerges = (app: RouteServices, id: number): Incident | undefined => {
  const incident = app.incidents.find(id)
  const cause = incident?.end?.cause
  return cause?.is === 'merged' ? followMerges(app, cause.into) : incident
}

/** Reads the incident of a repair. Other work gets the outage that is open on its target, unless that is of another application. */
export const readStanding = (
  app: RouteServices,
  target: string,
  job: Job | undefined,
  args: Record<string, unknown> = {},
): Standing | undefined => {
  const { site, key } = splitKey(target)
  const name = [args.application, args.unit, args.container, findRestarted(job)].find(
    (one) => typeof one === 'string',
  )
  const applications = name ? app.applications.of(site, key) : []
  const { incidents } = app
  const repair = job && findRepair(app, job)
  const id = repair
    ? inputOf(repair).incident
    : incidents
        .problemsOf(target)
        .filter((one) => !isOfOtherApplication(applications, one, name))
        .find((one) => isServiceOutage(one) || one.severity === 'crit')?.incident
  const incident = id === undefined ? undefined : followMerges(app, id)
  if (!incident) return undefined
  return {
    incident,
    isOfRepair: repair !== undefined,
    isPresent: incidents.active().some((one) => one.id === incident.id),
    step: incidents.problemsOf(incident.object).find((one) => one.incident === incident.id)?.step,
  }
}

export const findWaitingJob = ({ jobs }: RouteServices, { plan }: Approval): Job | undefined =>
  jobs.find(Number(plan.job ?? 0))

/** Counts the steps as the dialog of a repair does. Returns undefined unless the job is running. */
export const measureProgress = (
  app: JobSources,
  job: Job | undefined,
): RepairProgress | undefined => {
  if (job?.state !== 'running') return undefined
  const inner = listInnerJobs(app, job)
  const steps = job.steps.flatMap((step, i) => inner[i]?.steps ?? step)
  const over = steps.filter(({ state }) => state === 'done' || state === 'skipped').length
  return { step: Math.min(over + 1, steps.length), steps: steps.length }
}
