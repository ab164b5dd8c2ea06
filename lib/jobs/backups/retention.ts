/** Which backups a prune keeps. Pure. */
import { days } from '../../base/clock.ts'
import { dateTime } from '../../base/format.ts'
import {
  isSavedState,
  isUnfinished,
  isUsableBackup,
  PERIODS,
  type Retention,
} from '../../cluster/proxmox/storage.ts'
import type { StorageContent } from '../../cluster/proxmox/types.ts'
import type { RestoreTest } from '../../cluster/state/past.ts'

export const SAVED_STATE_MS = days(7)

/** Of the last test of this backup that could run. `tests`: the newest first. */
export const outcomeOf = (tests: readonly RestoreTest[], { volid }: { volid: string }) =>
  tests.find(({ backup, outcome }) => backup === volid && outcome !== 'not-run')?.outcome

/** `time`: `2026-11-20 13:00:00`. Weeks begin on Monday, and 1970 began on a Thursday. */
const PERIOD_OF: Record<keyof Retention, (time: string) => string | number> = {
  last: (time) => time,
  hourly: (time) => time.slice(0, 13),
  daily: (time) => time.slice(0, 10),
  weekly: (time) => Math.floor((Date.parse(time.slice(0, 10)) / days(1) + 3) / 7),
  monthly: (time) => time.slice(0, 7),
  yearly: (time) => time.slice(0, 4),
}

/**
 * The rule of Proxmox (pve-storage, `prune_mark_backup_group`): each option keeps the newest backup of so
 * many periods, and passes over periods that already have one. `backups`: the newest first.
 */
export const retained = (
  backups: readonly StorageContent[],
  retention: Retention,
  timeZone: string,
): Set<StorageContent> => {
  if (Object.keys(retention).length === 0) return new Set(backups)
  const kept = new Set<StorageContent>()
  const dropped = new Set<StorageContent>()
  for (const name of PERIODS) {
    const periodOf = ({ ctime = 0 }: StorageContent) =>
      PERIOD_OF[name](dateTime(ctime * 1000, timeZone))
    const covered = new Set([...kept].map(periodOf))
    const taken = new Set<string | number>()
    for (const backup of backups) {
      const period = periodOf(backup)
      if (dropped.has(backup) || covered.has(period)) continue
      if (taken.has(period)) dropped.add(backup)
      else if (taken.size >= (retention[name] ?? 0)) break
      else kept.add(backup)
      taken.add(period)
    }
  }
  return kept
}

/** What stays whatever the retention says, with the reason. `backups`: the guest's own, the newest first. */
export const spared = (
  backups: readonly StorageContent[],
  tests: readonly RestoreTest[],
  now: number,
): Map<string, string> => {
  const resultOf = (one: StorageContent) => outcomeOf(tests, one)
  const good = backups.filter(
    (one) => isUsableBackup(one) && !isSavedState(one) && resultOf(one) !== 'failed',
  )
  const reasons = new Map<string, string>()
  const spare = (one: StorageContent | undefined, why: string) => one && reasons.set(one.volid, why)
  for (const one of backups) {
    if (isUnfinished(one)) spare(one, 'may still be written')
    const isRecent = now - (one.ctime ?? 0) * 1000 < SAVED_STATE_MS
    if (isSavedState(one) && isRecent) spare(one, 'the state before a recent restore or rollback')
  }
  spare(
    good.find(({ verified }) => verified === 'ok'),
    'the last verified one',
  )
  spare(
    good.find((one) => resultOf(one) === 'passed'),
    'the last that passed a restore test',
  )
  spare(good[0], 'the last good one')
  if (good.length === 0) spare(backups.find(isUsableBackup), 'the last one')
  return reasons
}
