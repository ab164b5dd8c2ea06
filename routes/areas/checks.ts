import { listApplications } from '../api/applications.ts'
import * as changes from '../checks/changes.ts'
import * as checks from '../checks/checks.ts'
import { push, pushWithResult } from '../checks/push.ts'
import type { Route } from '../http/route.ts'

/** Service checks, and the applications that they belong to. */
export const routes = (): Route[] => [
  checks.list,
  changes.showForm,
  changes.add,
  changes.accept,
  changes.importKuma,
  changes.chooseListed,
  checks.show,
  changes.save,
  checks.run,
  changes.pause,
  changes.move,
  changes.remove,
  listApplications,
  push,
  pushWithResult,
]
