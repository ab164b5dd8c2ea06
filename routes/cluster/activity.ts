/** `/activity`: a browser gets the history; text and JSON also have the four lists behind it. */
import * as z from 'zod'
import { covers } from '../../lib/auth/auth.ts'
import { paths } from '../../lib/base/urls.ts'
import { type ActivityPage, activityPage, historyJson } from '../../views/activity/activity.ts'
import { feedLines } from '../../views/cluster/event-list.ts'
import { eventsJson, eventsText } from '../../views/cluster/events.ts'
import { tasksJson, tasksText } from '../../views/cluster/tasks.ts'
import { jobsJson, jobsText } from '../../views/jobs/jobs.ts'
import { auditJson, auditText } from '../../views/safety/audit-text.ts'
import { maybeWhole } from '../http/fields.ts'
import { siteIn } from '../http/request.ts'
import { pageTypes, type Route, route } from '../http/route.ts'
import { jobsOf } from '../jobs/jobs.ts'
import { jobs } from '../jobs/schemas.ts'
import { auditOf } from '../safety/audit.ts'
import { auditPage } from '../safety/schemas.ts'
import { eventsOf } from './events.ts'
import { readHistory } from './history.ts'
import * as schemas from './schemas.ts'
import { tasksOf } from './tasks.ts'

const PAGE_EVENTS = 400

const activity = () =>
  z.strictObject({
    history: z.array(
      z.strictObject({
        at: z.string(),
        severity: z.enum(['info', 'good', 'warn', 'crit']),
        text: z.string(),
        url: z.string().nullable(),
        events: z.array(z.number()).meta({ description: 'The ids of its events' }),
      }),
    ),
    tasks: schemas.tasksPage(),
    jobs: jobs(),
    events: schemas.eventsPage(),
    audit: auditPage().nullable().meta({ description: 'null without the scope operate' }),
  })

const show = route(
  {
    method: 'get',
    path: paths.activity(),
    bySite: true,
    scope: 'view',
    summary:
      'One row for each job or cause, and the first pages of /tasks, /jobs, /events and /audit. A site narrows the history, tasks and events.',
    query: () =>
      z.object({
        before: maybeWhole(1, Number.MAX_SAFE_INTEGER, 'expected the id of an event').meta({
          description: 'The history before this event.',
        }),
      }),
    response: activity,
    types: pageTypes,
  },
  async ({ c, caller, query, send }, app) => {
    const openOnly = caller.scope === 'view'
    const events = readHistory(app, {
      before: query.before,
      openOnly,
      newsOnly: true,
      limit: PAGE_EVENTS,
    })
    const page: ActivityPage = {
      now: app.clock.now(),
      timeZone: app.config.timeZone,
      site: siteIn(c),
      events,
      next: events[PAGE_EVENTS - 1]?.id,
    }
    const tasks = await tasksOf(app)
    const mayAudit = covers(caller.scope, 'operate')
    return send({
      html: () => activityPage(page),
      text: () =>
        [
          tasksText(tasks),
          jobsText(jobsOf(app)),
          eventsText(eventsOf(app, caller)),
          ...(mayAudit ? [auditText(auditOf(app))] : []),
          ['HISTORY', ...feedLines(events, page)].join('\n'),
        ]
          .map((list) => `${list.trimEnd()}\n`)
          .join('\n'),
      json: () => ({
        history: historyJson(page),
        tasks: tasksJson(tasks),
        jobs: jobsJson(jobsOf(app)),
        events: eventsJson(eventsOf(app, caller)),
        audit: mayAudit ? auditJson(auditOf(app)) : null,
      }),
    })
  },
)

export const routes = (): Route[] => [show]
