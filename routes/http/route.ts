/** One declaration per route: its URL, who may use it, what it takes, answers and does. */

import type { Context, Handler } from 'hono'
import { matchedRoutes } from 'hono/route'
import type * as z from 'zod'
import { type AppError, toAppError } from '../../lib/base/errors.ts'
import type { InputLimit } from '../../lib/base/limits.ts'
import type { Caller, Scope } from '../../lib/safety/accounts/auth.ts'
import type { App, AppContext, HttpEnv } from '../context.ts'
import { canRetry, retryAfter } from './form-errors.ts'
import { atSite, chosenSite } from './one-site.ts'
import { type Forms, send } from './page-formats.ts'
import { callerIn, leadsBack } from './request.ts'
import { type Ctx, formOf, type JsonOf, sendJson, sendText, varies } from './respond.ts'
import { checkBody, checkQuery, type FormFields, readBody, textsOf } from './validate.ts'

export type RouteMethod = 'get' | 'post' | 'put' | 'delete'

export type MediaType =
  | 'text/html'
  | 'text/plain'
  | 'text/csv'
  | 'image/png'
  | 'image/webp'
  | 'text/css'
  | 'text/markdown'
  | 'text/x-diff'
  | 'text/event-stream'
  | 'application/jsonl'
  | 'application/octet-stream'
  | 'audio/mpeg'

/** Pages that exist as text too; `?as=` chooses. */
export const pageTypes: readonly MediaType[] = ['text/html', 'text/plain']

/** Who may use a route. The guard reads it from the declaration that the request has matched. */
export type RouteAccess = {
  /** `none`: open to everybody, logged in or not. */
  scope: 'none' | Scope
  /** People need no scope, because it concerns their own account; tokens do. */
  anyRole?: boolean
  /** Wall keys may read it too. */
  wall?: boolean
  /** The token of a run of Claude Code may use it; it opens no other route. */
  runs?: true
  /**
   * In place of the usual limits: size of the body, and ms until the answer begins. `handler`: it gets
   * the body unread, and must limit it.
   */
  limits?: { body?: InputLimit | 'handler'; ms?: number }
  /** Only a person who has logged in with a browser, never a token; a text says so for this route. */
  person?: true | string | { message: string; next: string }
  /** Requests of other sites are refused even if they carry a token. */
  ownOrigin?: true
  /** A file without a caller, which browsers and proxies may keep. */
  isFile?: true
  /** Answers over plain http too, because it neither takes nor gives a password or a session. */
  onHttp?: true
  /** Works while no cluster is connected. */
  duringSetup?: true
  /**
   * Whether its answer taints a token that reads it. Default: yes, because it holds free text from the
   * cluster or from people. `names`: only if a name in the cluster reads like an instruction. `false`:
   * it holds nothing from the cluster.
   */
  taints?: false | 'names' | ((c: Ctx, app: AppContext) => TaintSource | undefined)
}

/** What taints the reader; or the conversation that it reads, which passes on its own taint. */
export type TaintSource = string | { conversation: number }

type Outcome<Schema = z.ZodType> = string | { summary: string; response: () => Schema }

type Description = RouteAccess & {
  /** These fields of its form hold secrets although their names do not say so, and are never kept over a login. */
  secrets?: readonly string[]
  method: RouteMethod | readonly RouteMethod[]
  /** As Hono writes it: `/terminals/:id/name`. */
  path: string
  summary: string
  /** Schemas are functions, because making them all would slow down the start. */
  query?: () => z.ZodType
  body?: () => z.ZodType
  /** The JSON that it answers. */
  response?: () => z.ZodType
  /** Status of that answer; 200 unless said. */
  status?: 101 | 200 | 201 | 204 | 303
  /** The same answer in other formats. */
  types?: readonly MediaType[]
  /** It takes `?site=`; its handler then sees only that site. */
  bySite?: true
  /**
   * Its page has become part of another one. Browsers are redirected to the address that this returns
   * for the query and the parts of the path; every other format is answered as before.
   */
  movedTo?: (query: Record<string, string>, params: Record<string, string>) => string
  /** Only admins may open the page of `movedTo`, so the browsers of others get the text. */
  isMovedForAdmins?: true
  /** Other answers, by status. */
  outcomes?: Record<number, Outcome>
}

export type Declaration<Body, Query, Param extends string, Schema, Other> = Omit<
  Description,
  'body' | 'query' | 'response' | 'outcomes'
> & {
  /** Parts of the path, described. */
  params?: Record<Param, string>
  query?: () => z.ZodType<Query>
  body?: () => z.ZodType<Body>
  /** The compiler lets the handler answer no other JSON than this, and that of `outcomes`. */
  response?: () => Schema
  outcomes?: Record<number, Outcome<Other>>
  /**
   * Draws a form again after a mistake. It is only for the login, which must explain itself without cookies, and for a
   * step that has no address of its own. `forms/answers.ts` does this for all other forms.
   */
  again?: (mistake: FormMistake<Param>, app: AppContext) => Response | Promise<Response>
}

