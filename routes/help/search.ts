/** `/search` only lists actions; each one runs through its own route. */

import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import { type Caller, covers } from '../../lib/safety/accounts/auth.ts'
import { taintOfNames } from '../../lib/safety/instruction-names.ts'
import { type Menu, menuOf } from '../../views/help/more.ts'
import { MAX_QUERY } from '../../views/help/palette.ts'
import { searchPage, searchText } from '../../views/help/search.ts'
import {
  applicationEntries,
  clusterEntries,
  consoleEntries,
  entryKinds,
  guestFormEntries,
  pageEntries,
  type SearchEntry,
  serviceEntries,
} from '../../views/help/search-entries.ts'
import { placesOf } from '../../views/places.ts'
import { lookOf } from '../account/appearance.ts'
import { containersOf } from '../checks/containers.ts'
import { extraOf } from '../cluster/panel-data.ts'
import type { AppContext } from '../context.ts'
import { mayOpen } from '../http/guard.ts'
import type { Ctx } from '../http/respond.ts'
import { type AllRoutes, pageTypes, type Route, route } from '../http/route.ts'
import { manualEntries } from './manual-files.ts'
import { createIndex, matchesAny, type SearchIndex } from './search-index.ts'
import { withSettings } from './search-settings.ts'
import { listUnused } from './unused.ts'

const MAX_RESULTS = 40

const searchQuery = () =>
  z.object({
    q: z
      .string()
      .trim()
      .max(MAX_QUERY)
      .default('')
      .meta({ description: 'A name, a few words or a question.' }),
  })

export const searchResults = () =>
  z.strictObject({
    total: z.number().meta({ description: `All matches; at most ${MAX_RESULTS} are listed` }),
    results: z.array(
      z.strictObject({
        kind: z.enum(entryKinds),
        title: z.string(),
        detail: z.string(),
        url: z.string().meta({ description: 'Of an action: where to POST' }),
      }),
    ),
  })

/** The declarations of `routes` say which pages the caller may open. */
const readMenu = (c: Ctx, app: AppContext, caller: Caller, routes: readonly Route[]): Menu => ({
  places: placesOf({ mode: app.config.mode, here: paths.search(), unused: listUnused(app) }).filter(
    ({ href }) => mayOpen(caller, href, routes),
  ),
  snapshot: app.cluster.snapshot(),
  extra: extraOf(app, false, caller),
  look: lookOf(c) ?? 'hud',
  who: caller.name,
})

/** `site` gives all routes, whose declarations say which pages a caller may open. */
export const createSearch = (site: AllRoutes): Route =>
  route(
    {
      method: 'get',
      path: paths.search(),
      scope: 'view',
      // A guest chooses the names of its units and containers.
      taints: (c, app) =>
        findsNameFromGuest(app, c.req.query('q')?.trim())
          ? c.req.path
          : taintOfNames(app.cluster.snapshot()),
      summary:
        'Finds pages, settings, guests, nodes, storages, applications, checks, Docker containers, actions and sections of the manual.',
      query: searchQuery,
      response: searchResults,
      types: pageTypes,
    },
    async ({ c, caller, query: { q }, send }, app) => {
      const routes = await site()
      const pages = pagesFor(caller, app, routes)
      const matches = q
        ? indexOf(app).find(q, [
            ...objectsFor(caller, app),
            ...(await withSettings(pages, c, app, (href) => mayOpen(caller, href, routes))),
            ...manualEntries(app.config.root),
          ])
        : pages
      const search = { query: q, results: matches.slice(0, MAX_RESULTS), total: matches.length }
      return send({
        html: () =>
          searchPage(
            search,
            menuOf(readMenu(c, app, caller, routes)),
            c.req.query('q') !== undefined,
          ),
        text: () => searchText(search),
        json: () => ({ total: search.total, results: search.results.map(entryJson) }),
      })
    },
  )

const indexes = new WeakMap<AppContext, SearchIndex>()

/** The first search builds the index. */
const indexOf = (app: AppContext): SearchIndex => {
  if (!indexes.has(app)) indexes.set(app, createIndex())
  return indexes.get(app)!
}

const pagesFor = (caller: Caller, { config }: AppContext, site: readonly Route[]) =>
  pageEntries(config.mode).filter(({ href }) => mayOpen(caller, href, site))

const servicesIn = (app: AppContext): SearchEntry[] => {
  const snapshot = app.cluster.snapshot()
  return [
    ...applicationEntries(app.applications.list()),
    ...serviceEntries(snapshot, extraOf(app, false), containersOf(app, snapshot).found),
  ]
}

const findsNameFromGuest = (app: AppContext, q = ''): boolean =>
  q !== '' &&
  matchesAny(
    q,
    servicesIn(app).filter(({ kind }) => kind !== 'check'),
  )

const objectsFor = (caller: Caller, app: AppContext) => {
  const snapshot = app.cluster.snapshot()
  const consoles = covers(caller.scope, 'admin') ? consoleEntries(snapshot) : []
  return [
    ...clusterEntries(snapshot, extraOf(app, false, caller)),
    ...servicesIn(app),
    ...consoles,
    ...(covers(caller.scope, 'operate') ? guestFormEntries(snapshot) : []),
  ].filter(({ action }) => !action || covers(caller.scope, 'operate'))
}

const entryJson = ({ kind, title, detail, href, action }: SearchEntry) => ({
  kind,
  title,
  detail: action?.whyNot ?? detail,
  url: action?.url ?? href,
})
