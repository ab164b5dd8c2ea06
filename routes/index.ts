/** The areas of the site, each loaded by its first request, and the middleware before them. */

import { Hono, type MiddlewareHandler } from 'hono'
import { TrieRouter } from 'hono/router/trie-router'
import { getPath } from 'hono/utils/url'
import { AppError, messageOf } from '../lib/base/errors.ts'
import { paths } from '../lib/base/urls.ts'
import { metricsOf } from './api/metrics.ts'
import * as essentials from './areas/essentials.ts'
import { compress } from './compress.ts'
import type { App, AppContext, HttpEnv } from './context.ts'
import { createFailures } from './http/errors.ts'
import { answerForms } from './http/forms/answers.ts'
import { guard } from './http/guard.ts'
import { isSafe } from './http/origin.ts'
import { withoutPushSlash } from './http/push-path.ts'
import { type AllRoutes, bindRoutes, type Route } from './http/route.ts'
import { endpointMeant } from './http/suggest-links.ts'
import { taintReaders } from './safety/taint-token.ts'

type Area = {
  /** The first words of its paths: `audit` for `/audit.csv` and `/audit/check`. */
  under: readonly string[]
  load(): Promise<{ routes(site: AllRoutes): Route[] }>
}

/** The first route that matches a request answers it. */
const areas: readonly Area[] = [
  {
    under: ['login', 'logout', 'welcome', 'invitation', 'look'],
    load: () => import('./areas/login.ts'),
  },
  { under: ['settings', 'trust'], load: () => import('./areas/settings.ts') },
  {
    under: ['', 'f', 'guests', 'nodes', 'storage', 'tasks', 'events', 'live', 'wall', 'jarvis'],
    load: () => import('./areas/cluster.ts'),
  },
  { under: ['search', 'help'], load: () => import('./areas/help.ts') },
  { under: ['guests', 'nodes', 'power', 'api'], load: () => import('./areas/actions.ts') },
  { under: ['incidents', 'drills', 'runbooks'], load: () => import('./areas/incidents.ts') },
  { under: ['services', 'checks', 'api'], load: () => import('./areas/checks.ts') },
  { under: ['apps'], load: () => import('./areas/applications.ts') },
  { under: ['backups', 'snapshots'], load: () => import('./areas/backups.ts') },
  { under: ['updates'], load: () => import('./areas/updates.ts') },
  { under: ['backup-servers', 'backup-files'], load: () => import('./backup-servers/servers.ts') },
  { under: ['claude'], load: () => import('./areas/claude.ts') },
  { under: ['chat', 'settings'], load: () => import('./areas/reports.ts') },
  { under: ['projects'], load: () => import('./areas/projects.ts') },
  { under: ['jobs', 'environments'], load: () => import('./areas/environments.ts') },
  { under: ['approvals'], load: () => import('./areas/approvals.ts') },
  { under: ['activity'], load: () => import('./cluster/activity.ts') },
  { under: ['audit'], load: () => import('./areas/audit.ts') },
  { under: ['chat', 'costs', 'voice', 'memory'], load: () => import('./areas/chat.ts') },
  { under: ['terminals', 'ws', 'guests'], load: () => import('./areas/terminals.ts') },
  { under: ['setup', 'lab'], load: () => import('./areas/setup.ts') },
  { under: ['api', 'v1', 'mcp'], load: () => import('./areas/clients.ts') },
  // Loaded at the start: without a bundle, too, STOP has to work while an update replaces the sources.
  {
    under: ['stop', 'api', 'healthz', 'readyz', 'metrics', 'static'],
    load: async () => essentials,
  },
]
const firstWords = new Set(areas.flatMap(({ under }) => under))

/** Undefined for all paths outside the areas, so that they share one router. */
const firstWordOf = (path: string): string | undefined => {
  const [, word = ''] = path.split(/[/.]/, 2)
  // `/chat/completions` would be taken for a conversation.
  return firstWords.has(word) && !endpointMeant(path) ? word : undefined
}

const routesOf = async (some: readonly Area[]): Promise<Route[]> =>
  (await Promise.all(some.map(({ load }) => load()))).flatMap(({ routes }) => routes(allRoutes))

/** Loads every route of the site. */
export const allRoutes: AllRoutes = () => routesOf(areas)

/** Loads the routes that could answer a path. */
export const routesFor = (path: string): Promise<Route[]> => {
  const word = firstWordOf(path)
  return routesOf(areas.filter(({ under }) => word !== undefined && under.includes(word)))
}

const pathOf = (request: Request): string => withoutPushSlash(getPath(request))

/** Without a cluster, only login, set-up and STOP are available. */
const onlySetup = (): MiddlewareHandler<HttpEnv> => async (c, next) => {
  const route = c.get('route')
  if (route && (route.scope === 'none' || route.duringSetup)) return next()
  if (isSafe(c.req.method)) return c.redirect(paths.setup(), 303)
  throw new AppError('conflict', 'There is no cluster yet.', {
    next: `Set it up first: ${paths.setup()}`,
  })
}

/** Passes each request to the router for the first word of its path. All routers share the middleware. */
export const createSite = (app: AppContext): App => {
  const middleware = [
    metricsOf(app).count,
    compress(),
    answerForms(app),
    guard(app),
    taintReaders(app),
  ]
  if (app.config.mode === 'setup') middleware.push(onlySetup())
  const routers = new Map<string | undefined, App>()
  const site: App = new Hono<HttpEnv>({ getPath: pathOf })
  site.all('*', async (c) => {
    const word = firstWordOf(c.req.path)
    if (!routers.has(word))
      routers.set(word, createRouter(app, middleware, await routesFor(c.req.path)))
    return routers.get(word)!.fetch(c.req.raw, c.env)
  })
  site.onError((error, c) => {
    app.log.error('site: a page could not be loaded', { reason: messageOf(error) })
    return c.text('This page could not be loaded. If Jarvis was updated, restart it.\n', 503)
  })
  return site
}

const createRouter = (
  app: AppContext,
  middleware: MiddlewareHandler<HttpEnv>[],
  routes: Route[],
): App => {
  const router: App = new Hono<HttpEnv>({ router: new TrieRouter(), getPath: pathOf })
  const failures = createFailures(app)
  router.use(...middleware)
  router.use(app.live.noteRevision)
  // These requests may end a session or revoke a key.
  for (const path of [paths.logout(), '/settings/*']) router.use(path, app.live.recheck)
  bindRoutes(router, app, routes)
  router.notFound(failures.missing)
  router.onError(failures.caught)
  return router
}
