/** The repairs that Jarvis has announced for the case that nobody answers. An incident has at most one. */

import { type Clock, createDeadline, type Deadline, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { ANSWER_MINUTES } from '../../base/limits.ts'
import { identifyStep, type ToolStep } from '../../incidents/repairs/plan.ts'
import type { AnyStep } from '../../incidents/repairs/repair.ts'

export type Announced = {
  /** In ms by the present clock. Undefined unless these steps are announced. */
  dueAt(incident: number, steps: readonly AnyStep[]): number | undefined
  /** Is called as long as the announcement holds. Returns false if the steps were announced already. Other steps get the whole time again. */
  add(incident: number, steps: readonly AnyStep[]): boolean
  /** What the owner has been promised, also while other steps are next. */
  of(incident: number): { steps: ToolStep[]; dueAt: number } | undefined
  hasLapsed(incident: number): boolean
  /** Returns whether it has withdrawn steps that are not among those that were `tried`. */
  withdraw(incident: number, tried?: readonly (readonly AnyStep[])[]): boolean
}

type Row = { incident: number; change: string; dueAt: number }

const ANSWER_MS = minutes(ANSWER_MINUTES)
/** An answer may have been sent while Jarvis was off, and the clock may have been set meanwhile. */
const AFTER_RESTART_MS = minutes(2)
/** A revert that has not been in question for this long, as in a guest that was off, would come as a surprise. */
const LAPSES_MS = minutes(10)
/** Once its time has come, a look may leave it in doubt only for this long. */
const OVERDUE_MS = minutes(2)

const identify = (steps: readonly AnyStep[]): string => JSON.stringify(steps.map(identifyStep))

export const createAnnounced = ({ db, clock }: { db: Db; clock: Clock }): Announced => {
  const all = new Map<number, { change: string; deadline: Deadline; heldAt: number }>()
  const remember = ({ incident, change, dueAt }: Row): void => {
    all.set(incident, { change, deadline: createDeadline(clock, dueAt), heldAt: clock.monotonic() })
  }
  const hasLapsed: Announced['hasLapsed'] = (incident) => {
    const one = all.get(incident)
    if (!one) return false
    const doubtMs = clock.monotonic() - one.heldAt
    return doubtMs >= LAPSES_MS || Math.min(doubtMs, clock.now() - one.deadline()) >= OVERDUE_MS
  }
  const find = (incident: number, steps: readonly AnyStep[]) => {
    const one = all.get(incident)
    return one?.change === identify(steps) && !hasLapsed(incident) ? one : undefined
  }
  const now = clock.now()
  for (const row of db.all<Row>(
    'select incident, change, due_at as dueAt from announced_repairs',
  )) {
    const dueAt = Math.min(Math.max(row.dueAt, now + AFTER_RESTART_MS), now + ANSWER_MS)
    remember({ ...row, dueAt })
  }
  return {
    dueAt: (incident, steps) => find(incident, steps)?.deadline(),
    add(incident, steps) {
      const known = find(incident, steps)
      if (known) {
        known.heldAt = clock.monotonic()
        return false
      }
      const change = identify(steps)
      const dueAt = clock.now() + ANSWER_MS
      db.run('insert or replace into announced_repairs values (?, ?, ?)', [incident, change, dueAt])
      remember({ incident, change, dueAt })
      return true
    },
    of(incident) {
      const one = all.get(incident)
      if (!one) return undefined
      const calls: ReturnType<typeof identifyStep>[] = JSON.parse(one.change)
      return { steps: calls.map(([tool, args]) => ({ tool, args })), dueAt: one.deadline() }
    },
    hasLapsed,
    withdraw(incident, tried = []) {
      const one = all.get(incident)
      if (!one) return false
      all.delete(incident)
      db.run('delete from announced_repairs where incident = ?', [incident])
      return tried.every((steps) => identify(steps) !== one.change)
    },
  }
}
