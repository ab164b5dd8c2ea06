/** Reads the RRD data of a node or guest when somebody looks at it, and limits the requests. */

import { hours, isWithin, minutes, seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { isKeyOf } from '../../base/keys.ts'
import type { Timeframe } from '../proxmox/types.ts'
import { type BackfillOptions, PAUSE_MS, pause, readGaps } from './backfill.ts'
import { isDiskSubject } from './disks.ts'

/** Proxmox has gaps too, and asking again would not fill them. */
const ASK_AGAIN_MS = minutes(30)
/** More than a page shows. What is left out is queued when it is drawn again. */
const MOST_QUEUED = 100
/** Reads that pass the queue. A day of a guest has 1440 rows. */
const MOST_PER_MINUTE = 5
/** After this the caller goes on with the samples that there are. */
const WAIT_MS = seconds(2)

export type OnDemand = {
  /** Queues a read of the last hour, which is skipped if that has no gaps. */
  queue(subject: string): void
  /** Reads the last hour or day, or the month of a node or root disk, at once. Undefined if nothing is read; never rejects. */
  load(subject: string, from: number): Promise<void> | undefined
}

/** A graph of the last hour begins on a full minute, so a little earlier. */
export const isLastHour = (from: number, now: number): boolean =>
  from >= now - hours(1) - minutes(2)

export const createOnDemand = (options: BackfillOptions): OnDemand => {
  const { clock, log, sites = 1 } = options
  const askedAt = new Map<string, number>()
  const running = new Map<string, Promise<void>>()
  const queued = new Set<string>()
  let loadedAt: number[] = []

  const wasAsked = (subject: string, timeframe: Timeframe): boolean => {
    const at = askedAt.get(`${subject} ${timeframe}`)
    return at !== undefined && isWithin(at, ASK_AGAIN_MS, clock.now())
  }
  const read = (subject: string, timeframe: Timeframe): Promise<void> | undefined => {
    const reading = !wasAsked(subject, timeframe) && readGaps(options, subject, timeframe)
    if (!reading) return undefined
    const key = `${subject} ${timeframe}`
    const done = reading.then(() => void running.delete(key))
    askedAt.set(key, clock.now())
    running.set(key, done)
    return done
  }
  // A set's iterator also visits what is added meanwhile.
  const drain = async () => {
    for (const subject of queued) {
      const reading = read(subject, 'hour')
      if (reading) {
        await reading
        await pause(options, PAUSE_MS * sites)
      }
      queued.delete(subject)
    }
  }
  const waitFor = (reading: Promise<void>) =>
    new Promise<void>((done) => {
      const cancel = clock.after(WAIT_MS, done)
      void reading.then(cancel).then(done)
    })

  return {
    queue(subject) {
      if (queued.has(subject) || queued.size >= MOST_QUEUED) return
      queued.add(subject)
      if (queued.size > 1) return
      drain().catch((error) => {
        queued.clear()
        log.warn(`history: reading old data from Proxmox failed: ${messageOf(error)}`)
      })
    },
    load(subject, from) {
      const now = clock.now()
      // For a guest, the coarse month would hide that the minutes of its day are missing.
      const isMonth = (isKeyOf('node', subject) || isDiskSubject(subject)) && from < now - hours(25)
      const timeframe = isMonth ? 'month' : isLastHour(from, now) ? 'hour' : 'day'
      let reading = running.get(`${subject} ${timeframe}`)
      loadedAt = loadedAt.filter((at) => isWithin(at, minutes(1), now))
      if (!reading && loadedAt.length < MOST_PER_MINUTE) {
        reading = read(subject, timeframe)
        if (reading) loadedAt.push(now)
      }
      return reading && waitFor(reading)
    },
  }
}
