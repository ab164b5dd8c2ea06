/** Finds the runbooks that fit a problem, with their steps. */

import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '../../base/clock.ts'
import type { RepairChoice } from '../../base/requester.ts'
import { keyIn, refIn, type SiteId, siteOfKey } from '../../base/sites.ts'
import type { Application } from '../../cluster/applications/types.ts'
import type { Survey } from '../../cluster/changes/services/types.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'
import type { Presence } from '../../incidents/diagnosis/presence/presence.ts'
import { asItsSiteSees } from '../../incidents/in-site.ts'
import type { Incidents } from '../../incidents/incidents.ts'
import type { Problem } from '../../incidents/problems/problems.ts'
import { isFreshRefusal } from '../../incidents/repairs/course.ts'
import { decideSteps } from '../../incidents/repairs/decide-steps.ts'
import { holdBackLosses } from '../../incidents/repairs/least-loss.ts'
import type { DecidedPlan } from '../../incidents/repairs/plan.ts'
import {
  doesNotLast,
  inputOf,
  isAttemptOf,
  type RepairAttempt,
  wasInVain,
} from '../../incidents/repairs/plan.ts'
import type { GuestFacts } from '../../incidents/repairs/repair.ts'
import { restartService } from '../../incidents/repairs/service.ts'
import type { Incident } from '../../incidents/store.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { findFailedAfterUndo } from '../../jobs/trials/taken-back.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import type { Announced } from './announced.ts'
import type { Offers, RunbookRefusal } from './offers.ts'
import type { OwnRunbooks } from './own-runbooks.ts'
import { runbooksFor } from './registry.ts'
import { stepIn } from './step-in-site.ts'
import type { Runbook, RunbookScene } from './types.ts'

export type RunbookPlanOptions = {
  jobs: Pick<Jobs, 'latestOn'>
  clock: Pick<Clock, 'now'>
  tools: Pick<ToolExecutor, 'last'>
  incidents: Pick<Incidents, 'problemsOf'>
  snapshot(site: SiteId): ClusterSnapshot
  /** By the ref of the node. */
  macOf?: RunbookScene['macOf']
  surveyOf?(object: string): Survey | undefined
  applicationsOf?(object: string): readonly Application[] | undefined
  /** Undefined unless the object is a guest. `incident`: undefined while it is being opened. */
  guestFacts?(object: string, incident: Incident | undefined): GuestFacts | undefined
  own: OwnRunbooks
  presence: Presence
  choiceOf(runbook: string): RepairChoice | undefined
}

