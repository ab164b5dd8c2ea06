/** Finds the task of Proxmox that explains why a guest is off. */

import { minutes, seconds } from '../base/clock.ts'
import { isStartTask } from '../cluster/proxmox/tasks/task-types.ts'
import type { GuestState, TaskState } from '../cluster/state/types.ts'

/**
 * `intended`: somebody stopped the guest, or has never started it. `busy`: a task is about to start it.
 * `failed`: its last start failed.
 */
export type Stopper = { is: 'intended' | 'busy' | 'failed'; task: TaskState }

/** A guest may follow a shutdown after its task has timed out. */
const LATE_SHUTDOWN_MS = minutes(5)
/** From the end of a restart or migration until the guest runs. */
const RETURN_MS = seconds(20)

/** Proxmox names tasks after the kind of guest. */
const STOPS =
  /^(?:vz|qm)(?:stop|shutdown|suspend|rollback|destroy|template|restore|create)$|^(?:hastop|hashutdown|stopall|suspendall)$/
const INTERRUPTS = /^(?:vzreboot|qmreboot|qmreset|vzdump|vzmigrate|qmigrate|hamigrate)$/

/**
 * Starting a running machine is a failed task, but no fault. The reboot of a container has no task for its
 * start, so a failed one counts for a guest that is off.
 */
export const isFailedStart = (task: TaskState): boolean =>
  (isStartTask(task) || task.type === 'vzreboot') &&
  task.outcome === 'failed' &&
  !/already running$|not running$/.test(task.text ?? '')

/** A task without an object is about all guests of its node; a backup locks the one that it is at. */
const concerns = ({ object, node, type }: TaskState, guest: GuestState): boolean =>
  object === ''
    ? node === guest.node && (type !== 'vzdump' || guest.lock === 'backup')
    : object === String(guest.vmid)

/** A rollback kills the guest before it touches the disks, and leaves its lock if it then fails. */
const mayStopAndFail = (task: TaskState, guest: GuestState, foundOffAt: number): boolean => {
  const isRecent = foundOffAt - (task.end ?? foundOffAt) < LATE_SHUTDOWN_MS
  if (task.type.endsWith('rollback'))
    return task.start <= foundOffAt && (isRecent || guest.lock === 'rollback')
  return task.type.endsWith('shutdown') && isRecent
}

/** The newest first. Times are whole seconds; in the same one, a task that ends later came later. */
const byAge = (a: TaskState, b: TaskState): number =>
  b.start - a.start ||
  (b.end ?? Number.MAX_VALUE) - (a.end ?? Number.MAX_VALUE) ||
  (a.upid < b.upid ? 1 : -1)

/**
 * Judges by the newest start or stop. `at`: when the guest was found off; tasks that ended before `since`
 * explain nothing. All in ms. Undefined: no task explains it.
 */
export const stopperOf = (
  tasks: readonly TaskState[],
  guest: GuestState,
  { at, since, now }: { at: number; since: number; now: number },
): Stopper | undefined => {
  const own = tasks.filter((task) => concerns(task, guest)).sort(byAge)
  const interrupts = own.filter(({ type }) => INTERRUPTS.test(type))
  // A backup in stop mode shuts the guest down with a task of its own, and must start it again.
  const isPartOfBackup = ({ start }: TaskState): boolean =>
    interrupts.some(
      (task) =>
        task.type === 'vzdump' &&
        task.object !== '' &&
        task.start <= start &&
        start < (task.end ?? now),
    )
  const counts = (task: TaskState): boolean =>
    isFailedStart(task) ||
    (isStartTask(task)
      ? task.outcome !== 'failed'
      : STOPS.test(task.type) &&
        !isPartOfBackup(task) &&
        (task.outcome !== 'failed' || mayStopAndFail(task, guest, at)))
  const task = own.find(counts)
  if (task && (task.end ?? now) >= since) {
    if (isFailedStart(task)) return { is: 'failed', task }
    if (!isStartTask(task) || task.outcome === 'stopped') return { is: 'intended', task }
    if (task.outcome === 'running') return { is: 'busy', task }
  }
  const pause = interrupts.find(({ end = now }) => now - end < RETURN_MS)
  return pause && { is: 'busy', task: pause }
}
