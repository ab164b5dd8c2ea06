/** Reads the log of an ended task once, and keeps only what it says: why it failed, and for which guests. */

import { type Clock, isWithin, minutes } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { startHintIn } from '../base/failures/journal.ts'
import type { Log } from '../base/log.ts'
import type { Upid } from '../cluster/proxmox/types.ts'
import { reportOf, type TaskReport } from '../cluster/state/past.ts'
import type { SignReaderOptions } from './end-sign.ts'

export type TaskReports = {
  /** Undefined while the log is being read. `status`: the result of the task, for a log that is lost. */
  of(upid: Upid, status?: string): TaskReport | undefined
  close(): void
}

export type TaskReportsOptions = {
  clock: Pick<Clock, 'now'>
  log: Log
  readLog(upid: Upid): Promise<string[]>
  journal: SignReaderOptions['journal']
  /** Called when all logs that were asked for have been read. */
  onRead(): void
}

const RETRY_MS = minutes(5)
/** More than the tasks that rules look at in a large cluster. */
const MOST_KEPT = 2000
/** The hooks of a container have ended this many seconds after the begin of its start. */
const START_S = 30

export const createTaskReports = (options: TaskReportsOptions): TaskReports => {
  const { clock, log } = options
  const reports = new Map<Upid, { report: TaskReport; failedAt?: number }>()
  const waiting = new Map<Upid, string>()
  let isClosed = false

  const read = async (upid: Upid, status: string): Promise<TaskReport> => {
    const report = reportOf([...(await options.readLog(upid)), status])
    const [, node = '', , , began = '', type, vmid = ''] = upid.split(':')
    if (type !== 'vzstart' || report.reason.hasCause) return report
    const since = Number.parseInt(began, 16)
    // A token without Sys.Syslog still gets what the task says.
    const lines = await options.journal(node, { since, until: since + START_S }).catch(() => [])
    report.reason.hint = startHintIn(lines, vmid)
    return report
  }

  /** One at a time, so that the poll still reaches Proxmox. */
  const readWaiting = async (): Promise<void> => {
    for (const [upid, status] of waiting) {
      try {
        reports.set(upid, { report: await read(upid, status) })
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
