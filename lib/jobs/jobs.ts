/**
 * Runs jobs: one step after the other, each recorded before it has an effect. After a restart, a job
 * goes on where it was.
 */
import type { AuditLog, Entry } from '../audit/audit-log.ts'
import type { Rights } from '../auth/rights.ts'
import { type Clock, days, seconds } from '../base/clock.ts'
import { AppError, errorText, messageOf, type OutcomeCode, toAppError } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Log } from '../base/log.ts'
import { byOf } from '../base/requester.ts'
import type { Db } from '../db/db.ts'
import type { Events } from '../events/types.ts'
import type { KillSwitch } from '../safety/kill-switch.ts'
import { createJobLogs, type JobLogs } from './job-log.ts'
import { createStepRunner } from './steps.ts'
import { createJobStore, type JobQuery, type JobStore } from './store.ts'
import type { Job, JobKind, JobRequester, JobState, JobStep, StepState } from './types.ts'

export type Jobs = {
  /** Adds a kind of job. Call it before `recover`. */
  register<Input>(kind: JobKind<Input>): void
  /**
   * Records the job and starts it. Throws `conflict` if another job works on the target, `halted`
   * while STOP is pressed.
   */
  start<Input>(kind: JobKind<Input>, input: Input, by: JobRequester): Job
  find(id: number): Job | undefined
  /** The newest first. */
  list(query?: JobQuery): Job[]
  /** The open job of a target. */
  openOn(target: string): Job | undefined
  log: JobLogs['read']
  /** What a step has stored with `save`. */
  saved(id: number, step: string): unknown
  /** Resolves when the job has ended, or with its present state when the server stops. */
  ended(id: number): Promise<Job>
  /** Ends the running step. Throws `conflict` if the job has ended. */
  cancel(id: number, by: JobRequester): void
  /** Runs the failed step again, or from a named step on. Throws `conflict`, `not-found`. */
  retry(id: number, by: JobRequester, from?: string): Job
  /** Whether the failed step may be skipped. */
  canSkip(job: Job): boolean
  /** Skips the failed step and continues. Throws `conflict`. */
  skip(id: number, by: JobRequester): Job
  /** Aborts the open-ended steps of owners who lost their rights. Other jobs end before their next step. */
  endWithoutRights(): void
  /** After a restart: continues what was running. */
  recover(): void
  /** Calls back after each change of a job or its log. */
  onChange(listener: (id: number) => void): () => void
  sweep(): number
  close(): void
}

export type JobsOptions = {
  db: Db
  clock: Clock
  log: Log
  bus: Pick<Bus<Events>, 'emit'>
  auditLog: Pick<AuditLog, 'write'>
  stop: Pick<KillSwitch, 'state' | 'signal'>
  rights?: Pick<Rights, 'whyEnded'> | undefined
}

const KEEP_MS = days(90)
const WRITE_RETRY_MS = seconds(5)

type Running = { controller: AbortController; over?: Promise<void> }

