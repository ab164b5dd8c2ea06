/** `GET /apps`: all applications. */
import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import {
  type AppList,
  appsPage,
  appsText,
  namePlace,
  TILES_ON_PAGE,
} from '../../views/applications/apps.ts'
import { measureAvailability } from '../../views/applications/availability.ts'
import { listTiles, type Tile } from '../../views/applications/tiles.ts'
import { hasUpdate } from '../../views/applications/update.ts'
import { pageOf, withWords } from '../../views/panels/guests-search.ts'
import type { GuestQuery } from '../../views/panels/types.ts'
import { proposalsOf } from '../checks/checks.ts'
import { askedOf, extraOf } from '../cluster/panel-data.ts'
import type { AppContext } from '../context.ts'
import { maybe, maybeWhole } from '../http/fields.ts'
import { formIn } from '../http/page-formats.ts'
import { pageTypes, route } from '../http/route.ts'
import { readLead } from '../incidents/lead.ts'
import { createAddressFinder, readAddresses } from './addresses.ts'
import { appRow, toAppRow } from './schemas.ts'
import { createUpdateFinder } from './updates.ts'

const MOST_LEADS = 3

const listWords = (one: Tile): string =>
  [
    one.name,
    one.foundName,
    one.state,
    namePlace(one),
    ...(one.application?.parts ?? []).map(({ name }) => name),
  ].join(' ')

const readList = (app: AppContext, caller: Caller, query: GuestQuery, size: number): AppList => {
  const tiles = listTiles(app.cluster.snapshot(), { ...extraOf(app, false, caller), asked: query })
  const all = tiles.filter(({ isHidden }) => !isHidden)
  const hidden = tiles.filter(({ application }) => application?.isHidden)
  const found = withWords(query.only ? hidden : query.q ? tiles : all, query.q, listWords)
  const { page, rows } = pageOf(found, query.page, size)
  const [findAddress, findUpdates] = [createAddressFinder(app), createUpdateFinder(app)]
  const outdated = tiles.filter(({ application }) => {
    const updates = application && findUpdates(application)
    return updates && hasUpdate(updates)
  })
  const incidents = new Set(all.map(({ incident }) => incident))
  return {
    all,
    tiles: rows.map((one) => ({
      ...one,
      address: one.application && findAddress(one.application),
      availability: measureAvailability(one.checks.map(app.checks.historyByDay), app.clock.now()),
      hasUpdate: outdated.includes(one),
    })),
    found: found.length,
    hidden: hidden.length,
    updates: outdated.filter(({ isHidden }) => !isHidden).length,
    leads: app.incidents
      .active()
      .filter(({ id }) => incidents.has(id))
      .slice(0, MOST_LEADS)
      .map((incident) => readLead(app, caller, incident)),
    query: { ...query, page },
    hasSsh: app.sites.all.some(({ hasSsh }) => hasSsh),
    proposals: caller.scope === 'admin' ? proposalsOf(app).length : 0,
  }
}

export const listApps = route(
  {
    method: 'get',
    path: paths.apps(),
    bySite: true,
    scope: 'view',
    // A guest chooses the names of its units and containers.
    taints: (c) => c.req.path,
    summary: 'All applications, with their state, their address and their availability.',
    query: () =>
      z.object({
        q: maybe(100).meta({ description: 'Words that each application holds.' }),
        only: z.enum(['hidden']).optional().meta({ description: 'Lists the hidden applications.' }),
        page: maybeWhole(1, 10_000).meta({ description: 'The page in a browser.' }),
      }),
    response: () => z.strictObject({ apps: z.array(appRow()) }),
    types: pageTypes,
  },
  async ({ c, caller, query, send }, app) => {
    await readAddresses(app)
    const size = formIn(c) === 'html' ? TILES_ON_PAGE : Number.MAX_SAFE_INTEGER
    const list = readList(app, caller, { ...askedOf(c), page: query.page }, size)
    return send({
      html: () => appsPage(list),
      text: () => appsText(list),
      json: () => ({ apps: list.tiles.map(toAppRow) }),
    })
  },
)
