import { paths } from '../../lib/base/urls.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import type { Menu } from '../../views/help/more.ts'
import { placesOf } from '../../views/places.ts'
import { lookOf } from '../account/appearance.ts'
import { extraOf } from '../cluster/panel-data.ts'
import type { AppContext } from '../context.ts'
import { mayOpen } from '../http/guard.ts'
import type { Ctx } from '../http/respond.ts'
import type { Route } from '../http/route.ts'
import { listUnused } from './unused.ts'

/** The declarations of `routes` say which pages the caller may open. */
export const readMenu = (
  c: Ctx,
  app: AppContext,
  caller: Caller,
  routes: readonly Route[],
): Menu => ({
  places: placesOf({ mode: app.config.mode, here: paths.search(), unused: listUnused(app) }).filter(
    ({ href }) => mayOpen(caller, href, routes),
  ),
  snapshot: app.cluster.snapshot(),
  extra: extraOf(app, false, caller),
  look: lookOf(c) ?? 'hud',
  who: caller.name,
})
