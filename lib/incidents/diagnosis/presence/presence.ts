/** Knows whether somebody is at work in a guest. A guest is asked only before an unasked step, and while that waits. */
import { type Clock, isWithin, minutes, seconds } from '../../../base/clock.ts'
import type { GuestActivity } from '../../../cluster/inside/activity.ts'
import type { Announcements } from './announcements.ts'
import {
  type AtWork,
  followActivity,
  judgeSighting,
  selectLongest,
  type WorkSighting,
} from './signs.ts'

/** Each function takes the key of any object. Nobody is ever at work on one that is no guest. */
export type Presence = {
  announcements: Announcements
  /** The sign that lasts longest, or undefined if nobody is at work. */
  of(object: string): AtWork | undefined
  /** True also for a package manager that has run for too long to count as work. */
  isInstalling(object: string): boolean
  /** Asks the guest, unless that was done a moment ago. Never rejects. */
  read(object: string): Promise<void>
  /** Asks again from time to time, as long as the guest shows work. */
  follow(object: string): void
}

type Options = {
  clock: Pick<Clock, 'now'>
  announcements: Announcements
  isRunning(object: string): boolean
  /** Returns undefined if the guest cannot be asked. Never rejects. */
  readActivity(object: string): Promise<GuestActivity | undefined>
}

const FRESH_MS = seconds(3)
const FOLLOW_MS = seconds(45)
/** A reading that nobody has followed up says nothing after this time. */
const STALE_MS = minutes(5)

export const createPresence = (options: Options): Presence => {
  const { clock, announcements, isRunning } = options
  const readings = new Map<string, { at: number; sighting: WorkSighting | undefined }>()
  const running = new Map<string, Promise<void>>()

  const wasReadWithin = (object: string, ms: number): boolean =>
    isWithin(readings.get(object)?.at ?? 0, ms, clock.now())
  const findSighting = (object: string): WorkSighting | undefined =>
    wasReadWithin(object, STALE_MS) && isRunning(object)
      ? readings.get(object)?.sighting
      : undefined

  const ask = async (object: string): Promise<void> => {
    const activity = await options.readActivity(object)
    const [before, at] = [findSighting(object), clock.now()]
    // A guest that is hard at work may not answer, so its last signs hold until they run out.
    readings.set(object, { at, sighting: activity ? followActivity(before, activity, at) : before })
    running.delete(object)
  }
  const read: Presence['read'] = async (object) => {
    if (!isRunning(object) || wasReadWithin(object, FRESH_MS)) return
    if (!running.has(object)) running.set(object, ask(object))
    await running.get(object)
  }

  return {
    announcements,
    of(object) {
      const [sighting, announced] = [findSighting(object), announcements.of(object)]
      const all = sighting ? judgeSighting(sighting) : []
      if (announced) all.push({ sign: 'announced', until: announced.until })
      return selectLongest(all.filter(({ until }) => until > clock.now()))
    },
    isInstalling: (object) => findSighting(object)?.installingSince !== undefined,
    read,
    follow(object) {
      if (findSighting(object) && !wasReadWithin(object, FOLLOW_MS)) void read(object)
    },
  }
}
