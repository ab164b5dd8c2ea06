/** When it is certain that a guest has no backup. */
import type { BackupState, Part } from '../cluster/state/types.ts'

/** Whether a missing backup is certain for each guest that is not `isIncomplete`. */
export const areBackupsListed = ({ at, failure }: Part): boolean =>
  at !== undefined && (!failure || failure.storages !== undefined)

/** False also where a storage that may hold one could not be listed. */
export const isNeverBackedUp = (part: Part, { last, isIncomplete }: BackupState): boolean =>
  !last && !isIncomplete && areBackupsListed(part)
