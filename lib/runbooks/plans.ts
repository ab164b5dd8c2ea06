/** Which runbook comes next for a problem, from what is known and what has been tried. */
import { keyIn, refIn, type SiteId, siteOfKey } from '../base/sites.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import { asItsSiteSees } from '../incidents/in-site.ts'
import type { Incidents } from '../incidents/incidents.ts'
import type { Incident } from '../incidents/store.ts'
import type { Problem } from '../problems/problems.ts'
import type { GuestFacts } from '../problems/repair.ts'
import { type AttemptReader, type Attempts, isOf } from './attempts.ts'
import type { OwnRunbooks } from './own-runbooks.ts'
import { runbooksFor } from './registry.ts'
import { stepIn } from './step-in-site.ts'
import type { Runbook, RunbookPlan, RunbookScene } from './types.ts'

export type PlanOptions = {
  incidents: Pick<Incidents, 'problemsOf'>
  snapshot(site: SiteId): ClusterSnapshot
  /** By the ref of the node. */
  macOf?: RunbookScene['macOf']
  /** Undefined unless the object is a guest. `incident`: undefined while it is being opened. */
  guestFacts?(object: string, incident: Incident | undefined): GuestFacts | undefined
  own: OwnRunbooks
}

/** Where the repair of a problem stands. */
export type Course = {
  problem: Problem
  /** Undefined while it is being opened. */
  incident: Incident | undefined
  attempts: Attempts
  /** All that fit, the mildest first. */
  plans: RunbookPlan[]
  /** Undefined if none fits, or if all have failed. */
  next: RunbookPlan | undefined
  /** It is milder than `next`, but only a person may start it. */
  skipped: RunbookPlan | undefined
}

export const createPlanner = (options: PlanOptions, attempts: AttemptReader) => {
  const { incidents, snapshot } = options

  const sceneOf = (problem: Problem, incident: Incident | undefined, hasTried: boolean) => {
    const site = siteOfKey(problem.object)
    const problemsOf = (object: string) =>
      incidents.problemsOf(keyIn(site, object)).map(asItsSiteSees)
    return {
      snapshot: snapshot(site),
      problems: incidents.problemsOf(problem.object).map(asItsSiteSees),
      problemsOf,
      macOf: (node: string) => options.macOf?.(refIn(site, node)),
      guest: options.guestFacts?.(problem.object, incident),
      hasTried,
    } satisfies RunbookScene
  }

  const planOf = (runbook: Runbook, problem: Problem, scene: RunbookScene): RunbookPlan[] => {
    const site = siteOfKey(problem.object)
    const own = asItsSiteSees(problem)
    const steps = (runbook.isForSite?.(site) ?? true) ? runbook.steps(own, scene) : undefined
    if (!steps) return []
    const words = runbook.words?.(own, scene)
    const whyAsk = runbook.whyAsk?.(own, scene)
    return [{ runbook, steps: steps.map((step) => stepIn(site, step)), words, whyAsk }]
  }

  const ownRunbooks = (): Runbook[] => options.own.all().flatMap(({ runbook }) => runbook ?? [])

  /** Undefined if no runbook is for its kind. */
  const courseOf = (
    problem: Problem,
    incident: Incident | undefined,
    written: readonly Runbook[] = ownRunbooks(),
  ): Course | undefined => {
    const owners = written.filter(({ kinds }) => kinds.includes(problem.kind))
    const builtIn = runbooksFor(problem.kind)
    if (owners.length + builtIn.length === 0) return undefined
    const tried = attempts.on(problem, incident)
    const scene = sceneOf(problem, incident, tried.inVain.length > 0)
    const fitting = (runbooks: readonly Runbook[]) =>
      runbooks.flatMap((runbook) => planOf(runbook, problem, scene))
    // The owner knows best, so what they wrote takes the place of everything else.
    const [first] = fitting(owners)
    const plans = first ? [first] : fitting(builtIn)
    const isUsedUp = (plan: RunbookPlan): boolean => {
      const jobs = plan.runbook.yieldsIfRefused
        ? tried.lately.filter((job) => job.state === 'failed' && !attempts.wasNotApproved(job))
        : tried.inVain
      return plan.runbook.isTriedOnce === true && jobs.some((job) => isOf(job, plan))
    }
    const left = plans.filter((plan) => !isUsedUp(plan))
    const next = left.find(({ whyAsk }) => !whyAsk) ?? left[0]
    const skipped = left[0] === next ? undefined : left[0]
    return { problem, incident, attempts: tried, plans, next, skipped }
  }

  return { courseOf, ownRunbooks }
}
