/** Repeats work that failed for a reason which may pass. */
import { type Clock, seconds, sleep } from '../base/clock.ts'
import { type AppError, toAppError } from '../base/errors.ts'

const FIRST_PAUSE_MS = seconds(0.5)
const LONGEST_PAUSE_MS = seconds(15)

/** A node that is slow or off, a locked guest, or a full disk of Jarvis. */
export const mayPass = ({ kind, details }: AppError): boolean =>
  kind === 'unreachable' || kind === 'timeout' || kind === 'busy' || details?.disk === 'full'

export type RetryPatience = {
  clock: Clock
  signal: AbortSignal
  /** Only the pauses count, so that a long task uses up none of it. */
  limitMs: number
  onPause?(error: AppError): void
}

/** Throws the last error when the time is up. */
export const patiently = async <T>(
  { clock, signal, limitMs, onPause }: RetryPatience,
  work: () => Promise<T>,
): Promise<T> => {
  let pausedMs = 0
  for (;;) {
    try {
      return await work()
    } catch (thrown) {
      const error = toAppError(thrown)
      if (signal.aborted || !mayPass(error) || pausedMs >= limitMs) throw thrown
      onPause?.(error)
    }
    const pauseMs = Math.min(Math.max(pausedMs, FIRST_PAUSE_MS), LONGEST_PAUSE_MS)
    await sleep(clock, pauseMs, signal)
    pausedMs += pauseMs
  }
}
