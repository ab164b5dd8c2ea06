/** Load of the last hour (nodes, guests) and day (cluster), read once a minute for all viewers. */

import { hours, minutes } from '../../lib/base/clock.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import type { Cluster } from '../../lib/cluster/cluster.ts'
import type { ClusterSnapshot, GuestState } from '../../lib/cluster/state/types.ts'
import type { LoadCurve, PanelPast } from '../../views/panels/types.ts'
import { midnightOf } from './today.ts'

/** With more guests, their history is not read. */
const MOST_GUESTS = 60
const GUEST_POINTS = 48

type Kept = { minute: number; shape: string; past: PanelPast }
const kept = new WeakMap<Cluster['history'], Kept>()

/** Cached until the next minute, when there are new samples. */
export const curvesOf = (
  { history }: Pick<Cluster, 'history'>,
  snapshot: ClusterSnapshot,
  now: number,
  timeZone: string,
): PanelPast => {
  const minute = Math.floor(now / minutes(1))
  const few = snapshot.guests.length <= MOST_GUESTS ? snapshot.guests : []
  const shape = [
    history.fillCount(),
    ...snapshot.nodes.map((n) => n.name),
    ...few.map(guestRef),
  ].join()
  const before = kept.get(history)
  if (before?.minute === minute && before.shape === shape) return before.past
  const past = read(history, snapshot.nodes, few, { now, timeZone })
  kept.set(history, { minute, shape, past })
  return past
}

/** Includes `now`, so that a curve has the same length on the full minute. */
const hourUpTo = (now: number) => ({ from: now - hours(1), to: now + 1, step: 60 })

const read = (
  history: Cluster['history'],
  nodes: ClusterSnapshot['nodes'],
  few: ClusterSnapshot['guests'],
  { now, timeZone }: { now: number; timeZone: string },
): PanelPast => {
  const hour = hourUpTo(now)
  const cpu = (subject: string): LoadCurve => whole(history.series(subject, 'cpu', hour).values)
  const midnight = midnightOf(now, timeZone)
  return {
    nodes: new Map(nodes.map(({ name }) => [name, cpu(keyOf('node', name))])),
    guests: new Map(
      few.map((g) => [guestRef(g), lastHourOf(history, g, now).cpu.slice(-GUEST_POINTS)]),
    ),
    day: dayOf(history, nodes, midnight, now),
  }
}

/** CPU and memory of a guest, 0 to 1. Minutes without used memory are gaps: the guest was off. */
export const lastHourOf = (
  history: Cluster['history'],
  guest: GuestState,
  now: number,
): { cpu: LoadCurve; memory: LoadCurve } => {
  const { memory } = guest
  const hour = hourUpTo(now)
  const series = (metric: 'cpu' | 'memory') =>
    whole(history.series(keyOf('guest', guestRef(guest)), metric, hour).values)
  const used = series('memory')
  return {
    cpu: series('cpu').map((load, i) => (used[i] === 0 ? null : load)),
    memory: used.map((bytes) => (bytes && memory?.total ? bytes / memory.total : null)),
  }
}

/** The current minute has no sample yet; this is not a gap. */
const whole = (values: LoadCurve): LoadCurve =>
  values.length > 1 && values.at(-1) === null ? values.slice(0, -1) : values

/** The mean over the nodes, weighted by their cores. */
const dayOf = (
  history: Cluster['history'],
  nodes: ClusterSnapshot['nodes'],
  from: number,
  to: number,
): LoadCurve => {
  const span = { from, to, step: 900 }
  const rows = nodes.map((n) => ({
    weight: n.cores ?? 1,
    values: history.series(keyOf('node', n.name), 'cpu', span).values,
  }))
  return Array.from({ length: Math.max(0, ...rows.map((r) => r.values.length)) }, (_, i) => {
    const seen = rows.filter((r) => typeof r.values[i] === 'number')
    const weight = seen.reduce((sum, r) => sum + r.weight, 0)
    if (weight === 0) return null
    return seen.reduce((sum, r) => sum + r.weight * r.values[i]!, 0) / weight
  })
}
