/**
 * The code of the migrations that SQL alone cannot do, by the name of their file in migrations/. A step must do the
 * same in every later release, so it imports nothing from outside this folder but the type of the database.
 */
import type { Db } from '../db.ts'
import { rewriteOldIncidents } from './0074-old-incidents.ts'
import { rewriteOldWork } from './0075-old-work.ts'
import { renameSettingsRevert } from './0076-settings-revert.ts'
import { completeJobs } from './0081-job-fields.ts'

export const migrationSteps: Readonly<Record<string, (db: Db) => void>> = {
  '0074_old_incidents.sql': rewriteOldIncidents,
  '0075_old_work.sql': rewriteOldWork,
  '0076_settings_revert.sql': renameSettingsRevert,
  '0081_job_fields.sql': completeJobs,
}
