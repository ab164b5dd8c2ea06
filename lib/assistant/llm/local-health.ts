/**
 * Time limits for a silent model: a long one before its first word, a shorter one
 * between two. The total time has no limit, because a slow machine reads long prompts at 75 tokens
 * per second.
 */
import type { Clock } from '../../base/clock.ts'

export type SilenceLimits = {
  /** Limit before the first word, in milliseconds. */
  firstMs: number
  /** Limit between two words, in milliseconds. */
  pauseMs: number
}

export type AnswerWatch = {
  /** Aborted when the caller cancels or a limit is reached. */
  signal: AbortSignal
  /** Whether the model has answered at all. */
  hasBegun(): boolean
  /** Whether the shorter limit applies. */
  isWriting(): boolean
  /**
   * Reports activity. `'answered'`: the request was accepted, but the model may still be reading,
   * so the first limit remains. `'waiting'`: the model is still loading or reading, so the first
   * limit starts again.
   */
  onActivity(what?: 'answered' | 'waiting'): void
  /** Why it was aborted. Undefined if it was not. */
  abortReason(): 'aborted' | 'timeout' | undefined
  end(): void
}

export const createWatch = (
  clock: Clock,
  caller: AbortSignal | undefined,
  { firstMs, pauseMs }: SilenceLimits,
): AnswerWatch => {
  const control = new AbortController()
  let abortReason: 'aborted' | 'timeout' | undefined
  let hasBegun = false
  let isWriting = false
  let cancel = () => {}
  const stop = (reason: typeof abortReason) => {
    abortReason ??= reason
    cancel()
    control.abort()
  }
  const wait = (ms: number) => {
    cancel()
    cancel = clock.after(ms, () => stop('timeout'))
  }
  const onAbort = () => stop('aborted')
  caller?.addEventListener('abort', onAbort, { once: true })
  if (caller?.aborted) onAbort()
  else wait(firstMs)

  return {
    signal: control.signal,
    hasBegun: () => hasBegun,
    isWriting: () => isWriting,
    onActivity(what) {
      hasBegun ||= what !== 'waiting'
      if (abortReason || what === 'answered') return
      isWriting = what !== 'waiting'
      wait(isWriting ? pauseMs : firstMs)
    },
    abortReason: () => abortReason,
    end() {
      cancel()
      caller?.removeEventListener('abort', onAbort)
      // Also cancels a request that the caller left early.
      control.abort()
    },
  }
}
