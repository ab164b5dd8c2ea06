/** Exceptions: what machines may do with one guest, in place of the level. They never bind people. */
import type { SiteId } from '../base/sites.ts'
import { isExempt, rulesOf } from '../base/tools/declared.ts'
import type { ToolRules } from '../base/tools/types.ts'
import { inHours, type Target } from './tiers.ts'

/**
 * The strictest first. `start`: it may be started, everything else asks. `reversible`: whatever can be
 * undone runs. Level 1, limits, taint and RED hold as for every guest.
 */
export const allowances = ['nothing', 'ask', 'start', 'reversible'] as const
export type Allowance = (typeof allowances)[number]

export type GuestException = {
  vmid: number
  site?: SiteId
  allows: Allowance
  /** Local hours in which it holds. Unset: always. */
  hours?: readonly [from: number, until: number] | undefined
  why: string
}

/** The strictest exception that holds for these targets at a local hour. */
export const findException = (
  exceptions: readonly GuestException[],
  targets: readonly Target[],
  hour: number,
): GuestException | undefined =>
  exceptions
    .filter(({ vmid }) => targets.some(({ kind, id }) => kind === 'guest' && id === String(vmid)))
    .filter(({ hours }) => !hours || inHours(hours, hour))
    .sort((a, b) => allowances.indexOf(a.allows) - allowances.indexOf(b.allows))[0]

/** Whether a tool that can be undone runs without a question. */
export const permits = (
  exception: GuestException | undefined,
  tool: string,
  rules: ToolRules | undefined = rulesOf(tool),
): boolean =>
  exception?.allows === 'reversible' ||
  (exception?.allows === 'start' && isExempt(rules, 'as guest start'))
