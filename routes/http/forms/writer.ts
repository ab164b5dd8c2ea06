/**
 * Knows whose browser has sent a form when its session has ended. The cookie grants no access. Only a login can
 * get one, so a stranger cannot have anything kept.
 */
import { randomBytes } from 'node:crypto'
import { days } from '../../../lib/base/clock.ts'
import { ignoreErrors } from '../../../lib/safety/accounts/secret.ts'
import type { Writer } from '../../../lib/safety/accounts/writers.ts'
import type { AppContext } from '../../context.ts'
import { keepCookie, readCookies } from '../cookies.ts'
import type { Ctx } from '../respond.ts'

type App = Pick<AppContext, 'auth'>

/** A tab may stay open for this long after its session has reached its greatest age. */
const OUTLASTS_SESSION_S = days(30) / 1000
/** Each one costs a decryption. */
const MOST_COOKIES = 8

/** Cookies that disagree count as none, because another site of the domain may have set one. */
export const findWriter = (c: Ctx, app: App): Writer | undefined => {
  const values = readCookies(c, 'writer')
  if (values.length > MOST_COOKIES) return undefined
  const [first, ...others] = values.flatMap((value) => app.auth.writers.open(value) ?? [])
  return others.every(({ account }) => account === first?.account) ? first : undefined
}

/** Gives the browser of a session its cookie, unless it has that. */
export const markWriter = (c: Ctx, app: App, account: string, session: string): Writer => {
  const known = findWriter(c, app)
  if (known?.session === session) return known
  const browser = known?.account === account ? known.browser : randomBytes(16).toString('hex')
  const writer = { account, browser, session }
  const maxAgeS = app.auth.sessions.maxAgeS + OUTLASTS_SESSION_S
  // A full disk has no room for a new key, and the page must open all the same.
  ignoreErrors(() => keepCookie(c, 'writer', app.auth.writers.seal(writer), maxAgeS))
  return writer
}
