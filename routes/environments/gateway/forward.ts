/** Passes one request to a service and its answer back, as streams. Neither side is trusted. */
import {
  type IncomingHttpHeaders,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type ServerResponse,
  request as send,
} from 'node:http'
import { type Duplex, pipeline } from 'node:stream'
import { AppError } from '../../../lib/base/errors.ts'
import type { HttpClient } from '../../http/client.ts'

export type GatewayExchange = {
  request: IncomingMessage
  response: ServerResponse
  client: HttpClient
  isWebSocket: boolean
  /** Others in the network can read this request. */
  isExposed: boolean
}

const UPGRADE = { connection: 'Upgrade', upgrade: 'websocket' }

/** They concern one connection (RFC 9110, 7.6.1). */
const HOP_BY_HOP = /^(connection|keep-alive|proxy-.*|te|trailer|upgrade|expect)$/
/** Applications believe these because a proxy sets them. CGI reads `_` as `-`. */
const SET_BY_PROXIES = /^(forwarded|x[-_]forwarded[-_].*|x[-_]real[-_]ip|remote[-_].*)$/
/** They act on the whole domain, outlast the environment, or command a proxy in front. */
const BEYOND_THE_SERVICE =
  /^(clear-site-data|strict-transport-security|alt-svc|x-accel-(?!buffering).*|x-sendfile)$/

/** With `=` in front, browsers store a cookie without a name and send its value as if it had one. */
const OUR_COOKIE = /^[\s=]*(__Host-|__Secure-)?jv_/i
const OUR_TOKEN = /^bearer +j[vw]_/i

/** The headers of a request without the cookies and tokens of Jarvis. */
const headersToService = (
  { cookie = '', authorization, ...others }: IncomingHttpHeaders,
  { from, host, https }: HttpClient,
): OutgoingHttpHeaders => {
  const cookies = cookie.split(/; */).filter((one) => one !== '' && !OUR_COOKIE.test(one))
  return {
    ...without(others, SET_BY_PROXIES),
    ...(cookies.length > 0 && { cookie: cookies.join('; ') }),
    ...(authorization && !OUR_TOKEN.test(authorization) && { authorization }),
    host,
    'x-forwarded-for': from,
    'x-forwarded-host': host,
    'x-forwarded-proto': https ? 'https' : 'http',
  }
}

/** The headers of a response, with its cookies bound to the host name of the service. */
const headersToBrowser = ({
  'set-cookie': cookies = [],
  'transfer-encoding': _,
  ...others
}: IncomingHttpHeaders): OutgoingHttpHeaders => ({
  ...without(others, BEYOND_THE_SERVICE),
  'set-cookie': cookies
    .filter((one) => !OUR_COOKIE.test(one))
    .map((one) => one.replace(/;\s*domain\s*=[^;]*/gi, '')),
})

const without = (headers: IncomingHttpHeaders, names: RegExp) =>
  Object.fromEntries(
    Object.entries(headers).filter(([name]) => !HOP_BY_HOP.test(name) && !names.test(name)),
  )

/** Resolves when the answer has begun. Throws `failed` if the service gives no valid one. */
export const forward = async (exchange: GatewayExchange, tunnel: Duplex): Promise<void> => {
  const { request, response, isWebSocket } = exchange
  const answer = await ask(exchange, tunnel)
  const { statusCode: status = 0 } = answer
  const headers = headersToBrowser(answer.headers)
  if (status === 101 && isWebSocket) {
    response.writeHead(status, { ...headers, ...UPGRADE }).flushHeaders()
    request.socket.pipe(tunnel).pipe(request.socket)
    request.socket.once('end', () => request.socket.destroySoon())
    tunnel.once('close', () => request.socket.destroySoon())
    return
  }
  if (status < 200) throw noAnswer()
  // At once, because an event stream may stay silent for long.
  response.writeHead(status, headers).flushHeaders()
  // After a failure both sides are destroyed, which is all that can still be told.
  pipeline(answer, response, () => {})
}

const ask = ({ request, client, isWebSocket }: GatewayExchange, tunnel: Duplex) =>
  new Promise<IncomingMessage>((resolve, reject) => {
    const { method, url: path } = request
    const headers = { ...headersToService(request.headers, client), ...(isWebSocket && UPGRADE) }
    const outgoing = send({ createConnection: () => tunnel, method, path, headers })
      .on('response', resolve)
      .on('upgrade', (answer, _, head) => {
        tunnel.unshift(head)
        resolve(answer)
      })
      .on('error', (cause) => reject(noAnswer(cause)))
    if (isWebSocket) outgoing.end()
    else request.pipe(outgoing)
  })

const noAnswer = (cause?: unknown) =>
  new AppError('failed', 'The service gave no valid answer.', {
    next: 'It must speak plain HTTP on its port.',
    cause,
  })
