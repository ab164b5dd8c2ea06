/** Reads the log of an ended task once, and keeps only what it says: why it failed, and for which guests. */

import { type Clock, isWithin, minutes } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Log } from '../base/log.ts'
import { reportOf, type TaskReport } from '../problems/history.ts'
import type { Upid } from '../proxmox/types.ts'

export type TaskReports = {
  /** Undefined while the log is being read. `status`: the result of the task, for a log that is lost. */
  of(upid: Upid, status?: string): TaskReport | undefined
  close(): void
}

export type TaskReportsOptions = {
  clock: Pick<Clock, 'now'>
  log: Log
  readLog(upid: Upid): Promise<string[]>
  /** Called when all logs that were asked for have been read. */
  onRead(): void
}

const RETRY_MS = minutes(5)
/** More than the tasks that rules look at in a large cluster. */
const MOST_KEPT = 2000

export const createTaskReports = (options: TaskReportsOptions): TaskReports => {
  const { clock, log } = options
  const reports = new Map<Upid, { report: TaskReport; failedAt?: number }>()
  const waiting = new Map<Upid, string>()
  let isClosed = false

  /** One at a time, so that the poll still reaches Proxmox. */
  const readWaiting = async (): Promise<void> => {
    for (const [upid, status] of waiting) {
      try {
        reports.set(upid, { report: reportOf([...(await options.readLog(upid)), status]) })
      } catch (error) {
        log.debug('incidents: the log of a task was not read', { upid, why: messageOf(error) })
        reports.set(upid, { report: reportOf([status]), failedAt: clock.now() })
      }
      if (isClosed) return
      if (reports.size > MOST_KEPT) reports.delete(reports.keys().next().value!)
      waiting.delete(upid)
    }
    options.onRead()
  }

  return {
    of(upid, status = '') {
      const { report, failedAt } = reports.get(upid) ?? {}
      const isDue = !report || (failedAt && !isWithin(failedAt, RETRY_MS, clock.now()))
      if (isDue && !waiting.has(upid) && waiting.set(upid, status).size === 1) void readWaiting()
      return report
    },
    close() {
      isClosed = true
    },
  }
}