export type FormMistake<Param extends string = string> = {
  c: Ctx
  params: Record<Param, string>
  error: AppError
  /** What was typed into the form. */
  typed: FormFields
}

export type RouteRequest<Body, Query, Param extends string, Json> = {
  c: Ctx<Json>
  /** Throws `unauthorized` on routes with the scope `none` if nobody has logged in. */
  readonly caller: Caller
  params: Record<Param, string>
  query: Query
  body: Body
  /** Answers as a page, text or JSON, whichever the client asks for. */
  send(forms: Forms<Json>): Response | Promise<Response>
  /** Answers a form with a redirect to `next`, and a script with JSON or text. */
  done(next: string, answer: Done<Json>): Response
}

/** `says`: the line of success on the next page. Without one, a form that returns to its own page says "Done." */
export type Done<Json> = {
  json(): Json
  text?(): string
  status?: 200 | 201 | 202
  says?: string | undefined
}

/** For a form whose work goes on after its answer. */
export const ACCEPTED = 'Jarvis has your request.'

export type Route = Description & {
  params: Record<string, string>
  /** Validates the request and answers it. The guard must have admitted it to this very route. */
  run(c: Ctx, app: AppContext): Promise<Response>
}

/** Loads every route of the site. */
export type AllRoutes = () => Promise<readonly Route[]>

/** Declares a route. Nothing is bound before `bindRoutes`. */
export const route = <
  Body = undefined,
  Query = undefined,
  Param extends string = never,
  Schema extends z.ZodType = z.ZodNever,
  Other extends z.ZodType = z.ZodNever,
>(
  declaration: Declaration<Body, Query, Param, Schema, Other>,
  handle: (
    request: RouteRequest<Body, Query, Param, NoInfer<JsonOf<() => Schema | Other>>>,
    app: AppContext,
  ) => Response | Promise<Response>,
): Route => {
  const { again, ...described } = declaration
  const run = async (c: Ctx, app: AppContext): Promise<Response> => {
    const params = c.req.param() as Record<Param, string>
    const mayFollow = !declaration.isMovedForAdmins || c.get('caller')?.scope === 'admin'
    if (declaration.movedTo && mayFollow && (c.req.query('as') ?? formOf(c)) === 'html') {
      varies(c)
      return c.redirect(declaration.movedTo(c.req.query(), params), 302)
    }
    let typed: Record<string, unknown> = {}
    try {
      const query = declaration.query && checkQuery(declaration.query(), c)
      if (declaration.body) typed = await readBody(c)
      c.set('typed', typed)
      const body = declaration.body && checkBody(declaration.body(), typed)
      const chosen = declaration.bySite && chosenSite(app, c.req.query('site'))
      const seen = chosen ? atSite(app, chosen.site) : app
      return await handle(requestOf(c, seen, { params, query, body }) as never, seen)
    } catch (thrown) {
      const error = toAppError(thrown)
      if (!again || formOf(c) !== 'html' || !canRetry(error)) throw thrown
      retryAfter(c, error)
      return again({ c, params, error, typed: textsOf(typed) }, app)
    }
  }
  return { params: {}, ...described, run }
}

const requestOf = (c: Context<HttpEnv>, app: AppContext, checked: object) => ({
  ...checked,
  c,
  get caller() {
    return callerIn(c)
  },
  send: (forms: Forms<unknown>) => send(c, app, forms),
  done(next: string, { json, text, status = 200, says }: Done<unknown>) {
    varies(c)
    c.set('success', says ?? (leadsBack(c, next) ? 'Done.' : undefined))
    const form = formOf(c)
    if (form === 'html') return c.redirect(next, 303)
    return text && form === 'text' ? sendText(c, text(), status) : sendJson(c, json(), status)
  },
})

const declarations = new WeakMap<object, Route>()

/** Binds the routes in this order; the first that matches a request answers it. */
export const bindRoutes = (router: App, app: AppContext, routes: readonly Route[]): void => {
  for (const one of routes) {
    const handler: Handler<HttpEnv> = (c) => {
      if (c.get('route') !== one) throw new Error(`The guard has not admitted ${one.path}.`)
      return one.run(c, app)
    }
    declarations.set(handler, one)
    router.on(
      [one.method].flat().map((m) => m.toUpperCase()),
      one.path,
      handler,
    )
  }
}

/** The declaration whose handler will answer this request; undefined if there is none. */
export const routeOf = (c: Context<HttpEnv>): Route | undefined => {
  for (const { handler } of matchedRoutes(c)) {
    const declared = declarations.get(handler)
    if (declared) return declared
  }
  return undefined
}
