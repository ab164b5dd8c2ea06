/** Reads from the jobs of runbooks what has been tried for a problem, and how each try ended. */

import { asWork, type Job } from '../../base/job.ts'
import { isMachineKey } from '../../cluster/state/machines.ts'
import { isReported, type WithOutage } from '../../incidents/diagnosis/record.ts'
import { findFault, isNewFault, isOfOtherService } from '../../incidents/diagnosis/same-fault.ts'
import {
  type AttemptResult,
  inputOf,
  isRequested,
  type RepairAttempt,
} from '../../incidents/repairs/plan.ts'
import type { Incident } from '../../incidents/store.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { CHANGE, CHECK, KEEP, START } from '../../jobs/trials/types.ts'
import type { Action } from '../../tools/action-store.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import { RUNBOOK_JOB } from './job.ts'
import { actionOf, approvalOf, hasActed, noRoomOf, wasHeld } from './tool-step.ts'

type Options = { jobs: Jobs; tools: Pick<ToolExecutor, 'action'> }

/** A trial notes a cure that fails, and goes on to its result. These steps fail only if it could not be tried or judged. */
const BEFORE_VERDICT: readonly string[] = [KEEP, CHANGE, START, CHECK]

const isCutShort = ({ state, code, steps }: Job): boolean =>
  state === 'cancelled' ||
  code === 'lapsed' ||
  code === 'restored' ||
  steps.some((step) => step.state === 'failed' && BEFORE_VERDICT.includes(step.name))

export const createAttempts = ({ jobs, tools }: Options) => {
  /** The incident of an application may have had another problem, which is then the target of its earlier jobs. */
  const listJobs = (problem: string, object: string): Job[] => {
    const targets = [object, problem]
    const earlier = (isMachineKey(object) ? jobs.latestOn(RUNBOOK_JOB) : []).filter(
      (job) => inputOf(job).object === object && !targets.includes(job.target),
    )
    return [...targets.flatMap((target) => jobs.latestOn(RUNBOOK_JOB, target)), ...earlier].sort(
      (a, b) => b.id - a.id,
    )
  }
  const readSaved = ({ id, steps }: Job): unknown[] => steps.map(({ name }) => jobs.saved(id, name))
  const hasChangedAnything = (job: Job): boolean => readSaved(job).some(hasActed)

  const findAction = (saved: unknown): Action | undefined => tools.action(actionOf(saved) ?? 0)
  const listStarted = (saved: unknown[]): Job[] =>
    saved.flatMap((one) => jobs.find(findAction(one)?.job ?? 0) ?? []).map(asWork)

  /** Returns undefined for a job that gave way to another one, and so has tried nothing. */
  const judge = (job: Job): AttemptResult | undefined => {
    if (job.state === 'running' || job.state === 'done') return job.state
    // A request that came to nothing must not change what Jarvis does by itself.
    if (isRequested(job) && job.code !== 'denied' && !hasChangedAnything(job)) return undefined
    if (job.code === 'cancelled' || job.code === 'denied' || job.code === 'unanswered')
      return 'declined'
    if (isCutShort(job)) return 'refused'
    if (job.code === 'unsure') return job.code
    const saved = readSaved(job)
    const started = listStarted(saved)
    if (started.some(({ code }) => code === 'cancelled')) return 'declined'
    if (saved.some(wasHeld) && !saved.some(hasActed)) return undefined
    const { steps, isPreparation } = inputOf(job)
    if (saved.some((one) => approvalOf(one) !== undefined && !hasActed(one))) return 'refused'
    // What stands in the way of a preparation is its result.
    if (isPreparation) return 'failed'
    // An action that never began, or whose job was cut short, says nothing about its cure.
    if (started.some(isCutShort) || saved.some((one) => findAction(one)?.hasNotBegun))
      return 'refused'
    const states = saved.slice(0, steps.length).map((one) => findAction(one)?.state)
    if (states.includes('failed')) return 'failed'
    if (!states.every((state) => state === 'done' || state === 'warnings')) return 'refused'
    return job.code === 'persists' ? 'persists' : 'failed'
  }

  return {
    hasChangedAnything,
    /** The newest job that worked on an incident. */
    newestOf: ({ id, problem, object }: Incident): Job | undefined =>
      listJobs(problem, object).find((job) => inputOf(job).incident === id),
    /** The newest first. Three failed units of a node are three problems, each with attempts of its own. */
    on: (
      problem: { id: string; object: string } & WithOutage,
      incident: Incident | undefined,
    ): RepairAttempt[] =>
      listJobs(problem.id, problem.object).flatMap((job) => {
        const input = inputOf(job)
        // A step that was declined for a service that ran says nothing about its failure.
        const isOfReport = input.fault?.reason === 'reported-broken' && !isReported(problem)
        if (isOfReport && judge(job) === 'declined') return []
        const isOfSamePart =
          input.incident === incident?.id && !isOfOtherService(input.fault, findFault(problem))
        const judged = input.problem === problem.id || isOfSamePart ? judge(job) : undefined
        // The incident of a service that flaps stays open, so its next outage counts as its return.
        const hasFlapped = judged === 'done' && job.endedAt! < (problem.outage?.flappedAt ?? 0)
        const isOfThisOutage =
          input.incident === incident?.id && input.times === incident.times && !hasFlapped
        const isDenied = isOfThisOutage && job.id <= (problem.outage?.stillBrokenAfter ?? 0)
        const result = isDenied && (judged === 'done' || judged === 'unsure') ? 'persists' : judged
        if (!isOfThisOutage && isNewFault(input.fault, findFault(problem))) return []
        const hasRelapsed = result === 'done' && input.incident === incident?.id && !isOfThisOutage
        const hasFailed = result === 'failed' || result === 'refused'
        const noRoom = hasFailed ? readSaved(job).map(noRoomOf).find(Boolean) : undefined
        return result ? { job, result, isOfThisOutage, hasRelapsed, noRoom } : []
      }),
  }
}
export type AttemptReader = ReturnType<typeof createAttempts>
