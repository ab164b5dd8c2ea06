/**
 * Answers each form of a session with a redirect, so that a reload repeats nothing. The page that follows gets the
 * outcome: a line of success, the form with its input and the reason, or a secret that is shown once.
 */
import type { MiddlewareHandler } from 'hono'
import { minutes } from '../../../lib/base/clock.ts'
import { addSuccess } from '../../../views/forms/outcome.ts'
import type { AppContext, HttpEnv } from '../../context.ts'
import { isNavigation } from '../request.ts'
import { type Ctx, sendHtml } from '../respond.ts'
import { createDrafts } from './drafts.ts'
import { pickTexts, type RefusedForm } from './refused.ts'

/** `failure` is the error page, for a form whose own page is gone. */
type Outcome = { success: string } | { refused: RefusedForm; failure: string } | { page: string }

/** A page that has answered a form at `address` cannot be loaded again, so its own forms return to `origin`. */
type Detour = { address: string; origin: string }

/** A browser follows its redirect at once, even over a slow line. */
const WAITS_MS = minutes(1)
const DETOUR_MS = minutes(60)

const isPage = ({ res }: Ctx): boolean =>
  res.headers.get('content-type')?.startsWith('text/html') === true

const findOutcome = async (c: Ctx, origin: string | undefined): Promise<Outcome | undefined> => {
  const [error, success, action] = [c.get('refusal'), c.get('success'), new URL(c.req.url).pathname]
  const [isPost, isRedirect] = [c.req.method === 'POST', c.res.status === 303]
  const isFilter = error?.kind === 'invalid' && origin?.split('?')[0] === action
  if (error && (isRedirect || (isPost ? origin : isFilter))) {
    const body = isPost ? c.get('typed') : c.req.queries()
    return {
      refused: { action, error, typed: isRedirect ? undefined : body && pickTexts(body) },
      failure: await c.res.text(),
    }
  }
  if (origin && c.res.status === 201 && isPage(c)) return { page: await c.res.text() }
  return success && isRedirect ? { success } : undefined
}

const drawOutcome = async (c: Ctx, outcome: Outcome): Promise<string> => {
  if ('page' in outcome) return outcome.page
  const page = await c.res.text()
  if ('success' in outcome) return addSuccess(page, outcome.success)
  const { refill } = await import('./refill.ts')
  return refill((c.get('refusal') && outcome.failure) || page, c.req.url, outcome.refused)
}

/** It runs outside the guard, whose refusals belong beside their form too. A session has one outcome at most. */
export const answerForms = (
  app: Pick<AppContext, 'clock' | 'auth'>,
): MiddlewareHandler<HttpEnv> => {
  const drafts = createDrafts(app)
  const outcomes = new Map<string, Outcome & { until: number }>()
  const detours = new Map<string, Detour & { until: number }>()
  return async (c, next) => {
    await next()
    const returnsTo = c.get('formAwaitsLogin')
    if (returnsTo) return drafts.keep(c, returnsTo)
    const caller = c.get('caller')
    const [now, session] = [app.clock.monotonic(), caller?.session?.id]
    for (const all of [outcomes, detours])
      for (const [id, { until }] of all) if (until < now) all.delete(id)
    if (!caller || !session || !isNavigation(c)) return
    const opensPage = c.req.method === 'GET' && isPage(c)
    const draft = opensPage && drafts.take(c, caller.name, session)
    const due = opensPage && (draft ? { refused: draft, failure: '' } : outcomes.get(session))
    if (due) {
      outcomes.delete(session)
      c.res = await sendHtml(c, await drawOutcome(c, due), c.res.status as 200)
      return c.res.headers.set('Cache-Control', 'no-store, no-transform')
    }
    const [referrer, detour] = [c.get('referrer'), detours.get(session)]
    const origin = detour && detour.address === referrer ? detour.origin : referrer
    const outcome = await findOutcome(c, origin)
    if (!outcome) {
      if (origin && c.req.method === 'POST' && isPage(c))
        detours.set(session, {
          address: new URL(c.req.url).pathname,
          origin,
          until: now + DETOUR_MS,
        })
      return
    }
    if (c.res.status !== 303) c.res = c.redirect(origin!, 303)
    // The redirect hides the status of a refusal from the log of a proxy.
    if ('refused' in outcome) c.header('X-Refusal', outcome.refused.error.kind)
    outcomes.set(session, { ...outcome, until: now + WAITS_MS })
  }
}
