import type { Route } from '../http/route.ts'
import * as approvals from '../safety/approvals.ts'

/** Approvals. */
export const routes = (): Route[] => [
  approvals.list,
  approvals.listText,
  approvals.listJson,
  approvals.show,
  approvals.reopen,
  approvals.open,
  approvals.confirm,
  approvals.approve,
  approvals.deny,
]
