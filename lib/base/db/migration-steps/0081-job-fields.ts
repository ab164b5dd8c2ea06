/** Completes the plans of restores, the former programs and the marks of guests, wherever a job has stored them. */
import type { Db } from '../db.ts'
import { rewriteJson, type StoredFields } from './rewrite-json.ts'

const OF_JOBS = [
  ['jobs', 'input'],
  ['job_steps', 'saved'],
] as const

export const completeJobs = (db: Db): void => {
  for (const column of OF_JOBS)
    rewriteJson(db, column, '"memoryMiB":', (plan) => {
      if (plan.backup && plan.binds) plan.room ??= []
    })
  rewriteJson(db, ['jobs', 'input'], '"parked":', (program) => {
    if (program.parked && program.units) program.own ??= []
  })
  // Proxmox adds a uid to `meta` by itself, so a mark no longer has its hash.
  rewriteJson(db, ['jobs', 'input'], '"meta":', ({ settings, snapshots, tasks }) => {
    if (settings && snapshots && tasks) delete (settings as StoredFields).meta
  })
}
