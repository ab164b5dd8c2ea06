/** Outcome of each task. */

import type { PollReadings } from '../poll/readings.ts'
import type { TaskRow } from '../proxmox/types.ts'
import type { ClusterSnapshot, TaskState } from './types.ts'

/** Running tasks first, then the newest. Returns the same array if nothing was read since. */
export const taskStates = (
  previous: ClusterSnapshot,
  { tasks, clocks }: PollReadings,
): TaskState[] => {
  if (!tasks.value) return []
  const known = statesOf.get(tasks.value)
  const states =
    known?.clocks === clocks
      ? known.states
      : tasks.value.map((row) => taskState(row, clocks.get(row.node) ?? 0)).sort(byUrgency)
  statesOf.set(tasks.value, { clocks, states })
  return states === previous.tasks ? previous.tasks : states
}
const statesOf = new WeakMap<TaskRow[], { clocks: PollReadings['clocks']; states: TaskState[] }>()

/** `clockOffset`: how far the clock of its node is ahead of ours (ms). */
export const taskState = (row: TaskRow, clockOffset: number): TaskState => {
  const outcome = outcomeOf(row.status)
  return {
    upid: row.upid,
    node: row.node,
    type: row.type,
    object: row.id,
    user: row.user,
    start: row.starttime * 1000 - clockOffset,
    end: row.endtime === undefined ? undefined : row.endtime * 1000 - clockOffset,
    outcome,
    text: outcome === 'ok' || outcome === 'running' ? undefined : row.status,
  }
}

/**
 * No status = running. `WARNINGS: n` counts as success. `received interrupt`, or `interrupted by
 * signal` for backups and migrations, means that somebody stopped the task.
 */
export const outcomeOf = (status: string | undefined): TaskState['outcome'] => {
  if (status === undefined) return 'running'
  if (status === 'OK') return 'ok'
  if (status === 'received interrupt' || status === 'interrupted by signal') return 'stopped'
  return status.startsWith('WARNINGS') ? 'warnings' : 'failed'
}

const byUrgency = (a: TaskState, b: TaskState) =>
  Number(b.outcome === 'running') - Number(a.outcome === 'running') ||
  b.start - a.start ||
  (a.upid < b.upid ? -1 : 1)
