/**
 * Fills gaps in the history from Proxmox's RRD data: slowly after a start for nodes and storages,
 * on demand for guests. Never overwrites our own samples.
 */

import { type Clock, sleep } from '../../base/clock.ts'
import { isKeyOf, keyOf, parseKey } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import type { ProxmoxSource } from '../poll/proxmox-source.ts'
import { failureText } from '../poll/readings.ts'
import type { RrdSample, Timeframe } from '../proxmox/types.ts'
import type { ClusterSnapshot } from '../state/types.ts'
import { type Block, indexOf, MINUTE, QUARTER, type SlotLength, slotOf } from './blocks.ts'
import { isDiskSubject, ownerOfRootDisk } from './disks.ts'

/**
 * At most two requests per second: pvedaemon has three workers per node, which people need as well.
 */
export const PAUSE_MS = 600
/**
 * Pause after a start for each value read, which makes about 50 kB of JSON per second. A day of a
 * node has some 28,000 values.
 */
const MS_PER_VALUE = 0.5
const STORAGE_BUDGET = 50

export type BackfillOptions = {
  source: ProxmoxSource
  clock: Clock
  log: Log
  /** Of the last successful poll. */
  snapshot(): ClusterSnapshot
  /** Whether the subject has enough gaps to justify a request. */
  hasGaps(subject: string, timeframe: Timeframe): boolean
  store(subject: string, samples: RrdSample[], timeframe: Timeframe): void
  /** How many sites read their history at once. Together they take the time of one. */
  sites?: number | undefined
  signal: AbortSignal
}

/**
 * Reads and stores one subject after the other. Ends without an error when the signal is aborted.
 */
export const backfill = async (options: BackfillOptions): Promise<void> => {
  const { snapshot, sites = 1 } = options
  const { nodes, storages } = snapshot()
  const ofNodes = nodes.map(({ name }) => keyOf('node', name))
  const ofStorages = storages
    .filter((s) => s.condition === 'available')
    .slice(0, STORAGE_BUDGET)
    .map(({ id }) => keyOf('storage', id))
  const plan = [
    [ofNodes, 'day'],
    [ofStorages, 'month'],
  ] as const
  for (const [subjects, timeframe] of plan)
    for (const subject of subjects) {
      const values = await readGaps(options, subject, timeframe)
      if (values !== undefined)
        await pause(options, Math.max(PAUSE_MS, values * MS_PER_VALUE) * sites)
    }
}

/** Ends early when the signal is aborted. */
export const pause = ({ clock, signal }: BackfillOptions, ms: number): Promise<void> =>
  sleep(clock, ms, signal).catch(() => undefined)

/**
 * Reads and stores RRD data; resolves to the number of values, 0 after a failure. Undefined without
 * a request: there are no gaps, or no node can answer.
 */
export const readGaps = (
  options: BackfillOptions,
  subject: string,
  timeframe: Timeframe,
): Promise<number> | undefined => {
  const { log, hasGaps, store, signal } = options
  const read = !signal.aborted && hasGaps(subject, timeframe) && readerOf(options, subject)
  if (!read) return undefined
  const readAndStore = async () => {
    const samples = await read(timeframe)
    if (!signal.aborted) store(subject, samples, timeframe)
    return samples.reduce((sum, sample) => sum + Object.keys(sample).length, 0)
  }
  return readAndStore().catch((error) => {
    log.debug(`history: RRD data of ${subject} could not be read: ${failureText(error)}`)
    return 0
  })
}

type Reader = (timeframe: Timeframe) => Promise<RrdSample[]>

/** Proxmox records a use of 0 for a container that is off, which is no reading. */
const rootDiskIn = ({ time, rootused, disk }: RrdSample): RrdSample => {
  const used = rootused ?? disk
  return used ? { time, used } : { time }
}

const readerOf = (options: BackfillOptions, subject: string): Reader | undefined => {
  if (isDiskSubject(subject)) {
    const owner = ownerOfRootDisk(subject)
    const read = owner === undefined ? undefined : readerOf(options, owner)
    return read && (async (timeframe) => (await read(timeframe)).map(rootDiskIn))
  }
  const { snapshot, source } = options
  const { nodes, guests, storages } = snapshot()
  const { kind, ref } = parseKey(subject)
  const isOnline = (name: string) => nodes.some((n) => n.name === name && n.reach === 'online')
  if (kind === 'node') return isOnline(ref) ? (t) => source.nodes.rrd(ref, t) : undefined
  if (kind === 'storage') {
    const found = storages.find(({ id }) => id === ref)
    const node = found?.nodes.find(isOnline)
    return found && node ? (t) => source.nodes.storageRrd(node, found.storage, t) : undefined
  }
  const guest = guests.find(({ vmid }) => keyOf('guest', vmid) === subject)
  if (!guest || guest.template || !isOnline(guest.node)) return undefined
  return (t) => source.guests.rrd({ node: guest.node, kind: guest.kind, vmid: guest.vmid }, t)
}

/**
 * RRD field names in the order of our metrics; memory has another name for nodes than for guests.
 */
const keys = (subject: string) =>
  isKeyOf('storage', subject) || isDiskSubject(subject)
    ? ['used']
    : ['cpu', isKeyOf('node', subject) ? 'memused' : 'mem', 'netin', 'netout']

/**
 * Writes samples into empty slots. Samples are 60 s apart for an hour or a day on PVE 9, 1200 s for
 * a day on PVE 8, and 1800 s for a month. Only the first fill minutes; all fill quarters of an
 * hour. Returns the number of filled slots.
 */
export const fillFromRrd = (
  subject: string,
  samples: RrdSample[],
  blockFor: (step: SlotLength, at: number) => Block | undefined,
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

    function put(step: SlotLength, at: number, value: number): number {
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

const sampleInterval = (samples: RrdSample[]): number | undefined => {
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
