/** Stores which applications of a site people have reported as broken. No reading can end such a report. */
import type { Db } from '../base/db/db.ts'
import { refIn, type SiteId } from '../base/sites.ts'
import { readMark, WRITE_MARK } from '../cluster/state/last-known.ts'

export type BrokenReport = {
  /** The id of the application, and the key of its machine without the site. */
  application: string
  machine: string
  by: string
  /** In ms since 1970. */
  at: number
  /** The id of the last repair after which it was said to be still broken. */
  stillBrokenAfter?: number | undefined
}

export type BrokenReports = {
  all(): readonly BrokenReport[]
  find(application: string): BrokenReport | undefined
  /** Without a report, that of the application is dropped. */
  set(application: string, report: BrokenReport | undefined): void
}

export const createBrokenReports = (db: Db, site: SiteId): BrokenReports => {
  const mark = refIn(site, 'broken-reports')
  let reports = readMark<BrokenReport[]>(db, mark) ?? []
  return {
    all: () => reports,
    find: (id) => reports.find(({ application }) => application === id),
    set(id, report) {
      const next = reports.filter(({ application }) => application !== id).concat(report ?? [])
      db.run(WRITE_MARK, [mark, JSON.stringify(next)])
      reports = next
    },
  }
}
