/** Ties a job to its repair and to its incident. */

import { isRepair } from '../../lib/assistant/runbooks/job.ts'
import { actionOf, approvalOf, joinsRepair } from '../../lib/assistant/runbooks/tool-step.ts'
import { visibleTo } from '../../lib/base/hidden-commands.ts'
import { asOuter, type Job, listShownSteps } from '../../lib/base/job.ts'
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

/** Lists the jobs of its changes. A change has one of its own after an earlier change of the repair, or a newer one in the guest. */
const listWorks = ({ jobs, tools }: RouteServices, job: Job): Job[] => {
  if (!isRepair(job)) return [job]
  const joins = inputOf(job).steps.map(joinsRepair)
  const works = asOuter(job)
    .steps.filter((_, index) => joins[index])
    .map(({ name }) => tools.action(actionOf(jobs.saved(job.id, name)) ?? 0)?.job)
    .flatMap((id) => jobs.find(id ?? 0) ?? [])
  return works.length > 0 ? works : [job]
}

/** Each button belongs to the latest change that offers it, because a restart or a failed edit leaves nothing to undo. */
const listWaysBack = (app: RouteServices, job: Job, reader: Requester): JobCourse['undo'] =>
  listWorks(app, job)
    .toReversed()
    .flatMap((work) => listUndoButtons(app, work, reader))
    .filter(({ text }, index, all) => all.findIndex((one) => one.text === text) === index)

export const readCourse = (app: RouteServices, job: Job, reader: Requester): JobCourse => ({
  steps: listShownSteps(job).filter(({ state }) => job.state === 'running' || state !== 'waiting'),
  undo: listWaysBack(app, job, reader),
  approvals: (isRepair(job) ? asOuter(job).steps : [])
    .map(({ name }) => approvalOf(app.jobs.saved(job.id, name)))
    .flatMap((id) => app.safety.approvals.current(id ?? 0) ?? [])
    .map((approval) => visibleTo(reader, approval)),
})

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
  const repair = isRepair(job) ? job : undefined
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

/** Returns undefined unless the job is running. */
export const measureProgress = (job: Job | undefined): RepairProgress | undefined => {
  if (job?.state !== 'running') return undefined
  const steps = listShownSteps(job)
  const over = steps.filter(({ state }) => state === 'done' || state === 'skipped').length
  return { step: Math.min(over + 1, steps.length), steps: steps.length }
}
