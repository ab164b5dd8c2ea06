/**
 * Follows tasks. Only the exit status of a task tells whether a write worked (`OK`, `WARNINGS: n`,
 * or an error). It is read through the node in the UPID.
 */

import { type Clock, sleep } from '../../../base/clock.ts'
import { type AppError, errorText, toAppError } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import { withoutSecrets } from '../../../base/mask/mask.ts'
import { filled, number, row, rows, sorted, text } from '../decode.ts'
import { path } from '../path.ts'
import type { Calls } from '../request.ts'
import type { LogLine, TaskRow, TaskStatus, Upid, WriteOptions, WriteOutcome } from '../types.ts'
import { isUpid, parseUpid } from '../upid.ts'
import { followHaRequest, isHaRequest } from './ha-requests.ts'

export type LogPage = { lines: LogLine[]; total: number }
export type TaskFilter = {
  /** Only finished tasks by default (`archive`). */
  source?: 'archive' | 'active' | 'all'
  vmid?: number
  /** A task type such as `vzdump`. */
  type?: string
  /** Seconds since 1970. */
  since?: number
  until?: number
  errors?: boolean
  start?: number
  /** Default 50; 0 returns none. */
  limit?: number
}
type Reading = {
  signal?: AbortSignal | undefined
  role?: WriteOptions['role']
  timeout?: number | undefined
}

export type Tasks = {
  status(upid: Upid, options?: Reading): Promise<TaskStatus>
  /** Lines after the first `start`; `limit` 0 = all. An empty log is an empty list. */
  log(upid: Upid, from?: { start?: number; limit?: number }, options?: Reading): Promise<LogPage>
  /**
   * Sends TERM to the worker; the task ends with `received interrupt`. Tasks of other users need
   * Sys.Modify.
   */
  stop(upid: Upid, options?: Reading): Promise<void>
  /** Follows a task to its end, and after a request to HA the tasks of HA; always resolves. */
  follow(upid: Upid, options?: WriteOptions): Promise<WriteOutcome>
}

/** Short tasks are polled often, because somebody is usually watching; long ones less often. */
const FIRST_WAIT_MS = 250
const MAX_WAIT_MS = 2000
const SHORT_TASK_MS = 60_000
/**
 * After this time without an answer, for example during a reboot of the node, the outcome is
 * unknown.
 */
const GIVE_UP_AFTER_MS = 120_000
/** Placeholders of Proxmox for an empty or missing log (measured). */
const noLine = /^(no content|unable to open file - )/

/** `closing` ends the following of every task; the tasks go on. */
export const createTasks = (calls: Calls, clock: Clock, closing: AbortSignal): Tasks => {
  const at = (upid: Upid) => path`/nodes/${parseUpid(upid).node}/tasks/${upid}`

  const status: Tasks['status'] = async (upid, options) =>
    taskStatus(upid, await calls.read(`${at(upid)}/status`, {}, options))

  const log: Tasks['log'] = async (upid, { start = 0, limit = 0 } = {}, options) => {
    const page = await calls.page('GET', `${at(upid)}/log`, { start, limit }, options)
    const lines = logLines(page.data).map((line) => ({ ...line, t: withoutSecrets(line.t) }))
    return { lines, total: lines.length === 0 && start === 0 ? 0 : (page.total ?? lines.length) }
  }

  const follow: Tasks['follow'] = async (upid, options = {}) => {
    if (!isUpid(upid))
      return { result: 'failed', text: 'Proxmox returned no task to follow.', unknown: true }
    const signal = options.signal ? AbortSignal.any([options.signal, closing]) : closing
    const outcome = await followOne(upid, options, signal)
    if (outcome.result === 'failed' || !isHaRequest(upid)) return outcome
    // Only the audit token sees the tasks of other users.
    return followHaRequest(upid, {
      clock,
      signal,
      list: async () => taskRows(await calls.read('/cluster/tasks', {}, { signal })),
      follow: (task) => followOne(task, { ...options, role: 'audit' }, signal),
    })
  }

  const followOne = async (upid: Upid, options: WriteOptions, signal: AbortSignal) => {
    const reading = { signal, role: options.role }
    const progress = createProgress((start) => log(upid, { start, limit: 500 }, reading), options)
    const since = clock.monotonic()
    let heard = since
    let wait = FIRST_WAIT_MS
    // The log of a task that has just ended may still lack its last line.
    let looks = 0
    for (;;) {
      try {
        const task = await status(upid, reading)
        heard = clock.monotonic()
        await progress.more()
        const halfWritten = task.exitstatus === 'unexpected status' && looks++ < 2
        if (!task.running && !halfWritten) return outcomeOf(upid, task, progress.warnings)
      } catch (thrown) {
        const error = toAppError(thrown)
        if (signal.aborted) return unknown(upid, 'The task is no longer followed, but goes on.')
        if (!isTemporary(error) || clock.monotonic() - heard > GIVE_UP_AFTER_MS)
          return unknown(
            upid,
            `The task was started, but its result is unknown. ${errorText(error)}`,
          )
      }
      await sleep(clock, wait, signal).catch(() => undefined)
      if (clock.monotonic() - since > SHORT_TASK_MS) wait = Math.min(wait * 1.5, MAX_WAIT_MS)
    }
  }

  return {
    status,
    log,
    follow,
    stop: async (upid, options) => {
      await calls.page('DELETE', at(upid), {}, { role: 'operate', ...options })
    },
  }
}

