import type { Risk } from '../base/display-names.ts'
import type { Approval } from './approvals.ts'

/** The colour of a card. A plan that does not say that it is harmless stays red, and so does the owner's override. */
export const riskOf = ({ tier, rule, plan }: Pick<Approval, 'tier' | 'rule' | 'plan'>): Risk =>
  tier === 'YELLOW' || (plan.isHarmless === true && rule !== 'settings') ? 'LOW' : 'RED'
