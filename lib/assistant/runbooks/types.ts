/** Runbooks: fixed steps that mend one kind of problem. A step is an ordinary tool call. */

import type { SiteId } from '../../base/sites.ts'
import type { Problem } from '../../incidents/problems/problems.ts'
import type { ProblemKind } from '../../incidents/problems/registry.ts'
import type { ToolStep } from '../../incidents/repairs/plan.ts'
import type { Repair, RepairScene } from '../../incidents/repairs/repair.ts'

export type RunbookScene = RepairScene<Problem>

/** The repair of a problem, or what the owner has written. */
export type Runbook = Omit<Repair, 'tools' | 'steps' | 'onRealNode'> & {
  kinds: readonly ProblemKind[]
  tools: readonly string[]
  steps(problem: Problem, scene: RunbookScene): ToolStep[] | undefined
  /** Default: for every site. */
  isForSite?: ((site: SiteId) => boolean) | undefined
}
