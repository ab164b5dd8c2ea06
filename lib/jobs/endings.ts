/** Ends jobs. After a failure or a cancellation, their kind first puts things right and says what it left. */

import { type Clock, minutes, seconds } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { type AppError, errorText, messageOf } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { withStop } from '../base/format.ts'
import { asOuter, asWork, type Job, type Left, type WorkEnd } from '../base/job.ts'
import type { Log } from '../base/log.ts'
import { byOf } from '../base/requester.ts'
import { hasPlainResult, jobSentence } from '../base/sentences/jobs.ts'
import type { AuditLog } from '../safety/audit/audit-log.ts'
import { auditOutcome, type JobEnding } from '../safety/audit/job-ends.ts'
import type { KillSwitch } from '../safety/kill-switch.ts'
import type { Attention } from './attention.ts'
import type { JobLogs } from './job-log.ts'
import { patiently } from './patience.ts'
import { ifPossible } from './step-runner.ts'
import type { JobEnd, JobStore } from './store.ts'
import type { JobKind, WindUpContext } from './types.ts'

export const RESTORED =
  'Jarvis was restored from a backup that was made during this job, so the job is not continued.'
const UNRECORDED =
  'It may have gone on after that backup. Check its result before you start it again.'
const WRITE_RETRY_MS = seconds(5)
/** The alert waits for it. */
const WIND_UP_MS = minutes(2)

type Options = {
  db: Db
  clock: Clock
  log: Log
  bus: Pick<Bus<Events>, 'emit'>
  stop: Pick<KillSwitch, 'state'>
  auditLog: Pick<AuditLog, 'endJob'>
}

type Shared = {
  store: JobStore
  logs: JobLogs
  kinds: ReadonlyMap<string, JobKind<unknown>>
  kindOf(job: Job): JobKind<unknown> | undefined
  attention: Attention
  changed(id: number): void
  /** Aborted when the server stops. */
  closing: AbortSignal
}

export type Endings = {
  finish(id: number, end: JobEnd): void
  /** Ends the work that a repair has taken in, and frees what it has held. */
  endWork(id: number, text: string, code?: WorkEnd['code']): void
  endBadly(id: number, state: 'failed' | 'cancelled', error: AppError): Promise<void>
}

export const createEndings = (
  { db, clock, log, bus, stop, auditLog }: Options,
  { store, logs, kinds, kindOf, attention, changed, closing }: Shared,
): Endings => {
  const windUp = async (
    kind: JobKind<unknown> | undefined,
    context: WindUpContext<unknown>,
  ): Promise<Left | undefined> => {
    const patience = { clock, signal: closing, limitMs: context.mayAct() ? WIND_UP_MS : 0 }
    try {
      return await patiently(patience, async () => kind?.windUp?.(context))
    } catch (thrown) {
      return { text: `The state that it left is unknown: ${messageOf(thrown)}` }
    }
  }

  const resultsOf = ({ id, kind, input }: Job): Job['results'] => {
    try {
      return kinds.get(kind)?.results?.(input, { savedBy: (step) => store.saved(id, step) })
    } catch {
      // The input of another release may not fit, and its job must still end.
      return undefined
    }
  }

  const announce = (
    event: 'job.ended' | 'job.work-ended',
    job: Job,
    itsKind: JobKind<unknown> | undefined,
  ): void => {
    const { id, kind, target, title, text = '', code } = job
    const state = job.state as JobEnd['state']
    const words = { title, text, result: jobSentence(job), isPlain: hasPlainResult(job) }
    const hasWorkEnded = job.workEnd && true
    const kept = state === 'cancelled' && job.left?.isInPlace ? { isInPlace: true } : {}
    bus.emit(event, { id, kind, target, state, hasWorkEnded, ...kept, ...words, ...byOf(job.by) })
    changed(id)
    try {
      itsKind?.onEnd?.(job, code)
    } catch (error) {
      log.error('jobs: the end of a job was not handled', { job: id, reason: messageOf(error) })
    }
  }

  const auditEnd = (id: number, only: JobEnding['only']): void => {
    const job = store.find(id)!
    const ended = only === 'work' ? asWork(job) : job
    auditLog.endJob({ job: id, since: job.startedAt, only, ...auditOutcome(ended) })
  }

  /** The work is over, so its end is stored as soon as the database takes it. */
  const finish = (id: number, end: JobEnd): void => {
    if (closing.aborted) return
    const { state } = end
    logs.flush(id)
    try {
      const isNew = db.tx(() => {
        const open = store.find(id)!
        if (state === 'done') attention.settleEarlier(asOuter(open))
        const hasEnded = store.end(id, { ...end, results: resultsOf(open) }, clock.now())
        if (hasEnded) auditEnd(id, open.workEnd && 'repair')
        return hasEnded
      })
      if (!isNew) return
    } catch (error) {
      log.error('jobs: cannot record the end of a job', { job: id, reason: messageOf(error) })
      clock.after(WRITE_RETRY_MS, () => finish(id, end))
      return
    } finally {
      attention.refresh()
    }
    const job = store.find(id)!
    announce('job.ended', job, kindOf(job))
  }

  const endWork: Endings['endWork'] = (id, text, code) => {
    const job = store.find(id)!
    if (job.workEnd) return
    if (!code) attention.settleEarlier(job)
    db.tx(() => {
      store.endWork(id, { at: clock.now(), text, code })
      auditEnd(id, 'work')
    })
    announce('job.work-ended', asWork(store.find(id)!), kinds.get(job.kind))
  }

  const endBadly = async (id: number, state: 'failed' | 'cancelled', error: AppError) => {
    // The text outlasts STOP, so it leaves out how to release that.
    const failure = error.kind === 'halted' ? error.message : errorText(error)
    ifPossible(() => store.setFailure(id, failure, error.code))
    const job = store.find(id)!
    const kind = kindOf(job)
    const context = {
      job,
      input: job.input,
      error,
      isCancelled: state === 'cancelled',
      savedBy: (step: string) => store.saved(id, step),
      mayAct: () => !stop.state().pressed && error.code !== 'restored',
    }
    const found = await windUp(kind, context)
    // That nothing was done is known only up to the backup, so no button invites a repeat.
    const left: Left | undefined =
      error.code === 'restored' && found?.isAsBefore ? { key: found.key, text: UNRECORDED } : found
    const text = left?.text ? `${withStop(failure)} ${left.text}` : failure
    const isBad = state === 'failed' || (left !== undefined && !left.isAsBefore)
    const needsAttention = isBad && !kind?.reportsItself?.({ ...job, state, left }, error.code)
    finish(id, { state, text, left, needsAttention, code: error.code })
  }

  return { finish, endWork, endBadly }
}
