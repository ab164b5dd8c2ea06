/** Completes the entries that wait for a job with its outcome. It only adds rows, so the chain stays whole. */

import type { Db } from '../../base/db/db.ts'
import type { Job } from '../../base/job.ts'
import { recordOfJob } from '../../base/sentences/record.ts'
import type { AuditEntry } from './audit-log.ts'
import { entryIn } from './group-by-action.ts'

export type JobEnding = Pick<AuditEntry, 'outcome' | 'reason'> & {
  job: number
  /** When the job began (ms). The database uses the numbers of deleted jobs again. */
  since: number
  /** A repair may outlast the work that it has taken in. Its own entry is the first, and the others are of that work. */
  only?: 'repair' | 'work' | undefined
}

/** A job that runs has no outcome yet, so no filter takes it for done. */
export const auditOutcome = (job: Job): Pick<AuditEntry, 'outcome' | 'reason'> => {
  const { outcome, result } = recordOfJob(job)
  return { outcome: outcome === 'running' ? undefined : outcome, reason: result }
}

export const listJobEnds = (db: Db, { job, since, only, ...end }: JobEnding): AuditEntry[] => {
  const rows = db.all<{ id: number; entry: string }>(
    "select id, entry from audit where entry ->> '$.job' = ? and at >= ? order by id",
    [job, since],
  )
  const entries = new Map<number, AuditEntry>()
  for (const { id, entry } of rows) {
    const { who, askedBy, from, what, target, tier, approval, action, of = id } = entryIn(entry)
    const named = { who, askedBy, from, what, target, tier, approval, action }
    entries.set(of, { ...named, verdict: 'run', of, job, ...end })
  }
  return [...entries.values()].filter((_, index) => !only || (only === 'repair') === (index === 0))
}
