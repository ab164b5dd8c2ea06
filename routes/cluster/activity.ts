/** `/activity`: a browser gets its first tab, the tasks; text and JSON have all four lists. */
import * as z from 'zod'
import { covers } from '../../lib/auth/auth.ts'
import { paths } from '../../lib/base/urls.ts'
import { eventsJson, eventsText } from '../../views/cluster/events.ts'
import { tasksJson, tasksPage, tasksText } from '../../views/cluster/tasks.ts'
import { jobsJson, jobsText } from '../../views/jobs/jobs.ts'
import { auditJson, auditText } from '../../views/safety/audit-text.ts'
import { pageTypes, type Route, route } from '../http/route.ts'
import { jobsOf } from '../jobs/jobs.ts'
import { jobs } from '../jobs/schemas.ts'
import { auditOf } from '../safety/audit.ts'
import { auditPage } from '../safety/schemas.ts'
import { eventsOf } from './events.ts'
import * as schemas from './schemas.ts'
import { tasksOf } from './tasks.ts'

const activity = () =>
  z.strictObject({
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
      'The first pages of /tasks, /jobs, /events and /audit. A site narrows tasks and events.',
    response: activity,
    types: pageTypes,
  },
  async ({ caller, send }, app) => {
    const tasks = await tasksOf(app)
    const mayAudit = covers(caller.scope, 'operate')
    return send({
      html: () => tasksPage(tasks),
      text: () =>
        [
          tasksText(tasks),
          jobsText(jobsOf(app)),
          eventsText(eventsOf(app, caller)),
          ...(mayAudit ? [auditText(auditOf(app))] : []),
        ]
          .map((list) => `${list.trimEnd()}\n`)
          .join('\n'),
      json: () => ({
        tasks: tasksJson(tasks),
        jobs: jobsJson(jobsOf(app)),
        events: eventsJson(eventsOf(app, caller)),
        audit: mayAudit ? auditJson(auditOf(app)) : null,
      }),
    })
  },
)

export const routes = (): Route[] => [show]
