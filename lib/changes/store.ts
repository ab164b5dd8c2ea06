/** The tables of changes, and of the last configuration of each guest. */
import { days } from '../base/clock.ts'
import type { Db } from '../db/db.ts'
import type { Settings } from './settings.ts'
import type { Change, PackageRun, SettingChange, Span } from './types.ts'

export const KEPT_MS = days(90)
/** For each object and kind, so that a guest's log cannot displace its configuration changes. */
const MOST_KEPT = 50

type Row = Omit<Change, 'items'> & { items: string }

export type ChangeStore = {
  settingsOf(object: string): { settings: Settings; readAt: number } | undefined
  /** Stores a reading that began at `readAt`, with its difference to the one before. */
  saveSettings(object: string, settings: Settings, readAt: number, change?: SettingRun): void
  /** Stores when settings were found unchanged, by object. */
  saveReadTimes(times: ReadonlyMap<string, number>): void
  /** Replaces the runs that end at `since` or later. */
  replacePackages(object: string, since: number, runs: readonly PackageRun[]): void
  /** The newest first. */
  of(object: string): Change[]
  forget(object: string): void
  /** Returns the number of deleted rows. */
  deleteBefore(at: number): number
}

type SettingRun = Span & { items: SettingChange[] }

export const createChangeStore = (db: Db): ChangeStore => {
  const add = (object: string, kind: Change['kind'], run: SettingRun | PackageRun) => {
    db.run('insert into changes (object, kind, earliest, latest, items) values (?, ?, ?, ?, ?)', [
      ...[object, kind, run.earliest, run.latest],
      JSON.stringify(run.items),
    ])
    db.run(
      `delete from changes where id in (select id from changes where object = ? and kind = ?
       order by id desc limit -1 offset ${MOST_KEPT})`,
      [object, kind],
    )
  }
  return {
    settingsOf(object) {
      const row = db.first<{ settings: string; readAt: number }>(
        'select settings, read_at readAt from guest_settings where object = ?',
        [object],
      )
      return row && { settings: JSON.parse(row.settings) as Settings, readAt: row.readAt }
    },
    saveSettings: (object, settings, readAt, change) =>
      db.tx(() => {
        db.run(
          `insert into guest_settings (object, settings, read_at) values (?, ?, ?)
           on conflict (object) do update set settings = excluded.settings, read_at = excluded.read_at`,
          [object, JSON.stringify(settings), readAt],
        )
        if (change) add(object, 'configuration', change)
      }),
    saveReadTimes: (times) =>
      db.tx(() => {
        for (const [object, at] of times)
          db.run('update guest_settings set read_at = ? where object = ?', [at, object])
      }),
    replacePackages: (object, since, runs) =>
      db.tx(() => {
        db.run(`delete from changes where object = ? and kind = 'packages' and latest >= ?`, [
          object,
          since,
        ])
        for (const run of runs.slice(-MOST_KEPT)) add(object, 'packages', run)
      }),
    of: (object) =>
      db
        .all<Row>(
          `select id, object, kind, earliest, latest, items from changes where object = ?
           order by latest desc, id desc`,
          [object],
        )
        .map((row) => ({ ...row, items: JSON.parse(row.items) }) as Change),
    forget: (object) =>
      db.tx(() => {
        db.run('delete from changes where object = ?', [object])
        db.run('delete from guest_settings where object = ?', [object])
      }),
    deleteBefore: (at) =>
      db.run('delete from changes where latest < ?', [at]).changes +
      db.run('delete from guest_settings where read_at < ?', [at]).changes,
  }
}