export const createPlanner = (
  options: RunbookPlanOptions,
  offers: Pick<Offers, 'listRefusals' | 'mayRunUnanswered'>,
  announced: Pick<Announced, 'dueAt'>,
) => {
  const { clock, tools, incidents, snapshot } = options

  const findPersonsAction = (object: string): RunbookScene['personsAction'] => {
    const { whoKind, state, endedAt = clock.now() } = tools.last(object) ?? {}
    // An action lies in the future after the clock was set back.
    if (whoKind !== 'person' || endedAt > clock.now()) return undefined
    return { endedAt, isRunning: state === 'running' }
  }

  const sceneOf = (
    problem: Problem,
    incident: Incident | undefined,
    attempts: readonly RepairAttempt[],
  ) => {
    const site = siteOfKey(problem.object)
    const problemsOf = (object: string) =>
      incidents.problemsOf(keyIn(site, object)).map(asItsSiteSees)
    return {
      now: clock.now(),
      snapshot: snapshot(site),
      seenSince: incident?.seenSince,
      personsAction: findPersonsAction(problem.object),
      failedAfterUndoAt: findFailedAfterUndo(options.jobs, problem.object, clock.now()),
      atWork: options.presence.of(problem.object),
      isInstalling: options.presence.isInstalling(problem.object),
      problems: incidents.problemsOf(problem.object).map(asItsSiteSees),
      problemsOf,
      macOf: (node: string) => options.macOf?.(refIn(site, node)),
      survey: options.surveyOf?.(problem.object),
      applications: options.applicationsOf?.(problem.object),
      guest: options.guestFacts?.(problem.object, incident),
      answerDueAt(steps) {
        const inSite = steps.map((step) => stepIn(site, step))
        return incident && offers.mayRunUnanswered(incident.id, inSite)
          ? announced.dueAt(incident.id, inSite)
          : undefined
      },
      keepsRelapsing: doesNotLast(restartService.name, attempts),
      spentSteps: attempts
        .filter((one) => (one.isOfThisOutage && wasInVain(one)) || isFreshRefusal(one, clock.now()))
        .flatMap(({ job }) => inputOf(job).steps)
        .concat(offers.listRefusals(incident?.id).flatMap(({ plan }) => plan.steps)),
      tried: attempts
        .filter((one) => one.isOfThisOutage && wasInVain(one))
        .map(({ job, result }) => ({
          runbook: inputOf(job).runbook,
          hasFailed: result === 'failed',
        })),
    } satisfies RunbookScene
  }

  const plan = (
    runbooks: readonly Runbook[],
    problem: Problem,
    scene: RunbookScene,
  ): DecidedPlan[] => {
    const site = siteOfKey(problem.object)
    const ofSite = runbooks.filter((runbook) => runbook.isForSite?.(site) ?? true)
    return decideSteps(ofSite, asItsSiteSees(problem), scene).map((one) => ({
      ...one,
      steps: one.steps.map((step) => stepIn(site, step)),
    }))
  }

  const ownRunbooks = (): Runbook[] => options.own.all().flatMap(({ runbook }) => runbook ?? [])

  const selectOwn = ({ kind, hasNotFailed }: Problem, written: readonly Runbook[]): Runbook[] =>
    hasNotFailed ? [] : written.filter(({ kinds }) => kinds.includes(kind))
  const hasRunbook = (problem: Problem, written: readonly Runbook[]): boolean =>
    selectOwn(problem, written).length + runbooksFor(problem.kind).length > 0

  /** A later try of the same step, or its dry run, knows better what stands in its way. */
  const listJustRefused = (
    attempts: readonly RepairAttempt[],
    refusals: readonly RunbookRefusal[],
  ): RepairAttempt[] =>
    attempts.filter((one) => {
      const { steps } = inputOf(one.job)
      const newest = attempts.find(({ job }) => isDeepStrictEqual(inputOf(job).steps, steps))
      const isDryRun = refusals.some(({ plan }) => isDeepStrictEqual(plan.steps, steps))
      return one === newest && !isDryRun && isFreshRefusal(one, clock.now())
    })

  /** The mildest first. */
  const listPlans = (
    problem: Problem,
    incident: Incident | undefined,
    attempts: readonly RepairAttempt[],
    written: readonly Runbook[],
  ): DecidedPlan[] => {
    const scene = sceneOf(problem, incident, attempts)
    // The owner knows best, so what they wrote takes the place of everything else.
    const [first] = plan(selectOwn(problem, written), problem, scene)
    const plans = first ? [first] : plan(runbooksFor(problem.kind), problem, scene)
    const refusals = offers.listRefusals(incident?.id)
    const offered = plans
      .filter(({ runbook }) => options.choiceOf(runbook.name) !== 'never')
      .filter(({ steps }) => !refusals.some((one) => isDeepStrictEqual(one.plan.steps, steps)))
      .filter(({ losesSince }) => !losesSince || !refusals.some(({ isOutside }) => isOutside))
    return holdBackLosses(offered, [
      ...refusals
        .filter(({ code, isGone }) => !isGone && code !== 'nothing-to-mend')
        // The reboot that follows does all that these restarts would.
        .filter(
          ({ plan: { runbook } }) => runbook.does !== 'application' && runbook.does !== 'docker',
        )
        .map((one) => one.plan),
      ...listJustRefused(attempts, refusals).map(
        (one) => plans.find((it) => isAttemptOf(one, it)) ?? {},
      ),
    ])
  }

  const hasOwnRunbook = (problem: Problem): boolean => {
    const scene = { snapshot: snapshot(siteOfKey(problem.object)), problems: [] }
    return plan(selectOwn(problem, ownRunbooks()), problem, scene).length > 0
  }

  return { hasRunbook, listPlans, ownRunbooks, hasOwnRunbook }
}
