/** Runbooks: fixed steps that mend one kind of problem. A step is an ordinary tool call. */

import type { SiteId } from '../base/sites.ts'
import type { Problem } from '../problems/problems.ts'
import type { ProblemKind } from '../problems/registry.ts'
import type { Repair, RepairScene } from '../problems/repair.ts'
import type { ToolStep } from '../problems/steps/plan.ts'

export type RunbookScene = RepairScene<Problem>

/** The repair of a problem, or what the owner has written. */
export type Runbook = Omit<Repair, 'tools' | 'steps' | 'onRealNode'> & {
  kinds: readonly ProblemKind[]
  tools: readonly string[]
  steps(problem: Problem, scene: RunbookScene): ToolStep[] | undefined
  /** Default: for every site. */
  isForSite?: ((site: SiteId) => boolean) | undefined
}
