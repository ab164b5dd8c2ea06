/** Who sent a request, what it names, and the page that it came from. */

import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { unconfirmedLogin } from '../../lib/safety/accounts/login.ts'
import { isOwnOrigin } from './origin.ts'
import type { Ctx } from './respond.ts'
import { safeNext } from './safe-redirect.ts'

/** Throws `unauthorized` if nobody has logged in, which happens only on routes open to everybody. */
export const callerIn = (c: Ctx): Caller => {
  const caller = c.get('caller')
  if (!caller) throw new AppError('unauthorized', 'Who is asking?')
  return caller
}

export type PersonCaller = { kind: 'person'; name: string; from: string; session: string }

/** The person who has logged in with a browser. Throws `forbidden` for machines and wall keys. */
export const personIn = (c: Ctx): PersonCaller => {
  const { kind, session, name, from } = callerIn(c)
  if (kind === 'person' && session) return { kind, name, from, session: session.id }
  throw notPerson()
}

/** The same with the right to approve requests. Throws `forbidden` if the login is not confirmed yet. */
export const approverIn = (c: Ctx) => {
  const { session } = personIn(c)
  const { approvesAfter, ...caller } = callerIn(c)
  if (approvesAfter === undefined) throw unconfirmedLogin()
  return { session, caller: { ...caller, approvesAfter } }
}

export const notPerson = (message = 'Only a person may do this, not a token.'): AppError =>
  new AppError('forbidden', message, { next: 'Log in with a browser.' })

export const isPerson = (c: Ctx): boolean => c.get('caller')?.kind === 'person'

/** An id of the database in a URL; 0, which no row has, if it is not a number. */
export const idFrom = (text = ''): number => (/^\d{1,15}$/.test(text) ? Number(text) : 0)

/** `url` is the address of Jarvis, which a proxy may not pass on whole. */
export const readReferrer = (c: Ctx, url: string | undefined): string | undefined => {
  const referer = c.req.header('referer')
  if (referer === undefined || !isOwnOrigin(referer, c.get('client'), url)) return undefined
  const { pathname, search } = new URL(referer)
  return safeNext(pathname + search)
}

/** A form that leads to another page needs no line of success, because that page shows its result. */
export const leadsBack = (c: Ctx, next: string): boolean =>
  c.get('referrer')?.split('?')[0] === next.split(/[?#]/)[0]

/** The page that sent a form: by its field `next`, else by the Referer; pages of this site only. */
export const backTo = (c: Ctx, next: string | undefined): string =>
  (next === undefined ? c.get('referrer') : safeNext(next)) ?? paths.hud()

/** Over plain http, browsers send no Sec-Fetch headers; only navigations offer the upgrade. */
export const isNavigation = ({ req }: Ctx) =>
  req.header('sec-fetch-mode') === 'navigate' || req.header('upgrade-insecure-requests') === '1'

/** An open page fetches itself again (static/follow.js). */
export const isRefetch = ({ req }: Ctx): boolean => req.header('x-refetch') === '1'

/** The site that `?site=` chooses, on the routes that take it; they have refused unknown ones. */
export const siteIn = (c: Ctx): string | undefined =>
  (c.get('route')?.bySite && c.req.query('site')?.toLowerCase()) || undefined