const isTemporary = (error: AppError) =>
  ['unreachable', 'timeout', 'busy', 'failed'].includes(error.kind)

const unknown = (upid: Upid, why: string): WriteOutcome => ({
  result: 'failed',
  upid,
  text: why,
  unknown: true,
})

/** Passes each log line on once and collects warnings. */
const createProgress = (
  page: (start: number) => Promise<LogPage>,
  { onLine }: Pick<WriteOptions, 'onLine'>,
) => {
  let seen = 0
  const warned: string[] = []
  const more = async () => {
    for (;;) {
      const { lines } = await page(seen)
      const unread = lines.filter((line) => line.n > seen)
      for (const line of unread) {
        seen = line.n
        if (/^\s*(WARN|WARNING)\b/.test(line.t)) warned.push(clean(line.t).trim())
        onLine?.(line)
      }
      if (unread.length < 500) return
    }
  }
  return {
    /** Reads the log only if somebody listens. */
    more: async () => {
      if (onLine) await more()
    },
    warnings: async () => {
      await more().catch(() => undefined)
      return warned
    },
  }
}

const outcomeOf = async (
  upid: Upid,
  task: TaskStatus,
  readWarnings: () => Promise<string[]>,
): Promise<WriteOutcome> => {
  const exit = clean(task.exitstatus ?? '').trim()
  if (exit === 'OK') return { result: 'ok', upid }
  if (/^WARNINGS: \d+$/.test(exit))
    return {
      result: 'warnings',
      upid,
      text: [exit, ...(await readWarnings()).slice(0, 20)].join('; '),
    }
  return { result: 'failed', upid, text: exit || 'The task ended without a status.' }
}

export const taskStatus = (upid: Upid, data: unknown): TaskStatus => {
  const r = row(data)
  const named = parseUpid(upid)
  return {
    upid,
    node: text(r.node) ?? named.node,
    type: text(r.type) ?? named.type,
    id: text(r.id) ?? named.id,
    user: text(r.user) ?? named.user,
    starttime: number(r.starttime) ?? named.starttime,
    running: r.status === 'running',
    exitstatus: filled(r.exitstatus),
  }
}

export const logLines = (data: unknown): LogLine[] => {
  const lines = rows(data).flatMap((r) => {
    const n = number(r.n)
    return n === undefined ? [] : [{ n, t: text(r.t) ?? '' }]
  })
  return lines.length === 1 && noLine.test(lines[0]!.t) ? [] : sorted(lines, (line) => line.n)
}

/** Task lists, newest first. The task of a console ends when the console is closed. */
export const taskRows = (data: unknown): TaskRow[] =>
  sorted(
    rows(data).flatMap((r) => {
      const upid = text(r.upid)
      if (!isUpid(upid)) return []
      const named = parseUpid(upid)
      // Node lists mark running tasks with RUNNING; cluster lists omit the key.
      const status = filled(r.status)
      const task: TaskRow = {
        upid,
        node: text(r.node) ?? named.node,
        type: text(r.type) ?? named.type,
        id: text(r.id) ?? named.id,
        user: text(r.user) ?? named.user,
        token: filled(r.tokenid) ?? named.token,
        starttime: number(r.starttime) ?? named.starttime,
        endtime: number(r.endtime),
        status: status === 'RUNNING' ? undefined : status,
      }
      return [task]
    }),
    (t) => -t.starttime,
    (t) => t.upid,
  )

export const taskQuery = ({ type, ...filter }: TaskFilter) => ({ ...filter, typefilter: type })
