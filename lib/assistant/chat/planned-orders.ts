/** Keeps orders until their time has come, also across a restart, and checks them again then. */

import { type Clock, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { dateTime } from '../../base/format.ts'
import type { Requester } from '../../base/requester.ts'
import { harmless } from '../../base/sanitize.ts'
import { refIn, type SiteId, siteNamed } from '../../base/sites.ts'
import { guestByRef } from '../../cluster/sites/rows.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'
import type { Accounts } from '../../safety/accounts/accounts.ts'
import { toolNamed } from '../../tools/registry.ts'
import type { OrderCall } from './intents/order-calls.ts'
import { dueAtOf, type OrderTiming } from './intents/timing.ts'

export type PlannedOrderOptions = {
  db: Db
  clock: Clock
  timeZone: string
  snapshot(): ClusterSnapshot
  auth: { accounts: Pick<Accounts, 'find' | 'address'> }
  rules?: { isRunning(application: string): boolean } | undefined
}

type TimedCall = OrderCall & { timing: OrderTiming }

export type PlannedOrder = TimedCall & {
  by: Requester
  /** Tells whether the account is still the one that gave the order. */
  passwordAt: number | undefined
  /** `302 adguard`: the number may belong to another guest by then. */
  label: string
  /** Milliseconds since 1970. Null until it is scheduled. */
  dueAt: number | null
}

/** A restart that was meant for the night must not happen at noon. */
const MAX_LATE_MS = minutes(15)
/** Timers do not follow the time of day when it is set, so they are kept short. */
const CHECK_MS = minutes(1)

const nameTarget = ({ args: { application, node }, label }: PlannedOrder): string =>
  application ? `${harmless(String(application))} ${node ? 'on' : 'in'} ${label}` : label

/** `onDue` is called with the turn whose time has come. */
export const createPlannedOrders = (
  options: PlannedOrderOptions,
  onDue: (turn: number) => void,
) => {
  const { db, clock, timeZone } = options
  const { accounts } = options.auth
  const timers = new Map<number, () => void>()
  const labelOf = ({
    vmid,
    vmids,
    node,
    nodes,
    container,
    unit,
    service,
    cluster,
  }: OrderCall['args']) => {
    const ref = refIn(siteNamed(cluster as SiteId), String(vmid ?? vmids))
    const host = node ?? nodes ?? `${ref} ${guestByRef(options.snapshot(), ref)?.name}`
    return harmless([container ?? unit ?? service ?? [], host].flat().join(' in '), 80)
  }
  const wait = (turn: number, dueAt: number) => {
    timers.get(turn)?.()
    const check = () => (clock.now() >= dueAt ? onDue(turn) : wait(turn, dueAt))
    timers.set(turn, clock.after(Math.max(0, Math.min(CHECK_MS, dueAt - clock.now())), check))
  }

  return {
    wait,
    add(turn: number, order: TimedCall, { kind, name, from }: Requester) {
      const plan: Omit<PlannedOrder, 'dueAt'> = {
        ...order,
        by: { kind, name, from, scope: 'operate' },
        passwordAt: accounts.find(name)?.passwordAt,
        label: labelOf(order.args),
      }
      db.run('insert into planned_orders (turn, plan) values (?, ?)', [turn, JSON.stringify(plan)])
    },
    find(turn: number): PlannedOrder | undefined {
      const row = db.first<{ plan: string; due_at: number | null }>(
        'select * from planned_orders where turn = ?',
        [turn],
      )
      return row && { ...JSON.parse(row.plan), dueAt: row.due_at }
    },
    /** Fixes the time, counted from now. Returns what to tell the person. */
    schedule(turn: number, plan: PlannedOrder): string {
      const dueAt = dueAtOf(plan.timing, clock.now(), timeZone)
      db.run('update planned_orders set due_at = ? where turn = ?', [dueAt, turn])
      const time = `${dateTime(dueAt, timeZone).slice(0, 16)} (${timeZone})`
      const title = plan.starts ? 'Start an application' : toolNamed(plan.tool)?.title
      return `${title}: ${nameTarget(plan)}, planned for ${time}. If it needs an approval, Jarvis asks then. To cancel it, stop this answer.`
    },
    /** Undefined if the order may run now. */
    whyNot({ by, passwordAt, label, args, timing, dueAt }: PlannedOrder): string | undefined {
      const account = accounts.find(by.name)
      if (!account || account.role === 'view' || account.passwordAt !== passwordAt)
        return 'the account that gave it has changed'
      if (labelOf(args) !== label) return `${label} was renamed or cannot be found`
      // A guest that was stopped for a while is started however late it is.
      const isLate = timing.kind !== 'for' && clock.now() - (dueAt ?? 0) > MAX_LATE_MS
      return isLate ? 'Jarvis was not running at that time' : undefined
    },
    /** What to tell the person if there is nothing left to do. */
    whyNeedless: (plan: PlannedOrder): string | undefined =>
      plan.starts && options.rules?.isRunning(plan.starts)
        ? `${nameTarget(plan)} is running already, so nothing was changed.`
        : undefined,
    remove(turn: number) {
      timers.get(turn)?.()
      timers.delete(turn)
      db.run('delete from planned_orders where turn = ?', [turn])
    },
    /** After a restart. Leaves a minute for the first poll. */
    recover() {
      const rows = db.all<{ turn: number; due_at: number }>(
        'select turn, due_at from planned_orders where due_at is not null',
      )
      for (const { turn, due_at } of rows) wait(turn, Math.max(due_at, clock.now() + CHECK_MS))
    },
    close() {
      for (const cancel of timers.values()) cancel()
    },
  }
}