export const createJobs = (options: JobsOptions): Jobs => {
  const { db, clock, log, bus, auditLog, stop } = options
  const store = createJobStore(db)
  const kinds = new Map<string, JobKind<unknown>>()
  const running = new Map<number, Running>()
  const listeners = new Set<(id: number) => void>()
  const changed = (id: number) => {
    for (const listener of listeners)
      try {
        listener(id)
      } catch (error) {
        log.error('jobs: a listener failed', { job: id, reason: messageOf(error) })
      }
  }
  const logs = createJobLogs({ db, clock, log, onGrow: changed })
  let isClosing = false
  const runSteps = createStepRunner({
    store,
    logs,
    kinds,
    clock,
    changed,
    isClosing: () => isClosing,
    beforeStep: (job) => endIfWithoutRights(job),
  })

  const endIfWithoutRights = (job: Job) => {
    const { controller } = running.get(job.id) ?? {}
    const owner = job.by.continuedBy ?? job.by
    const reason = options.rights?.whyEnded(owner)
    if (!reason || !controller || controller.signal.aborted) return
    controller.abort(new AppError('forbidden', reason))
    audit(
      'cancel',
      job,
      { ...job.by, ...owner },
      { verdict: 'refuse', rule: 'access', outcome: 'cancelled', reason },
    )
  }

  const audit = (what: string, job: Job, by: JobRequester, more: Partial<Entry> = {}) =>
    auditLog.write({
      who: by.name,
      kind: by.kind,
      from: by.from,
      what: `job.${what}`,
      args: { job: job.id, kind: job.kind },
      target: job.target,
      verdict: 'run',
      outcome: 'ok',
      ...more,
    })

  /** The work is over, so its end is stored as soon as the database takes it. */
  const finish = (
    id: number,
    state: Exclude<JobState, 'running'>,
    text: string,
    code?: OutcomeCode,
  ): void => {
    if (isClosing) return
    logs.flush(id)
    try {
      if (!store.end(id, state, text, clock.now())) return
    } catch (error) {
      log.error('jobs: cannot record the end of a job', { job: id, reason: messageOf(error) })
      clock.after(WRITE_RETRY_MS, () => finish(id, state, text, code))
      return
    }
    const job = store.find(id)!
    const { kind, target, title } = job
    bus.emit('job.ended', { id, kind, target, title, state, text, ...byOf(job.by) })
    changed(id)
    try {
      kinds.get(kind)?.onEnd?.(job, code)
    } catch (error) {
      log.error('jobs: the end of a job was not handled', { job: id, reason: messageOf(error) })
    }
  }

  const run = async (job: Job, signal: AbortSignal) => {
    try {
      const last = await runSteps(job, signal)
      finish(job.id, 'done', last ?? 'Done.')
    } catch (thrown) {
      // Rows stay as they are when the server stops: `recover` continues them.
      if (isClosing) return
      const error = toAppError(thrown)
      if (error.kind === 'broken')
        log.error('jobs: a step failed', { job: job.id, reason: messageOf(error.cause ?? error) })
      finish(job.id, signal.aborted ? 'cancelled' : 'failed', errorText(error), error.code)
    }
  }

  const launch = (job: Job): Job => {
    const controller = new AbortController()
    const signal = AbortSignal.any([controller.signal, stop.signal()])
    const current: Running = { controller }
    running.set(job.id, current)
    current.over = run(job, signal).finally(() => running.delete(job.id))
    changed(job.id)
    return job
  }

  const stepThatIs = (state: StepState, job: Job): JobStep<unknown> | undefined => {
    const row = job.steps.find((s) => s.state === state)
    const steps = row ? kinds.get(job.kind)?.steps(job.input) : []
    return steps?.find((s) => s.name === row?.name)
  }
  const failedStep = (job: Job) => stepThatIs('failed', job)

  const withTitles = (job: Job): Job => {
    try {
      const steps = kinds.get(job.kind)?.steps(job.input) ?? []
      const titles = new Map(steps.map(({ name, title }) => [name, title]))
      return { ...job, steps: job.steps.map((row) => ({ ...row, title: titles.get(row.name) })) }
    } catch {
      // The input of another release may not fit; its job stays readable with the stored names.
      return job
    }
  }

  /** Reopens an ended job after `prepare` has changed its steps. */
  const reopen = (id: number, by: JobRequester, what: string, prepare: (job: Job) => void): Job => {
    requireNotStopped(stop)
    const job = requireJob(store, id)
    const reason = kinds.get(job.kind)?.whyNotContinued?.(job, by)
    if (reason) throw new AppError('conflict', reason)
    db.tx(() => {
      if (!store.reopen(id)) throw cannotReopen(job, store.openOn(job.target))
      prepare(job)
      const { kind, name, scope, token } = by
      store.setRequester(id, { ...job.by, continuedBy: { kind, name, scope, token } })
      audit(what, job, by)
    })
    return launch(store.find(id)!)
  }

  return {
    register: (kind) => void kinds.set(kind.kind, kind as unknown as JobKind<unknown>),
    start(kind, input, by) {
      requireNotStopped(stop)
      if (!kinds.has(kind.kind)) throw new Error(`The job ${kind.kind} is not registered.`)
      const target = kind.target(input)
      const { session: _, ...requester } = by as JobRequester & { session?: unknown }
      const job = db.tx(() => {
        const steps = kind.steps(input)
        const fields = { kind: kind.kind, target, title: kind.title(input), input, by: requester }
        const made = store.insert({ ...fields, steps }, clock.now())
        if (made) audit('start', made, by)
        return made
      })
      if (!job) throw isBusy(store.openOn(target))
      const { id, title } = job
      bus.emit('job.started', { id, kind: job.kind, target, title, ...byOf(by) })
      return launch(job)
    },
    find(id) {
      const job = store.find(id)
      return job && withTitles(job)
    },
    list: (query) => store.list(query).map(withTitles),
    openOn(target) {
      const job = store.openOn(target)
      return job && withTitles(job)
    },
    saved: store.saved,
    log(job, from, to) {
      logs.flush(job)
      return logs.read(job, from, to)
    },
    async ended(id) {
      await running.get(id)?.over
      return requireJob(store, id)
    },
    cancel(id, by) {
      const job = requireJob(store, id)
      const current = running.get(id)
      if (!current) throw new AppError('conflict', `${job.title} has ended already.`)
      audit('cancel', job, by)
      current.controller.abort(new AppError('halted', `${by.name} cancelled it.`))
    },
    canSkip: (job) => failedStep(job)?.canSkip === true,
    retry: (id, by, from) =>
      reopen(id, by, 'retry', (job) => {
        const step = from
          ? withTitles(job).steps.find((s) => s.name === from || s.title === from)
          : job.steps.find((s) => s.state !== 'done' && s.state !== 'skipped')
        if (!step) throw new AppError('not-found', `${job.title} has no such step to try again.`)
        store.resetFrom(id, step.name)
      }),
    skip: (id, by) =>
      reopen(id, by, 'skip', (job) => {
        const step = failedStep(job)
        if (!step?.canSkip) throw new AppError('conflict', 'This step cannot be skipped.')
        const end = { state: 'skipped' as const, text: `skipped by ${by.name}`, now: clock.now() }
        store.endStep(id, step.name, end)
      }),
    endWithoutRights() {
      for (const id of running.keys()) {
        const job = store.find(id)
        if (job && stepThatIs('running', job)?.isOpenEnded) endIfWithoutRights(job)
      }
    },
    recover() {
      for (const job of store.open()) launch(job)
    },
    onChange(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    sweep: () => store.sweep(clock.now() - KEEP_MS),
    close() {
      isClosing = true
      for (const { controller } of running.values()) controller.abort(new Error('closing'))
      logs.flush()
    },
  }
}

const requireNotStopped = (stop: Pick<KillSwitch, 'state' | 'signal'>): void => {
  if (stop.state().pressed) throw stop.signal().reason
}

const requireJob = (store: JobStore, id: number): Job => {
  const job = store.find(id)
  if (job) return job
  throw new AppError('not-found', `There is no job ${id}.`)
}

const isBusy = (open: Job | undefined) =>
  new AppError('conflict', `Not started: ${open?.title ?? 'another job'} is still running.`, {
    next: open ? `See /jobs/${open.id}.` : 'Try again.',
  })

const cannotReopen = (job: Job, open: Job | undefined) =>
  open && open.id !== job.id
    ? isBusy(open)
    : new AppError('conflict', `${job.title} ${job.state === 'done' ? 'is done' : 'is running'}.`)
