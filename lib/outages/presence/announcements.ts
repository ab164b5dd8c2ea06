/** Stores who has pressed "I am working on it", by the key of the guest. */
import type { Clock } from '../../base/clock.ts'
import type { Db } from '../../db/db.ts'

/** The end is told as a time of day, which a longer span would make ambiguous. */
export const MOST_HOURS = 12

/** `until` in ms since 1970. */
export type Announcement = { until: number; madeBy: string }

export type Announcements = {
  /** Undefined once its time is over. */
  of(object: string): Announcement | undefined
  set(object: string, announcement: Announcement): void
  end(object: string): void
}

export const createAnnouncements = (db: Db, clock: Pick<Clock, 'now'>): Announcements => {
  const rows = db.all<Announcement & { object: string }>(
    'select object, until, made_by as madeBy from announced_work',
  )
  const all = new Map(rows.map(({ object, until, madeBy }) => [object, { until, madeBy }]))
  return {
    of(object) {
      const found = all.get(object)
      return found && found.until > clock.now() ? found : undefined
    },
    set(object, { until, madeBy }) {
      db.run('insert or replace into announced_work values (?, ?, ?)', [object, until, madeBy])
      all.set(object, { until, madeBy })
    },
    end(object) {
      if (all.has(object)) db.run('delete from announced_work where object = ?', [object])
      all.delete(object)
    },
  }
}
