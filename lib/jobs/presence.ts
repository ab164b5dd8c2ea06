/** Detects that Jarvis was away from its open jobs for so long that their approvals have lapsed. */
import { type Clock, hours, minutes } from '../base/clock.ts'
import { duration } from '../base/format.ts'
import type { JobStore } from './store.ts'

const ABSENCE_MS = hours(1)
const NOTE_EVERY_MS = minutes(1)
/** A machine that slept shows only on the wall clock, which may also have been set by an hour. */
const CLOCK_CHANGE_MS = hours(1)

export type JobPresence = {
  /** Call it before the open jobs are continued. */
  returnToOpenJobs(): void
  /** Call it when a job begins. Stores the time once a minute, for as long as jobs run. */
  attend(): void
  /** A sentence; undefined while the approval of the job holds. */
  whyLapsed(job: number): string | undefined
  /** A person has tried it again. */
  renew(job: number): void
  close(): void
}

const awayFor = (ms: number): string =>
  ms < 0
    ? 'The clock was set back while Jarvis was not running.'
    : `Jarvis was not running for ${duration(ms / 1000)}.`

type Options = { store: JobStore; clock: Clock; running(): number[] }

export const createPresence = ({ store, clock, running }: Options): JobPresence => {
  /** Also kept here, because the disk may be full. */
  const lapsed = new Map<number, string>()
  let last: { wall: number; monotonic: number } | undefined
  let stopTimer: (() => void) | undefined

  const look = (): void => {
    const now = { wall: clock.now(), monotonic: clock.monotonic() }
    const wallMs = now.wall - (last ?? now).wall
    const isAbsence =
      now.monotonic - (last ?? now).monotonic > ABSENCE_MS || wallMs > ABSENCE_MS + CLOCK_CHANGE_MS
    if (isAbsence) for (const id of running()) lapsed.set(id, awayFor(wallMs))
    last = now
  }

  const note = (): void => {
    stopTimer?.()
    look()
    if (running().length === 0) {
      last = undefined
      return
    }
    stopTimer = clock.after(NOTE_EVERY_MS, note)
    try {
      for (const id of running()) store.setSeen(id, clock.now(), lapsed.get(id))
    } catch {
      // The next start then takes the time since the last note for an absence, which is safe.
    }
  }

  return {
    returnToOpenJobs() {
      for (const { id, seenAt } of store.lastSeen()) {
        const awayMs = clock.now() - seenAt
        if (awayMs > ABSENCE_MS || awayMs < -NOTE_EVERY_MS) lapsed.set(id, awayFor(awayMs))
      }
    },
    attend: note,
    whyLapsed(job) {
      if (last) look()
      return lapsed.get(job) ?? store.find(job)?.lapsed
    },
    renew: (job) => void lapsed.delete(job),
    close: () => stopTimer?.(),
  }
}
