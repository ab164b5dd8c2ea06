/** Passes one request to a service and its answer back, as streams. */
import { type IncomingMessage, type ServerResponse, request as send } from 'node:http'
import { type Duplex, pipeline } from 'node:stream'
import { AppError } from '../../../lib/base/errors.ts'
import type { HttpClient } from '../../http/client.ts'
import { headersToBrowser, headersToService } from './headers.ts'

export type GatewayExchange = {
  request: IncomingMessage
  response: ServerResponse
  client: HttpClient
  isWebSocket: boolean
  /** Others in the network can read this request. */
  isExposed: boolean
}

const UPGRADE = { connection: 'Upgrade', upgrade: 'websocket' }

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
