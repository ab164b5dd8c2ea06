/**
 * Leads people from http to https where that is safe. Wall screens stay on http: a tablet of 2013 does not
 * know today's TLS, and a wall key only reads.
 */
import type { TLSSocket } from 'node:tls'
import { getCookie, setCookie } from 'hono/cookie'
import { days } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { isWall } from '../cluster/wall.ts'
import type { AppContext } from '../context.ts'
import type { Identity } from './caller.ts'
import { isSafe, isStream } from './origin.ts'
import { type Ctx, formOf } from './respond.ts'
import type { Route } from './route.ts'

/** Marks a browser that has used https here. Holds no secret; plain http has to be able to read it. */
const COOKIE = 'jv_https'
const COOKIE_AGE_S = days(400) / 1000

const isOverTls = (c: Ctx) => (c.env?.incoming?.socket as TLSSocket | undefined)?.encrypted === true

/** Remembers browsers and names that people use with https. */
export const rememberHttps = (c: Ctx, { certificates }: Pick<AppContext, 'certificates'>): void => {
  if (c.get('caller')?.kind !== 'person') return
  certificates.reachedAs(c.get('client').host, 'person')
  if (isOverTls(c) && getCookie(c, COOKIE) !== 'on')
    setCookie(c, COOKIE, 'on', { path: '/', httpOnly: true, sameSite: 'Lax', maxAge: COOKIE_AGE_S })
}

/**
 * A redirect to https, an error for what cannot be redirected, or undefined if http is fine here.
 *
 * With a certificate of the owner or of a public authority, every device trusts it, so http serves nothing
 * but the wall. Jarvis' own authority is trusted only where somebody has installed it: there, only browsers
 * that have used https before are redirected, and all others can go on with http.
 */
export const toHttps = (
  c: Ctx,
  { certificates }: Pick<AppContext, 'certificates'>,
  { caller }: Identity,
  route: Route | undefined,
): Response | AppError | undefined => {
  if (!certificates.current() || isSecureAnyway(c)) return undefined
  if (isWall(c.req.path) || caller?.kind === 'wall' || route?.onHttp) return undefined
  const isVisit =
    isSafe(c.req.method) && formOf(c) === 'html' && !isStream(c) && !c.req.header('hx-request')
  const isOwn = certificates.kind === 'own'
  if (isOwn && !(isVisit && getCookie(c, COOKIE) === 'on')) return undefined
  const { pathname, search } = new URL(c.req.url)
  const address = originOverHttps(c, certificates.hostFor(c.get('client').host))
  if (isVisit) return c.redirect(address + pathname + search, 307)
  return new AppError('forbidden', 'Plain http serves only the wall here.', {
    next: `Use ${address}${paths.hud()}`,
  })
}

/** Https answers on the same port as http; where none was typed, that is 80. */
export const originOverHttps = (c: Ctx, host = c.get('client').host): string =>
  c.get('client').https || /:\d+$/.test(host) ? `https://${host}` : `https://${host}:80`

/**
 * A proxy in front may speak https with the browser and http with Jarvis: a redirect would then lead back
 * here for ever. Proxies name themselves, and browsers send Sec-Fetch-Site only over https and to localhost.
 */
const isSecureAnyway = (c: Ctx) =>
  c.get('client').https ||
  c.env?.local === true ||
  ['sec-fetch-site', 'x-forwarded-for', 'x-forwarded-proto', 'forwarded', 'via'].some((name) =>
    c.req.header(name),
  )
