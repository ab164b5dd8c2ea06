/** Runs one step of a job: with a time limit, and without waiting for a step that ignores its signal. */

import { minutes, seconds, sleep } from '../base/clock.ts'
import { stepTitle } from '../base/display-names.ts'
import { AppError } from '../base/errors.ts'
import { patiently, type RetryPatience } from './patience.ts'
import type { JobStep, StepContext } from './types.ts'

const DEFAULT_TIMEOUT_MS = minutes(10)
/** How long a step may take to end after its signal. */
const GRACE_MS = seconds(0.8)

/**
 * Resolves with the text of the step. Rejects with its error, with `timeout`, or with the reason of
 * the signal (cancel, STOP, shutdown), at the latest 0.8 s after it.
 */
export const runStep = async <Input>(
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
