/** The runbook that comes with a problem: fixed steps, each an ordinary tool call. */
import { parseKey } from '../base/keys.ts'
import type { ToolName } from '../base/tools/generated.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import type { Finding } from './types.ts'

type Found = Finding & { kind: string }
type Step = { tool: ToolName; args: Record<string, unknown> }

/** What a runbook may look at besides its problem. */
export type RepairScene<Problem = Found> = {
  snapshot: ClusterSnapshot
  /** Everything that is wrong now with the same object. */
  problems: readonly Problem[]
  problemsOf?: ((object: string) => readonly Problem[]) | undefined
  /** How often the calls of this runbook were carried out in vain since the problem came. */
  failures?: (() => number) | undefined
  /** The address that wakes a node: configured or learnt. */
  macOf?: ((node: string) => string | undefined) | undefined
}

export type Repair = {
  /** `start-guest` */
  name: string
  /** `Start it again`, as shown on pages. */
  title: string
  /** When it runs, in words. */
  when: string
  /** The tools that its steps may call. */
  tools: readonly ToolName[]
  /**
   * The steps for this problem. Undefined: it is not for it, or a person should look first. Pure, and
   * only from what Proxmox, the kernel or systemd report themselves.
   */
  steps(problem: Found, scene: RepairScene): Step[] | undefined
  /**
   * How long the problem may last after the last step (ms). Unset: the check of the last tool is the
   * proof, because the reading behind the problem is only repeated much later.
   */
  overWithinMs?: number | undefined
  /** It never starts by itself. */
  needsClick?: boolean | undefined
  /** For the manual: whether it has repaired the fault on a real node. */
  onRealNode: `${'yes' | 'no' | 'in part'}${string}`
}

export const vmidOf = ({ object }: Finding): number => Number(parseKey(object).ref)

export const nodeOf = ({ object }: Finding): string | undefined => {
  const { kind, ref } = parseKey(object)
  return kind === 'node' ? ref : undefined
}

/** One step on the node of the problem; `more` takes its detail, such as a unit or a card. */
export const onNode =
  (tool: ToolName, more: (detail: string) => Record<string, unknown> = () => ({})) =>
  (problem: Finding): Step[] | undefined => {
    const node = nodeOf(problem)
    return node === undefined
      ? undefined
      : [{ tool, args: { node, ...more(problem.detail ?? '') } }]
  }
