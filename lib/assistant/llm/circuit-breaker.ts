/**
 * Pauses a model provider after a failure: 5 s, doubled up to 5 min, or as long as the provider
 * asks. A rejected API key pauses it for 10 min.
 */
import { type Clock, days, isWithin, minutes, seconds } from '../../base/clock.ts'
import type { FailureKind, ModelFailure, ModelProviderName } from './types.ts'

export type ProviderPause = {
  kind: FailureKind
  /** What went wrong, as a sentence. */
  reason: string
  /** Milliseconds until the provider can be used again. */
  leftMs: number
  /** Retrying earlier is useless, even if there is no other provider. */
  isFirm: boolean
}

export type Breakers = {
  /** Undefined if the provider can be used. */
  pauseOf(provider: ModelProviderName): ProviderPause | undefined
  failed(
    provider: ModelProviderName,
    failure: Pick<ModelFailure, 'kind' | 'message' | 'retryAfterMs'>,
  ): void
  succeeded(provider: ModelProviderName): void
  /** Why providers have refused their key or failed several times in a row, within the last day. */
  lastingFailures(): string[]
  /** Ends all pauses. */
  reset(): void
}

type State = { failures: number; at: number; pauseMs: number; kind: FailureKind; reason: string }

const MAX_PAUSE_MS = minutes(5)
const LASTING_FROM = 3
const FIRST_PAUSE_MS = seconds(5)
const REJECTED_KEY_PAUSE_MS = minutes(10)

/** Failures caused by the caller or the request, not by the provider. */
const NOT_COUNTED: ReadonlySet<FailureKind> = new Set(['aborted', 'none', 'too-long', 'invalid'])

export const createBreakers = (clock: Pick<Clock, 'now'>): Breakers => {
  const states = new Map<ModelProviderName, State>()
  return {
    pauseOf(provider) {
      const state = states.get(provider)
      if (!state || !isWithin(state.at, state.pauseMs, clock.now())) return undefined
      return {
        kind: state.kind,
        reason: state.reason,
        leftMs: state.at + state.pauseMs - clock.now(),
        isFirm: state.kind === 'refused' || state.kind === 'limited',
      }
    },
    failed(provider, { kind, message, retryAfterMs }) {
      if (NOT_COUNTED.has(kind)) return
      const failures = (states.get(provider)?.failures ?? 0) + 1
      const doubled = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (failures - 1))
      const pauseMs =
        kind === 'refused' ? REJECTED_KEY_PAUSE_MS : Math.max(retryAfterMs ?? 0, doubled)
      states.set(provider, { failures, at: clock.now(), pauseMs, kind, reason: message })
    },
    lastingFailures: () =>
      [...states.values()]
        .filter(({ failures, kind }) => failures >= LASTING_FROM || kind === 'refused')
        .filter(({ at }) => isWithin(at, days(1), clock.now()))
        .map(({ reason }) => reason),
    succeeded: (provider) => void states.delete(provider),
    reset: () => states.clear(),
  }
}
