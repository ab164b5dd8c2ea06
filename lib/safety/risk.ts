import type { Risk } from '../base/display-names.ts'
import { parseKey } from '../base/keys.ts'
import { splitKey } from '../base/sites.ts'
import type { Approval } from './approvals.ts'

type Request = Pick<Approval, 'tier' | 'rule' | 'plan' | 'target'>

/**
 * The one scale of risk that owners see. Red is for lost data and for nodes. A plan that does not say what is at stake
 * stays red, and so does the owner's override.
 */
export const riskOf = ({ tier, rule, plan, target }: Request): Risk => {
  const least = plan.permanent ? 'MEDIUM' : 'LOW'
  if (tier === 'YELLOW') return least
  if (rule === 'settings') return 'RED'
  if (plan.isHarmless === true) return least
  // Protection raises only a change that is reversible by itself.
  const isProtectedGuest = rule === 'protection' && parseKey(splitKey(target).key).kind === 'guest'
  return plan.keepsData === true || isProtectedGuest ? 'MEDIUM' : 'RED'
}
