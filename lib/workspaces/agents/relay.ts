/**
 * Passes the requests of a run to Anthropic with Jarvis' key, and the answers back byte for byte. The
 * environment is not trusted: the budget holds whatever program uses the token.
 */

import { randomUUID } from 'node:crypto'
import * as z from 'zod'
import { type Clock, seconds } from '../../base/clock.ts'
import { AppError, errorText, messageOf, toAppError } from '../../base/errors.ts'
import { findExceededLimit } from '../../base/input/json.ts'
import { limits, limitText } from '../../base/limits.ts'
import type { Log } from '../../base/log.ts'
import type { Pricing } from '../../base/model-usage.ts'
import type { Charge, ClaudeLimits } from './limits.ts'
import { BUDGET_REFUSAL } from './protocol.ts'
import { createRequestQuota, QuotaError } from './request-quota.ts'
import type { RunStore } from './store.ts'
import type { ClaudeRun } from './types.ts'
import { CHARACTERS_PER_TOKEN, createUsageMeter } from './usage-meter.ts'

export type RelayEndpoint = '/v1/messages' | '/v1/messages/count_tokens'
export type RelayUpstream = { baseUrl: string; key: string }

export type Relay = {
  /** `token`: the id of the caller's token. Never throws: refusals have the format of the API. */
  forward(token: string | undefined, endpoint: RelayEndpoint, request: Request): Promise<Response>
  /** Breaks off the answers for one run, or for all. */
  cut(run?: number): void
  /** Charges the answers that were on their way when the server was killed. */
  recover(): void
}

export type RelayOptions = {
  clock: Clock
  log: Log
  prices: Pricing
  /** Throws `unauthorized` if there is no key. */
  upstream(run: ClaudeRun): Promise<RelayUpstream>
}

/** A request on its way. `mostUsd`: what it can cost at most. */
type Call = { run: number; mostUsd: number; controller: AbortController; ended: Promise<void> }
type Parts = { store: RunStore; limits: ClaudeLimits }

/** A killed server loses the costs of at most this much of an answer. */
const HOLD_EVERY_MS = seconds(5)

export const createRelay = (options: RelayOptions, { store, limits }: Parts): Relay => {
  const { clock, log, prices } = options
  const calls = new Set<Call>()
  const quota = createRequestQuota()
  /** Runs whose costs could not be stored, as on a full disk: they spend no more. */
  const uncounted = new Set<number>()

  const requireRun = (token: string | undefined): ClaudeRun => {
    const run = store.withToken(token)
    if (run?.options.isRelayed) return run
    throw new AppError('forbidden', 'The relay serves only runs at work that log in through it.')
  }

  /** Waits while the run's other calls could use up the rest, so that only one call can exceed it. */
  const admit = async (token: string | undefined, mostUsd: number): Promise<Call> => {
    for (;;) {
      const run = requireRun(token)
      if (uncounted.has(run.id))
        throw new AppError('failed', 'The costs of this run cannot be stored.')
      const left = limits.leftFor(run)
      if (left <= 0) throw new AppError('busy', BUDGET_REFUSAL)
      const others = [...calls].filter((call) => call.run === run.id)
      if (others.reduce((sum, call) => sum + call.mostUsd, 0) < left) return open(run, mostUsd)
      await Promise.race(others.map((call) => call.ended))
    }
  }
  /** Aborting its controller is the one way in which a call ends. */
  const open = ({ id }: ClaudeRun, mostUsd: number): Call => {
    const controller = new AbortController()
    const ended = new Promise<void>((resolve) => onAbort(controller.signal, resolve))
    const call = { run: id, mostUsd, controller, ended }
    onAbort(controller.signal, () => calls.delete(call))
    calls.add(call)
    return call
  }

  const count = (run: number, write: () => void) => {
    try {
      store.tx(write)
    } catch (error) {
      uncounted.add(run)
      log.error('claude: costs were not stored', { run, reason: messageOf(error) })
    }
  }
  const settle = (id: string, run: number, charge: Charge | undefined) =>
    count(run, () => {
      store.releaseCharge(id)
      if (charge) limits.charge(run, charge)
    })

  /** Charges the run when the call ends, unless `waive` was called. Until then the costs so far are stored. */
  const startMeter = ({ run, controller }: Call, model: string, sent: number) => {
    const meter = createUsageMeter(model, prices)
    const [id, began] = [randomUUID(), clock.now()]
    let isWaived = false
    let holdAt = clock.monotonic()
    const soFar = () => ({ model, ...meter.total(sent), tookMs: clock.now() - began })
    onAbort(controller.signal, () => {
      meter.end()
      settle(id, run, isWaived ? undefined : soFar())
    })
    return {
      read(piece: Uint8Array) {
        meter.read(piece)
        if (isWaived || controller.signal.aborted || clock.monotonic() < holdAt) return
        holdAt = clock.monotonic() + HOLD_EVERY_MS
        count(run, () => store.holdCharge(id, run, soFar()))
      },
      waive() {
        isWaived = true
      },
    }
  }

  const receive = async (run: ClaudeRun, request: Request) => {
    const share = quota.reserve(run.id)
    try {
      const upstream = await options.upstream(run)
      const body = await share.read(request)
      const { model, mostUsd } = estimate(body, prices)
      const call = await admit(run.token, mostUsd)
      onAbort(call.controller.signal, share.release)
      return { upstream, body, model, call }
    } catch (error) {
      share.release()
      throw error
    }
  }

  const forward: Relay['forward'] = async (token, endpoint, request) => {
    const run = requireRun(token)
    const { upstream, body, model, call } = await receive(run, request)
    const end = () => call.controller.abort()
    const meter = startMeter(call, model, body.length)
    if (endpoint !== '/v1/messages' || request.signal.aborted) meter.waive()
    if (request.signal.aborted) end()
    const answer = await send(upstream, endpoint, request, { body, signal: call.controller.signal })
    if (!answer.ok) meter.waive()
    return passOn(answer, meter.read, end)
  }

  return {
    forward: (...args) =>
      forward(...args).catch((thrown) => {
        if (thrown instanceof QuotaError) return apiError(thrown.status, thrown.message)
        const error = toAppError(thrown)
        // Claude Code shows a 400 and ends; it would repeat most other requests for minutes.
        return apiError(error.kind === 'forbidden' ? 403 : 400, errorText(error))
      }),
    recover() {
      for (const { id, run, charge } of store.heldCharges()) settle(id, run, charge)
    },
    cut(run) {
      for (const call of calls) if (run === undefined || call.run === run) call.controller.abort()
    },
  }
}

