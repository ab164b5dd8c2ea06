/**
 * The newest minutes of all subjects of a site as one row, so that a crash loses few of them and
 * blocks need to be written only once an hour.
 */

import type { Db } from '../../base/db/db.ts'
import type { SiteId } from '../../base/sites.ts'
import { type Block, indexOf, MINUTE, metricsIn } from './blocks.ts'

/** Slots `first` to `last` of the hour that begins at `start` (ms). */
export type Minutes = { start: number; first: number; last: number }

/** With the number of metrics, which a later version may raise. */
type Subjects = [subject: string, metrics: number][]
type Row = { start: number; first: number; slots: number; subjects: string; data: ArrayBuffer }

/** `hours` holds the block of each subject for that hour. */
export const storeRecent = (
  db: Db,
  site: SiteId,
  { start, first, last }: Minutes,
  hours: [subject: string, hour: Block][],
): void => {
  const slots = last - first + 1
  const subjects: Subjects = hours.map(([subject, hour]) => [subject, metricsIn(hour)])
  const data = new Float32Array(subjects.reduce((sum, [, metrics]) => sum + metrics * slots, 0))
  let at = 0
  for (const [, hour] of hours)
    for (let metric = 0; metric < metricsIn(hour); metric++)
      for (let slot = first; slot <= last; slot++)
        data[at++] = hour.data[indexOf(MINUTE, metric, slot)]!
  db.run(
    'insert into recent_samples (site, start, first, slots, subjects, data) values (?, ?, ?, ?, ?, ?)',
    [site ?? '', start, first, slots, JSON.stringify(subjects), data],
  )
}

/** The beginnings of the hours that have rows, in ms. */
export const recentHours = (db: Db, site: SiteId): number[] =>
  db
    .all<{ start: number }>('select distinct start from recent_samples where site = ?', [
      site ?? '',
    ])
    .map(({ start }) => start)

/** Fills the gaps of an hour's blocks. Where two rows have a minute, the later one has all of it. */
export const fillFromRecent = (
  db: Db,
  site: SiteId,
  start: number,
  hourOf: (subject: string) => Block,
): void => {
  const rows = db.all<Row>(
    'select * from recent_samples where site = ? and start = ? order by id desc',
    [site ?? '', start],
  )
  for (const { first, slots, subjects, data } of rows) {
    // Copy, because the driver's buffer may not be aligned to 4 bytes.
    const values = new Float32Array(new Uint8Array(data).slice().buffer)
    let at = 0
    for (const [subject, metrics] of JSON.parse(subjects) as Subjects) {
      const hour = hourOf(subject)
      for (let metric = 0; metric < metrics; metric++)
        for (let slot = first; slot < first + slots; slot++) {
          const value = values[at++]!
          const i = indexOf(MINUTE, metric, slot)
          if (Number.isNaN(value) || !Number.isNaN(hour.data[i])) continue
          hour.data[i] = value
          hour.dirty = true
        }
    }
  }
}

/** Deletes the rows of a site, and those from before `before` (ms), which a removed site has left. */
export const dropRecent = (db: Db, site: SiteId, before: number): void =>
  void db.run('delete from recent_samples where site = ? or start < ?', [site ?? '', before])
