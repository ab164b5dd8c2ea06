/**
 * Answers each form of a browser with a redirect, so that a reload repeats nothing. The page that follows gets the
 * outcome: a line of success, the form with its input and the reason, or a secret that is shown once.
 */
import { randomBytes } from 'node:crypto'
import type { MiddlewareHandler } from 'hono'
import { seconds } from '../../../lib/base/clock.ts'
import type { AppError } from '../../../lib/base/errors.ts'
import { addSuccess } from '../../../views/forms/outcome.ts'
import type { AppContext, HttpEnv } from '../../context.ts'
import { dropCookie, keepCookie, readCookies } from '../cookies.ts'
import { findReferrer, isNavigation } from '../request.ts'
import { type Ctx, sendHtml } from '../respond.ts'

/** `action` is the path to which the form was sent. */
export type RefusedForm = { action: string; error: AppError; typed: Record<string, unknown> }

/** `failure` is the error page, for a form whose own page is gone. */
type Outcome = { success: string } | { refused: RefusedForm; failure: string } | { page: string }
type Kept = Outcome & { session: string | undefined; at: number }

/** A browser follows its redirect at once, even over a slow line. */
const WAITS_S = 60
/** Anybody can send the login form, so the memory for outcomes is limited. */
const MOST_KEPT = 50

const isPage = ({ res }: Ctx): boolean =>
  res.headers.get('content-type')?.startsWith('text/html') === true

const toPath = (address: string): string => address.split(/[?#]/)[0]!

/** A form that leads to another page needs no line of success, because that page shows its result. */
const findOutcome = async (c: Ctx, origin: string | undefined): Promise<Outcome | undefined> => {
  const [error, action] = [c.get('refusal'), new URL(c.req.url).pathname]
  const [isPost, next] = [c.req.method === 'POST', c.res.headers.get('location')]
  const isFilter = error?.kind === 'invalid' && origin && toPath(origin) === action
  if (error && (next || (isPost ? origin : isFilter))) {
    const typed = isPost ? (c.get('typed') ?? {}) : c.req.queries()
    return { refused: { action, error, typed }, failure: await c.res.text() }
  }
  if (origin && c.res.status === 201 && isPage(c)) return { page: await c.res.text() }
  if (c.res.status !== 303) return undefined
  const isBack = isPost && origin && toPath(next!) === toPath(origin)
  const success = c.get('success') ?? (isBack ? 'Done.' : '')
  return success ? { success } : undefined
}

const drawOutcome = async (c: Ctx, outcome: Outcome): Promise<string> => {
  if ('page' in outcome) return outcome.page
  const page = await c.res.text()
  if ('success' in outcome) return addSuccess(page, outcome.success)
  const { refill } = await import('./refill.ts')
  return refill((c.get('refusal') && outcome.failure) || page, c.req.url, outcome.refused)
}

/** It runs outside the guard, whose refusals belong beside their form too. */
export const answerForms = ({ clock }: Pick<AppContext, 'clock'>): MiddlewareHandler<HttpEnv> => {
  const kept = new Map<string, Kept>()
  const take = (id: string): Kept | undefined => {
    const found = kept.get(id)
    kept.delete(id)
    return found && clock.monotonic() - found.at < seconds(WAITS_S) ? found : undefined
  }
  const keep = (c: Ctx, outcome: Outcome): void => {
    const [id, at] = [randomBytes(16).toString('base64url'), clock.monotonic()]
    for (const [other, one] of kept)
      if (kept.size >= MOST_KEPT || at - one.at >= seconds(WAITS_S)) kept.delete(other)
    kept.set(id, { ...outcome, session: c.get('caller')?.session?.id, at })
    keepCookie(c, 'outcome', id, WAITS_S)
  }
  const deliver = async (c: Ctx): Promise<boolean> => {
    const ids = readCookies(c, 'outcome')
    if (ids.length === 0) return false
    dropCookie(c, 'outcome')
    // Another site in the domain can plant a cookie, but not for this session.
    const outcome = ids.map(take).find((one) => one && one.session === c.get('caller')?.session?.id)
    if (!outcome) return false
    c.res = await sendHtml(c, await drawOutcome(c, outcome), c.res.status as 200)
    c.res.headers.set('Cache-Control', 'no-store, no-transform')
    return true
  }
  return async (c, next) => {
    await next()
    if (!isNavigation(c)) return
    if (c.req.method === 'GET' && isPage(c) && (await deliver(c))) return
    const origin = findReferrer(c)
    const outcome = await findOutcome(c, origin)
    if (!outcome) return
    if (c.res.status !== 303) c.res = c.redirect(origin!, 303)
    // The redirect hides the status of a refusal from the log of a proxy.
    if ('refused' in outcome) c.header('X-Refusal', outcome.refused.error.kind)
    keep(c, outcome)
  }
}
