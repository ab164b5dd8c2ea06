/** Reaches a host at a known IP address. Its certificate is still verified against its name. */
import { type IncomingMessage, request as overHttp } from 'node:http'
import { request as overHttps } from 'node:https'
import { isIP, type LookupFunction } from 'node:net'
import { text } from 'node:stream/consumers'

export type ChannelResponse = Pick<Response, 'ok' | 'status' | 'headers' | 'text'>
type Request = {
  method: string
  headers: Record<string, string>
  body: string
  signal: AbortSignal
}

export const createFixedLookup =
  (address: string): LookupFunction =>
  (_host, { all }, done) => {
    const family = isIP(address)
    // Node listens for the errors of a socket only after this call has returned.
    setImmediate(() => done(null, all ? [{ address, family }] : address, family))
  }

/** Stands in for `fetch`, which cannot be given an address. Of the headers, only Retry-After is kept. */
export const fetchAt = async (
  address: string,
  url: URL,
  request: Request,
): Promise<ChannelResponse> => {
  const { method, body, signal } = request
  const headers = { 'user-agent': 'node', ...request.headers }
  const send = url.protocol === 'https:' ? overHttps : overHttp
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { method, headers, signal, agent: false, lookup: createFixedLookup(address) }
    send(url, options, resolve).on('error', reject).end(body)
  })
  const status = answer.statusCode ?? 502
  return {
    ok: status < 300,
    status,
    headers: new Headers({ 'retry-after': answer.headers['retry-after'] ?? '' }),
    text: () => text(answer),
  }
}
