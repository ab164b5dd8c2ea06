import * as actions from '../backups/actions.ts'
import * as backups from '../backups/backups.ts'
import type { Route } from '../http/route.ts'

/** Backups, restores and restore tests. */
export const routes = (): Route[] => [
  backups.list,
  actions.schedule,
  backups.show,
  ...actions.onGuests,
]
