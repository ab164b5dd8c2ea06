/**
 * One HTTP/1.1 exchange with a node, with limits on time and size. Never throws: the result is a
 * response with any status, or a fault that says whether the request may have reached the node,
 * which decides about retries.
 */

import type { IncomingMessage } from 'node:http'
import { Agent, request as httpsRequest } from 'node:https'
import type { SecureContext } from 'node:tls'
import { promisify } from 'node:util'
import { gunzip, inflate } from 'node:zlib'
import type { HostAndPort } from '../../base/address.ts'
import type { Clock } from '../../base/clock.ts'
import type { NodeAddress } from '../../base/config/connections.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import { untrusted, verificationCode } from './certificate-errors.ts'
import type { Method, ProxmoxResponse } from './errors.ts'
import { contextFor, openTrusted, type Trust } from './tls.ts'

/** Bytes. A poll of 800 guests is 0.4 MB; a task log of 50,000 lines is 5 MB. */
export const MAX_BODY = 32 * 1024 * 1024
/** Bytes. pveproxy refuses larger forms with 501 (measured). */
export const MAX_FORM = 512 * 1024
/** pveproxy closes idle connections after 5 s (measured); reusing one at that moment would fail. */
export const IDLE_MS = 4800
/** A handshake takes 10 to 50 ms; the operating system would wait for two minutes. */
const CONNECT_MS = 5000
/** Each node has three pvedaemon workers. */
export const MAX_IN_FLIGHT = 3

export type TransportRequest = {
  method: Method
  /** `/api2/json/…` with its query. */
  target: string
  headers: Record<string, string>
  /** Form body. */
  body?: string | undefined
  /** Milliseconds from connecting to the last byte. */
  timeout: number
  signal?: AbortSignal | undefined
}

export type TransportFault = {
  what: 'unreachable' | 'reset' | 'timeout' | 'untrusted' | 'aborted' | 'too-large'
  /** The request may have reached the node. */
  sent: boolean
  text: string
  error?: AppError | undefined
  /** Most of the time limit was spent before it was sent, so the node is not to blame. */
  isHurried?: boolean | undefined
}
export type TransportReply =
  | { answer: ProxmoxResponse; fault?: undefined }
  | { fault: TransportFault; answer?: undefined }

export type NodeTransport = {
  /** Opens a new verified connection for each request; for WebSockets. */
  agent: Agent
  send(exchange: TransportRequest): Promise<TransportReply>
  close(): void
}

/** Closing it ends its requests, and closes sockets that are still being opened. */
export const createLine = (
  node: NodeAddress,
  place: HostAndPort,
  trust: Trust,
  clock: Clock,
): NodeTransport => {
  const opening = new Set<() => void>()
  const closed = new AbortController()
  let context: SecureContext | undefined
  const connect = (_options: unknown, done: (error: Error | null, socket?: unknown) => void) => {
    context ??= contextFor(trust)
    const socket = openTrusted(node, place, { ...trust, context }, (error, opened) => {
      opening.delete(drop)
      cancel()
      done(error, opened)
    })
    const drop = () => void socket.destroy()
    const cancel = clock.after(CONNECT_MS, () =>
      socket.destroy(new Error(`no connection in ${CONNECT_MS / 1000} s`)),
    )
    opening.add(drop)
    return undefined
  }
  const agentWith = (keepAlive: boolean) => {
    const agent = new Agent({
      keepAlive,
      maxSockets: MAX_IN_FLIGHT,
      ...(keepAlive ? { timeout: IDLE_MS, scheduling: 'lifo' as const } : {}),
    })
    return Object.assign(agent, { createConnection: connect })
  }
  const kept = agentWith(true)
  // Writes use a new connection: after a reset of a reused one it would be unknown whether the
  // write happened.
  const fresh = agentWith(false)

  return {
    agent: fresh,
    send: async (exchange) => {
      if (closed.signal.aborted) return { fault: { what: 'aborted', sent: false, text: 'stopped' } }
      const agent = exchange.method === 'GET' ? kept : fresh
      const reply = await exchangeWith({ place, agent, clock, closed: closed.signal }, exchange)
      const code = reply.fault && verificationCode(reply.fault.error?.cause)
      if (!code) return reply
      const appError = await untrusted(node, place, trust, code, clock)
      return { fault: { what: 'untrusted', sent: false, text: appError.message, error: appError } }
    },
    close() {
      closed.abort()
      for (const drop of opening) drop()
      kept.destroy()
      fresh.destroy()
    },
  }
}

