import { paths } from '../../lib/base/urls.ts'
import { morePage } from '../../views/help/more.ts'
import { placesOf } from '../../views/places.ts'
import { lookOf } from '../account/appearance.ts'
import { extraOf } from '../cluster/panel-data.ts'
import { mayOpen } from '../http/guard.ts'
import { sendPage } from '../http/respond.ts'
import { type AllRoutes, type Route, route } from '../http/route.ts'
import { listUnused } from './unused.ts'

/** `site` gives all routes, whose declarations say which pages a caller may open. */
export const createMore = (site: AllRoutes): Route =>
  route(
    {
      method: 'get',
      path: paths.more(),
      scope: 'view',
      taints: false,
      summary: 'The menu of phones: the other pages, with their status.',
      types: ['text/html'],
    },
    async ({ c, caller }, app) => {
      const routes = await site()
      const places = placesOf({
        mode: app.config.mode,
        here: paths.more(),
        unused: listUnused(app),
      })
      const page = morePage({
        places: places.filter(({ href }) => mayOpen(caller, href, routes)),
        snapshot: app.cluster.snapshot(),
        extra: extraOf(app, false, caller),
        look: lookOf(c) ?? 'hud',
        who: caller.name,
      })
      return sendPage(c, app, page)
    },
  )
