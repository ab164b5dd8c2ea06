/** Finds the runbooks that fit a problem, with their steps. */
import { keyIn, refIn, type SiteId, siteOfKey } from '../base/sites.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import { asItsSiteSees } from '../incidents/in-site.ts'
import type { Incidents } from '../incidents/incidents.ts'
import type { Incident } from '../incidents/store.ts'
import type { RunbookPlan } from '../outages/plan.ts'
import { type Attempt, inputOf, wasInVain } from '../outages/plan.ts'
import type { Problem } from '../problems/problems.ts'
import type { GuestFacts } from '../problems/repair.ts'
import type { OwnRunbooks } from './own-runbooks.ts'
import { runbooksFor } from './registry.ts'
import { stepIn } from './step-in-site.ts'
import type { Runbook, RunbookScene } from './types.ts'

export type PlanOptions = {
  incidents: Pick<Incidents, 'problemsOf'>
  snapshot(site: SiteId): ClusterSnapshot
  /** By the ref of the node. */
  macOf?: RunbookScene['macOf']
  /** Undefined unless the object is a guest. `incident`: undefined while it is being opened. */
  guestFacts?(object: string, incident: Incident | undefined): GuestFacts | undefined
  own: OwnRunbooks
}

export const createPlanner = (options: PlanOptions) => {
  const { incidents, snapshot } = options

  const sceneOf = (
    problem: Problem,
    incident: Incident | undefined,
    attempts: readonly Attempt[],
  ) => {
    const site = siteOfKey(problem.object)
    const problemsOf = (object: string) =>
      incidents.problemsOf(keyIn(site, object)).map(asItsSiteSees)
    return {
      snapshot: snapshot(site),
      problems: incidents.problemsOf(problem.object).map(asItsSiteSees),
      problemsOf,
      macOf: (node: string) => options.macOf?.(refIn(site, node)),
      guest: options.guestFacts?.(problem.object, incident),
      tried: attempts
        .filter((one) => one.isOfThisOutage && wasInVain(one))
        .map(({ job, result }) => ({
          runbook: inputOf(job).runbook,
          hasFailed: result === 'failed',
        })),
    } satisfies RunbookScene
  }

  const planOf = (runbook: Runbook, problem: Problem, scene: RunbookScene): RunbookPlan[] => {
    const site = siteOfKey(problem.object)
    const own = asItsSiteSees(problem)
    const steps = (runbook.isForSite?.(site) ?? true) ? runbook.steps(own, scene) : undefined
    if (!steps) return []
    const words = runbook.words?.(own, scene)
    const stance = runbook.stance?.(own, scene)
    const { losesNothing } = runbook
    return [
      { runbook, steps: steps.map((step) => stepIn(site, step)), words, losesNothing, ...stance },
    ]
  }

  const ownRunbooks = (): Runbook[] => options.own.all().flatMap(({ runbook }) => runbook ?? [])

  const selectOwn = ({ kind }: Problem, written: readonly Runbook[]): Runbook[] =>
    written.filter(({ kinds }) => kinds.includes(kind))
  const hasRunbook = (problem: Problem, written: readonly Runbook[]): boolean =>
    selectOwn(problem, written).length + runbooksFor(problem.kind).length > 0

  /** The mildest first. */
  const listPlans = (
    problem: Problem,
    incident: Incident | undefined,
    attempts: readonly Attempt[],
    written: readonly Runbook[],
  ): RunbookPlan[] => {
    const scene = sceneOf(problem, incident, attempts)
    const fitting = (runbooks: readonly Runbook[]) =>
      runbooks.flatMap((runbook) => planOf(runbook, problem, scene))
    // The owner knows best, so what they wrote takes the place of everything else.
    const [first] = fitting(selectOwn(problem, written))
    return first ? [first] : fitting(runbooksFor(problem.kind))
  }

  const hasOwnRunbook = (problem: Problem): boolean =>
    ownRunbooks()
      .filter(({ kinds }) => kinds.includes(problem.kind))
      .some(
        (runbook) =>
          planOf(runbook, problem, { snapshot: snapshot(siteOfKey(problem.object)), problems: [] })
            .length > 0,
      )

  return { hasRunbook, listPlans, ownRunbooks, hasOwnRunbook }
}
