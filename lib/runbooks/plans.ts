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
  /** It would probably do harm, and a person can still choose it. */
  discouraged: RunbookPlan | undefined
  /** A person can choose it in place of the next one. */
  alternative: RunbookPlan | undefined
}

const isUsedUp = (plan: RunbookPlan, { inVain, refused }: Attempts): boolean =>
  plan.runbook.isTriedOnce === true && [...inVain, ...refused].some((job) => isOf(job, plan))

/** A service that comes back by itself now and then would be interrupted each time. */
const withMemory = (plan: RunbookPlan, { inVainToday }: Attempts): RunbookPlan => {
  const { runbook, whyAsk, isHarmless } = plan
  if (whyAsk || isHarmless || !runbook.stance || !inVainToday.some((job) => isOf(job, plan)))
    return plan
  return {
    ...plan,
    whyAsk: 'This did not help the last time, so Jarvis does not repeat it by itself within a day.',
  }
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
    const stance = runbook.stance?.(own, scene)
    return [{ runbook, steps: steps.map((step) => stepIn(site, step)), words, ...stance }]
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
    const plans = (first ? [first] : fitting(builtIn)).map((plan) => withMemory(plan, tried))
    const left = plans.filter((plan) => !isUsedUp(plan, tried))
    const next = left.find(({ isDiscouraged }) => !isDiscouraged)
    const discouraged = left.find(({ isDiscouraged }) => isDiscouraged)
    const alternative = left.find((plan) => plan !== next && plan.runbook.isAlternative)
    return { problem, incident, attempts: tried, plans, next, discouraged, alternative }
  }

  const hasOwnRunbook = (problem: Problem): boolean =>
    ownRunbooks()
      .filter(({ kinds }) => kinds.includes(problem.kind))
      .some(
        (runbook) =>
          planOf(runbook, problem, { snapshot: snapshot(siteOfKey(problem.object)), problems: [] })
            .length > 0,
      )

  return { courseOf, ownRunbooks, hasOwnRunbook }
}
