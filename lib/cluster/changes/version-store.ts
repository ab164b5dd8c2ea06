/** The table of the versions that Jarvis has seen working. */

import type { Db } from '../../base/db/db.ts'
import { keyIn, refIn, type SiteId } from '../../base/sites.ts'
import { readMark, WRITE_MARK } from '../state/last-known.ts'
import type { ServerRecord } from './data/tables/types.ts'
import type { DataRecords } from './data/types.ts'
import type { WorkingVersion } from './working-version.ts'

/** The last whole run in a machine. `at` is in ms, or 0 if a run is due. `setAsideBytes`: the programs that going back has replaced. */
export type VersionInspection = {
  at: number
  setAsideBytes: number
  /** When Jarvis last began to delete all of those programs (ms). */
  clearedAt?: number | undefined
  /** The last job whose Undo has found its newer image to be gone everywhere. */
  jobWithoutImage?: number | undefined
  /** When Jarvis last tried to take a baseline (ms), and whether the machine had one afterwards. */
  baseline?: { at: number; exists: boolean; hasKeys?: boolean | undefined } | undefined
}

/** A `machine` is a key without its site. */
export type VersionStore = {
  of(machine: string): readonly WorkingVersion[]
  save(machine: string, versions: readonly WorkingVersion[]): void
  inspectionOf(machine: string): VersionInspection | undefined
  saveInspection(machine: string, inspection: VersionInspection | undefined): void
  requestInspection(machine: string): void
  dataOf(machine: string): DataRecords
  saveData(machine: string, records: DataRecords): void
  serversOf(machine: string): readonly ServerRecord[]
  saveServers(machine: string, records: readonly ServerRecord[]): void
}

const nameMark = (site: SiteId, machine: string): string => refIn(site, `versions-${machine}`)
const nameDataMark = (site: SiteId, machine: string): string => refIn(site, `data-${machine}`)
const nameTablesMark = (site: SiteId, machine: string): string => refIn(site, `tables-${machine}`)

export const createVersionStore = (db: Db, site: SiteId): VersionStore => ({
  of(machine) {
    const row = db.first<{ versions: string }>(
      'select versions from working_versions where object = ?',
      [keyIn(site, machine)],
    )
    return row ? JSON.parse(row.versions) : []
  },
  save(machine, versions) {
    const object = keyIn(site, machine)
    if (versions.length === 0) db.run('delete from working_versions where object = ?', [object])
    else
      db.run(
        `insert into working_versions values (?, ?) on conflict (object)
         do update set versions = excluded.versions where versions != excluded.versions`,
        [object, JSON.stringify(versions)],
      )
  },
  inspectionOf: (machine) => readMark<VersionInspection>(db, nameMark(site, machine)) ?? undefined,
  saveInspection(machine, inspection) {
    if (inspection || this.inspectionOf(machine))
      db.run(WRITE_MARK, [nameMark(site, machine), JSON.stringify(inspection ?? null)])
  },
  dataOf: (machine) => readMark<DataRecords>(db, nameDataMark(site, machine)) ?? {},
  saveData(machine, records) {
    const text = JSON.stringify(records)
    if (text !== JSON.stringify(this.dataOf(machine)))
      db.run(WRITE_MARK, [nameDataMark(site, machine), text])
  },
  serversOf: (machine) => readMark<ServerRecord[]>(db, nameTablesMark(site, machine)) ?? [],
  saveServers(machine, records) {
    const text = JSON.stringify(records)
    if (text !== JSON.stringify(this.serversOf(machine)))
      db.run(WRITE_MARK, [nameTablesMark(site, machine), text])
  },
  requestInspection(machine) {
    this.saveInspection(machine, { setAsideBytes: 0, ...this.inspectionOf(machine), at: 0 })
  },
})
