/** `GET /events`: the event log with filters and pages; also as CSV. */

import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { type EventsPage, eventsCsv, eventsJson, eventsText } from '../../views/cluster/events.ts'
import type { AppContext } from '../context.ts'
import { type Ctx, sendFile, varies } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { eventFilters, wantedEvents } from './events-query.ts'
import * as schemas from './schemas.ts'

export const showEventLog = route(
  {
    method: 'get',
    path: paths.eventLog(),
    bySite: true,
    scope: 'view',
    summary: 'Events, newest first, as a page; the filters are those of /api/events.',
    query: () =>
      eventFilters().extend({
        as: z.enum(['html', 'text', 'json', 'csv']).optional().meta({
          description: 'The format; overrides the headers.',
        }),
      }),
    response: schemas.eventsPage,
    types: ['text/html', 'text/plain', 'text/csv'],
    movedTo: (query) => paths.activity({ ...query, show: 'events' }),
  },
  ({ c, caller, send }, app) => {
    const asked = c.req.queries()
    const query = Object.fromEntries(
      // Forms send their empty fields too; ignore them.
      Object.entries(asked).filter(
        ([name, values]) => name !== 'as' && values.some((v) => v !== ''),
      ),
    )
    const page = eventsOf(app, caller, query)
    if (c.req.query('as') === 'csv') return asCsv(c, page)
    return send({
      text: () => eventsText(page),
      json: () => eventsJson(page),
    })
  },
)

export const eventsOf = (
  app: AppContext,
  caller: Caller,
  query: Record<string, string[]> = {},
): EventsPage => {
  const wanted = wantedEvents(query, { now: app.clock.now(), timeZone: app.config.timeZone })
  const events = app.events.query({ ...wanted, openOnly: caller.scope === 'view' })
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    request: Object.fromEntries(
      Object.entries(query).map(([name, values]) => [name, values.join()]),
    ),
    events,
    next: events.length === wanted.limit ? events.at(-1)?.id : undefined,
  }
}

const asCsv = (c: Ctx, page: EventsPage) => {
  varies(c)
  return sendFile(c, eventsCsv(page), 'text/csv', 'events.csv')
}
