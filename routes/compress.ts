/** Compresses pages, text and JSON. Live streams and static files compress themselves. */
import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'
import type { Context, MiddlewareHandler } from 'hono'
import type { HttpEnv } from './context.ts'

export type Encoding = 'br' | 'gzip'

/** The encoding for an `Accept-Encoding` header, brotli first; undefined if it accepts neither. */
export const encodingFor = (accepted = ''): Encoding | undefined => {
  const offers = accepted.split(',').map((one) => one.toLowerCase().replace(/\s/g, '').split(';'))
  return (['br', 'gzip'] as const).find((encoding) =>
    offers.some(([name, weight = '']) => name === encoding && !/^q=0(\.0*)?$/.test(weight)),
  )
}

/**
 * Marks the answer to a request as one that shows a secret or asks for one: neither Jarvis nor a proxy
 * compresses it. The length of a compressed answer reveals whether text that an attacker put into the
 * page also occurs in the secret (BREACH).
 */
export const neverCompress = (c: Context<HttpEnv>) => c.header('Cache-Control', 'no-transform')

/** Smaller responses fit into one packet without compression. */
const LEAST_BYTES = 1000
const types = /^(text\/(html|plain)|application\/json)\b/

const [brotli, gzipped] = [promisify(brotliCompress), promisify(gzip)]
// The cheapest levels: 2 ms of CPU turn 1 MB of HTML (800 guests) into 50 to 70 kB.
const compressors: Record<Encoding, (body: Uint8Array) => Promise<Uint8Array<ArrayBuffer>>> = {
  br: (body) => brotli(body, { params: { [constants.BROTLI_PARAM_QUALITY]: 2 } }),
  gzip: (body) => gzipped(body, { level: 1 }),
}

/** Runs outside the guard, which completes the headers that this reads. */
export const compress = (): MiddlewareHandler<HttpEnv> => async (c, next) => {
  await next()
  const { headers } = c.res
  if (!types.test(headers.get('content-type') ?? '') || headers.has('content-encoding')) return
  if (isFromElsewhere(c)) headers.append('Cache-Control', 'no-transform')
  if (headers.get('cache-control')?.includes('no-transform')) return
  headers.append('Vary', 'Accept-Encoding')
  const encoding = encodingFor(c.req.header('accept-encoding'))
  if (!encoding) return
  const plain = new Uint8Array(await c.res.arrayBuffer())
  const isSmall = plain.length < LEAST_BYTES
  c.res = new Response(isSmall ? plain : await compressors[encoding](plain), c.res)
  if (!isSmall) c.res.headers.set('Content-Encoding', encoding)
}

/**
 * Whether another site may have opened this page. No page holds a token against forged requests, because
 * `origin.ts` checks the sender instead. But pages repeat searches and filters from their address beside
 * notes, memories and logs, which another site could guess by opening the page again and again and
 * watching its length. Browsers since 2023 say which site opened a page. Older ones do not, and get their
 * pages uncompressed over https. Over http, an observer of the length can read the page anyway.
 */
const isFromElsewhere = (c: Context<HttpEnv>): boolean => {
  const site = c.req.header('sec-fetch-site')
  if (site !== undefined) return site !== 'same-origin' && site !== 'none'
  return c.get('client').https && c.req.header('cookie') !== undefined
}
