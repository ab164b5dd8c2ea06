/**
 * Lets questions go before background work on the local model, which usually answers one request at
 * a time. A background request gives way and starts over later. A question is told what it waits for.
 */
import { type Clock, isWithin, seconds, sleep } from '../../base/clock.ts'
import type { LlmRequest, ModelProvider, RawPart } from './types.ts'

/** Between two requests of one answer its tools run, and background work would evict its cache. */
const QUIET_MS = seconds(30)
const EXPLAIN_AFTER_MS = seconds(5)
const NO_SIGN =
  'Waiting for the local model. It may be loading, reading, or busy with another request.'

/** Returns a function that wraps a provider. All wrapped providers share one order. */
export const createPriority = (clock: Clock) => {
  /** The running background requests, with what they are for. */
  const background = new Map<AbortController, string>()
  let questions = 0
  let answeredAt: number | undefined

  async function* askFirst(parts: AsyncIterable<RawPart>): AsyncGenerator<RawPart> {
    const [work] = background.values()
    for (const running of background.keys()) running.abort()
    const message = work
      ? `Waiting for the local model to put aside ${work}.`
      : questions > 0 && 'The local model is also answering another question.'
    questions += 1
    try {
      if (message) yield { type: 'waiting', message }
      yield* message ? parts : explainSilence(clock, parts)
    } finally {
      questions -= 1
      answeredAt = clock.now()
    }
  }

  const isBusy = () =>
    questions > 0 || (answeredAt !== undefined && isWithin(answeredAt, QUIET_MS, clock.now()))

  async function* askWhenIdle(
    send: (signal: AbortSignal) => AsyncIterable<RawPart>,
    work: string,
    caller = new AbortController().signal,
  ): AsyncGenerator<RawPart> {
    for (;;) {
      while (isBusy() && !caller.aborted) await sleep(clock, QUIET_MS, caller).catch(() => {})
      const giveWay = new AbortController()
      background.set(giveWay, work)
      try {
        for await (const part of send(AbortSignal.any([caller, giveWay.signal]))) {
          if (part.type === 'failed' && giveWay.signal.aborted && !caller.aborted) break
          yield part
          if (part.type === 'done' || part.type === 'failed') return
        }
      } finally {
        background.delete(giveWay)
      }
      yield { type: 'again', reason: 'A question went first.' }
    }
  }

  return (local: ModelProvider): ModelProvider => ({
    stream: (request: LlmRequest, model) =>
      request.background === undefined
        ? askFirst(local.stream(request, model))
        : askWhenIdle(
            (signal) => local.stream({ ...request, signal }, model),
            request.background,
            request.signal,
          ),
  })
}

/** Only llama-server reports its progress, and only once the request has its turn. */
async function* explainSilence(
  clock: Clock,
  parts: AsyncIterable<RawPart>,
): AsyncGenerator<RawPart> {
  const iterator = parts[Symbol.asyncIterator]()
  const first = iterator.next()
  let cancel = () => {}
  const late = new Promise((resolve) => {
    cancel = clock.after(EXPLAIN_AFTER_MS, () => resolve('late'))
  })
  try {
    if ((await Promise.race([first, late])) === 'late') yield { type: 'waiting', message: NO_SIGN }
    cancel()
    for (let next = await first; !next.done; next = await iterator.next()) yield next.value
  } finally {
    cancel()
    // Not awaited: it would wait for the first part. The signal of the request ends that.
    void iterator.return?.()
  }
}
