/** Earlier looks at a disk, which tell what has grown. */
import { type Clock, days, hours } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import type { SpaceBreakdown } from './parts.ts'
import type { SpacePart } from './types.ts'

type Compared = SpaceBreakdown & { comparedAt?: number | undefined }

export type SpaceLooks = {
  /** Adds the growth since the oldest look of the last 30 days. Those who ask meanwhile share one count. */
  take(disk: string, count: () => Promise<SpaceBreakdown>): Promise<Compared>
}

const KEPT_MS = days(30)
const MOST_KEPT = 50

export const createSpaceLooks = (db: Db, clock: Clock): SpaceLooks => {
  const running = new Map<string, Promise<Compared>>()

  const keep = (disk: string, parts: SpacePart[], now: number): void => {
    try {
      db.run('delete from space_looks where at < ?', [now - KEPT_MS])
      const kept = JSON.stringify(parts.slice(0, MOST_KEPT))
      db.run('insert into space_looks values (?, ?, ?)', [disk, now, kept])
    } catch {
      // The full disk may be that of Jarvis.
    }
  }

  const compare = (disk: string, look: SpaceBreakdown): Compared => {
    const now = clock.now()
    const rows = db.all<{ at: number; parts: string }>(
      'select at, parts from space_looks where disk = ? and at between ? and ? order by at',
      [disk, now - KEPT_MS, now],
    )
    if (!look.isCutOff && now - (rows.at(-1)?.at ?? 0) >= hours(6)) keep(disk, look.parts, now)
    const before: SpacePart[] = JSON.parse(rows[0]?.parts ?? '[]')
    const withGrowth = (part: SpacePart): SpacePart => {
      const earlier = before.find(({ name }) => name === part.name)
      return earlier && !part.isRest ? { ...part, growth: part.size - earlier.size } : part
    }
    return { ...look, parts: look.parts.map(withGrowth), comparedAt: rows[0]?.at }
  }

  return {
    take(disk, count) {
      const look =
        running.get(disk) ??
        count()
          .then((found) => compare(disk, found))
          .finally(() => running.delete(disk))
      running.set(disk, look)
      return look
    },
  }
}
