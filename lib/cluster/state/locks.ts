/** Tells a lock that a dead task has left on a guest from one that is in use. */
import { isConsoleTask } from '../proxmox/tasks/task-types.ts'
import type { GuestState, TaskState } from './types.ts'

/** A hibernated machine and a container under `pct mount` keep their lock without a task. */
const LASTING = new Set(['suspended', 'mounted'])
/** The task of a clone names its source, which may be on another node. */
const COPYING = /^(?:vz|qm)(?:clone|move)$|^(?:move_volume|qmtunnel|vzmtunnel)$/

type Locked = Pick<GuestState, 'vmid' | 'node' | 'lock'>
type Task = Pick<TaskState, 'type' | 'object' | 'node' | 'outcome'>

const worksOn = (task: Task, { vmid, node, lock }: Locked): boolean => {
  if (task.outcome !== 'running' || isConsoleTask(task)) return false
  if (task.object === String(vmid)) return true
  // A backup job for several guests names none.
  if (task.type === 'vzdump') return task.object === '' && task.node === node && lock === 'backup'
  return lock !== 'backup' && COPYING.test(task.type)
}

export const hasStaleLock = (guest: Locked, tasks: readonly Task[]): boolean =>
  Boolean(guest.lock) && !LASTING.has(guest.lock!) && !tasks.some((task) => worksOn(task, guest))
