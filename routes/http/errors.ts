/**
 * Turns errors into responses: status by kind, message and next step in the requested format.
 * Internal errors get an id, under which the log has the stack trace. Responses never contain it.
 */

import { randomBytes } from 'node:crypto'
import { HTTPException } from 'hono/http-exception'
import { diskFullError, isDiskFull } from '../../lib/base/db/disk-full.ts'
import { AppError, type AppErrorKind, errorText, toAppError } from '../../lib/base/errors.ts'
import { shown } from '../../views/components/safe-text.ts'
import { failurePage, type NearLink } from '../../views/error.ts'
import { describeRefusal, reasonToast } from '../../views/forms/outcome.ts'
import { openAiError } from '../chat/openai-error.ts'
import { isWall, wallError } from '../cluster/wall.ts'
import type { AppContext } from '../context.ts'
import { retryAfter } from './form-errors.ts'
import { withoutPushToken } from './push-path.ts'
import { backTo } from './request.ts'
import {
  type Ctx,
  formOf,
  sendHtml,
  sendPage,
  sendText,
  sendUndeclaredJson,
  varies,
} from './respond.ts'
import { endpointMeant, near } from './suggest-links.ts'

/** 502 if Proxmox refused or failed, 503 if it cannot be reached. */
export const statusOf = {
  unreachable: 503,
  timeout: 504,
  untrusted: 502,
  unauthorized: 401,
  forbidden: 403,
  'not-found': 404,
  invalid: 422,
  conflict: 409,
  halted: 503,
  busy: 429,
  failed: 502,
  broken: 500,
} as const satisfies Record<AppErrorKind, number>

export type Failures = {
  /** For `app.onError`. */
  caught(thrown: unknown, c: Ctx): Response | Promise<Response>
  /** For `app.notFound`. */
  missing(c: Ctx): Response | Promise<Response>
  /** The response to an error, for middleware. `status` overrides the status of the kind. */
  answer(c: Ctx, appError: AppError, status?: 413 | 507): Response | Promise<Response>
}

export const createFailures = (
  app: AppContext,
  number: () => string = () => randomBytes(2).toString('hex').toUpperCase(),
): Failures => {
  const answer: Failures['answer'] = (c, appError, status) => {
    const code = status ?? statusOf[appError.kind]
    if (code === 401) c.header('WWW-Authenticate', 'Bearer realm="Jarvis"')
    retryAfter(c, appError)
    varies(c)
    const links = appError.kind === 'not-found' ? nearest(appError, c.req.path) : []
    if (c.req.path.startsWith('/v1/')) return sendUndeclaredJson(c, openAiError(appError), code)
    const form = formAsked(c)
    if (form === 'json') return sendUndeclaredJson(c, asJson(appError, links), code)
    if (form === 'text') return sendText(c, asText(appError, links), code)
    if (isWall(c.req.path)) return sendHtml(c, wallError(c, app, appError, code), code)
    if (c.req.method === 'POST' && c.req.header('hx-request')) {
      c.header('HX-Retarget', '#toasts')
      c.header('HX-Reswap', 'beforeend')
      c.header('HX-Reselect', '.toast')
      return sendHtml(c, reasonToast(describeRefusal(appError)), code)
    }
    c.set('refusal', appError)
    const { title, body } = failurePage(appError, links, code, backTo(c, undefined))
    return sendPage(c, app, { title, body, status: code })
  }

  return {
    answer,
    missing(c) {
      const meant = endpointMeant(c.req.path)
      const nothing = `There is nothing at ${shown(withoutPushToken(c.req.path)).slice(0, 200)}.`
      // In the message, because clients of the OpenAI API show nothing else.
      return answer(
        c,
        new AppError('not-found', meant ? `${nothing} Did you mean ${meant}?` : nothing),
      )
    },
    caught(thrown, c) {
      const appError = thrown instanceof HTTPException ? ofFramework(thrown) : toAppError(thrown)
      if (appError.kind !== 'broken')
        return answer(c, appError, thrown instanceof HTTPException ? tooLarge(thrown) : undefined)
      if (isDiskFull(appError)) return answer(c, diskFullError('the data folder', appError), 507)
      const error = number()
      const cause = appError.cause instanceof Error ? appError.cause : appError
      app.log.error('site: a request broke', {
        error,
        method: c.req.method,
        path: withoutPushToken(c.req.path),
        stack: cause.stack ?? cause.message,
      })
      return answer(
        c,
        new AppError('broken', `Internal error ${error}.`, {
          next: 'The other pages still work. The log has the details.',
          details: { error },
        }),
      )
    },
  }
}

/** Suggestions of the route that searched come first. */
const nearest = ({ details }: AppError, path: string): NearLink[] => {
  const href = details?.near
  const known = near(path)
  if (href === undefined || !href.startsWith('/')) return known
  const title = decodeURIComponent(href.slice(href.lastIndexOf('/') + 1))
  return [{ title: shown(title), href }, ...known.slice(0, 4)]
}

const detailsOf = ({ details = {} }: AppError) =>
  Object.fromEntries(Object.entries(details).filter(([name]) => name !== 'near'))

/** Translates errors of Hono (body too large, time-out). */
const ofFramework = (thrown: HTTPException): AppError => {
  const kind = (Object.keys(statusOf) as AppErrorKind[]).find((k) => statusOf[k] === thrown.status)
  if (kind) return new AppError(kind, thrown.message || 'That did not work.')
  return thrown.status < 500
    ? new AppError('invalid', thrown.message || 'That request cannot be read.')
    : new AppError('broken', thrown.message, { cause: thrown })
}
const tooLarge = (thrown: HTTPException) => (thrown.status === 413 ? 413 : undefined)

/** The suffix .txt or .json determines the format. */
const formAsked = (c: Ctx) =>
  c.req.path.endsWith('.json') ? 'json' : c.req.path.endsWith('.txt') ? 'text' : formOf(c)

const asJson = (p: AppError, links: NearLink[]) => ({
  error: {
    kind: p.kind,
    message: p.message,
    next: p.next ?? null,
    details: detailsOf(p),
    ...(links.length > 0 && { near: links.map((l) => l.href) }),
  },
})

const asText = (p: AppError, links: NearLink[]) =>
  [
    shown(errorText(p)),
    ...Object.entries(detailsOf(p)).map(([name, text]) => `  ${shown(name)}: ${shown(text)}`),
    ...(links.length > 0 ? ['', 'Did you mean:', ...links.map((l) => `  ${l.href}`)] : []),
  ].join('\n')
