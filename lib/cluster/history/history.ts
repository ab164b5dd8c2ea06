/**
 * Load history of nodes, guests and storages: averages per minute for 24 h and per 15 minutes for
 * 30 d. Missed minutes stay gaps. Survives restarts.
 */

import { type Clock, days, hours, isWithin, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { messageOf } from '../../base/errors.ts'
import { isKeyOf, keyOf } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import type { SiteId } from '../../base/sites.ts'
import type { ProxmoxSource } from '../poll/proxmox-source.ts'
import type { Net } from '../poll/readings.ts'
import type { RrdSample, Timeframe, Vmid } from '../proxmox/types.ts'
import type { ClusterSnapshot } from '../state/types.ts'
import { type BackfillOptions, backfill, fillFromRrd } from './backfill.ts'
import {
  type Block,
  indexOf,
  MINUTE,
  QUARTER,
  type SlotLength,
  slotOf,
  startOf,
  storeBlocks,
} from './blocks.ts'
import { type DiskUse, isWorthRecording } from './disks.ts'
import { measureGrowth } from './forecast.ts'
import { createOnDemand, isLastHour, type OnDemand } from './on-demand.ts'
import { createSamples, KEEP_MS, type Metric, metricsOf, type Samples } from './samples.ts'

/** `from` and `to` in ms; `step` in seconds, rounded up to whole minutes. */
export type HistorySpan = { from: number; to: number; step: number }
/** `values[i]` is the average of the step that begins at `times[i]` (ms); null = gap. */
export type Series = { times: number[]; values: (number | null)[] }

export type History = {
  /**
   * Samples of `node/Home`, `guest/303` or `storage/Home/local`. Units: cpu as a fraction, memory
   * and used in bytes, netin and netout in bytes per second, temperature in °C (the processor of a
   * node). At most 3000 steps. Gaps in a span of the last hour are filled from Proxmox afterwards,
   * one subject after the other; see `fillCount`.
   */
  series(subject: string, metric: Metric, span: HistorySpan): Series
  /**
   * Fills gaps since `from` (ms; at most a day) from Proxmox, for an answer that is given only once.
   * Waits at most 2 s. Undefined if nothing is read: there are no gaps, or too many have asked.
   */
  load: OnDemand['load']
  /** Increases when old data was filled in, so that cached graphs can be redrawn. */
  fillCount(): number
  /** Records the snapshot of a successful poll; `net` holds the exact rates of guests. */
  record(snapshot: ClusterSnapshot, net: Map<Vmid, Net>, at: number): void
  /** Records the disks that are over half full. Calls `read` at most once a minute. */
  recordDisks(read: () => readonly DiskUse[]): void
  /** The growth in bytes per day, by storage id; only storages that have been filling for 6 h. */
  forecasts(): Map<string, number>
  /** Starts periodic writes, and the backfill from RRD after the first snapshot. */
  start(): void
  flush(): void
  /** Deletes expired samples; returns the number of rows. */
  sweep(): number
  stop(): void
}

export type HistoryOptions = {
  db: Db
  clock: Clock
  log: Log
  source: ProxmoxSource
  site?: SiteId
  sites?: BackfillOptions['sites']
}

/** Limits both the loss after a crash and the wear of SD cards. */
const WRITE_EVERY_MS = minutes(5)
const FORECAST_EVERY_MS = minutes(10)
const MAX_STEPS = 3000
/** The time in which gaps justify a request. The forecast needs a week. */
const CHECKED_MS: Partial<Record<Timeframe, number>> = { hour: hours(1), day: days(1) }

export const createHistory = ({ db, clock, log, source, site, sites }: HistoryOptions): History => {
  const samples = createSamples({ db, clock, log, site })
  const storages = new Set<string>()
  let forecasts = new Map<string, number>()
  let forecastAt = 0
  let stopTimer: (() => void) | undefined
  const abort = new AbortController()
  let latest: ClusterSnapshot | undefined
  let onDemand: OnDemand | undefined
  let started = false
  let fillCount = 0
  let disksMinute = 0

  const series: History['series'] = (subject, metric, span) =>
    seriesOf(samples, subject, metric, span)

  const hasGaps = (subject: string, timeframe: Timeframe) => {
    const to = clock.now()
    const from = to - (CHECKED_MS[timeframe] ?? days(7))
    const step = timeframe === 'hour' ? MINUTE : QUARTER
    const { values } = series(subject, metricsOf(subject)[0]!, { from, to, step })
    return values.filter((v) => v === null).length > values.length / 20
  }
  const store = (subject: string, rows: RrdSample[], timeframe: Timeframe) => {
    const blocks = fillGaps(samples, subject, rows, clock.now())
    // A page asks for the hour of each guest, and asks again if a crash has lost it.
    if (timeframe === 'hour') samples.storeLater(blocks)
    else storeBlocks(db, blocks)
    fillCount += 1
    // With old data a forecast may be possible now.
    if (isKeyOf('storage', subject)) forecastAt = 0
  }
  const startBackfill = () => {
    const snapshot = () => latest!
    const options = { source, clock, log, snapshot, hasGaps, store, signal: abort.signal, sites }
    onDemand = createOnDemand(options)
    backfill(options).catch((error) =>
      log.warn(`history: reading old data from Proxmox failed: ${messageOf(error)}`),
    )
  }
  const tick = () => {
    stopTimer = clock.after(WRITE_EVERY_MS, () => {
      samples.saveRecent()
      tick()
    })
  }

  return {
    series(subject, metric, span) {
      if (isLastHour(span.from, clock.now())) onDemand?.queue(subject)
      return series(subject, metric, span)
    },
    load: (subject, from) => onDemand?.load(subject, from),
    fillCount: () => fillCount,
    flush: samples.flush,
    sweep: samples.sweep,
    record(snapshot, net, at) {
      recordNodes(snapshot, at, samples.add)
      recordGuests(snapshot, net, at, samples.add)
      recordStorages(snapshot, at, samples.add, storages)
      latest = snapshot
      if (started && !onDemand) startBackfill()
    },
    recordDisks(read) {
      const now = clock.now()
      const minute = Math.floor(now / minutes(1))
      if (minute === disksMinute) return
      disksMinute = minute
      for (const { subject, use } of read().filter(isWorthRecording))
        samples.add(subject, now, [use.used])
    },
    forecasts() {
      const now = clock.now()
      if (isWithin(forecastAt, FORECAST_EVERY_MS, now)) return forecasts
      forecastAt = now
      forecasts = computeForecasts(storages, series, now)
      return forecasts
    },
    start() {
      started = true
      // Brings back the minutes that a crash has left.
      samples.flush()
      tick()
    },
    stop() {
      started = false
      stopTimer?.()
      abort.abort(new Error('stopped'))
      samples.flush()
    },
  }
}

type Add = Samples['add']

const recordNodes = (snapshot: ClusterSnapshot, at: number, add: Add) => {
  for (const { name, reach, cpu, memory, net, temperatures } of snapshot.nodes) {
    // One sensor, because a curve that changes between processor and disk shows no course.
    const processor = temperatures?.sensors.find((s) => s.part === 'processor')
    const celsius = (processor ?? temperatures?.hottest)?.celsius
    if (reach === 'online')
      add(keyOf('node', name), at, [cpu, memory?.used, net?.in, net?.out, celsius])
  }
}

/** A stopped guest counts as 0; an unknown one leaves a gap. */
const recordGuests = (snapshot: ClusterSnapshot, net: Map<Vmid, Net>, at: number, add: Add) => {
  for (const { vmid, condition, template, cpu, memory } of snapshot.guests) {
    if (condition === 'unknown' || template) continue
    const rate = condition === 'stopped' ? { in: 0, out: 0 } : net.get(vmid)
    add(keyOf('guest', vmid), at, [cpu, memory?.used, rate?.in, rate?.out])
  }
}

const recordStorages = (snapshot: ClusterSnapshot, at: number, add: Add, storages: Set<string>) => {
  storages.clear()
  for (const { id, condition, use } of snapshot.storages) {
    if (condition !== 'available' || !use) continue
    add(keyOf('storage', id), at, [use.used])
    storages.add(id)
  }
}

const seriesOf = (samples: Samples, subject: string, metric: Metric, span: HistorySpan): Series => {
  const step = Math.max(1, Math.ceil(span.step / 60)) * 60_000
  const base: SlotLength = step >= QUARTER * 1000 ? QUARTER : MINUTE
  const from = span.from - (span.from % step)
  const count = Math.min(MAX_STEPS, Math.max(0, Math.ceil((span.to - from) / step)))
  const times: number[] = []
  for (let i = 0; i < count; i++) times.push(from + i * step)
  const index = metricsOf(subject).indexOf(metric)
  if (index < 0) return { times, values: times.map(() => null) }
  if (base === QUARTER) samples.updateDay(subject)
  const read = reader((at) => samples.block(subject, base, at), base, index)
  return { times, values: times.map((time) => read(time, time + step) ?? null) }
}

/** Averages over time ranges; reads each block once. */
const reader = (block: (at: number) => Block, base: SlotLength, metric: number) => {
  let current: Block | undefined
  return (from: number, to: number): number | undefined => {
    let sum = 0
    let count = 0
    for (let at = from; at < to; at += base * 1000) {
      if (current?.start !== startOf(base, at)) current = block(at)
      const value = current.data[indexOf(base, metric, slotOf(base, at))]!
      if (Number.isNaN(value)) continue
      sum += value
      count += 1
    }
    return count > 0 ? sum / count : undefined
  }
}

const computeForecasts = (storages: Set<string>, series: History['series'], now: number) => {
  const found = new Map<string, number>()
  for (const id of storages) {
    const past = series(keyOf('storage', id), 'used', {
      from: now - days(7),
      to: now,
      step: QUARTER,
    })
    const perDay = measureGrowth(past, now)
    if (perDay) found.set(id, perDay)
  }
  return found
}

/** Adds RRD samples where we have none, and returns the blocks to store. */
const fillGaps = (samples: Samples, subject: string, rows: RrdSample[], now: number): Block[] => {
  samples.updateDay(subject)
  const blocks = new Map<string, Block>()
  let last: Block | undefined
  const blockFor = (step: SlotLength, at: number): Block | undefined => {
    if (at < now - KEEP_MS[step] || at > now) return undefined
    if (last?.step === step && last.start === startOf(step, at)) return last
    const key = `${step} ${startOf(step, at)}`
    last = blocks.get(key) ?? samples.block(subject, step, at)
    blocks.set(key, last)
    return last
  }
  fillFromRrd(subject, rows, blockFor)
  return [...blocks.values()].filter((b) => b.dirty)
}
