/** The tables of changes, and of the last configuration and survey of each guest. */

import { days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { RUN_GAP_MS } from './dpkg-log.ts'
import type { OwnPaths, Survey } from './services/types.ts'
import type { FileSettings } from './settings.ts'
import type { Change, NewChange, PackageRun, SettingChange, TimeSpan } from './types.ts'

export const KEPT_MS = days(90)
/** For each object and kind, so that a guest's log cannot displace its configuration changes. */
const MOST_KEPT = 50
/** A file keeps this many versions after the last one that its service has proved. */
const MOST_VERSIONS = 4
/** Only a guest that makes up files without end reaches this number. */
const MOST_OF_SERVICES = 500

type Row = Omit<Change, 'items' | 'services'> & { items: string; services: string | null }

export type ChangeStore = {
  settingsOf(object: string): { settings: FileSettings; readAt: number } | undefined
  /** Stores a reading that began at `readAt`, with its difference to the one before. */
  saveSettings(object: string, settings: FileSettings, readAt: number, change?: SettingRun): void
  /** Stores when settings were found unchanged, by object. */
  saveReadTimes(times: ReadonlyMap<string, number>): void
  /** Replaces the runs that end at `since` or later. A run that is known keeps its id. */
  replacePackages(object: string, since: number, runs: readonly PackageRun[]): void
  surveyOf(object: string): Survey | undefined
  saveSurvey(object: string, survey: Survey, changes: readonly NewChange[]): void
  ownPathsOf(object: string): OwnPaths
  saveOwnPaths(object: string, paths: OwnPaths): void
  /** The ids of all contents that a survey or a change names. */
  listContents(): Set<string>
  /** The newest first. */
  of(object: string): Change[]
  forget(object: string): void
  /** Returns the number of deleted rows. */
  deleteBefore(at: number): number
}

type SettingRun = TimeSpan & { items: SettingChange[] }

const identifySubject = (change: Change): string =>
  change.kind === 'files' ? change.items.map(({ path }) => path).join() : `${change.services}`

/** The first change after the proved state holds that state, so it stays however old it is. */
const selectSurplus = (changes: readonly Change[], survey: Survey): Change[] =>
  changes.filter((change, index) => {
    const versions = changes.filter((one) => identifySubject(one) === identifySubject(change))
    const isFirstOpen = change === versions.findLast((one) => !isCleared(one, survey))
    const isOld = index >= MOST_KEPT || change.latest < survey.at - KEPT_MS
    return (
      index >= MOST_OF_SERVICES ||
      (!isFirstOpen && (isOld || versions.indexOf(change) >= MOST_VERSIONS))
    )
  })

const isCleared = ({ services = [], latest }: Change, survey: Survey): boolean =>
  survey.services.every(({ name, provedAt = 0 }) => !services.includes(name) || provedAt >= latest)

export const createChangeStore = (db: Db): ChangeStore => {
  const of: ChangeStore['of'] = (object) =>
    db
      .all<Row>('select * from changes where object = ? order by latest desc, id desc', [object])
      .map(({ items, services, ...row }) => {
        const change = { ...row, items: JSON.parse(items) } as Change
        if (services) change.services = JSON.parse(services)
        return change
      })
  const add = (object: string, change: NewChange, id: number | null = null) => {
    const { kind, earliest, latest, items, services } = change
    db.run('insert into changes values (?, ?, ?, ?, ?, ?, ?)', [
      id,
      object,
      kind,
      earliest,
      latest,
      JSON.stringify(items),
      services ? JSON.stringify(services) : null,
    ])
    if (services) return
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
      return row && { settings: JSON.parse(row.settings) as FileSettings, readAt: row.readAt }
    },
    saveSettings: (object, settings, readAt, change) =>
      db.tx(() => {
        db.run(
          `insert into guest_settings (object, settings, read_at) values (?, ?, ?)
           on conflict (object) do update set settings = excluded.settings, read_at = excluded.read_at`,
          [object, JSON.stringify(settings), readAt],
        )
        if (change) add(object, { ...change, kind: 'configuration' })
      }),
    saveReadTimes: (times) =>
      db.tx(() => {
        for (const [object, at] of times)
          db.run('update guest_settings set read_at = ? where object = ?', [at, object])
      }),
    replacePackages: (object, since, runs) =>
      db.tx(() => {
        const known = of(object).filter(
          ({ kind, latest }) => kind === 'packages' && latest >= since,
        )
        for (const { id } of known) db.run('delete from changes where id = ?', [id])
        for (const run of runs.slice(-MOST_KEPT)) {
          const index = known.findIndex(
            ({ earliest }) => Math.abs(earliest - run.earliest) < RUN_GAP_MS / 2,
          )
          const [same] = index < 0 ? [] : known.splice(index, 1)
          add(object, { ...run, kind: 'packages' }, same?.id)
        }
      }),
    surveyOf(object) {
      const row = db.first<{ survey: string }>(
        'select survey from guest_surveys where object = ?',
        [object],
      )
      return row && JSON.parse(row.survey)
    },
    saveSurvey: (object, survey, changes) =>
      db.tx(() => {
        db.run('insert or replace into guest_surveys values (?, ?)', [
          object,
          JSON.stringify(survey),
        ])
        for (const change of changes) add(object, change)
        for (const { id } of selectSurplus(
          of(object).filter(({ services }) => services),
          survey,
        ))
          db.run('delete from changes where id = ?', [id])
      }),
    ownPathsOf(object) {
      const row = db.first<{ paths: string }>('select paths from surveyed_paths where object = ?', [
        object,
      ])
      return row ? JSON.parse(row.paths) : { added: [], excluded: [] }
    },
    saveOwnPaths: (object, paths) =>
      void db.run('insert or replace into surveyed_paths values (?, ?)', [
        object,
        JSON.stringify(paths),
      ]),
    listContents() {
      const rows = db.all<{ value: string }>(
        `select value from guest_surveys, json_tree(survey) where key = 'id'
         union select value from changes, json_tree(items) where kind = 'files' and key = 'id'`,
      )
      return new Set(rows.map(({ value }) => value))
    },
    of,
    forget: (object) =>
      db.tx(() => {
        db.run('delete from changes where object = ?', [object])
        db.run('delete from guest_settings where object = ?', [object])
        db.run('delete from guest_surveys where object = ?', [object])
        db.run('delete from surveyed_paths where object = ?', [object])
      }),
    deleteBefore: (at) =>
      db.run('delete from changes where latest < ? and services is null', [at]).changes +
      db.run('delete from guest_settings where read_at < ?', [at]).changes,
  }
}