/** Errors that occur before anything was sent. */
const neverSent = new Set([
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'EADDRNOTAVAIL',
])

type Route = { place: HostAndPort; agent: Agent; clock: Clock; closed: AbortSignal }

const exchangeWith = ({ place, agent, clock, closed }: Route, exchange: TransportRequest) =>
  new Promise<TransportReply>((resolve) => {
    const { method, target, headers, body, timeout, signal } = exchange
    let sent = false
    let firstFault: TransportFault | undefined
    const end = (reply: TransportReply) => {
      cancel()
      signal?.removeEventListener('abort', onAbort)
      closed.removeEventListener('abort', onAbort)
      resolve(reply)
    }
    const giveUp = (what: TransportFault['what'], text: string) => {
      firstFault ??= { what, sent, text }
      request.destroy()
      end({ fault: firstFault })
    }
    const onAbort = () => giveUp('aborted', 'stopped')
    const cancel = clock.after(timeout, () => giveUp('timeout', `no answer in ${timeout / 1000} s`))
    const request = httpsRequest({
      host: place.host,
      port: place.port,
      method,
      path: target,
      agent,
      headers: {
        Accept: 'application/json',
        'Accept-Encoding': 'gzip',
        ...headers,
        // With a length, because pveproxy answers chunked bodies with 501.
        ...(body === undefined
          ? {}
          : {
              'Content-Type': 'application/x-www-form-urlencoded',
              'Content-Length': String(Buffer.byteLength(body)),
            }),
      },
    })
    request.once('socket', () => (sent = true))
    request.on('error', (error) => end({ fault: firstFault ?? faultOf(error, sent) }))
    request.once('response', (response) => {
      // pveproxy passes on the `close` of pvedaemon, and then adds what it does itself (measured).
      if (method === 'GET' && /keep-alive$/i.test(response.headers.connection ?? ''))
        request.shouldKeepAlive = true
      readAll(response).then(
        (answer) => end({ answer }),
        (error) => {
          request.destroy()
          end({ fault: firstFault ?? faultOf(error, true) })
        },
      )
    })
    if (signal?.aborted) return onAbort()
    signal?.addEventListener('abort', onAbort, { once: true })
    closed.addEventListener('abort', onAbort, { once: true })
    request.end(body)
  })

const faultOf = (error: unknown, sent: boolean): TransportFault => {
  if (error instanceof AppError)
    return {
      what: error.kind === 'untrusted' ? 'untrusted' : 'too-large',
      sent: error.kind !== 'untrusted',
      text: error.message,
      error: error,
    }
  const code = String((error as { code?: unknown }).code ?? '')
  const text = messageOf(error) || code
  if (verificationCode(error))
    return { what: 'untrusted', sent: false, text, error: wrapped(error, text) }
  if (neverSent.has(code)) return { what: 'unreachable', sent: false, text }
  return { what: sent ? 'reset' : 'unreachable', sent, text }
}

const wrapped = (cause: unknown, text: string) => new AppError('untrusted', text, { cause })

const decompressors: Record<
  string,
  (packed: Buffer, limit: { maxOutputLength: number }) => Promise<Buffer>
> = {
  gzip: promisify(gunzip),
  deflate: promisify(inflate),
}

/** Reads the whole response and parses JSON. Throws `failed` if it is too large. */
const readAll = async (response: IncomingMessage): Promise<ProxmoxResponse> => {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length
    if (size > MAX_BODY) throw tooLarge()
    chunks.push(chunk)
  }
  if (!response.complete) throw new Error('the connection was closed in the middle of the answer')
  const packed = Buffer.concat(chunks)
  const how = decompressors[String(response.headers['content-encoding'] ?? '')]
  const plain =
    how && packed.length > 0
      ? await how(packed, { maxOutputLength: MAX_BODY }).catch(() => {
          throw tooLarge()
        })
      : packed
  const text = plain.toString('utf8')
  return {
    status: response.statusCode ?? 0,
    // Node decodes the reason phrase as latin1, but Proxmox sends UTF-8.
    reason: Buffer.from(response.statusMessage ?? '', 'latin1').toString('utf8'),
    text,
    json: parse(text),
  }
}

const tooLarge = () =>
  new AppError('failed', `The answer is larger than ${MAX_BODY / 1024 / 1024} MiB or damaged.`)

/** Detected by content, because error responses have no or a wrong content type. */
const parse = (text: string): unknown => {
  if (!/^\s*[{[]/.test(text)) return undefined
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
