/** Stores who has announced work, by the key of the guest. */
import { type Clock, createDeadline, type Deadline, DRIFT_MS, hours } from '../../../base/clock.ts'
import type { Db } from '../../../base/db/db.ts'

/** The end is told as a time of day, which a longer span would make ambiguous. */
export const MOST_HOURS = 12

/** `until` in ms since 1970. */
export type WorkAnnouncement = { until: number; madeBy: string }

export type Announcements = {
  /** Undefined once its time is over. */
  of(object: string): WorkAnnouncement | undefined
  set(object: string, announcement: WorkAnnouncement): void
  end(object: string): void
}

export const createAnnouncements = (
  db: Db,
  clock: Pick<Clock, 'now' | 'monotonic'>,
): Announcements => {
  const rows = db.all<WorkAnnouncement & { object: string }>(
    'select object, until, made_by as madeBy from announced_work',
  )
  const all = new Map<string, { madeBy: string; deadline: Deadline }>()
  const remember = (object: string, { until, madeBy }: WorkAnnouncement): void =>
    void all.set(object, { madeBy, deadline: createDeadline(clock, until) })
  const set: Announcements['set'] = (object, { until, madeBy }) => {
    db.run('insert or replace into announced_work values (?, ?, ?)', [object, until, madeBy])
    remember(object, { until, madeBy })
  }
  // Nobody can have chosen a later end, so it stems from a clock that was ahead.
  for (const row of rows)
    if (row.until <= clock.now() + hours(MOST_HOURS) + DRIFT_MS) remember(row.object, row)
  return {
    of(object) {
      const found = all.get(object)
      if (!found || found.deadline() <= clock.now()) return undefined
      return { until: found.deadline(), madeBy: found.madeBy }
    },
    set,
    end(object) {
      if (all.has(object)) db.run('delete from announced_work where object = ?', [object])
      all.delete(object)
    },
  }
}
