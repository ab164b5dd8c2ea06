/** One request and the head of its response, by HTTP/1.1 or, if the server chooses it, HTTP/2. */
import { type IncomingHttpHeaders, request } from 'node:http'
import type { Duplex, Readable } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { type CheckAttempt, connect, connectSecurely, type Destination } from './connection.ts'
import { withTidyHead } from './tidy-head.ts'

export type Request = {
  url: URL
  method: string
  /** With `Host`. */
  headers: Record<string, string>
  body: string | undefined
}
export type Response = { status: number; headers: IncomingHttpHeaders; body: Readable }

/** As in Chromium. */
const MOST_HEADER_BYTES = 256 * 1024
/** HTTP/2 forbids these (RFC 9113, 8.2.2). */
const ONLY_HTTP1 = /^(?:host|connection|keep-alive|upgrade|transfer-encoding|te)$/i
const SLOPPY = /^HPE_(?:INVALID_HEADER_TOKEN|UNEXPECTED_CONTENT_LENGTH)$/

const byHttp1 = (socket: Duplex, { url, method, headers, body }: Request): Promise<Response> =>
  new Promise((resolve, reject) =>
    request({
      createConnection: () => socket,
      method,
      path: url.pathname + url.search,
      headers,
      // Strictness protects proxies and reused connections. This connection ends with its one answer.
      insecureHTTPParser: true,
      maxHeaderSize: MOST_HEADER_BYTES,
    })
      .on('response', (response) => {
        response.on('error', () => undefined)
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body: response })
      })
      .on('error', reject)
      .on('close', reject)
      .end(body),
  )

const byHttp2 = async (socket: Duplex, sent: Request): Promise<Response> => {
  const { url, method, headers, body } = sent
  const http2 = await import('node:http2')
  const session = http2.connect(url.origin, { createConnection: () => socket })
  const allowed = Object.entries(headers).filter(([name]) => !ONLY_HTTP1.test(name))
  return new Promise((resolve, reject) => {
    session.on('error', reject)
    const stream = session.request(
      {
        ':method': method,
        ':authority': headers.Host,
        ':path': url.pathname + url.search,
        ...Object.fromEntries(allowed),
      },
      { endStream: body === undefined },
    )
    stream
      .on('response', (head) =>
        resolve({ status: head[':status'] ?? 0, headers: head, body: stream }),
      )
      .on('error', reject)
      .on('close', reject)
    if (body !== undefined) stream.end(body)
  })
}

const open = (attempt: CheckAttempt, to: Destination, { url }: Request): Promise<Duplex> =>
  url.protocol === 'http:' ? connect(attempt, to) : connectSecurely(attempt, to, ['http/1.1', 'h2'])

export const exchange = async (
  attempt: CheckAttempt,
  to: Destination,
  sent: Request,
): Promise<Response> => {
  const socket = await open(attempt, to, sent)
  if ((socket as TLSSocket).alpnProtocol === 'h2') return byHttp2(socket, sent)
  return byHttp1(socket, sent).catch(async (error: NodeJS.ErrnoException | undefined) => {
    if (!SLOPPY.test(error?.code ?? '')) throw error
    // Tidying costs processor time, so only a server that needs it is asked a second time.
    return byHttp1(withTidyHead(await open(attempt, to, sent), MOST_HEADER_BYTES), sent)
  })
}
