import * as actions from '../backups/actions.ts'
import * as backups from '../backups/backups.ts'
import { deleteSnapshot, listSnapshots } from '../backups/snapshots.ts'
import type { Route } from '../http/route.ts'

/** Backups, restores and restore tests. */
export const routes = (): Route[] => [
  backups.list,
  listSnapshots,
  deleteSnapshot,
  actions.schedule,
  backups.show,
  ...actions.onGuests,
]
