/**
 * The state of the local model server: availability, loaded model, context window. It is asked only
 * for an answer or a page, never on a timer, so that nothing keeps a model in memory.
 */
import { type Clock, isWithin, minutes, seconds, sleep } from '../../../base/clock.ts'
import type { ApiKey } from '../../../base/config/model-settings.ts'
import { readKey } from '../api-key.ts'
import { failureOf, ModelError } from '../failures.ts'
import type { Fetch } from '../fetch-without-timeout.ts'
import { type AnswerWatch, createWatch } from '../local-health.ts'
import { type LocalModelOffer, readOffer } from './local-models.ts'

export type ServerState = LocalModelOffer & {
  /** Undefined if it was never checked. */
  condition?: 'ready' | 'loading' | 'away' | undefined
  /** Time of the check, in milliseconds since 1970. */
  at?: number | undefined
  /** What is wrong, in words. */
  reason?: string | undefined
}

export type LocalServer = {
  state(): ServerState
  /** Checks now. Never throws. */
  check(signal?: AbortSignal): Promise<ServerState>
  /**
   * Resolves when the model is loaded. Calls `onLoading` once if that takes longer. Throws
   * `ModelError` if the server is unavailable or the time limit is reached.
   */
  ready(watch: AnswerWatch, onLoading: () => void): Promise<void>
  /** Updates the state after an answer or an error. */
  update(condition: ServerState['condition']): void
}

export type LocalServerOptions = {
  clock: Clock
  fetch: Fetch
  /** Without `/v1` and without a slash at the end. */
  base: string
  key?: ApiKey | undefined
  /** The configured model. */
  model?: string | undefined
  loadMs: number
}

/** How long a check stays valid. The context window changes only when the server restarts. */
const CHECK_VALID_MS = minutes(1)
const CHECK_TIMEOUT_MS = seconds(5)
const RETRY_MS = seconds(2)

export const createLocalServer = ({
  clock,
  fetch,
  base,
  key,
  model,
  loadMs,
}: LocalServerOptions): LocalServer => {
  let state: ServerState = { isLlama: false }

  const setState = (change: Partial<ServerState>) => {
    state = { ...state, reason: undefined, ...change, at: clock.now() }
    return state
  }

  /** The JSON body of a page. Undefined if the page does not exist. */
  const page = async (path: string, init: RequestInit) => {
    const response = await fetch(`${base}${path}`, init)
    const body = await response.json().catch(() => undefined)
    return response.ok ? (body as unknown) : undefined
  }

  const ask = async (signal: AbortSignal): Promise<ServerState> => {
    const secret = readKey(key, 'local model: status')
    const headers = {
      accept: 'application/json',
      ...(secret && { authorization: `Bearer ${secret}` }),
    }
    const health = await fetch(`${base}/health`, { headers, signal })
    await health.text()
    if (health.status === 503) return setState({ condition: 'loading' })
    const offer = await readOffer((path) => page(path, { headers, signal }), model)
    // Ollama unloads an idle model, and then no longer reports its window.
    const window = offer.window ?? (offer.model === state.model ? state.window : undefined)
    return setState({ condition: 'ready', models: undefined, ...offer, window })
  }

  const check = async (caller?: AbortSignal): Promise<ServerState> => {
    const watch = createWatch(clock, caller, {
      firstMs: CHECK_TIMEOUT_MS,
      pauseMs: CHECK_TIMEOUT_MS,
    })
    try {
      return await ask(watch.signal)
    } catch (thrown) {
      if (watch.abortReason() === 'aborted') return state
      const late =
        watch.abortReason() === 'timeout' &&
        new ModelError('timeout', 'did not start to answer in time.')
      const failure = failureOf(late || thrown, { modelName: 'The local model', begun: false })
      return setState({ condition: 'away', reason: failure.message })
    } finally {
      watch.end()
    }
  }

  return {
    state: () => state,
    check,
    async ready(watch, onLoading) {
      const isKnown =
        state.condition === 'ready' &&
        state.at !== undefined &&
        isWithin(state.at, CHECK_VALID_MS, clock.now())
      if (isKnown) return
      const began = clock.monotonic()
      for (let isReported = false; ; isReported = true) {
        const { condition, reason } = await check(watch.signal)
        if (condition === 'ready' || watch.signal.aborted) return
        if (condition === 'away') throw new Unavailable(reason ?? '')
        if (clock.monotonic() - began >= loadMs)
          throw new ModelError('loading', 'was not loaded within the time limit.')
        if (!isReported) onLoading()
        watch.onActivity('waiting')
        await sleep(clock, RETRY_MS, watch.signal).catch(() => {})
        if (watch.signal.aborted) return
      }
    },
    update(condition) {
      setState({ condition })
    },
  }
}

/** Removes the subject, because `failureOf` adds it again. */
class Unavailable extends ModelError {
  constructor(reason: string) {
    super('unreachable', reason.replace(/^The local model /, ''))
  }
}
