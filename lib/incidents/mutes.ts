/** Mutes: objects whose problems are not reported for a while, because people work on them. */
import { type Clock, createDeadline, type Deadline } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { isKeyOf } from '../base/keys.ts'
import { minutesLeft, type TimeWindow } from '../base/time-window.ts'
import type { Problem } from './problems/problems.ts'
import type { ProblemKind } from './problems/registry.ts'

export type Mute = {
  id: number
  /** Key of the object; `node/pve` includes the guests on it, and `application/ID` all parts and checks of it. */
  object: string
  /** Only this kind of problem; undefined = all. */
  kind?: ProblemKind | undefined
  /** Undefined = until a person ends it. */
  until?: number | undefined
  /** A maintenance window: the mute counts only in these hours. */
  repeats?: TimeWindow | undefined
  reason: string
  /** The incident on whose page it was set. */
  incident?: number | undefined
  madeBy: string
  madeAt: number
}

export type Mutes = {
  list(): Mute[]
  add(mute: Omit<Mute, 'id' | 'madeAt'>): Mute
  remove(id: number): boolean
  /** The mute that covers a problem. `node`: where its object is. */
  covering(problem: Pick<Problem, 'kind' | 'object'>, node?: string): Mute | undefined
  /** The mutes and windows of single checks, and whether each counts now. */
  ofChecks(): (Mute & { isActive: boolean })[]
  /** Gives all mutes of an object to another. */
  move(from: string, to: string): void
  /** Removes all mutes of an object. */
  clear(object: string): void
  onChange(listener: () => void): void
  sweep(): void
}

type Row = Omit<Mute, 'kind' | 'until' | 'repeats' | 'incident'> & {
  incident: number | null
  repeats: string | null
  kind: ProblemKind | null
  until: number | null
}

type Options = { db: Db; clock: Pick<Clock, 'now' | 'monotonic'>; timeZone?: string }

/**
 * Whether a mute names one check. Incidents of a host have keys of the same form, so `check/nas.home` can
 * mean a check or a host. Only the page of an incident mutes a host.
 */
export const isOfOneCheck = ({ object, incident }: Mute): boolean =>
  isKeyOf('check', object) && incident === undefined

export const createMutes = ({ db, clock, timeZone = 'UTC' }: Options): Mutes => {
  const read = (): Mute[] =>
    db
      .all<Row>(
        `select id, object, kind, until, repeats, reason, incident, made_by as madeBy, made_at as madeAt
         from incident_holds order by id`,
      )
      .map((row) => ({
        ...row,
        kind: row.kind ?? undefined,
        incident: row.incident ?? undefined,
        until: row.until ?? undefined,
        repeats: row.repeats ? (JSON.parse(row.repeats) as TimeWindow) : undefined,
      }))
  let mutes: Mute[] = []
  let deadlines = new Map<number, Deadline>()
  const load = (): void => {
    const known = deadlines
    mutes = read()
    deadlines = new Map()
    for (const { id, until, madeAt } of mutes) {
      if (until === undefined) continue
      // A mute that begins in the future stems from a clock that was ahead.
      const aheadMs = Math.max(0, madeAt - clock.now())
      deadlines.set(id, known.get(id) ?? createDeadline(clock, until - aheadMs))
    }
  }
  load()
  const list = (): Mute[] =>
    mutes
      .map((mute) => ({ ...mute, until: deadlines.get(mute.id)?.() }))
      .filter(({ until }) => until === undefined || until > clock.now())
  const listeners: (() => void)[] = []
  const reload = (): void => {
    load()
    for (const listener of listeners) listener()
  }
  const isActive = ({ repeats }: Mute): boolean =>
    !repeats || minutesLeft(repeats, clock.now(), timeZone) > 0

  return {
    list,
    add({ object, kind, until, repeats, reason, incident, madeBy }) {
      const madeAt = clock.now()
      const { id } = db.run(
        `insert into incident_holds (object, kind, until, repeats, reason, incident, made_by, made_at)
         values (?, ?, ?, ?, ?, ?, ?, ?)`,
        [object, kind, until, repeats && JSON.stringify(repeats), reason, incident, madeBy, madeAt],
      )
      reload()
      return { id, object, kind, until, repeats, reason, incident, madeBy, madeAt }
    },
    remove(id) {
      const { changes } = db.run('delete from incident_holds where id = ?', [id])
      reload()
      return changes > 0
    },
    covering: ({ kind, object }, node) =>
      list().find(
        (mute) =>
          (mute.object === object || mute.object === node) &&
          !isOfOneCheck(mute) &&
          (mute.kind ?? kind) === kind &&
          isActive(mute),
      ),
    ofChecks: () =>
      list()
        .filter(isOfOneCheck)
        .map((mute) => ({ ...mute, isActive: isActive(mute) })),
    move(from, to) {
      db.run('update incident_holds set object = ? where object = ?', [to, from])
      reload()
    },
    clear(object) {
      db.run('delete from incident_holds where object = ?', [object])
      reload()
    },
    onChange: (listener) => void listeners.push(listener),
    sweep() {
      // The next start of Jarvis knows only the stored times.
      for (const { id, until = 0 } of mutes) {
        const jumpMs = (deadlines.get(id)?.() ?? 0) - until
        if (jumpMs !== 0)
          db.run(
            'update incident_holds set until = until + ?, made_at = made_at + ? where id = ?',
            [jumpMs, jumpMs, id],
          )
      }
      db.run('delete from incident_holds where until <= ?', [clock.now()])
      load()
    },
  }
}
