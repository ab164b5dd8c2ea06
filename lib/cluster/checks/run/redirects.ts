/** Where a redirect leads, what it proves, and what may be sent there. Pure. */
import { BlockList, isIPv6 } from 'node:net'
import type { Response } from './exchange.ts'

export const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])
const PERMANENT = [301, 308]

export const redirectOf = (
  { status, headers: { location } }: Response,
  from: URL,
): URL | undefined => {
  if (!REDIRECTS.has(status) || !location) return undefined
  // Node reads headers as Latin-1; browsers read this one as UTF-8.
  const typed = Buffer.from(location, 'latin1').toString()
  const next = URL.canParse(typed, from.href) ? new URL(typed, from) : undefined
  return next && /^https?:$/.test(next.protocol) ? next : undefined
}

const siteOf = ({ hostname }: URL): string => hostname.replace(/^www\./, '')

/** What Authentik, OAuth2 Proxy, Cloudflare Access and Authelia serve under the name of the service. */
const PORTAL_PATHS =
  /^\/(?:outpost\.goauthentik\.io|oauth2\/(?:start|sign_in)|cdn-cgi\/access|authelia)\b/
const LOGIN_WORDS = /\b(?:log-?[io]n|sign[-_]?in|auth\w*|sso|oauth2?|saml2?)\b/i

/** A portal is told where to send the browser afterwards, or which client of OAuth or SAML asks. */
const expectsReturn = ({ searchParams }: URL, from: URL): boolean =>
  searchParams.has('client_id') ||
  searchParams.has('SAMLRequest') ||
  [...searchParams.values()].some((value) => value.includes(`//${from.host}`))

/**
 * `service`: the service itself, or its new address. `portal`: a login in front of it, which answers
 * whether or not the service works. `unknown`: another host that may be either.
 */
export const whoIsAt = (next: URL, from: URL, status: number): 'service' | 'portal' | 'unknown' => {
  if (PORTAL_PATHS.test(next.pathname)) return 'portal'
  const isSameSite = siteOf(next) === siteOf(from)
  const isSamePage = next.pathname === from.pathname && next.search === from.search
  if (isSameSite && (next.port === from.port || isSamePage)) return 'service'
  if (expectsReturn(next, from)) return 'portal'
  if (isSameSite) return 'service'
  if (!isSamePage && LOGIN_WORDS.test(next.hostname + next.pathname)) return 'portal'
  // Browsers remember a permanent redirect, so no portal sends one.
  return PERMANENT.includes(status) ? 'service' : 'unknown'
}

/** Credentials go to the address of the check, also after its step from HTTP to HTTPS. */
export const isTrusted = (url: URL, own: URL): boolean =>
  url.origin === own.origin ||
  (url.hostname === own.hostname && own.protocol === 'http:' && url.protocol === 'https:')

const inward = new BlockList()
inward.addSubnet('127.0.0.0', 8)
inward.addSubnet('0.0.0.0', 8)
inward.addSubnet('169.254.0.0', 16)
inward.addSubnet('::', 127, 'ipv6')
inward.addSubnet('fe80::', 10, 'ipv6')

/** Loopback or link-local: a guest must not steer Jarvis to what only its own machine can reach. */
export const isInward = (address: string): boolean =>
  inward.check(address, isIPv6(address) ? 'ipv6' : 'ipv4')

type Cookie = { domain: string; isHostOnly: boolean; pair: string }

/** The cookies of one run. Paths and dates are ignored, since a run lasts for a moment. */
export const createJar = () => {
  const cookies = new Map<string, Cookie>()
  const isWithin = (host: string, domain: string): boolean => `.${host}`.endsWith(`.${domain}`)
  return {
    keep({ hostname }: URL, { headers }: Response): void {
      for (const line of headers['set-cookie'] ?? []) {
        const pair = line.split(';')[0]!.trim()
        const named = /;\s*domain=\.?([^;\s]+)/i.exec(line)?.[1]?.toLowerCase()
        const domain = named ?? hostname
        if (!isWithin(hostname, domain) || /[^\x20-\x7e\x80-\xff]/.test(pair)) continue
        cookies.set(`${domain} ${pair.split('=')[0]}`, { domain, isHostOnly: !named, pair })
      }
    },
    cookiesFor: ({ hostname }: URL): string[] =>
      [...cookies.values()]
        .filter(({ domain, isHostOnly }) =>
          isHostOnly ? hostname === domain : isWithin(hostname, domain),
        )
        .map(({ pair }) => pair),
  }
}
