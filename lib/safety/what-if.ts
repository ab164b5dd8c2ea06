/** Asks the policy what machines could do at another level, so that pages never repeat its rules. */

import type { RepairChoice } from '../base/requester.ts'
import type { SiteId } from '../base/sites.ts'
import type { ToolRules } from '../base/tools/types.ts'
import type { AutomationLevel } from './levels.ts'
import type { Decision, PolicyContext } from './policy.ts'
import type { Safety } from './safety.ts'
import type { Target, TierRule } from './tiers.ts'

export type MachineRequest = {
  tool: string
  rules?: ToolRules | undefined
  args?: Record<string, unknown>
  targets?: readonly Target[]
  minimum?: TierRule | undefined
  interruptsNothing?: boolean | undefined
  isRunbook: boolean
  choice?: RepairChoice | undefined
  isTainted?: boolean
  /** Local hour, 0 to 23. */
  hour: number
}

/** Assumes quorum, no STOP, no read-only mode and no limit that is reached. */
export const createWhatIf = (
  safety: Pick<Safety, 'judge' | 'policyContext'>,
  assumed: Partial<PolicyContext> = {},
) => {
  const contextOf = (site: SiteId) => ({
    ...safety.policyContext(site),
    readOnly: false,
    quorate: true,
    stopped: false,
    ...assumed,
  })
  const known = new Map<SiteId, ReturnType<typeof contextOf>>()
  return (level: AutomationLevel, request: MachineRequest): Decision['verdict'] => {
    const { tool, args = {}, targets = [], minimum, isRunbook, isTainted = false, hour } = request
    const { rules, choice, interruptsNothing } = request
    const caller = { kind: 'machine', scope: 'operate', runbook: isRunbook, choice } as const
    const site = args.cluster as SiteId
    const usual = known.get(site) ?? contextOf(site)
    known.set(site, usual)
    const context = { ...usual, level, hour, tainted: isTainted }
    return safety.judge({ tool, rules, args, targets, minimum, interruptsNothing, caller, context })
      .verdict
  }
}
