/** The approved schedule of updates of each site, and its newest run. Times in ms. */

import type { Db } from '../../../base/db/db.ts'
import type { SiteId } from '../../../base/sites.ts'
import type { Approved } from '../../schedules/approval.ts'
import type { ScheduleWindow, Times } from '../../schedules/window.ts'

export type Bounds = Times & {
  /** Undefined: all guests. */
  tag?: string | undefined
  packages: 'all' | 'security' | 'none'
  images: boolean
  /** It runs the updaters of the community scripts. */
  applications?: boolean | undefined
  waitDays: number
  reboot: boolean
  probationHours: number
  /** Its card has named the ZFS snapshots that a rollback deletes. Absent means that nobody has approved that. */
  coversZfs?: boolean
  /** Likewise for the migrations and restarts that come with an image. */
  coversCompose?: boolean
  /** Likewise for the writes that a rollback costs the other services of a guest. */
  coversOthers?: boolean
  /** Its card has said that the backups of earlier updates are deleted. */
  coversBackups?: boolean
}
export type UpdateSchedule = Bounds & Approved

export type ScheduleRefusal = { at: number; tries: number; text: string }
export type ScheduleReport = { at: number; subject: string; text: string }

/** What has run is read from its jobs, which have the window in their input. */
export type ScheduleRun = ScheduleWindow & {
  bounds: Bounds
  /** Tells its schedule from a later one. */
  approvedAt: number
  /** Jarvis was not running during its window. */
  isMissed: boolean
  /** By guest and kind: `302 images`. */
  refusals: Record<string, ScheduleRefusal>
  /** Undefined while it goes on. */
  report?: ScheduleReport | undefined
  /** That of the run before. */
  earlier?: ScheduleReport | undefined
}

export type ScheduleStore = {
  of(site: SiteId): UpdateSchedule | undefined
  set(site: SiteId, schedule: UpdateSchedule | undefined): void
  runOf(site: SiteId): ScheduleRun | undefined
  /** `together` is stored with it, or not at all. */
  setRun(site: SiteId, run: ScheduleRun, together?: () => void): void
}

export const createScheduleStore = (db: Db): ScheduleStore => {
  const read = (sql: string, site: SiteId) => {
    const row = db.first<{ json: string }>(sql, [site ?? ''])
    return row && JSON.parse(row.json)
  }
  return {
    of: (site) => read('select schedule as json from update_schedules where site = ?', site),
    set(site = '', schedule = undefined) {
      if (schedule)
        db.run('insert or replace into update_schedules values (?, ?)', [
          site,
          JSON.stringify(schedule),
        ])
      else db.run('delete from update_schedules where site = ?', [site])
    },
    runOf: (site) => read('select run as json from update_runs where site = ?', site),
    setRun: (site, run, together) =>
      db.tx(() => {
        db.run('insert or replace into update_runs values (?, ?)', [
          site ?? '',
          JSON.stringify(run),
        ])
        together?.()
      }),
  }
}
