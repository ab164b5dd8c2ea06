/** Cluster state and events as JSON. */

import { paths } from '../../lib/base/urls.ts'
import { taintOfPanel } from '../../lib/safety/taint-sources.ts'
import { stateJson } from '../../views/cluster/state-json.ts'
import { eventJson } from '../../views/panels/events.ts'
import { eventFilters, wantedEvents } from '../cluster/events-query.ts'
import * as schemas from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { wakeable } from '../http/find-or-404.ts'
import { sendJson } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { stopJson } from '../safety/stop.ts'

export const showState = route(
  {
    method: 'get',
    path: paths.state(),
    bySite: true,
    scope: 'view',
    // Apart from the messages of tasks, it holds only names, states and figures.
    taints: (_, { cluster }) => taintOfPanel('tasks', cluster.snapshot()),
    summary:
      'The state of the cluster. Bytes, fractions 0-1, seconds, ISO 8601; what is not known is null.',
    response: schemas.state,
  },
  ({ c }, app) => sendJson(c, stateOf(app)),
)

export const stateOf = (app: AppContext) => {
  const snapshot = app.cluster.snapshot()
  const nodes = snapshot.nodes.map((node) => wakeable(app, node))
  return {
    ...stateJson({ ...snapshot, nodes }, app.clock.now()),
    stop: stopJson(app.stop.state()),
  }
}

export const showEvents = route(
  {
    method: 'get',
    path: paths.events(),
    bySite: true,
    scope: 'view',
    summary: 'Events, newest first; `next` is the `before` of the following page.',
    query: eventFilters,
    response: schemas.eventsPage,
  },
  ({ c, caller }, app) => {
    const wanted = wantedEvents(c.req.queries(), {
      now: app.clock.now(),
      timeZone: app.config.timeZone,
    })
    const rows = app.events.query({ ...wanted, openOnly: caller.scope === 'view' })
    const last = rows.length === wanted.limit ? rows.at(-1) : undefined
    const page = { events: rows.map(eventJson), next: last?.id ?? null }
    return sendJson(c, page)
  },
)
