/**
 * MCP sessions over HTTP. A session belongs to the token that opened it. It ends when the client
 * closes it, when the token is revoked, after an hour without requests, or to make room for new
 * ones.
 */

import { randomBytes } from 'node:crypto'
import type { Server } from '@modelcontextprotocol/sdk/server/index.js'
import type { WebStandardStreamableHTTPServerTransport } from '@modelcontextprotocol/sdk/server/webStandardStreamableHttp.js'
import { type Clock, hours, isWithin, minutes, seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { findExceededLimit } from '../../base/input/json.ts'
import { limits, limitText } from '../../base/limits.ts'
import type { Log } from '../../base/log.ts'
import { createReplayStore } from './replay.ts'

export type McpSession = {
  id: string
  /** Id of the token that opened it. */
  token: string
  server: Server
  transport: WebStandardStreamableHTTPServerTransport
  usedAt: number
  /** Approvals that this session has requested. */
  approvals: Set<number>
  /** Responses that are still open: streams and running calls. */
  open: number
}

export type McpSessions = {
  /** Handles one request. `guest` is passed on to the request handlers. */
  handle(request: Request, from: { token: string; client: unknown }): Promise<Response>
  list(): readonly McpSession[]
  /** Closes sessions whose token was revoked. */
  prune(): void
  close(): Promise<void>
}

type Options = {
  clock: Clock
  log: Pick<Log, 'warn'>
  /** Creates the MCP server of a new session. */
  serve(session: () => McpSession | undefined): Promise<Server>
  isValid(token: string): boolean
  limits?: { sessions: number; perToken: number } | undefined
}

const IDLE_MS = hours(1)
const CHECK_INTERVAL_MS = minutes(1)
/** How soon a client reconnects after a lost connection. */
const RETRY_MS = seconds(2)
/** Some clients open a new session for every run and never close it. */
const LIMITS = { sessions: 100, perToken: 20 }

export const createSessions = (options: Options): McpSessions => {
  const { clock, log, limits = LIMITS } = options
  const sessions = new Map<string, McpSession>()
  let closed = false

  const end = async (session: McpSession) => {
    sessions.delete(session.id)
    await session.server.close().catch((error) => {
      log.warn('mcp: cannot close a session', { reason: messageOf(error) })
    })
  }
  const endAll = (which: (session: McpSession) => boolean) =>
    Promise.all([...sessions.values()].filter(which).map(end))

  let cancelCheck = () => {}
  const scheduleCheck = () => {
    cancelCheck = clock.after(CHECK_INTERVAL_MS, () => {
      const now = clock.now()
      void endAll((s) => !options.isValid(s.token) || isIdle(s, now))
      scheduleCheck()
    })
  }
  scheduleCheck()

  /** Makes room for a new session by closing the oldest idle one. */
  const makeRoom = (token: string): boolean => {
    const own = [...sessions.values()].filter((s) => s.token === token)
    const candidates = own.length >= limits.perToken ? own : [...sessions.values()]
    if (own.length < limits.perToken && candidates.length < limits.sessions) return true
    const [oldest] = candidates.filter((s) => s.open === 0).sort((a, b) => a.usedAt - b.usedAt)
    if (!oldest) return false
    void end(oldest)
    return true
  }

  const begin = async (request: Request, token: string, client: unknown): Promise<Response> => {
    if (!makeRoom(token)) return refusal(429, 'Too many open sessions. Close one of them.')
    const { WebStandardStreamableHTTPServerTransport: Transport } = await import(
      '@modelcontextprotocol/sdk/server/webStandardStreamableHttp.js'
    )
    let session: McpSession | undefined
    const server = await options.serve(() => session)
    const transport: McpSession['transport'] = new Transport({
      sessionIdGenerator: () => randomBytes(24).toString('base64url'),
      eventStore: createReplayStore(),
      enableJsonResponse: acceptsOnlyJson(request),
      retryInterval: RETRY_MS,
      onsessioninitialized: (id) => {
        session = {
          id,
          token,
          server,
          transport,
          usedAt: clock.now(),
          open: 0,
          approvals: new Set(),
        }
        sessions.set(id, session)
      },
      onsessionclosed: (id) => void sessions.delete(id),
    })
    await server.connect(transport)
    if (closed) return sessionNotFound()
    const response = await passOn(transport, request, client)
    if (session) return trackResponse(response, session, clock)
    // The request did not open a session.
    await server.close().catch(() => undefined)
    return response
  }

  return {
    async handle(request, { token, client }) {
      if (closed) return sessionNotFound()
      const id = request.headers.get('mcp-session-id')
      if (id === null) {
        if (request.method === 'POST') return begin(request, token, client)
        return refusal(400, 'Missing session id. Open a session with initialize.')
      }
      const session = sessions.get(id)
      // A session of another token looks like an unknown one.
      if (session?.token !== token) return sessionNotFound()
      session.usedAt = clock.now()
      const response = await passOn(session.transport, request, client)
      return trackResponse(response, session, clock)
    },
    list: () => [...sessions.values()],
    prune: () => void endAll((s) => !options.isValid(s.token)),
    async close() {
      closed = true
      cancelCheck()
      await endAll(() => true)
    },
  }
}

const acceptsOnlyJson = ({ headers }: Request): boolean =>
  !/text\/event-stream|\*\/\*/.test(headers.get('accept') ?? '')

/** The SDK parses a body of any depth and with any number of values. */
const passOn = async (
  transport: McpSession['transport'],
  request: Request,
  client: unknown,
): Promise<Response> => {
  if (request.method !== 'POST') return transport.handleRequest(request, authOf(client))
  const body = await request.text()
  const exceeded = findExceededLimit(body, limits.requestValues)
  if (exceeded) return refusal(400, `The JSON is refused: ${limitText(exceeded)}.`, -32_700)
  return transport.handleRequest(tolerated(request, body), authOf(client))
}

/** The SDK refuses clients that do not name both formats, or write null for nothing, and many do. */
const tolerated = (request: Request, body: string): Request => {
  const headers = new Headers(request.headers)
  headers.set('accept', 'application/json, text/event-stream')
  headers.delete('content-length')
  const { url, method, signal } = request
  return new Request(url, {
    method,
    signal,
    headers,
    body: withoutNullParams(body),
  })
}

const withoutNullParams = (body: string): string => {
  const tidy = (message: { params?: unknown } | null): unknown => {
    if (Array.isArray(message)) return message.map(tidy)
    if (typeof message?.params !== 'object' || Array.isArray(message.params)) return message
    const given = Object.entries(message.params ?? {}).filter(([, value]) => value !== null)
    return { ...message, params: Object.fromEntries(given) }
  }
  try {
    return JSON.stringify(tidy(JSON.parse(body)))
  } catch {
    // The SDK answers with a parse error.
    return body
  }
}

const isIdle = ({ open, usedAt }: McpSession, now: number) =>
  open === 0 && !isWithin(usedAt, IDLE_MS, now)

const authOf = (client: unknown) => ({
  authInfo: { token: '', clientId: '', scopes: [], extra: { guest: client } },
})

/** Counts the response as open until it is complete or the client has disconnected. */
const trackResponse = (response: Response, session: McpSession, clock: Clock): Response => {
  if (!response.body) return response
  const through = new TransformStream()
  session.open += 1
  void response.body
    .pipeTo(through.writable)
    .catch(() => undefined)
    .finally(() => {
      session.open -= 1
      session.usedAt = clock.now()
    })
  const { status, headers } = response
  return new Response(through.readable, { status, headers })
}

/** The same format as the errors of the SDK. */
const refusal = (status: number, message: string, code = -32_000) =>
  new Response(JSON.stringify({ jsonrpc: '2.0', error: { code, message }, id: null }), {
    status,
    headers: { 'Content-Type': 'application/json' },
  })

const sessionNotFound = () => refusal(404, 'Session not found', -32_001)
