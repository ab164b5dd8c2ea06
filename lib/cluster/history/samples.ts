/** The current hour and day of each subject, kept in memory and written together. */

import { type Clock, days, hours } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { isKeyOf } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import { keyIn, type SiteId } from '../../base/sites.ts'
import type { Db } from '../../db/db.ts'
import {
  addHourToDay,
  type Block,
  dropBlocks,
  emptyBlock,
  indexOf,
  loadBlock,
  MINUTE,
  QUARTER,
  type Step,
  slotOf,
  startOf,
  storeBlocks,
} from './blocks.ts'

export type Metric = 'cpu' | 'memory' | 'netin' | 'netout' | 'used' | 'temperature'

const MACHINE: Metric[] = ['cpu', 'memory', 'netin', 'netout']
/** Add new metrics at the end: older blocks are shorter and read as gaps there. */
const NODE: Metric[] = [...MACHINE, 'temperature']
const STORAGE: Metric[] = ['used']
/** The metrics of a subject, in the order in which blocks store them. */
export const metricsOf = (subject: string): Metric[] =>
  isKeyOf('storage', subject) ? STORAGE : isKeyOf('node', subject) ? NODE : MACHINE

/** How long blocks are kept, in ms. */
export const KEEP_MS: Record<Step, number> = { 60: hours(24), 900: days(30) }

/** The current blocks of a subject, and the number of readings per metric in the current minute. */
type OpenBlocks = { hour: Block; day: Block; minute: number; counts: number[] }

export type Samples = {
  /** Adds a reading to the average of its minute; values in the order of `metricsOf`. */
  add(subject: string, at: number, values: (number | undefined)[]): void
  /** The block for a point in time: from memory, from the database, or empty. */
  block(subject: string, step: Step, at: number): Block
  /** Updates the quarters of the current day from its minutes. */
  updateDay(subject: string): void
  /** Writes all changes in one transaction. A failure is logged, and the next flush tries again. */
  flush(): void
  /** Deletes expired blocks; returns the number of rows. */
  sweep(): number
}

type Options = { db: Db; clock: Clock; log: Log; site?: SiteId }

export const createSamples = ({ db, clock, log, site }: Options): Samples => {
  const open = new Map<string, OpenBlocks>()
  let hourNow = 0

  const block = (subject: string, step: Step, at: number): Block => {
    const start = startOf(step, at)
    const existing = open.get(subject)
    const inMemory = step === MINUTE ? existing?.hour : existing?.day
    if (inMemory?.start === start) return inMemory
    const metrics = metricsOf(subject).length
    const key = keyIn(site, subject)
    return loadBlock(db, key, step, start, metrics) ?? emptyBlock(key, step, start, metrics)
  }
  const pending = ({ hour, day }: OpenBlocks): Block[] => {
    if (hour.dirty) addHourToDay(hour, day, metricsOf(hour.subject).length)
    return [hour, day].filter((b) => b.dirty)
  }
  const flush = () => {
    try {
      storeBlocks(db, [...open.values()].flatMap(pending))
    } catch (error) {
      log.error(`history: samples could not be stored: ${messageOf(error)}`)
    }
  }
  const openBlocks = (subject: string, at: number): OpenBlocks => {
    const existing = open.get(subject)
    if (existing?.hour.start === startOf(MINUTE, at)) return existing
    const hour = block(subject, MINUTE, at)
    const fresh = { hour, day: block(subject, QUARTER, at), minute: -1, counts: [] }
    open.set(subject, fresh)
    return fresh
  }

  return {
    block,
    flush,
    updateDay(subject) {
      const existing = open.get(subject)
      if (existing) pending(existing)
    },
    add(subject, at, values) {
      // All subjects change to the next hour together, in one transaction.
      if (hourNow !== startOf(MINUTE, at)) flush()
      hourNow = startOf(MINUTE, at)
      const existing = openBlocks(subject, at)
      const minute = Math.floor(at / 60_000)
      if (existing.minute !== minute) {
        existing.minute = minute
        existing.counts = []
      }
      values.forEach((value, metric) => {
        if (value !== undefined) addToAverage(existing, metric, slotOf(MINUTE, at), value)
      })
    },
    sweep() {
      flush()
      const now = clock.now()
      // Remove subjects that no longer exist from memory.
      for (const [subject, { hour }] of open)
        if (hour.start < startOf(MINUTE, now - hours(1))) open.delete(subject)
      return dropBlocks(db, MINUTE, now - KEEP_MS[60]) + dropBlocks(db, QUARTER, now - KEEP_MS[900])
    },
  }
}

/** After a restart the stored value of the current minute counts as one reading. */
const addToAverage = (
  { hour, counts }: OpenBlocks,
  metric: number,
  slot: number,
  value: number,
) => {
  const i = indexOf(MINUTE, metric, slot)
  const old = hour.data[i]!
  const count = Number.isNaN(old) ? 0 : (counts[metric] ?? 1)
  hour.data[i] = count === 0 ? value : old + (value - old) / (count + 1)
  counts[metric] = count + 1
  hour.dirty = true
}
