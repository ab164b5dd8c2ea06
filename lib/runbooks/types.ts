/** Runbooks: fixed steps that mend one kind of problem. A step is an ordinary tool call. */
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import type { PresentProblem } from '../incidents/incidents.ts'
import type { ProblemKind } from '../incidents/problem-kinds.ts'

export type ToolStep = { tool: string; args: Record<string, unknown> }

/** What a runbook may look at besides its problem. */
export type RunbookScene = {
  snapshot: ClusterSnapshot
  /** Everything that is wrong now with the same object. */
  problems: readonly PresentProblem[]
  problemsOf?: ((object: string) => readonly PresentProblem[]) | undefined
  /** The address that wakes a node: configured or learnt. */
  macOf?: ((node: string) => string | undefined) | undefined
}

export type Runbook = {
  /** `start-guest` */
  name: string
  /** `Start it again`, as shown on pages. */
  title: string
  /** When it runs, in words. */
  when: string
  kinds: readonly ProblemKind[]
  /** The tools that its steps may call. */
  tools: readonly string[]
  /**
   * The steps for this problem. Undefined: it is not for it, or a person should look first. Pure, and
   * only from what Proxmox, the kernel or systemd report themselves.
   */
  steps(problem: PresentProblem, scene: RunbookScene): ToolStep[] | undefined
  /**
   * How long the problem may last after the last step (ms). Unset: the check of the last tool is the
   * proof, because the reading behind the problem is only repeated much later.
   */
  overWithinMs?: number | undefined
  /** It never starts by itself. */
  needsClick?: boolean | undefined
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
