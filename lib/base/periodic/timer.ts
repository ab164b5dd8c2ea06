/**
 * Runs periodic tasks and stores when each ran last and with which result. A failed task runs again
 * next time; a task that is still running is not started twice.
 */
import { Cron } from 'croner'
import { type Clock, isWithin } from '../clock.ts'
import type { Db } from '../db/db.ts'
import { AppError, messageOf } from '../errors.ts'
import { dateTime } from '../format.ts'
import type { Log } from '../log.ts'

/** An interval in seconds, or a cron pattern (5 or 6 fields) in a time zone. */
export type Interval = { seconds: number } | { cron: string; timeZone: string }

export type ScheduledTaskState = {
  name: string
  interval: Interval
  running: boolean
  /** Milliseconds since 1970; undefined = never. */
  lastRun?: number | undefined
  /** `ok`, or the error message. */
  lastResult?: string | undefined
  /** Duration of the last run in ms. */
  took?: number | undefined
  /** Undefined while the schedule is stopped, or if the pattern has no future date. */
  nextRun?: number | undefined
}

export type Schedule = {
  /**
   * Adds a task; on a running schedule it is active immediately. Throws `invalid` for a wrong
   * pattern. A run with the same result as the stored one is stored only after 30 minutes or at the
   * stop, so a crash can make a frequent task run early; `storesEveryRun` switches that off.
   */
  every(
    name: string,
    interval: Interval,
    work: () => unknown,
    options?: { storesEveryRun?: boolean },
  ): void
  /** `every` with a cron pattern in the schedule's time zone. Choose a minute that no other task has. */
  at(name: string, cron: string, work: () => unknown): void
  list(): ScheduledTaskState[]
  start(): void
  /** Starts no more tasks and waits for running ones. */
  stop(): Promise<void>
}

type ScheduledTask = ScheduledTaskState & {
  nextAfter(at: number): number | undefined
  work: () => unknown
  storesEveryRun: boolean
  stored: Partial<ScheduledTaskState>
  cancel?: (() => void) | undefined
  current?: Promise<void> | undefined
}

/**
 * Checks at least once an hour: longer timers fail after 24.8 days, and the machine may have been
 * asleep.
 */
const MAX_WAIT_MS = 3_600_000
/** Overdue tasks start this long after the server, in ms. */
const START_DELAY_MS = 5000
/** Each stored run writes 8 kB to the disk. */
const STORE_EVERY_MS = 1_800_000

export const createSchedule = ({
  clock,
  log,
  db,
  timeZone = 'UTC',
}: {
  clock: Clock
  log: Log
  /** Stores the last runs across restarts. */
  db?: Db
  timeZone?: string
}): Schedule => {
  const jobs = new Map<string, ScheduledTask>()
  let started = false

  const run = async (job: ScheduledTask) => {
    const began = clock.now()
    job.running = true
    try {
      await job.work()
      job.lastResult = 'ok'
    } catch (error) {
      job.lastResult = messageOf(error)
      log.error(`schedule: ${job.name} failed: ${messageOf(error)}`)
    }
    job.running = false
    job.lastRun = began
    job.took = clock.now() - began
    const { lastRun = 0, lastResult } = job.stored
    const isKnown = lastResult === job.lastResult && isWithin(lastRun, STORE_EVERY_MS, began)
    // A repeated run of a cron pattern could send a report twice.
    if (!isKnown || job.storesEveryRun || 'cron' in job.interval) remember(job)
  }

  const remember = (job: ScheduledTask) => {
    const { name, lastRun, lastResult, took } = job
    try {
      db?.run(
        `insert into schedule (name, last_run, result, took) values (?, ?, ?, ?)
         on conflict (name) do update
         set last_run = excluded.last_run, result = excluded.result, took = excluded.took`,
        [name, lastRun, lastResult, took],
      )
      job.stored = { lastRun, lastResult }
    } catch (error) {
      log.warn(`schedule: the run of ${name} could not be stored: ${messageOf(error)}`)
    }
  }

  const wait = (job: ScheduledTask) => {
    const { nextRun } = job
    if (!started || nextRun === undefined) return
    const waitingSince = clock.now()
    job.cancel = clock.after(Math.min(MAX_WAIT_MS, nextRun - waitingSince), () => {
      const now = clock.now()
      // The clock was set back, so the planned time may be far in the future: plan again.
      if (now < waitingSince) job.nextRun = job.nextAfter(now)
      if (now < nextRun) return wait(job)
      if (job.running) log.warn(`schedule: ${job.name} is still running and is not started again`)
      else job.current = run(job)
      job.nextRun = job.nextAfter(clock.now())
      wait(job)
    })
  }

  const plan = (job: ScheduledTask) => {
    const now = clock.now()
    const { lastRun = now } = job
    const next = job.nextAfter(Math.min(lastRun, now))
    job.nextRun = next && Math.max(next, now + START_DELAY_MS)
    wait(job)
  }

  const schedule: Schedule = {
    at: (name, cron, work) => schedule.every(name, { cron, timeZone }, work),
    every(name, interval, work, { storesEveryRun = false } = {}) {
      if (jobs.has(name)) throw new AppError('broken', `The task ${name} is already scheduled.`)
      const nextAfter = timesOf(interval)
      const stored = lastOf(db, name)
      const job: ScheduledTask = {
        name,
        interval,
        nextAfter,
        work,
        running: false,
        storesEveryRun,
        stored,
        ...stored,
      }
      jobs.set(name, job)
      if (started) plan(job)
    },
    list: () =>
      [...jobs.values()].map(({ name, interval, running, lastRun, lastResult, took, nextRun }) => ({
        name,
        interval,
        running,
        lastRun,
        lastResult,
        took,
        nextRun,
      })),
    start() {
      if (started) return
      started = true
      for (const job of jobs.values()) plan(job)
    },
    async stop() {
      started = false
      for (const job of jobs.values()) {
        job.cancel?.()
        job.nextRun = undefined
      }
      await Promise.all([...jobs.values()].map((job) => job.current))
      for (const job of jobs.values()) if (job.lastRun !== job.stored.lastRun) remember(job)
    },
  }
  return schedule
}

const timesOf = (interval: Interval): ScheduledTask['nextAfter'] => {
  if ('seconds' in interval) {
    if (interval.seconds > 0) return (at) => at + interval.seconds * 1000
    throw new AppError('invalid', `Each ${interval.seconds} seconds is not a valid interval.`)
  }
  try {
    // Throws for an unknown zone, which Croner would find only at the first date.
    dateTime(0, interval.timeZone)
    // Croner only calculates the date; with a callback it would start its own timers.
    const cron = new Cron(interval.cron, { timezone: interval.timeZone })
    return (at) => cron.nextRun(new Date(at))?.getTime()
  } catch (cause) {
    throw new AppError(
      'invalid',
      `The pattern ${interval.cron} (${interval.timeZone}) is not a valid cron pattern: ${messageOf(cause)}`,
      { cause, next: 'For example: "0 3 * * *" in Europe/Berlin.' },
    )
  }
}

export const lastOf = (db: Db | undefined, name: string): Partial<ScheduledTaskState> => {
  const row = db?.first<{ last_run: number; result: string; took: number }>(
    'select last_run, result, took from schedule where name = ?',
    [name],
  )
  return row ? { lastRun: row.last_run, lastResult: row.result, took: row.took } : {}
}
