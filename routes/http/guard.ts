/**
 * Runs before every route. Checks host name, origin, caller and scope, in this order. Then limits
 * size and time of the request, and sets the same headers on every response, refusals included.
 */

import { randomBytes } from 'node:crypto'
import type { MiddlewareHandler } from 'hono'
import { bodyLimit } from 'hono/body-limit'
import { minutes, seconds } from '../../lib/base/clock.ts'
import { AppError, errorText } from '../../lib/base/errors.ts'
import { type InputLimit, limits, limitText } from '../../lib/base/limits.ts'
import { isRunToken, limitAdvice } from '../../lib/base/requester.ts'
import { paths } from '../../lib/base/urls.ts'
import { type Caller, covers, type Scope } from '../../lib/safety/accounts/auth.ts'
import { unconfirmedLogin } from '../../lib/safety/accounts/login.ts'
import { isWall } from '../cluster/wall.ts'
import type { AppContext, HttpEnv } from '../context.ts'
import { type Arrival, createArrivals } from './arrival.ts'
import { bearerOf, type CallerIdentity, callerOf, exchangeWallKey } from './caller.ts'
import { dropPlantedCookies } from './cookies.ts'
import { createFailures, type Failures } from './errors.ts'
import { mayDemandHttps, setHeaders } from './headers.ts'
import { foreignSender, hostRefused, isSafe, isStream } from './origin.ts'
import type { RefusalLog } from './refusals.ts'
import { notPerson, readReferrer } from './request.ts'
import { type Ctx, formOf } from './respond.ts'
import { type Route, type RouteAccess, routeOf } from './route.ts'
import { demandHttps } from './to-https.ts'

/** Longer than the 25 s after which an action answers 202. */
const MAX_TIME = seconds(30)
/** An action is planned before it runs, and an approval plans it twice. A plan may read in a slow guest. */
const MAX_ACTION_TIME = minutes(2)

/** Options for tests: host name of this machine. */
export type GuardOptions = { machine?: string }

export const guard = (app: AppContext, options: GuardOptions = {}): MiddlewareHandler<HttpEnv> => {
  const arrivals = createArrivals(app, options.machine)
  const failures = createFailures(app)
  const { refusals } = app
  const mayUse = createAccessCheck(refusals, failures)
  const limited = limitBody(failures)
  const timed = limitTime(app, failures)

  /** DNS rebinding gives a page no token, so a valid token works under any name. */
  const refuseUnknownName = (
    c: Ctx,
    { peer, client, unknownName }: Arrival,
    route: Route | undefined,
  ) => {
    if (unknownName === undefined) return undefined
    const bearer = needsKnownName(c, route) ? undefined : bearerOf(c, app, client)
    if (bearer) return bearer.caller ? undefined : demandLogin(c, 'bearer', failures)
    arrivals.noteProxy(c, peer)
    arrivals.noteRefusal(unknownName, client)
    return c.text(`${errorText(hostRefused(unknownName))}\n`, 421)
  }

  const refusal = async (c: Ctx, arrival: Arrival, route: Route | undefined): Promise<Answer> => {
    const { peer, client, isExposed } = arrival
    const refused = refuseUnknownName(c, arrival, route)
    if (refused) return refused
    if (route?.isFile) return undefined
    const found = callerOf(c, app, client)
    const foreign = isGuarded(c, found, route) && foreignSender(c, client, app.config.server)
    if (foreign) {
      const error = forged(foreign)
      if (found.caller && route)
        refusals.add({ caller: found.caller, method: c.req.method, route, error })
      return failures.answer(c, error)
    }
    const exchanged = exchangeWallKey(c, app, client)
    if (exchanged) return exchanged instanceof Response ? exchanged : failures.answer(c, exchanged)
    const moved = isExposed && (await demandHttps(c, app, found, route))
    if (!moved) c.set('caller', found.caller)
    arrivals.noteProxy(c, peer)
    if (moved) return moved instanceof Response ? moved : failures.answer(c, moved)
    return mayUse(c, found, route)
  }

  return async (c, next) => {
    const arrival = arrivals.read(c)
    const { client } = arrival
    const requestId = randomBytes(8).toString('hex')
    const route = routeOf(c)
    c.set('client', client)
    c.set('referrer', readReferrer(c, app.config.server.url))
    c.set('requestId', requestId)
    c.set('nonce', randomBytes(16).toString('base64url'))
    // Caught here, because an error of the database must not leave without the headers below.
    const refused = await refusal(c, arrival, route).catch((thrown) => failures.caught(thrown, c))
    if (refused) c.res = refused
    else {
      c.set('route', route)
      await timed(c, () => limited(c, next))
    }
    const mayKeep = !refused && route?.isFile === true && c.res.status < 400
    const microphone = app.voice !== undefined && !isWall(c.req.path)
    setHeaders(c, { hsts: mayDemandHttps(client, app), requestId, mayKeep, microphone })
  }
}

