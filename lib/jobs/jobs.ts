/**
 * Runs jobs: one step after the other, each recorded before it has an effect. After a restart, a job
 * goes on where it was.
 */

import { type Clock, days } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { AppError, messageOf, toAppError } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import type { FollowUp, Job, JobRequester, StepState } from '../base/job.ts'
import type { Log } from '../base/log.ts'
import { byOf } from '../base/requester.ts'
import { paths } from '../base/urls.ts'
import type { Rights } from '../safety/accounts/rights.ts'
import type { AuditEntry, AuditLog } from '../safety/audit/audit-log.ts'
import type { KillSwitch } from '../safety/kill-switch.ts'
import { createAttention } from './attention.ts'
import { createEndings, RESTORED } from './endings.ts'
import { contestedKey, type Holds } from './holds.ts'
import { createJobLogs, type JobLogs } from './job-log.ts'
import { joinKinds } from './joined.ts'
import { createPresence } from './presence.ts'
import { createStepRunner } from './step-runner.ts'
import { createJobStore, type JobQuery, type JobStore, type NewJob } from './store.ts'
import type { JobKind, JobStep } from './types.ts'

export type Jobs = {
  /** Adds a kind of job. Call it before `recover`. */
  register<Input>(kind: JobKind<Input>): void
  /**
   * Records the job and starts it. Throws `conflict` if another job holds what it needs, `halted`
   * while STOP is pressed. `within` is the job whose step has called the tool; it takes the work in if it can.
   */
  start<Input>(kind: JobKind<Input>, input: Input, by: JobRequester, within?: number): Job
  find(id: number): Job | undefined
  /** The newest first. */
  list(query?: JobQuery): Job[]
  /** The newest jobs that change an object, also those with another target, such as the updates of its site. */
  listAbout(object: string, limit: number): Job[]
  /** The newest jobs of one kind on one target or on any, from memory. Their steps have no titles. */
  latestOn(kind: string, target?: string): readonly Job[]
  /** The open job of a target. */
  openOn(target: string): Job | undefined
  /** The open jobs, the oldest first. */
  open(): Job[]
  /** The refusal for a change that would get in the way of an open job. It names the job. `except`: a target whose job does not count. */
  whyHeld(wanted: Holds, except?: string): AppError | undefined
  /** The keys of its target, and of what else it changes. */
  objectsOf(job: Job): string[]
  /** Those that ended badly, until they are tried again, dismissed or made good. From memory. */
  needingAttention(): Job[]
  dismiss(id: number): void
  followUp(job: Job): FollowUp | undefined
  /** Whether an admin can try it again. */
  canRetry(job: Job): boolean
  log: JobLogs['read']
  /** What a step has stored with `save`. */
  saved(id: number, step: string): unknown
  /** Resolves when the job has ended, or with its present state when the server stops. */
  ended(id: number): Promise<Job>
  /** Ends the running step. Throws `conflict` if the job has ended. */
  cancel(id: number, by: JobRequester): void
  canGiveWay(job: Job): boolean
  /** Ends the open job of a target if that job can give way, and resolves once it has ended. */
  clearWay(target: string, by: JobRequester): Promise<void>
  /** Runs the failed step again, or from a named step on. Throws `conflict`, `not-found`. */
  retry(id: number, by: JobRequester, from?: string): Job
  /** Goes on with another input, whose steps before `position` are those that have run. Throws like `retry`. */
  retryWith(id: number, by: JobRequester, input: unknown, position: number): Job
  /** Whether the failed step may be skipped. */
  canSkip(job: Job): boolean
  /** Skips the failed step and continues. Throws `conflict`. */
  skip(id: number, by: JobRequester): Job
  /** Aborts the open-ended steps of owners who lost their rights. Other jobs end before their next step. */
  endWithoutRights(): void
  /** After a restart: continues what was running. The jobs of a restored database end instead. */
  recover(database?: { isRestored: boolean }): void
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
  auditLog: Pick<AuditLog, 'write' | 'endJob'>
  stop: Pick<KillSwitch, 'state' | 'signal'>
  rights?: Pick<Rights, 'whyEnded'> | undefined
}

