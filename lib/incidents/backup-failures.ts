/** Remembers each failed backup of a guest, because a series of them is only one incident. */

import type { Db } from '../base/db/db.ts'
import { isKeyOf, keyOf } from '../base/keys.ts'
import { keyIn, type SiteId } from '../base/sites.ts'
import type { BackupState } from '../cluster/state/types.ts'
import type { Problem } from './problems/problems.ts'

/** `object` is the key of the guest, and `at` is the end of the run (ms). */
type BackupFailure = { object: string; at: number }

export type BackupFailures = {
  /** Takes the problems and the backups as their site sees them. */
  record(site: SiteId, problems: readonly Problem[], backups: readonly BackupState[]): void
  /** The oldest comes first. */
  since(at: number): BackupFailure[]
  sweep(until: number): void
}

/** A job that fails before it reaches a guest names none, so it counts for the overdue guests of its node. */
const listGuests = (object: string, at: number, backups: readonly BackupState[]): string[] =>
  isKeyOf('guest', object)
    ? [object]
    : backups
        .filter(
          ({ node, job }) => keyOf('node', node) === object && job?.missed && job.missed.at <= at,
        )
        .map(({ vmid }) => keyOf('guest', vmid))

export const createBackupFailures = (db: Db): BackupFailures => {
  /** Every poll finds the same failures again, and must not write for them. */
  const stored = new Set<string>()
  const add = (object: string, at: number): void => {
    if (stored.has(`${object} ${at}`)) return
    db.run('insert or ignore into backup_failures (object, at) values (?, ?)', [object, at])
    stored.add(`${object} ${at}`)
  }
  return {
    record(site, problems, backups) {
      for (const { kind, object, since } of problems) {
        if (kind !== 'backup.failed' || since === undefined) continue
        for (const guest of listGuests(object, since, backups)) add(keyIn(site, guest), since)
      }
    },
    since: (at) => db.all('select object, at from backup_failures where at >= ? order by at', [at]),
    sweep(until) {
      db.run('delete from backup_failures where at < ?', [until])
      stored.clear()
    },
  }
}
