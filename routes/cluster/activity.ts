/** `/activity`: the history with its filters. Text and JSON also have the four lists behind it. */
import * as z from 'zod'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import {
  type ActivityPage,
  activityPage,
  historyJson,
  records,
  rowsJson,
  rowsText,
} from '../../views/activity/activity.ts'
import { feedLines } from '../../views/cluster/event-list.ts'
import { eventsJson, eventsText } from '../../views/cluster/events.ts'
import { outcomes, tasksJson, tasksText } from '../../views/cluster/tasks.ts'
import { weekPanel } from '../../views/incidents/week.ts'
import { jobsJson, jobsText } from '../../views/jobs/jobs.ts'
import { reportPanel } from '../../views/report/panel.ts'
import { auditText } from '../../views/safety/audit-text.ts'
import { siteIn } from '../http/request.ts'
import { pageTypes, type Route, route } from '../http/route.ts'
import { listOf } from '../incidents/incidents.ts'
import { jobsOf } from '../jobs/jobs.ts'
import { jobs } from '../jobs/schemas.ts'
import { reportNow } from '../report/report.ts'
import { auditJson, auditOf } from '../safety/audit.ts'
import { auditPage } from '../safety/schemas.ts'
import { readActivity } from './activity-lists.ts'
import { eventsOf } from './events.ts'
import { eventFilters, severities, wantedEvents } from './events-query.ts'
import { readHistory } from './history.ts'
import * as schemas from './schemas.ts'
import { tasksOf } from './tasks.ts'

const PAGE_EVENTS = 400

const activity = () =>
  z.strictObject({
    rows: z
      .array(
        z.strictObject({
          at: z.string(),
          severity: z.enum(severities),
          text: z.string(),
          detail: z.string().nullable(),
          url: z.string().nullable(),
        }),
      )
      .meta({ description: 'What the page lists with these filters' }),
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

const filterShape = () => {
  const ofTasks = (what: string) =>
    z
      .string()
      .optional()
      .meta({ description: `Only tasks ${what}.` })
  return eventFilters().extend({
    before: z.string().optional().meta({ description: 'The history before this event.' }),
    show: z
      .enum(['', ...records])
      .optional()
      .meta({ description: 'Lists this record in place of one row for each cause.' }),
    kind: z.string().optional().meta({ description: 'Only events of this kind: node.lost, task' }),
    node: ofTasks('of this node'),
    type: ofTasks('of this type, such as vzdump'),
    outcome: z
      .enum(['', ...outcomes])
      .optional()
      .meta({ description: 'Only tasks with this outcome.' }),
    report: z.string().optional().meta({ description: 'open: unfolds the daily report.' }),
  })
}

/** A form sends its empty fields too. */
const withoutEmpty = <Query extends object>(query: Query) =>
  Object.fromEntries(Object.entries(query).filter(([, value]) => value !== '')) as {
    [Name in keyof Query]: Exclude<Query[Name], ''>
  }

const nameSubjects = ({ nodes, guests, storages }: ClusterSnapshot): Map<string, string> =>
  new Map([
    ...nodes.map(({ name }) => [keyOf('node', name), `Node ${name}`] as const),
    ...guests.map(
      (guest) =>
        [keyOf('guest', guestRef(guest)), `${guestRef(guest)} ${guest.name ?? ''}`] as const,
    ),
    ...storages.map(({ id }) => [keyOf('storage', id), `Storage ${id}`] as const),
  ])

const show = route(
  {
    method: 'get',
    path: paths.activity(),
    bySite: true,
    scope: 'view',
    summary:
      'One row for each job or cause, the newest jobs, and the first pages of /tasks, /events and /audit. A site narrows the history, tasks and events.',
    query: filterShape,
    response: activity,
    types: pageTypes,
  },
  async ({ c, caller, query, send }, app) => {
    const { show, subject, severity, since, kind, node, type, outcome, before } =
      withoutEmpty(query)
    const filters = {
      show,
      site: siteIn(c),
      subject,
      severity,
      since,
      kind,
      node,
      type,
      outcome,
      before,
    }
    const given = Object.entries(withoutEmpty(c.req.query())).map(([name, value]) => [
      name,
      [value],
    ])
    const wanted = {
      ...wantedEvents(Object.fromEntries(given), {
        now: app.clock.now(),
        timeZone: app.config.timeZone,
      }),
      openOnly: caller.scope === 'view',
    }
    const events = readHistory(app, { ...wanted, newsOnly: true, limit: PAGE_EVENTS })
    const history = { events, next: events[PAGE_EVENTS - 1]?.id }
    const page: ActivityPage = {
      ...(await readActivity({ c, filters, wanted }, app, history)),
      now: app.clock.now(),
      timeZone: app.config.timeZone,
      filters,
      subjects: nameSubjects(app.cluster.snapshot()),
    }
    const tasks = await tasksOf(app)
    const mayAudit = covers(caller.scope, 'operate')
    return send({
      html: () =>
        activityPage(
          page,
          show === 'incidents'
            ? weekPanel(listOf(c, app))
            : reportPanel(reportNow(app), {
                now: page.now,
                sentAt: app.config.report.at,
                isOpen: query.report === 'open',
              }),
        ),
      text: () =>
        show
          ? rowsText(page)
          : [
              tasksText(tasks),
              jobsText(jobsOf(app)),
              eventsText(eventsOf(app, caller)),
              ...(mayAudit ? [auditText(auditOf(app))] : []),
              ['HISTORY', ...feedLines(events, page)].join('\n'),
            ]
              .map((list) => `${list.trimEnd()}\n`)
              .join('\n'),
      json: () => ({
        rows: rowsJson(page),
        history: historyJson(events),
        tasks: tasksJson(tasks),
        jobs: jobsJson(jobsOf(app)),
        events: eventsJson(eventsOf(app, caller)),
        audit: mayAudit ? auditJson(auditOf(app)) : null,
      }),
    })
  },
)

export const routes = (): Route[] => [show]
