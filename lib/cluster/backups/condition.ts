/** Whether a guest's backups are missing, late or recent. Incidents, pages and the chat share it. */

import { days } from '../../base/clock.ts'
import type { BackupState, SourceStatus } from '../state/types.ts'

/** Whether a missing backup is certain for each guest that is not `isIncomplete`. */
export const areBackupsListed = ({ at, failure }: SourceStatus): boolean =>
  at !== undefined && (!failure || failure.storages !== undefined)

/** False also where a storage that may hold one could not be listed. */
export const isNeverBackedUp = (part: SourceStatus, { last, isIncomplete }: BackupState): boolean =>
  !last && !isIncomplete && areBackupsListed(part)

/** A weekly job and a day of grace. */
export const USUAL_BACKUP_DAYS = 8

export type BackupCondition = 'kept' | 'missed' | 'old' | 'never' | 'unknown'

/** `backupDays`: the threshold of the guest. `part`: the reading of the backups of its site. */
export type Standard = { now: number; backupDays: number; part: SourceStatus }

/** A threshold above the usual one means that the owner tolerates missed runs for that long. */
export const hasMissedRun = ({ job, last }: BackupState, { now, backupDays }: Standard): boolean =>
  job?.missed !== undefined &&
  (backupDays <= USUAL_BACKUP_DAYS || !last || now - last.at > days(backupDays))

/** The schedule decides. Age does where there is none, or where the owner has lowered the threshold. */
export const backupCondition = (state: BackupState, standard: Standard): BackupCondition => {
  const { now, backupDays, part } = standard
  if (!state.last) return isNeverBackedUp(part, state) ? 'never' : 'unknown'
  if (hasMissedRun(state, standard)) return 'missed'
  const kept = state.isOwnerUnknown ? 'unknown' : 'kept'
  if (now - state.last.at <= days(backupDays)) return kept
  if (state.isIncomplete) return 'unknown'
  return state.job?.isOnSchedule && backupDays >= USUAL_BACKUP_DAYS ? kept : 'old'
}

/** Follows the time of its last backup. */
export const ownerCaveat = ({ isOwnerUnknown }: BackupState): string =>
  isOwnerUnknown ? '; that backup may be of another guest with this number' : ''

export type JobStatus = 'scheduled' | 'missed' | 'off' | 'none' | 'unknown'

export const jobStatus = ({ job, uncovered, isJobUnknown }: BackupState): JobStatus => {
  if (uncovered) return 'none'
  if (isJobUnknown) return 'unknown'
  if (job?.isOff) return 'off'
  return job?.missed ? 'missed' : 'scheduled'
}

const JOB_WORDS: Record<JobStatus, string> = {
  scheduled: 'in a backup job',
  missed: 'its job missed a run',
  off: 'its job is switched off',
  none: 'in no backup job',
  unknown: 'backup job unknown',
}

export const jobWords = (state: BackupState): string => JOB_WORDS[jobStatus(state)]
