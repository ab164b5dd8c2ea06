/**
 * Fills gaps in the history from Proxmox's RRD data after a start: all nodes, and a limited number
 * of storages and guests. Never overwrites our own samples.
 */

import { type Clock, sleep } from '../../base/clock.ts'
import { isKeyOf, keyOf } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import type { Sample, Timeframe } from '../../proxmox/types.ts'
import type { ProxmoxSource } from '../poll/proxmox-source.ts'
import { failureText } from '../poll/readings.ts'
import type { ClusterSnapshot } from '../state/types.ts'
import { type Block, indexOf, MINUTE, QUARTER, type Step, slotOf } from './blocks.ts'

/**
 * At most two requests per second: pvedaemon has three workers per node, which people need as well.
 */
const PAUSE_MS = 600
/** One day of a guest is 1440 rows, so more guests would be too much load. */
const GUEST_BUDGET = 100
const STORAGE_BUDGET = 50

export type BackfillOptions = {
  source: ProxmoxSource
  clock: Clock
  log: Log
  snapshot: ClusterSnapshot
  /** Whether the subject has enough gaps to justify a request. */
  hasGaps(subject: string, timeframe: Timeframe): boolean
  store(subject: string, samples: Sample[]): void
  /** How many sites read their history at once. Together they take the time of one. */
  sites?: number | undefined
  signal: AbortSignal
}

type RrdRead = { subject: string; timeframe: Timeframe; read(t: Timeframe): Promise<Sample[]> }

/**
 * Reads and stores one subject after the other. Ends without an error when the signal is aborted.
 */
export const backfill = async (options: BackfillOptions): Promise<void> => {
  const { clock, log, hasGaps, store, signal, sites = 1 } = options
  for (const { subject, timeframe, read } of plannedReads(options)) {
    if (signal.aborted) return
    if (!hasGaps(subject, timeframe)) continue
    try {
      const samples = await read(timeframe)
      if (signal.aborted) return
      store(subject, samples)
    } catch (error) {
      log.debug(`history: RRD data of ${subject} could not be read: ${failureText(error)}`)
    }
    try {
      await sleep(clock, PAUSE_MS * sites, signal)
    } catch {
      return
    }
  }
}

const plannedReads = ({ snapshot, source }: BackfillOptions): RrdRead[] => {
  const online = snapshot.nodes.filter((n) => n.reach === 'online').map((n) => n.name)
  const ofNode = (timeframe: Timeframe) =>
    online.map((name) => ({
      subject: keyOf('node', name),
      timeframe,
      read: (t: Timeframe) => source.nodes.rrd(name, t),
    }))
  const guests = snapshot.guests
    .filter((g) => !g.template && online.includes(g.node))
    .sort((a, b) => Number(b.condition === 'running') - Number(a.condition === 'running'))
    .slice(0, GUEST_BUDGET)
    .map(({ vmid, node, kind }) => ({
      subject: keyOf('guest', vmid),
      timeframe: 'day' as const,
      read: (t: Timeframe) => source.guests.rrd({ node, kind, vmid }, t),
    }))
  // Storages come before guests: the "full in 9 days" forecast matters more than graphs, and a
  // month is one request.
  const storages = snapshot.storages
    .filter((s) => s.condition === 'available')
    .slice(0, STORAGE_BUDGET)
    .flatMap(({ id, storage, nodes }) => {
      const node = nodes.find((n) => online.includes(n))
      const read = (t: Timeframe) => source.nodes.storageRrd(node!, storage, t)
      return node ? [{ subject: keyOf('storage', id), timeframe: 'month' as const, read }] : []
    })
  return [...ofNode('day'), ...storages, ...guests, ...ofNode('month')]
}

/**
 * RRD field names in the order of our metrics; memory has another name for nodes than for guests.
 */
const keys = (subject: string) =>
  isKeyOf('storage', subject)
    ? ['used']
    : ['cpu', isKeyOf('node', subject) ? 'memused' : 'mem', 'netin', 'netout']

/**
 * Writes samples into empty slots. Samples are 60 s apart for an hour or a day on PVE 9, 1200 s for
 * a day on PVE 8, and 1800 s for a month. Only the first fill minutes; all fill quarters of an
 * hour. Returns the number of filled slots.
 */
export const fillFromRrd = (
  subject: string,
  samples: Sample[],
  blockFor: (step: Step, at: number) => Block | undefined,
): number => {
  const interval = sampleInterval(samples)
  if (interval === undefined) return 0
  let filled = 0
  keys(subject).forEach((key, metric) => {
    const known = samples.flatMap(({ time, [key]: value }) =>
      value === undefined || !Number.isFinite(value) ? [] : [{ at: time * 1000, value }],
    )
    if (interval <= MINUTE) for (const { at, value } of known) filled += put(MINUTE, at, value)
    for (const { at, value } of quarters(known, interval)) filled += put(QUARTER, at, value)

    function put(step: Step, at: number, value: number): number {
      const block = blockFor(step, at)
      if (!block) return 0
      const i = indexOf(step, metric, slotOf(step, at))
      if (!Number.isNaN(block.data[i])) return 0
      block.data[i] = value
      block.dirty = true
      return 1
    }
  })
  return filled
}

const sampleInterval = (samples: Sample[]): number | undefined => {
  let smallest: number | undefined
  for (let i = 1; i < samples.length; i++) {
    const gap = samples[i]!.time - samples[i - 1]!.time
    if (gap > 0 && (smallest === undefined || gap < smallest)) smallest = gap
  }
  return smallest
}

/** Averages per quarter of an hour; a longer sample counts for each quarter that it covers. */
const quarters = (samples: { at: number; value: number }[], interval: number) => {
  const sums = new Map<number, { sum: number; count: number }>()
  for (const { at, value } of samples)
    for (let t = at - (at % 900_000); t < at + interval * 1000; t += 900_000) {
      const old = sums.get(t) ?? { sum: 0, count: 0 }
      sums.set(t, { sum: old.sum + value, count: old.count + 1 })
    }
  return [...sums].map(([at, { sum, count }]) => ({ at, value: sum / count }))
}
