/** Security headers of every response. */
import type { Context } from 'hono'
import type { AppContext, HttpEnv } from '../context.ts'
import type { HttpClient } from './client.ts'

/**
 * The content security policy. `nonce` allows one style element: a page that needs it sets the
 * header itself with `c.get('nonce')`, and the guard does not replace it.
 */
export const contentPolicy = (nonce?: string): string =>
  [
    "default-src 'none'",
    "script-src 'self'",
    `style-src 'self'${nonce ? ` 'nonce-${nonce}'` : ''}`,
    "img-src 'self' data:",
    "font-src 'self'",
    "connect-src 'self'",
    "manifest-src 'self'",
    "form-action 'self'",
    "base-uri 'none'",
    "frame-ancestors 'none'",
  ].join('; ')

const PLAIN_POLICY = contentPolicy()

/** The policy of a wall, which has no forms and may show its own pages in a frame. */
export const framingPolicy = (isFramed: boolean): string =>
  `${PLAIN_POLICY}; frame-src 'self'; object-src 'self'`.replace(
    "frame-ancestors 'none'",
    `frame-ancestors '${isFramed ? 'self' : 'none'}'`,
  )

const ALWAYS: [string, string][] = [
  // `no-referrer` would make browsers send `Origin: null` with forms of this site (Fetch standard,
  // "append a request Origin header"), and the origin check would refuse every login.
  ['Referrer-Policy', 'same-origin'],
  ['X-Content-Type-Options', 'nosniff'],
  // For browsers without frame-ancestors (iOS before 10).
  ['X-Frame-Options', 'DENY'],
  ['Cross-Origin-Opener-Policy', 'same-origin'],
  ['Cross-Origin-Resource-Policy', 'same-origin'],
]

/** A year. Without subdomains, which are other machines at home. */
const HSTS = 'max-age=31536000'

/**
 * Whether browsers may be told to use nothing but https (HSTS, RFC 6797). It counts for all ports of the
 * host name and cannot be taken back. So only where Jarvis has the name for itself, on the usual port, and
 * never with its own authority: if that is lost, browsers could not even reach the page that trusts a new one.
 */
export const mayDemandHttps = (
  { https, host }: Pick<HttpClient, 'https' | 'host'>,
  { certificates }: Pick<AppContext, 'certificates'>,
): boolean => https && !/:\d+$/.test(host) && !certificates.isOwn()

type HeaderOptions = { hsts: boolean; requestId: string; microphone?: boolean }

/** The headers as an object, for responses that are written without Hono. */
export const jarvisHeaders = ({
  hsts,
  requestId,
  microphone,
}: HeaderOptions): Record<string, string> => ({
  ...Object.fromEntries(ALWAYS),
  'Permissions-Policy': `camera=(), geolocation=(), microphone=(${microphone ? 'self' : ''}), payment=(), usb=()`,
  ...(hsts ? { 'Strict-Transport-Security': HSTS } : {}),
  'X-Request-Id': requestId,
})

export const setHeaders = (
  c: Context<HttpEnv>,
  { mayKeep, ...jarvis }: HeaderOptions & { mayKeep: boolean },
) => {
  const headers = c.res.headers
  for (const [name, value] of Object.entries(jarvisHeaders(jarvis)))
    if (name !== 'X-Frame-Options' || !headers.has(name)) headers.set(name, value)
  if (!headers.has('Content-Security-Policy')) headers.set('Content-Security-Policy', PLAIN_POLICY)
  if (mayKeep || c.get('mayKeep')) return
  const isMarked = headers.get('Cache-Control')?.includes('no-transform')
  headers.set('Cache-Control', isMarked ? 'no-store, no-transform' : 'no-store')
}