const onAbort = (signal: AbortSignal, listener: () => void) =>
  signal.aborted ? listener() : signal.addEventListener('abort', listener, { once: true })

/** Throws `invalid` for a request whose price is unknown, because no budget could limit it. */
const estimate = (body: string, prices: RelayOptions['prices']) => {
  const { model, max_tokens: out, speed, isOpenEnded } = parseRequest(body)
  const cacheWrite = body.length / CHARACTERS_PER_TOKEN
  const mostUsd = prices.costOf('claude', model, {
    in: 0,
    out,
    cacheRead: 0,
    cacheWrite,
    exact: false,
  })
  if (mostUsd !== null && speed === 'standard')
    return { model, mostUsd: isOpenEnded ? Infinity : mostUsd }
  throw new AppError('invalid', `The price of ${model} at ${speed} speed is unknown.`, {
    next: 'Choose another model.',
  })
}

/** Types of sources and tools with which Anthropic reads more than the request contains. */
const OPEN_ENDED = /^(url$|file$|web_|code_execution|mcp_)/

const parseRequest = (body: string) => {
  const shape = z.object({
    model: z.string().max(100),
    max_tokens: z.number().min(0).default(0),
    speed: z.string().max(20).default('standard'),
  })
  const exceeded = findExceededLimit(body, limits.jsonValues)
  if (exceeded) throw new AppError('invalid', `The request is refused: ${limitText(exceeded)}.`)
  let isOpenEnded = false
  const inspect = (key: string, value: unknown) => {
    isOpenEnded ||= key === 'type' && typeof value === 'string' && OPEN_ENDED.test(value)
    return value
  }
  try {
    const fields = shape.parse(JSON.parse(body, inspect))
    return { ...fields, isOpenEnded }
  } catch {
    throw new AppError('invalid', 'This is no request of the Messages API.')
  }
}

const SENT = /^(accept|content-type|user-agent|anthropic-(version|beta)|x-app|x-claude-code-.*)$/
const RETURNED =
  /^(content-type|request-id|retry-after(-ms)?|x-should-retry|anthropic-ratelimit-.*)$/

const headersOf = ({ headers }: Request | Response, names: RegExp) =>
  Object.fromEntries([...headers].filter(([name]) => names.test(name)))

/**
 * Never rejects. Follows no redirect, which could take the key elsewhere. The key is in both headers, as
 * Claude Code sends that of an `apiKeyHelper`.
 */
const send = (
  { baseUrl, key }: RelayUpstream,
  endpoint: RelayEndpoint,
  request: Request,
  init: RequestInit,
) =>
  fetch(baseUrl.replace(/\/+$/, '') + endpoint + new URL(request.url).search, {
    ...init,
    method: 'POST',
    redirect: 'error',
    headers: { ...headersOf(request, SENT), authorization: `Bearer ${key}`, 'x-api-key': key },
  }).catch(() => apiError(502, 'Anthropic does not answer.'))

/** Reads to the end, where the count is: a client that stalls or hangs up is charged all the same. */
const passOn = (answer: Response, onPiece: (piece: Uint8Array) => void, end: () => void) => {
  let isListening = true
  const pump = async (client: ReadableStreamDefaultController<Uint8Array>) => {
    for await (const piece of answer.body ?? []) {
      onPiece(piece)
      if (isListening) client.enqueue(piece)
    }
    end()
    if (isListening) client.close()
  }
  const body = new ReadableStream<Uint8Array>({
    start: (client) =>
      void pump(client).catch((error) => {
        end()
        client.error(error)
      }),
    cancel() {
      isListening = false
    },
  })
  const headers = { ...headersOf(answer, RETURNED), 'cache-control': 'no-transform' }
  return new Response(body, { status: answer.status, headers })
}

const ERROR_TYPES = {
  400: 'invalid_request_error',
  403: 'permission_error',
  413: 'request_too_large',
  429: 'rate_limit_error',
  502: 'api_error',
}

const apiError = (status: keyof typeof ERROR_TYPES, text: string): Response =>
  Response.json(
    { type: 'error', error: { type: ERROR_TYPES[status], message: `Jarvis: ${text}` } },
    { status },
  )
