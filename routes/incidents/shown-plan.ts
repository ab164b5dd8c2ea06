/** Decides whether the press of a button beside a diff also answers its confirmation. */

import type { Requester } from '../../lib/base/requester.ts'
import { splitKey } from '../../lib/base/sites.ts'
import { readDifference } from '../../lib/cluster/changes/difference.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import { riskOf } from '../../lib/safety/risk.ts'
import type { Plan } from '../../lib/tools/define-tool.ts'
import { compareItems } from '../../views/incidents/changes.ts'
import { type DiffView, digestDifference } from '../../views/incidents/difference.ts'
import type { AppContext } from '../context.ts'

/** These rules of the policy ask before every revert. Any other has a reason that the owner should read. */
export const USUAL_RULES = ['tier', 'target', 'protection']

/** Returns all that the plan changes, from the state that worked to the present one, or undefined if it does more. */
const readPlanned = ({ sites }: AppContext, approval: Approval): DiffView | undefined => {
  const { calls = [], differences = [], isHarmless } = approval.plan as Partial<Plan>
  const { site, key } = splitKey(approval.target)
  const changes = sites.find(site)?.changes
  if (!changes || approval.tool !== 'change_revert') return undefined
  const [first, ...more] = (approval.args.changes ?? []) as number[]
  const change = changes.of(key).find(({ id }) => id === first)
  if (change?.kind === 'configuration' && more.length === 0 && !approval.args.lock) {
    const isVisible = change.items.every((item) => !('isHidden' in item))
    return isVisible && isHarmless ? compareItems(change) : undefined
  }
  const [file] = differences
  if (!file || calls.length !== 1) return undefined
  const lines = readDifference({ ...file, before: file.after, after: file.before }, changes.copies)
  return lines && { title: file.path, lines }
}

/** Whatever the diff does not tell keeps its question: a loss, a warning, or a rule of the owner. */
export const isPlanShown = (
  app: AppContext,
  approval: Approval | undefined,
  caller: Requester,
  shown: string | undefined,
): boolean => {
  if (!approval || !shown) return false
  const { askedKind, askedBy, plan, rule, typed } = approval
  const { keepsData, permanent, warnings = [], option } = plan as Partial<Plan>
  return (
    askedKind === 'person' &&
    askedBy === caller.name &&
    !plan.tainted &&
    USUAL_RULES.includes(rule) &&
    riskOf(approval) !== 'RED' &&
    keepsData === true &&
    [permanent, option, typed, ...warnings].every((one) => one === undefined) &&
    digestDifference(readPlanned(app, approval)) === shown
  )
}
