/** Reads the rows of Activity: each record from its own source, narrowed by the same filters. */

import type { EventQuery } from '../../lib/base/events/events.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { isMerged } from '../../lib/base/sentences/facts.ts'
import { refIn, splitKey } from '../../lib/base/sites.ts'
import type {
  ActivityFilters,
  ActivityList,
  ActivityRecord,
} from '../../views/activity/activity.ts'
import * as row from '../../views/activity/rows.ts'
import { outcomes } from '../../views/cluster/tasks.ts'
import { eventKinds } from '../../views/panels/event-sentences.ts'
import { historyOf } from '../../views/panels/history.ts'
import type { EventLine } from '../../views/panels/types.ts'
import type { AppContext } from '../context.ts'
import type { Ctx } from '../http/respond.ts'
import { jobsOf } from '../jobs/jobs.ts'
import { listEnded } from '../safety/approvals.ts'
import { severities } from './events-query.ts'
import { tasksOf } from './tasks.ts'

/** `wanted` holds the filters that are checked and parsed. */
type Asked = { c: Ctx; filters: ActivityFilters; wanted: EventQuery }

const MOST_INCIDENTS = 200
const MOST_APPROVALS = 200

const FEW_TASKS =
  'Proxmox lists only the newest 25 or so of each node. Choose a node to see older ones.'

const readTasks = async ({ filters }: Asked, app: AppContext): Promise<ActivityList> => {
  const { site, key } = splitKey(filters.subject ?? '')
  const { kind, ref } = parseKey(key)
  const name = filters.subject && refIn(site, ref)
  const node = kind === 'node' ? name : filters.node
  const page = await tasksOf(app, {
    node,
    object: kind === 'node' ? undefined : name,
    type: filters.type,
    outcome: outcomes.find((one) => one === filters.outcome),
  })
  return {
    rows: page.tasks.map((task) => row.rowOfTask(task, page)),
    note: page.failure ?? (node ? undefined : FEW_TASKS),
    nodes: page.nodes,
    types: page.types,
  }
}

const readers: Record<
  ActivityRecord,
  (asked: Asked, app: AppContext) => ActivityList | Promise<ActivityList>
> = {
  incidents: ({ wanted }, { incidents }) => ({
    rows: incidents
      .ended({ object: wanted.subject, endedSince: wanted.since, limit: MOST_INCIDENTS })
      // The problem of a merged incident goes on in another one.
      .filter((incident) => !isMerged(incident))
      .map(row.rowOfIncident),
  }),
  jobs: ({ wanted }, app) => ({
    rows: jobsOf(app, wanted.subject).jobs.map((job) => row.rowOfJob(job, app.clock.now())),
  }),
  approvals: ({ c, wanted }, app) => ({
    rows: listEnded(c, app, MOST_APPROVALS)
      .filter(({ target }) => !wanted.subject || target === wanted.subject)
      .map(row.rowOfApproval),
  }),
  tasks: readTasks,
  events({ wanted }, app) {
    const events = app.events.query(wanted)
    return {
      rows: events.map(row.rowOfEvent),
      next: events[wanted.limit - 1]?.id,
      kinds: [...new Set(eventKinds.map((kind) => kind.slice(0, kind.indexOf('.'))))].sort(),
    }
  },
}

/** `history` is the page of events that makes the rows if no record is chosen. */
export const readActivity = async (
  asked: Asked,
  app: AppContext,
  history: { events: readonly EventLine[]; next: number | undefined },
): Promise<ActivityList> => {
  const { show } = asked.filters
  const { since = 0, severity = 'info' } = asked.wanted
  const list = show
    ? await readers[show](asked, app)
    : { rows: historyOf(history.events).map(row.rowOfHistory), next: history.next }
  // A row of the history has the severity of its end, and its events are narrowed already.
  const least = show ? severities.indexOf(severity) : 0
  const rows = list.rows.filter(
    (one) => one.at >= since && severities.indexOf(one.severity) >= least,
  )
  return { ...list, rows }
}
