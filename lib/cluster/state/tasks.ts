/** Outcome of each task, and the backups of each guest. */

import { isSavedState, isUsableBackup } from '../../proxmox/storage.ts'
import type { StorageContent, TaskRow, Vmid } from '../../proxmox/types.ts'
import type { Readings } from '../poll/readings.ts'
import { storageId } from './storages.ts'
import type { BackupState, ClusterSnapshot, GuestState, TaskState } from './types.ts'

/** Running tasks first, then the newest. Returns the same array if nothing was read since. */
export const taskStates = (previous: ClusterSnapshot, { tasks, clocks }: Readings): TaskState[] => {
  if (!tasks.value) return []
  const known = statesOf.get(tasks.value)
  const states =
    known?.clocks === clocks
      ? known.states
      : tasks.value.map((row) => taskState(row, clocks.get(row.node) ?? 0)).sort(byUrgency)
  statesOf.set(tasks.value, { clocks, states })
  return states === previous.tasks ? previous.tasks : states
}
const statesOf = new WeakMap<TaskRow[], { clocks: Readings['clocks']; states: TaskState[] }>()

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

type GuestBackups = { last?: BackupState['last']; count: number; corruptAt: number }

/** One row per guest, and per template that has a backup; empty until the storages were read. */
export const backupStates = (
  previous: ClusterSnapshot,
  { backups, resources }: Readings,
  guests: GuestState[],
): BackupState[] => {
  if (!backups.value) return previous.backups
  const found = newest(backups.value.files)
  const uncovered = new Set(backups.value.uncovered?.map((row) => row.vmid))
  const { vmids, files } = backups.value
  const unlisted = resources?.value?.storages.filter(
    (row) =>
      row.content.includes('backup') &&
      (!files.has(storageId(row)) || backups.failure?.storages?.includes(storageId(row))),
  )
  const unreadNodes = new Set(unlisted?.map(({ node }) => node))
  const listed = guests.filter(({ vmid, template }) => !template || found.has(vmid))
  return listed.map(({ vmid, name, node }) => ({
    vmid,
    name,
    node,
    last: found.get(vmid)?.last,
    count: found.get(vmid)?.count ?? 0,
    uncovered: uncovered.has(vmid),
    ...(unreadNodes.has(node) && { isIncomplete: true as const }),
    ...((found.get(vmid)?.corruptAt ?? 0) > (found.get(vmid)?.last?.at ?? 0) && {
      isNewestCorrupt: true as const,
    }),
    ...(vmids && !vmids.has(vmid) && !uncovered.has(vmid) && { isJobUnknown: true as const }),
  }))
}

const newest = (files: Map<string, StorageContent[]>) => {
  const known = newestOf.get(files)
  if (known) return known
  const found = new Map<Vmid, GuestBackups>()
  for (const [where, rows] of files)
    for (const row of rows) {
      if (row.vmid === undefined || row.content !== 'backup') continue
      const at = (row.ctime ?? 0) * 1000
      const own = found.get(row.vmid) ?? { count: 0, corruptAt: 0 }
      found.set(row.vmid, own)
      if (isSavedState(row)) continue
      if (row.verified === 'failed') own.corruptAt = Math.max(own.corruptAt, at)
      if (!isUsableBackup(row)) continue
      own.count += 1
      if (!own.last || own.last.at < at)
        own.last = { at, storage: where, size: row.size, ...(row.verified && { isVerified: true }) }
    }
  newestOf.set(files, found)
  return found
}
const newestOf = new WeakMap<Map<string, StorageContent[]>, Map<Vmid, GuestBackups>>()
