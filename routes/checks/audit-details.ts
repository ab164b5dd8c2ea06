import type { Check } from '../../lib/cluster/checks/types.ts'
import { targetOf } from '../../views/checks/state.ts'

/** What the audit log keeps of a check that was changed. */
export const auditDetailsOf = (check: Check) => ({
  name: check.name,
  type: check.type,
  address: targetOf(check),
  guest: check.guest,
  node: check.node,
})
