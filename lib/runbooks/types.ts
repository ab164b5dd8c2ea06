/** Runbooks: fixed steps that mend one kind of problem. A step is an ordinary tool call. */
import type { SiteId } from '../base/sites.ts'
import type { PresentProblem } from '../incidents/incidents.ts'
import type { ProblemKind } from '../problems/registry.ts'
import type { Repair, RepairScene } from '../problems/repair.ts'

export type ToolStep = { tool: string; args: Record<string, unknown> }

export type RunbookScene = RepairScene<PresentProblem>

/** The repair of a problem, or what the owner has written. */
export type Runbook = Omit<Repair, 'tools' | 'steps' | 'onRealNode'> & {
  kinds: readonly ProblemKind[]
  tools: readonly string[]
  steps(problem: PresentProblem, scene: RunbookScene): ToolStep[] | undefined
  /** Default: for every site. */
  isForSite?: ((site: SiteId) => boolean) | undefined
}

/** What the job of a runbook stores. */
export type RunbookInput = {
  runbook: string
  title: string
  incident: number
  /** How often the incident had come when the job started. */
  times?: number | undefined
  /** Id of the problem, and key of its object. */
  problem: string
  object: string
  /** The job runs beside one that waits for an approval on the same object. */
  isBeside?: boolean | undefined
  /** The problem as a sentence. */
  text: string
  steps: ToolStep[]
  overWithinMs?: number | undefined
}
