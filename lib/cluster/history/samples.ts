/** The current hour and day of each subject, kept in memory and written seldom. */

import { type Clock, days, hours } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { messageOf } from '../../base/errors.ts'
import { isKeyOf } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import { keyIn, type SiteId } from '../../base/sites.ts'
import {
  addHourToDay,
  type Block,
  dropBlocks,
  emptyBlock,
  indexOf,
  loadBlock,
  MINUTE,
  QUARTER,
  type SlotLength,
  slotOf,
  startOf,
  storeBlocks,
} from './blocks.ts'
import { isDiskSubject } from './disks.ts'
import { dropRecent, fillFromRecent, type Minutes, recentHours, storeRecent } from './recent.ts'

export type Metric = 'cpu' | 'memory' | 'netin' | 'netout' | 'used' | 'temperature'

const MACHINE: Metric[] = ['cpu', 'memory', 'netin', 'netout']
/** Add new metrics at the end: older blocks are shorter and read as gaps there. */
const NODE: Metric[] = [...MACHINE, 'temperature']
const STORAGE: Metric[] = ['used']
/** The metrics of a subject, in the order in which blocks store them. */
export const metricsOf = (subject: string): Metric[] =>
  isKeyOf('storage', subject) || isDiskSubject(subject)
    ? STORAGE
    : isKeyOf('node', subject)
      ? NODE
      : MACHINE

/** How long blocks are kept, in ms. */
export const KEEP_MS: Record<SlotLength, number> = { 60: hours(24), 900: days(30) }

/** Days are the larger blocks, and can be rebuilt from their hours. Divides a day. */
const DAYS_EVERY_MS = hours(6)

type HourAndDay = { hour: Block; day: Block }
/** The current blocks of a subject, and the number of readings per metric in the current minute. */
type OpenBlocks = HourAndDay & { minute: number; counts: number[] }

export type Samples = {
  /** Adds a reading to the average of its minute; values in the order of `metricsOf`. */
  add(subject: string, at: number, values: (number | undefined)[]): void
  /** The block for a point in time: from memory, from the database, or empty. */
  block(subject: string, step: SlotLength, at: number): Block
  /** Updates the quarters of the current day from its minutes. */
  updateDay(subject: string): void
  /** Keeps changed blocks in memory until the hour ends, or until `flush`. */
  storeLater(blocks: Block[]): void
  /** Writes the minutes since the last call as one row. After a failure the next call has them too. */
  saveRecent(): void
  /** Writes all changed blocks, with the minutes of `saveRecent`. A failure is logged. */
  flush(): void
  /** Deletes expired blocks; returns the number of rows. */
  sweep(): number
}

type Options = { db: Db; clock: Clock; log: Log; site?: SiteId }

export const createSamples = ({ db, clock, log, site }: Options): Samples => {
  const open = new Map<string, OpenBlocks>()
  const waiting = new Map<string, Block>()
  let hourNow = 0
  let unsaved: Minutes | undefined
  let hasFailed = false

  const block = (subject: string, step: SlotLength, at: number): Block => {
    const start = startOf(step, at)
    const existing = open.get(subject)
    const inMemory = step === MINUTE ? existing?.hour : existing?.day
    if (inMemory?.start === start) return inMemory
    const metrics = metricsOf(subject).length
    const key = keyIn(site, subject)
    return (
      waiting.get(idOf(key, step, start)) ??
      loadBlock(db, key, step, start, metrics) ??
      emptyBlock(key, step, start, metrics)
    )
  }
  /** Those that wait get one attempt, so that a full disk does not fill the memory. */
  const storeWithWaiting = (blocks: Block[]): void => {
    const changed = [...new Set([...blocks, ...waiting.values()])].filter((b) => b.dirty)
    waiting.clear()
    // Hours and days expire at different times, so they should not share pages.
    changed.sort((a, b) => a.step - b.step)
    storeBlocks(db, changed)
  }
  const store = (all: HourAndDay[]) => {
    all.forEach(updateDay)
    storeWithWaiting(all.flatMap(({ hour, day }) => [hour, day]))
  }
  const logFailure = (write: () => void) => () => {
    try {
      write()
    } catch (error) {
      hasFailed = true
      log.error(`history: samples could not be stored: ${messageOf(error)}`)
    }
  }
  /** Finds something new only after a crash or a failed flush. */
  const recover = (start: number) => {
    const found = new Map<string, HourAndDay>()
    fillFromRecent(db, site, start, (subject) => {
      if (!found.has(subject))
        found.set(subject, {
          hour: block(subject, MINUTE, start),
          day: block(subject, QUARTER, start),
        })
      return found.get(subject)!.hour
    })
    for (const { hour, day } of found.values()) addHourToDay(hour, day)
    store([...found.values()])
  }
  const flush = logFailure(() => {
    store([...open.values()])
    unsaved = undefined
    const starts = recentHours(db, site)
    starts.forEach(recover)
    if (starts.length > 0) dropRecent(db, site, clock.now() - KEEP_MS[QUARTER])
    hasFailed = false
  })
  /** Keeps the rows of `saveRecent`: after a crash they name the hours that the days lack. */
  const storeHours = logFailure(() => {
    const all = [...open.values()]
    all.forEach(updateDay)
    storeWithWaiting(all.map(({ hour }) => hour))
    unsaved = undefined
  })
  /** All subjects change to the next hour together, in one transaction. */
  const endHour = (now: number) => {
    if (hourNow === startOf(MINUTE, now)) return
    const areDaysDue = Math.floor(hourNow / DAYS_EVERY_MS) !== Math.floor(now / DAYS_EVERY_MS)
    if (areDaysDue || hasFailed) flush()
    else storeHours()
  }
  const saveRecent = logFailure(() => {
    if (!unsaved) return
    const { start } = unsaved
    const hours = [...open].map(([subject, { hour }]): [string, Block] => [subject, hour])
    storeRecent(
      db,
      site,
      unsaved,
      hours.filter(([, hour]) => hour.start === start),
    )
    unsaved = undefined
  })
  const markUnsaved = (slot: number) => {
    if (unsaved?.start !== hourNow) unsaved = { start: hourNow, first: slot, last: slot }
    unsaved.first = Math.min(unsaved.first, slot)
    unsaved.last = Math.max(unsaved.last, slot)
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
    saveRecent,
    storeLater(blocks) {
      for (const one of blocks) waiting.set(idOf(one.subject, one.step, one.start), one)
    },
    updateDay(subject) {
      const existing = open.get(subject)
      if (existing) updateDay(existing)
    },
    add(subject, at, values) {
      endHour(at)
      hourNow = startOf(MINUTE, at)
      markUnsaved(slotOf(MINUTE, at))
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
      const now = clock.now()
      // Without polls, nothing else ends the hour.
      endHour(now)
      // Remove subjects that no longer exist from memory.
      for (const [subject, { hour, day }] of open)
        if (!day.dirty && hour.start < startOf(MINUTE, now - hours(1))) open.delete(subject)
      return dropBlocks(db, MINUTE, now - KEEP_MS[60]) + dropBlocks(db, QUARTER, now - KEEP_MS[900])
    },
  }
}

const idOf = (subject: string, step: SlotLength, start: number): string =>
  `${subject} ${step} ${start}`

const updateDay = ({ hour, day }: HourAndDay) => {
  if (hour.dirty) addHourToDay(hour, day)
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
