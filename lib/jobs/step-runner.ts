import { type Clock, minutes, seconds, sleep } from '../base/clock.ts'
import { stepTitle } from '../base/display-names.ts'
import { AppError, errorText, toAppError } from '../base/errors.ts'
import type { Job, StepFacts } from '../base/job.ts'
import { disarmed } from '../base/sanitize.ts'
import type { JobLogs } from './job-log.ts'
import { mayPass, patiently, type RetryPatience } from './patience.ts'
import type { JobStore } from './store.ts'
import type { JobKind, JobStep, StepContext } from './types.ts'

/** After a restart, the cluster may not answer yet. */
const RECOVER_MS = minutes(2)
const RECOVER_EVERY_MS = seconds(3)
/** As long as a node may take to reboot, or a backup to release a guest. */
const PATIENCE_MS = minutes(10)

type StepsOptions = {
  store: JobStore
  logs: JobLogs
  kindOf(job: Job): JobKind<unknown> | undefined
  clock: Clock
  changed(id: number): void
  /** The server stops: a step that breaks off is not marked as failed. */
  isClosing(): boolean
  /** Called before each step; it may abort the signal of the job. */
  beforeStep(job: Job): void
  endWork(job: number, text: string): void
  whyLapsed(job: number): string | undefined
}

const DEFAULT_TIMEOUT_MS = minutes(10)
/** How long a step may take to end after its signal. */
const GRACE_MS = seconds(0.8)

/**
 * Resolves with the text of the step. Rejects with its error, with `timeout`, or with the reason of
 * the signal (cancel, STOP, shutdown), at the latest 0.8 s after it.
 */
const runStep = async <Input>(
  step: JobStep<Input>,
  context: Omit<StepContext<Input>, 'signal'>,
  patience: RetryPatience,
): Promise<string | undefined> => {
  const { clock, signal: ended } = patience
  const limitMs = step.timeoutMs ?? DEFAULT_TIMEOUT_MS
  const limit = new AbortController()
  const stopTimer = clock.after(limitMs, () => limit.abort(tooSlow(stepTitle(step), limitMs)))
  const signal = AbortSignal.any([ended, limit.signal])
  const abandoned = new AbortController()
  const giveUp = new Promise<never>((_, reject) => {
    const abandon = () =>
      void sleep(clock, GRACE_MS, abandoned.signal).then(
        () => reject(signal.reason),
        () => undefined,
      )
    if (signal.aborted) abandon()
    else signal.addEventListener('abort', abandon, { once: true })
  })
  try {
    const run = patiently({ ...patience, signal }, () => step.run({ ...context, signal }))
    const text = await Promise.race([run, giveUp])
    signal.throwIfAborted()
    return typeof text === 'string' ? text : undefined
  } catch (error) {
    // What a step throws after its signal is only a consequence.
    throw signal.aborted ? signal.reason : error
  } finally {
    stopTimer()
    abandoned.abort()
  }
}

const tooSlow = (name: string, ms: number) =>
  new AppError('timeout', `"${name}" has not ended within ${Math.round(ms / 1000)} s.`, {
    next: 'Check the target, then try this step again.',
  })

/** The returned function runs the open steps and gives the text of the last. It throws what a step throws. */
export const createStepRunner = ({
  store,
  logs,
  kindOf,
  clock,
  changed,
  isClosing,
  beforeStep,
  endWork,
  whyLapsed,
}: StepsOptions) => {
  const runSteps = async (id: number, signal: AbortSignal): Promise<string | undefined> => {
    let text: string | undefined
    for (;;) {
      // A step may have taken in work, which has steps and a kind of its own.
      const job = store.find(id)!
      const kind = kindOf(job)
      if (!kind) throw new AppError('failed', 'This version of Jarvis has no such job.')
      const { name } = job.steps.find(({ state }) => state !== 'done' && state !== 'skipped') ?? {}
      if (name === undefined) return text
      const step = kind.steps(job.input).find((one) => one.name === name)
      if (!step) throw new AppError('failed', `This version of Jarvis has no step "${name}".`)
      beforeStep(job)
      signal.throwIfAborted()
      const lapsed = !kind.continuesAfterAbsence && whyLapsed(job.id)
      if (lapsed) throw new AppError('conflict', `${lapsed} ${START_AGAIN}`, { code: 'lapsed' })
      text = (await perform(job, step, signal, kind.isPatient ? PATIENCE_MS : 0)) ?? text
    }
  }

  const perform = async (
    job: Job,
    step: JobStep<unknown>,
    signal: AbortSignal,
    limitMs: number,
  ) => {
    const { id } = job
    const row = store.find(id)!.steps.find((s) => s.name === step.name)!
    const context = contextOf(job, step.name, row.attempt + 1)
    const endStep = (state: 'done' | 'failed', text: string | undefined) => {
      logs.flush(id)
      if (state === 'done' && job.outer?.workSteps.at(-1) === step.name) endWork(id, text ?? '')
      store.endStep(id, step.name, { state, text, now: clock.now() })
      changed(id)
    }
    try {
      if (row.attempt > 0 && (await hadEffect(step, { ...context, signal }, row.state, clock))) {
        endStep('done', 'already done')
        return undefined
      }
      const onPause = ({ message }: AppError) => context.report(`tries again: ${message}`)
      const patience = { clock, signal, limitMs, onPause }
      await patiently(patience, async () => store.startStep(id, step.name, clock.now()))
      logs.add(id, `== ${stepTitle(step)}\n`)
      changed(id)
      const text = await runStep(step, context, patience)
      await patiently(patience, async () => endStep('done', text))
      return text
    } catch (error) {
      if (!isClosing()) ifPossible(() => endStep('failed', errorText(toAppError(error))))
      throw error
    }
  }

  const contextOf = (job: Job, step: string, attempt: number) => ({
    job: job.id,
    input: job.input,
    by: job.by,
    attempt,
    get saved() {
      return store.saved(job.id, step)
    },
    save: (data: unknown) => store.save(job.id, step, data),
    savedBy: (other: string) => store.saved(job.id, other),
    log: (text: string) => logs.add(job.id, text.endsWith('\n') ? text : `${text}\n`),
    report(text: string, facts?: StepFacts) {
      ifPossible(() => store.report(job.id, step, disarmed(text).slice(0, 500), facts))
      changed(job.id)
    },
    whyLapsed: () => whyLapsed(job.id),
  })

  return runSteps
}

const START_AGAIN = 'The job does not go on by itself. Start it again if you still need it.'

/** For notes that must not end the work when the disk is full. */
export const ifPossible = (write: () => void): void => {
  try {
    write()
  } catch (thrown) {
    if (!mayPass(toAppError(thrown))) throw thrown
  }
}

/** Reads the state first. It may take a moment until the cluster answers after a restart. */
const hadEffect = async (
  step: JobStep<unknown>,
  context: StepContext<unknown>,
  state: string,
  clock: Clock,
): Promise<boolean> => {
  if (!step.isDone) {
    if (state !== 'running') return false
    throw new AppError('conflict', `The server stopped during "${stepTitle(step)}".`, {
      next: 'Check the target, then retry or skip this step.',
    })
  }
  const until = clock.monotonic() + RECOVER_MS
  for (;;) {
    try {
      return await step.isDone(context)
    } catch (error) {
      if (state !== 'running' || clock.monotonic() >= until) throw error
      await sleep(clock, RECOVER_EVERY_MS, context.signal)
    }
  }
}
