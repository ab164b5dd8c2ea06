import { type IncomingMessage, request } from 'node:http'
import { pipeline, type Readable } from 'node:stream'
import { createUnzip } from 'node:zlib'
import { destinationOfUrl } from '../define.ts'
import type { Result } from '../types.ts'
import { type Attempt, connect, connectSecurely } from './connection.ts'

const MOST_REDIRECTS = 5
const MOST_BYTES = 2 ** 20
const REDIRECTS = new Set([301, 302, 303, 307, 308])

/** Follows redirects on the same host only: a guest must not choose whom Jarvis asks. */
export const askHttp = async (attempt: Attempt): Promise<Result> => {
  const { http = '', status: accepted, keyword } = attempt.check
  let url = new URL(http)
  for (let redirects = 0; redirects <= MOST_REDIRECTS; redirects++) {
    const response = await get(attempt, url)
    const status = response.statusCode ?? 0
    const text = `HTTP ${status}`
    const next = accepted?.includes(status) ? undefined : redirectOf(response, url)
    if (next?.hostname === url.hostname && !attempt.tunnel) {
      response.destroy()
      url = next
      continue
    }
    if (!(accepted?.includes(status) ?? status < 400))
      return { code: status >= 500 ? 'server-error' : 'status', text, status }
    if (keyword === undefined) return { code: 'ok', text, status }
    if (next) return { code: 'redirects', text: 'redirects to another host' }
    const missing = await whyNotFound(keyword, bodyOf(response))
    return { code: missing ? 'keyword' : 'ok', text: missing ?? text, status }
  }
  return { code: 'redirects', text: `more than ${MOST_REDIRECTS} redirects` }
}

const get = async (attempt: Attempt, url: URL): Promise<IncomingMessage> => {
  const open = url.protocol === 'https:' ? connectSecurely : connect
  const socket = await open(attempt, destinationOfUrl(url).port)
  const headers = { host: url.host, accept: '*/*', 'user-agent': 'Jarvis', connection: 'close' }
  return new Promise((resolve, reject) =>
    request({ createConnection: () => socket, path: url.pathname + url.search, headers })
      .on('response', (response) => resolve(response.on('error', () => undefined)))
      .on('error', reject)
      .on('close', reject)
      .end(),
  )
}

const redirectOf = ({ statusCode = 0, headers }: IncomingMessage, from: URL): URL | undefined => {
  const { location } = headers
  if (!REDIRECTS.has(statusCode) || !location || !URL.canParse(location, from.href))
    return undefined
  const next = new URL(location, from)
  return /^https?:$/.test(next.protocol) ? next : undefined
}

/** Small devices send gzip although nobody asked for it. */
const bodyOf = (response: IncomingMessage): Readable =>
  /gzip|deflate/.test(response.headers['content-encoding'] ?? '')
    ? pipeline(response, createUnzip(), () => undefined)
    : response

const whyNotFound = async (keyword: string, body: Readable): Promise<string | undefined> => {
  const wanted = Buffer.from(keyword)
  let tail = Buffer.alloc(0)
  let read = 0
  for await (const chunk of body as AsyncIterable<Buffer>) {
    const part = Buffer.concat([tail, chunk])
    if (part.includes(wanted)) return undefined
    read += chunk.length
    if (read >= MOST_BYTES) return 'keyword not found in the first MiB'
    tail = part.subarray(-wanted.length)
  }
  return 'keyword not found'
}
