/**
 * History of a node or guest: samples of Jarvis, and where they are missing, data of Proxmox (RRD),
 * which also has values that Jarvis does not store (disk, load). Gaps stay gaps.
 */

import { errorText } from '../../lib/base/errors.ts'
import type { Metric } from '../../lib/cluster/history/samples.ts'
import type { RrdSample } from '../../lib/cluster/proxmox/types.ts'
import type { Past, PastKey } from '../../views/cluster/graphs.ts'
import type { Got } from '../../views/cluster/loaded.ts'
import { type RangeName, ranges } from '../../views/cluster/time-range.ts'
import type { AppContext } from '../context.ts'

type Wanted = {
  /** `node/Home`, `guest/303`, `storage/Home/local`. */
  subject: string
  range: RangeName
  /** The end in ms; now by default. */
  to?: number
  own: Metric[]
  /** Whether it is online now. */
  isNow: boolean
  /** Column → key in the RRD data. Columns without an entry are not read from Proxmox. */
  rrd?: Partial<Record<PastKey, string>> | undefined
  samples?: Got<RrdSample[]> | undefined
}

export const pastOf = (
  { cluster, clock, incidents }: Pick<AppContext, 'cluster' | 'clock' | 'incidents'>,
  w: Wanted,
): Past => {
  const { ms, step } = ranges[w.range]
  const to = w.to ?? clock.now()
  const from = to - ms - ((to - ms) % step)
  const steps = Math.ceil((to - from) / step)
  const series: Past['series'] = {}
  for (const metric of w.own) {
    const { values } = cluster.history.series(w.subject, metric, { from, to, step: step / 1000 })
    series[metric] = values.slice(0, steps)
  }
  const rows = w.samples?.value ?? []
  for (const [key, column] of Object.entries(w.rrd ?? {}) as [PastKey, string][]) {
    const theirs = meansOf(rows, column, { from, step, steps })
    series[key] = theirs.map((mean, i) => series[key]?.[i] ?? mean)
  }
  const failure = failureOf(w.samples)
  const during = [
    ...incidents.active().filter(({ object }) => object === w.subject),
    ...incidents.ended({ object: w.subject, endedSince: from }),
  ]
  return { range: w.range, from, to, step, series, isNow: w.isNow, failure, incidents: during }
}

const failureOf = (got: Got<RrdSample[]> | undefined) =>
  got?.error && `The history of Proxmox: ${errorText(got.error)}`

type Grid = { from: number; step: number; steps: number }

/** Mean of each step. A sample covers the time since the previous sample. */
const meansOf = (rows: RrdSample[], column: string, { from, step, steps }: Grid) => {
  const sums = new Float64Array(steps)
  const counts = new Uint32Array(steps)
  const length = resolutionOf(rows)
  for (const row of rows) {
    const value = row[column]
    if (value === undefined) continue
    const end = row.time * 1000
    const first = Math.max(0, Math.floor((end - length - from) / step))
    const last = Math.min(steps - 1, Math.floor((end - 1 - from) / step))
    for (let i = first; i <= last; i++) {
      sums[i]! += value
      counts[i]! += 1
    }
  }
  return Array.from(counts, (n, i) => (n === 0 ? null : sums[i]! / n))
}

/** Milliseconds between two samples: a minute for a day, half an hour for a month (PVE 9.2.11). */
const resolutionOf = (rows: RrdSample[]): number => {
  const [a, b] = [rows.at(-2), rows.at(-1)]
  return a && b && b.time > a.time ? (b.time - a.time) * 1000 : 60_000
}