const KEEP_MS = days(90)
/** SQLite takes a negative limit for none. */
const ALL = -1
/** Only its input tells what else a job changes, so no index finds it. */
const SEARCHED = 500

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
  const logs = createJobLogs({ db, store, clock, log, onGrow: changed })
  const closing = new AbortController()
  const presence = createPresence({ store, clock, running: () => [...running.keys()] })
  const kindOf = ({ kind, outer }: Job): JobKind<unknown> | undefined => {
    const own = kinds.get(kind)
    const outerKind = outer && kinds.get(outer.kind)
    return own && outerKind ? joinKinds(outerKind, own, outer, { find: store.find, endWork }) : own
  }
  const runSteps = createStepRunner({
    store,
    logs,
    kindOf,
    clock,
    changed,
    isClosing: () => closing.signal.aborted,
    whyLapsed: presence.whyLapsed,
    beforeStep: (job) => endIfWithoutRights(job),
    endWork: (job, text) => endWork(job, text),
  })

  const heldBy = ({ id, kind, input }: Job): Holds | undefined =>
    kinds.get(kind)?.holds?.(input, id)
  const whyHeld = (wanted: Holds | undefined, except?: string): AppError | undefined => {
    const holder = store.open().find((job) => {
      const holds = job.workEnd ? undefined : heldBy(job)
      return wanted && holds && job.target !== except && contestedKey(wanted, holds)
    })
    return holder && isBusy(holder)
  }
  const objectsOf = (job: Job): string[] => [job.target, ...(heldBy(job)?.changes ?? [])]
  const attention = createAttention(store, (job) => heldBy(job)?.changes ?? [])

  const shared = { store, logs, kinds, kindOf, attention, changed, closing: closing.signal }
  const { finish, endWork, endBadly } = createEndings(options, shared)

  const endIfWithoutRights = (job: Job) => {
    const { controller } = running.get(job.id) ?? {}
    const owners = [job.by.continuedBy ?? job.by, ...(job.outer ? [job.outer.workBy] : [])]
    const owner = owners.find((one) => options.rights?.whyEnded(one))
    const reason = owner && options.rights?.whyEnded(owner)
    if (!reason || !controller || controller.signal.aborted) return
    controller.abort(new AppError('forbidden', reason))
    audit(
      'cancel',
      job,
      { ...job.by, ...owner },
      { verdict: 'refuse', rule: 'access', outcome: 'cancelled', reason },
    )
  }

  const audit = (what: string, job: Job, by: JobRequester, more: Partial<AuditEntry> = {}) =>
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

  /** The entry stays open until the job ends. */
  const auditRun = (what: string, job: Job, by: JobRequester) =>
    audit(what, job, by, { askedBy: by.askedBy, job: job.id, outcome: undefined })

  const run = async (job: Job, signal: AbortSignal) => {
    try {
      if (job.text !== undefined) throw new AppError('failed', job.text, { code: job.code })
      const last = await runSteps(job.id, signal)
      finish(job.id, { state: 'done', text: last ?? 'Done.' })
    } catch (thrown) {
      // Rows stay as they are when the server stops: `recover` continues them.
      if (closing.signal.aborted) return
      const error = toAppError(thrown)
      if (error.kind === 'broken')
        log.error('jobs: a step failed', { job: job.id, reason: messageOf(error.cause ?? error) })
      await endBadly(job.id, signal.aborted ? 'cancelled' : 'failed', error).catch((cause) =>
        log.error('jobs: cannot end a job', { job: job.id, reason: messageOf(cause) }),
      )
    }
  }

  const launch = (job: Job): Job => {
    const controller = new AbortController()
    const signal = AbortSignal.any([controller.signal, stop.signal()])
    const current: Running = { controller }
    running.set(job.id, current)
    presence.attend()
    current.over = run(job, signal).finally(() => {
      // Its end may have led to a retry already.
      if (running.get(job.id) === current) running.delete(job.id)
    })
    changed(job.id)
    return job
  }

  const stepThatIs = (state: StepState, job: Job): JobStep<unknown> | undefined => {
    const row = job.steps.find((s) => s.state === state)
    const steps = row ? kindOf(job)?.steps(job.input) : []
    return steps?.find((s) => s.name === row?.name)
  }
  const failedStep = (job: Job) => stepThatIs('failed', job)

  const canGiveWay = (job: Job): boolean => kindOf(job)?.canGiveWay?.(job) === true

  const withTitles = (job: Job): Job => {
    try {
      const steps = kindOf(job)?.steps(job.input) ?? []
      const titles = new Map(steps.map(({ name, title }) => [name, title]))
      return { ...job, steps: job.steps.map((row) => ({ ...row, title: titles.get(row.name) })) }
    } catch {
      // The input of another release may not fit; its job stays readable with the stored names.
      return job
    }
  }

  const whyNotContinued = (job: Job, by: JobRequester): string | undefined =>
    job.code === 'restored'
      ? 'It is from a restored backup of Jarvis. Start it anew.'
      : kindOf(job)?.whyNotContinued?.(job, by)

  /** Reopens an ended job after `prepare` has changed its steps. */
  const reopen = (
    id: number,
    by: JobRequester,
    what: string,
    prepare: (job: Job) => void,
    input?: unknown,
  ): Job => {
    requireNotStopped(stop)
    const job = requireJob(store, id)
    const reason = whyNotContinued({ ...job, input: input ?? job.input }, by)
    if (reason) throw new AppError('conflict', reason)
    const held = job.state !== 'running' && whyHeld(heldBy(job))
    if (held) throw held
    db.tx(() => {
      if (!store.reopen(id)) throw cannotReopen(job, store.openOn(job.target))
      prepare(job)
      const { kind, name, scope, token } = by
      store.setRequester(id, { ...job.by, continuedBy: { kind, name, scope, token } })
      auditRun(what, job, by)
    })
    presence.renew(id)
    attention.refresh()
    return launch(store.find(id)!)
  }

  /** Returns undefined if the job cannot take this work in, which then becomes a job of its own. */
  const takeIn = (id: number, work: NewJob): Job | undefined => {
    const job = store.find(id)
    const step = job?.steps.find(({ state }) => state === 'running')
    if (!job || !step || running.get(id)?.controller.signal.aborted !== false) return undefined
    if (job.outer || !kindOf(job)?.takesWork?.(job.input, step.name)) return undefined
    // Undo, the history and probations go by the numbers of jobs, so no work may get a lower one than an earlier change.
    if (store.latestOn(work.kind, work.target).some((one) => one.id > id)) return undefined
    const newer = store.list({ since: job.startedAt, limit: ALL }).filter((one) => one.id > id)
    if (newer.some((one) => heldBy(one)?.changes.includes(work.target))) return undefined
    const joined = db.tx(() => {
      const made = store.takeIn(job, step.name, work, clock.now())
      if (!made) throw isBusy(store.openOn(work.target))
      auditRun('start', made, work.by)
      return made
    })
    presence.renew(id)
    changed(id)
    return joined
  }

  return {
    register: (kind) => void kinds.set(kind.kind, kind as unknown as JobKind<unknown>),
    start(kind, input, by, within) {
      requireNotStopped(stop)
      if (!kinds.has(kind.kind)) throw new Error(`The job ${kind.kind} is not registered.`)
      const held = whyHeld(kind.holds?.(input))
      if (held) throw held
      const target = kind.target(input)
      const { session: _, ...requester } = by as JobRequester & { session?: unknown }
      const fields = { kind: kind.kind, target, title: kind.title(input), input, by: requester }
      const work = { ...fields, steps: kind.steps(input) }
      const joined = within === undefined ? undefined : takeIn(within, work)
      if (joined) return joined
      const job = db.tx(() => {
        const made = store.insert(work, clock.now())
        if (made) auditRun('start', made, by)
        return made
      })
      if (!job) throw isBusy(store.openOn(target))
      const { id, title } = job
      const { askedBy } = by
      bus.emit('job.started', { id, kind: job.kind, target, title, ...byOf(by), askedBy })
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
    open: () => store.open().map(withTitles),
    whyHeld,
    objectsOf,
    listAbout(object, limit) {
      const others = store
        .list({ limit: SEARCHED })
        .filter((one) => objectsOf(one).includes(object))
      const all = [...others, ...store.list({ target: object, limit })]
      return [...new Map(all.map((one) => [one.id, one])).values()]
        .sort((a, b) => b.id - a.id)
        .slice(0, limit)
        .map(withTitles)
    },
    needingAttention: attention.list,
    dismiss: attention.dismiss,
    followUp: (job) => job.left?.followUp ?? kindOf(job)?.followUp?.(job),
    canRetry: (job) =>
      (job.state === 'failed' || job.state === 'cancelled') &&
      whyNotContinued(job, job.by.kind === 'person' ? job.by : { ...job.by, scope: 'admin' }) ===
        undefined,
    latestOn: store.latestOn,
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
      current.controller.abort(
        new AppError('halted', `${by.name} cancelled it.`, { code: 'cancelled' }),
      )
    },
    canGiveWay,
    async clearWay(target, by) {
      const job = store.openOn(target)
      const current = job && canGiveWay(job) && running.get(job.id)
      if (!current) return
      audit('cancel', job, by)
      const text = `Jarvis ended this repair, to make way for a change by ${by.name}.`
      current.controller.abort(new AppError('halted', text, { code: 'held' }))
      await current.over
    },
    canSkip: (job) => failedStep(job)?.canSkip === true,
    retry: (id, by, from) =>
      reopen(id, by, 'retry', (job) => {
        const { steps } = withTitles(job)
        const next = steps.find((s) => s.state !== 'done' && s.state !== 'skipped')
        const step = from ? steps.find((s) => s.name === from || s.title === from) : next
        if (!step) throw new AppError('not-found', `${job.title} has no such step to try again.`)
        if (next && step !== next && kindOf(job)?.onlyResumes)
          throw new AppError(
            'conflict',
            `${job.title} can only go on with the step ${next.title ?? next.name}, because each step relies on what the earlier ones have found.`,
          )
        store.resetFrom(id, step.name)
      }),
    retryWith(id, by, input, position) {
      const replace = ({ kind }: Job) =>
        store.replaceInput(id, input, kinds.get(kind)!.steps(input), position)
      return reopen(id, by, 'retry', replace, input)
    },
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
    recover(database) {
      if (database?.isRestored)
        for (const { id } of store.open()) store.setFailure(id, RESTORED, 'restored')
      presence.returnToOpenJobs()
      for (const job of store.open()) launch(job)
    },
    onChange(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    sweep() {
      attention.refresh()
      return store.sweep(clock.now() - KEEP_MS)
    },
    close() {
      closing.abort(new Error('closing'))
      presence.close()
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
    next: open ? `Wait for its end, or cancel it. See ${paths.job(open.id)}.` : 'Try again.',
    code: 'held',
    details: { rule: 'job' },
  })

const cannotReopen = (job: Job, open: Job | undefined) =>
  open && open.id !== job.id
    ? isBusy(open)
    : new AppError('conflict', `${job.title} ${job.state === 'done' ? 'is done' : 'is running'}.`)
