/** `GET /tasks`, with older tasks if a node is chosen, and `GET /tasks/:upid` with the log. */

import * as z from 'zod'
import { AppError, errorText, toAppError } from '../../lib/base/errors.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { LOG_HIDDEN, mayReadLogs } from '../../lib/base/mask/log-access.ts'
import { guestRef, parseRef, refIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { TaskRow, TaskStatus } from '../../lib/cluster/proxmox/types.ts'
import { isUpid, parseUpid } from '../../lib/cluster/proxmox/upid.ts'
import { outcomeOf } from '../../lib/cluster/state/tasks.ts'
import type { ClusterSnapshot, TaskState } from '../../lib/cluster/state/types.ts'
import type { Got } from '../../views/cluster/loaded.ts'
import {
  type LogPart,
  type TaskPage,
  taskPage,
  taskPageJson,
  taskText,
} from '../../views/cluster/task.ts'
import {
  outcomes,
  type TaskRequest,
  type TasksPage,
  tasksJson,
  tasksText,
} from '../../views/cluster/tasks.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { AppContext } from '../context.ts'
import { maybeWhole } from '../http/fields.ts'
import { nodeIn } from '../http/find-or-404.ts'
import { formIn } from '../http/page-formats.ts'
import { pageTypes, route } from '../http/route.ts'
import { undescribed } from '../http/schemas.ts'
import { copiesIn } from './history.ts'
import { createReader, type LiveRead, notAsked } from './live-reads.ts'
import * as schemas from './schemas.ts'

/** Most older tasks that are read from the chosen node. */
const OLDER = 500

const filters = () => {
  const one = (description: string) => z.string().optional().meta({ description })
  return z.object({
    node: one('Of this node.'),
    type: one('Of this type: vzdump.'),
    outcome: z
      .enum(outcomes, `expected one of ${outcomes.join(', ')}`)
      .optional()
      .meta({
        description: 'With this outcome.',
      }),
    object: one('About this: 303.'),
  })
}

export const showTasks = route(
  {
    method: 'get',
    path: paths.tasks(),
    bySite: true,
    scope: 'view',
    summary: 'Tasks, running ones first; with older ones if a node is chosen.',
    query: filters,
    response: schemas.tasksPage,
    types: pageTypes,
    movedTo: ({ object, ...rest }) =>
      paths.activity({ ...rest, show: 'tasks', subject: object && keyOf('guest', object) }),
    outcomes: { 404: 'There is no such node; the response suggests the most similar.' },
  },
  async ({ c, query, send }, app) => {
    formIn(c)
    const page = await tasksOf(app, query)
    return send({
      text: () => tasksText(page),
      json: () => tasksJson(page),
    })
  },
)

export const tasksOf = async (
  app: AppContext,
  query: z.infer<ReturnType<typeof filters>> = {},
): Promise<TasksPage> => {
  const read = createReader(app)
  const snapshot = app.cluster.snapshot()
  const request = requestOf(query, snapshot)
  const older = await olderOf(app, read, snapshot, request)
  const all = merged(snapshot.tasks, older?.value ?? [])
  const part = snapshot.parts.tasks
  return {
    now: app.clock.now(),
    timeZone: app.config.timeZone,
    at: part.at,
    request,
    tasks: all.filter((t) => fits(t, request)),
    guestNames: new Map(snapshot.guests.map((guest) => [guestRef(guest), guest.name])),
    isCopy: copiesIn(app),
    nodes: snapshot.nodes.map((n) => n.name).filter(isPlain),
    types: [...new Set(all.map((t) => t.type))].filter(isPlain).sort(),
    failure: failureOf(older) ?? part.failure?.text,
  }
}

/** Only values that survive the round trip through the URL are offered as filters. */
const isPlain = (word: string) => /^[\w.:-]{1,90}$/.test(word)

const failureOf = (older: Got<TaskState[]> | undefined) =>
  older?.error && `Older ones cannot be read: ${errorText(older.error)}`

const requestOf = (
  { node, ...rest }: z.infer<ReturnType<typeof filters>>,
  snapshot: ClusterSnapshot,
): TaskRequest => ({ ...rest, node: node && nodeIn(snapshot, node).name })

const fits = (t: TaskState, w: TaskRequest) =>
  (!w.node || t.node === w.node) &&
  (!w.type || t.type === w.type) &&
  (!w.outcome || t.outcome === w.outcome) &&
  (!w.object || t.object === w.object)

const olderOf = async (
  { proxmox }: AppContext,
  read: LiveRead,
  snapshot: ClusterSnapshot,
  { node, type, outcome }: TaskRequest,
): Promise<Got<TaskState[]> | undefined> => {
  if (node === undefined) return undefined
  if (snapshot.nodes.find((n) => n.name === node)?.reach === 'offline')
    return notAsked(`${shown(node)} is offline.`)
  const filter = {
    limit: OLDER,
    ...(type && { type }),
    ...((outcome === 'failed' || outcome === 'stopped') && { errors: true }),
  }
  const got = await read((o) => proxmox.nodes.tasks(node, { source: 'all', ...filter }, o))
  return got.error ? got : { value: got.value.map(ofRow) }
}

/** The state in the snapshot wins, because it is newer. */
const merged = (now: readonly TaskState[], older: readonly TaskState[]): TaskState[] => {
  const known = new Set(now.map((t) => t.upid))
  return [...now, ...older.filter((t) => !known.has(t.upid))].sort(
    (a, b) =>
      Number(b.outcome === 'running') - Number(a.outcome === 'running') || b.start - a.start,
  )
}

const ofRow = (row: TaskRow): TaskState => {
  const outcome = outcomeOf(row.status)
  return {
    upid: row.upid,
    node: row.node,
    type: row.type,
    object: row.id,
    user: row.user,
    start: row.starttime * 1000,
    end: row.endtime === undefined ? undefined : row.endtime * 1000,
    outcome,
    text: outcome === 'ok' || outcome === 'running' ? undefined : row.status,
  }
}

/** Lines per page of the log; a full page of a backup's log has about 40 KiB. */
const PAGE = 500
/** Seconds until a followed page reloads. */
const FOLLOW_S = '3'

export const showTask = route(
  {
    method: 'get',
    path: paths.task(':upid'),
    scope: 'view',
    summary: 'One task. Its log needs the scope operate.',
    params: { upid: 'Its name: UPID:…' },
    query: () =>
      z.object({
        from: maybeWhole(0, 999_999_999, 'expected the number of a line').meta({
          description: 'The first line of the log; without it the last ones.',
        }),
        follow: z.string().optional().meta({
          description: '1: a browser loads the page again every 3 s while the task runs.',
        }),
      }),
    response: undescribed,
    types: pageTypes,
    outcomes: { 404: 'There is no such task.' },
  },
  async ({ c, caller, params: { upid }, query, send }, app) => {
    const read = createReader(app)
    if (!isUpid(parseRef(upid).name) || upid.length > 300)
      throw new AppError('not-found', 'That is not the name of a task.', {
        next: 'A task is named UPID:node:…; the list has them.',
      })
    formIn(c)
    const snapshot = app.cluster.snapshot()
    const seen = snapshot.tasks.find((t) => t.upid === upid)
    const { status, log } = await ask(app, read, upid, query.from, snapshot)
    const task = taskOf(upid, seen, status)
    const follows = query.follow === '1' && task.outcome === 'running'
    if (follows) c.header('Refresh', FOLLOW_S)
    const page: TaskPage = {
      now: app.clock.now(),
      timeZone: app.config.timeZone,
      task,
      follows,
      log: mayReadLogs(caller) ? log : { error: new AppError('forbidden', LOG_HIDDEN) },
      size: PAGE,
    }
    return send({
      html: () => taskPage(page),
      text: () => taskText(page),
      json: () => taskPageJson(page),
    })
  },
)

const ask = async (
  { proxmox: { tasks } }: AppContext,
  read: LiveRead,
  upid: string,
  from: number | undefined,
  snapshot: ClusterSnapshot,
): Promise<{ status: Got<TaskStatus>; log: Got<LogPart> }> => {
  const { site, name } = parseRef(upid)
  const node = snapshot.nodes.find((n) => n.name === refIn(site, parseUpid(name).node))
  if (node?.reach === 'offline') {
    const not = notAsked(`${shown(node.name)} is offline, and the log is stored there.`)
    return { status: not, log: not }
  }
  const [status, log] = await Promise.all([
    read((o) => tasks.status(upid, o)),
    read(async (o) => {
      const part = async (start: number) => ({
        ...(await tasks.log(upid, { start, limit: PAGE }, o)),
        from: start,
      })
      const first = await part(from ?? 0)
      // Shows the end by default, because it contains the reason of a failure.
      return from === undefined && first.total > PAGE ? part(first.total - PAGE) : first
    }),
  ])
  return { status, log }
}

/** The state from the node, else from the list; undefined if neither has the task. */
const taskOf = (upid: string, seen: TaskState | undefined, status: Got<TaskStatus>): TaskState => {
  if (status.error) {
    if (seen) return seen
    const error = toAppError(status.error)
    if (error.kind === 'not-found')
      throw new AppError('not-found', 'There is no such task; old ones are forgotten by Proxmox.')
    const { node, type, id, user, starttime } = parseUpid(parseRef(upid).name)
    throw new AppError(
      error.kind,
      `The task ${shown(type)} ${shown(id, '')} of ${shown(user)} on ${shown(node)}, begun at ${new Date(starttime * 1000).toISOString()}, cannot be read: ${error.message}`,
      error.next ? { next: error.next } : {},
    )
  }
  const s = status.value
  const outcome = s.running ? 'running' : outcomeOf(s.exitstatus ?? 'unknown')
  return {
    upid,
    node: s.node,
    type: s.type,
    object: s.id,
    user: s.user,
    start: s.starttime * 1000,
    end: seen?.end,
    outcome,
    text: outcome === 'ok' || outcome === 'running' ? undefined : s.exitstatus,
  }
}