type Answer = Response | undefined

/** The open forms make sessions, and the origin that MCP checks means nothing under an unknown name. */
const needsKnownName = (c: Ctx, route: Route | undefined): boolean =>
  (route?.scope === 'none' && !isSafe(c.req.method)) ||
  (route?.ownOrigin === true && c.req.header('origin') !== undefined)

/**
 * Requests with a known bearer token skip the origin check, because browsers never send one by
 * themselves. An unknown token proves nothing: any page can add an Authorization header to a forged
 * login. MCP requires the check in any case (specification 2025-11-25, transports).
 */
const isGuarded = (c: Ctx, { by, caller }: CallerIdentity, route: Route | undefined) =>
  by !== 'local' &&
  (route?.ownOrigin === true ||
    (!(by === 'bearer' && caller) && (!isSafe(c.req.method) || isStream(c) || endless(route))))

/** A stream is one whatever the request accepts. */
const endless = (route: Route | undefined) => route?.types?.includes('text/event-stream') === true

const forged = (sender: string) =>
  new AppError('forbidden', `This request came from ${sender}, not from a page of mine.`, {
    next: 'Use the form on my own page; a script uses a token: Authorization: Bearer jv_….',
  })

/**
 * Checks that the caller may use the matched route. If no route matches, known callers get 404 and
 * everybody else the same refusal as for an existing page.
 */
const createAccessCheck =
  (refusals: RefusalLog, failures: Failures) =>
  (c: Ctx, { caller, by }: CallerIdentity, route: Route | undefined) => {
    if (by === 'rivals') dropPlantedCookies(c, 'session')
    if (route?.scope === 'none') return undefined
    if (by === 'rivals') return failures.answer(c, rivalSessions())
    if (!caller || (caller.kind === 'wall' && !route?.wall)) return demandLogin(c, by, failures)
    const error = route && whyNot(caller, route)
    if (!error) return undefined
    refusals.add({ caller, method: c.req.method, route, error })
    return failures.answer(c, error)
  }

