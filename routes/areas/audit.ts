import type { Route } from '../http/route.ts'
import * as audit from '../safety/audit.ts'

/** The audit log. */
export const routes = (): Route[] => [
  audit.showPage,
  audit.showText,
  audit.showJson,
  audit.exportCsv,
  audit.exportLines,
  audit.check,
]
