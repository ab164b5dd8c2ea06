/** The logs of jobs: collects output for a moment, and keeps the beginning and the end of what is too long. */

import type { Clock } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { messageOf } from '../base/errors.ts'
import { limits } from '../base/limits.ts'
import type { Log } from '../base/log.ts'
import { disarmed } from '../base/sanitize.ts'
import type { JobStore } from './store.ts'

export type JobLogs = {
  add(job: number, text: string): void
  /** Writes what was collected. Never throws: a lost log must not end the work. */
  flush(job?: number): void
  /** The text from an offset (characters) on. A note stands for a part that is deleted. */
  read(job: number, from?: number, to?: number): { from: number; text: string }
  /** Characters that were logged in all. */
  size(job: number): number
}

type Options = {
  db: Db
  store: Pick<JobStore, 'setLogSize'>
  clock: Clock
  log: Log
  onGrow(job: number): void
}

/** Characters that are kept of each log, and how many of them from its beginning. */
export const MAX_LOG = limits.jobLog.most
const BEGINNING = 200_000
const PIECE = 64_000
const FLUSH_MS = 200

export const createJobLogs = ({ db, store, clock, log, onGrow }: Options): JobLogs => {
  const waiting = new Map<number, { text: string; cancel: () => void }>()

  const write = (job: number, text: string) =>
    db.tx(() => {
      const start = sizeOf(db, job)
      db.run('insert into job_log (job, start, size, text) values (?, ?, ?, ?)', [
        job,
        start,
        text.length,
        text,
      ])
      store.setLogSize(job, start + text.length)
      const oldest = start + text.length - (MAX_LOG - BEGINNING)
      db.run('delete from job_log where job = ? and start >= ? and start + size < ?', [
        job,
        BEGINNING,
        oldest,
      ])
    })

  const flushOne = (job: number) => {
    const pending = waiting.get(job)
    if (!pending) return
    pending.cancel()
    waiting.delete(job)
    try {
      write(job, pending.text)
      onGrow(job)
    } catch (error) {
      log.error('jobs: cannot write to the log of a job', { job, reason: messageOf(error) })
    }
  }

  return {
    add(job, raw) {
      // Cut first: one call may bring the whole output of a command.
      const text = disarmed(raw.length > MAX_LOG ? shortened(raw) : raw)
      for (const piece of piecesOf(text)) {
        const pending = waiting.get(job)
        if (pending) pending.text += piece
        else waiting.set(job, { text: piece, cancel: clock.after(FLUSH_MS, () => flushOne(job)) })
        if ((pending?.text.length ?? piece.length) >= PIECE) flushOne(job)
      }
    },
    flush(job) {
      for (const id of job === undefined ? [...waiting.keys()] : [job]) flushOne(id)
    },
    read(job, from = 0, to = Number.MAX_SAFE_INTEGER) {
      const pieces = db.all<{ start: number; text: string }>(
        `select start, text from job_log where job = ? and start < ? and start + size > ?
         order by start`,
        [job, to, from],
      )
      let end = from
      const parts = pieces.map(({ start, text }) => {
        const gap = start > end ? leftOut(start - end) : ''
        end = start + text.length
        return gap + text.slice(Math.max(0, from - start), to - start)
      })
      return { from, text: parts.join('') }
    },
    size: (job) => sizeOf(db, job),
  }
}

export const leftOut = (characters: number): string =>
  `\n[${characters} characters of the log are left out here]\n`

const shortened = (text: string): string => {
  const end = MAX_LOG - 2 * BEGINNING
  return text.slice(0, BEGINNING) + leftOut(text.length - BEGINNING - end) + text.slice(-end)
}

/** Never cuts a character in two: the database would replace both halves. */
function* piecesOf(text: string): Generator<string> {
  for (let at = 0; at < text.length; ) {
    const end = at + PIECE
    const isSplit = /[\ud800-\udbff]/.test(text[end - 1] ?? '')
    yield text.slice(at, isSplit ? end - 1 : end)
    at = isSplit ? end - 1 : end
  }
}

const sizeOf = (db: Db, job: number) =>
  db.first<{ log_size: number }>('select log_size from jobs where id = ?', [job])?.log_size ?? 0