/** Whether one of these routes is a page at `path` that the caller may open. */
export const mayOpen = (caller: Caller, path: string, site: readonly Route[]): boolean =>
  site.some(
    (one) => one.method === 'get' && one.path === path.split(/[?#]/)[0] && !whyNot(caller, one),
  )

const whyNot = (
  caller: Caller,
  { scope, anyRole, person, runs }: RouteAccess,
): AppError | undefined => {
  if (isRunToken(caller.token) && !runs)
    return new AppError('forbidden', 'The token of a run opens only the relay and MCP.')
  const isOpen = scope === 'none' || (anyRole && caller.session !== undefined)
  if (!isOpen && !covers(caller.scope, scope)) return tooFewRights(caller, scope)
  if (!person) return undefined
  if (caller.kind === 'person' && caller.session)
    return caller.approvesAfter === undefined ? unconfirmedLogin() : undefined
  if (typeof person === 'object')
    return new AppError('forbidden', person.message, { next: person.next })
  return notPerson(person === true ? undefined : person)
}

const tooFewRights = (caller: Caller, needed: Scope): AppError => {
  const { kind, name, scope, approvesAfter } = caller
  if (kind === 'person' && approvesAfter === undefined && needed === 'admin')
    return unconfirmedLogin()
  const has = `${name} has ${rights[scope]}`
  return kind === 'person'
    ? new AppError('forbidden', `${has}; this needs the role "${needed}".`, {
        next: 'An admin can change the role under Settings, Access, Users.',
      })
    : new AppError('forbidden', `${has}; this needs the scope "${needed}".`, {
        next:
          limitAdvice(caller) ||
          `A token for it: jarvis token create --name NAME --scope ${needed}`,
      })
}

const rights = { view: 'read-only access', operate: 'no access to settings', admin: 'full access' }

/** Redirects browsers to the login; other clients are told how to authenticate. */
const demandLogin = (c: Ctx, by: CallerIdentity['by'], failures: Failures) => {
  const isPage = formOf(c) === 'html' && (c.req.header('accept') ?? '').includes('text/html')
  // A wall screen has no keyboard, so its page explains how to get a key.
  const isPageVisit = isPage && !isWall(c.req.path)
  const isHtmx = c.req.header('hx-request') !== undefined
  // A form is not repeated after the login, so it returns to the page that has sent it.
  const sender = by !== 'bearer' && (isPageVisit || isHtmx) ? c.get('referrer') : undefined
  if (c.req.method === 'POST') c.set('formAwaitsLogin', sender)
  if (by !== 'bearer' && isPageVisit && !isStream(c) && !isHtmx) {
    const { pathname, search } = new URL(c.req.url)
    const back = isSafe(c.req.method) ? pathname + search : sender
    return c.redirect(paths.login(pathname === paths.hud() ? undefined : back), 303)
  }
  c.header('WWW-Authenticate', 'Bearer realm="Jarvis"')
  if (isHtmx) c.header('HX-Redirect', paths.login(sender))
  return failures.answer(c, by === 'bearer' ? badToken() : unknownCaller())
}

const rivalSessions = () =>
  new AppError(
    'forbidden',
    'This browser sent the logins of two accounts. Another site in this domain has set one.',
    {
      next: 'Load the page again. If this stays, delete the cookies of this domain and run jarvis doctor.',
    },
  )

const badToken = () =>
  new AppError('unauthorized', 'That token is unknown, revoked or expired.', {
    next: 'Make a new one: jarvis token create --name NAME --scope view',
  })

const unknownCaller = () =>
  new AppError('unauthorized', 'Who is asking?', {
    next: 'Log in at /login, or send a token: curl -H "Authorization: Bearer jv_…". jarvis token create --name NAME --scope view makes one.',
  })

/** Counts the received bytes, because Content-Length may be wrong. */
const limitBody = (failures: Failures) => {
  const limit = (body: InputLimit) =>
    bodyLimit({
      // A form takes up to nine bytes for a character.
      maxSize: body.most * (body.unit === 'bytes' ? 1 : 10),
      onError: (c) =>
        failures.answer(
          c as Ctx,
          new AppError('invalid', `That is too much: ${limitText(body)}.`),
          413,
        ),
    })
  const [forms, others] = [limit(limits.form), limit(limits.json)]
  const isForm = (type: string) => /^(application\/x-www-form-urlencoded|multipart\/)/i.test(type)
  return (c: Ctx, next: () => Promise<void>) => {
    const own = c.get('route')?.limits?.body
    // A GET has no body, and asking for it builds a web Request, which a stream would keep.
    if (own === 'handler' || c.req.method === 'GET') return next()
    if (own) return limit(own)(c, next)
    return (isForm(c.req.header('content-type') ?? '') ? forms : others)(c, next)
  }
}

const timeLimitOf = (route: Route | undefined): number => {
  // The routes that call any tool demand only the scope `view`.
  const mayAct = route?.method === 'post' && route.scope !== 'none'
  return route?.limits?.ms ?? (mayAct ? MAX_ACTION_TIME : MAX_TIME)
}

/**
 * Limits the time until a response begins; streams may last longer. 408 while the body is still
 * arriving, else 504.
 */
const limitTime =
  ({ clock }: AppContext, failures: Failures) =>
  async (c: Ctx, work: () => Promise<unknown>): Promise<void> => {
    let late = false
    const caller = c.get('caller')
    if (caller) c.set('caller', { ...caller, hasTimedOut: () => late })
    let cancel = () => {}
    const timeUp = new Promise<void>((resolve) => {
      cancel = clock.after(timeLimitOf(c.get('route')), () => {
        late = true
        resolve()
      })
    })
    const answered = work().then((response) => {
      if (response instanceof Response && !late) c.res = response
    })
    // Nobody awaits this after the time-out, and the framework has already handled the error.
    answered.catch(() => {})
    await Promise.race([answered, timeUp]).finally(() => cancel())
    if (late) c.res = await tooSlow(c, failures)
  }

const tooSlow = async (c: Ctx, failures: Failures) => {
  const stillComing = c.env?.incoming?.complete === false
  if (stillComing)
    return c.text('The request took too long to arrive.\n', 408, { Connection: 'close' })
  return failures.answer(
    c,
    new AppError('timeout', 'That took too long, so I stopped waiting for it.', {
      next: 'An action that has not begun will not run. Other work may still finish, so look before you ask again.',
    }),
  )
}
