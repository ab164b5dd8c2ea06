/** The backups of each guest. */
import { isSavedState, isUnfinished } from '../../proxmox/storage.ts'
import type { StorageContent, Vmid } from '../../proxmox/types.ts'
import type { Readings } from '../poll/readings.ts'
import { type JobScene, jobState } from './backup-jobs.ts'
import { storageId } from './storages.ts'
import type {
  BackupState,
  ClusterSnapshot,
  DeletedGuest,
  GuestState,
  RestorePoint,
  TaskState,
} from './types.ts'

type GuestBackups = Pick<BackupState, 'last' | 'count'> & {
  points: RestorePoint[]
  notes?: string | undefined
}

/** One row per guest, and per template that has a backup; empty until the storages were read. */
export const backupStates = (
  previous: ClusterSnapshot,
  { backups, resources, memory, clocks, backupPermissions }: Readings,
  guests: GuestState[],
  tasks: readonly TaskState[] = [],
  now = 0,
): BackupState[] => {
  const reading = backups.value
  if (!reading) return previous.backups
  const { vmids, files } = reading
  const found = byGuest(files)
  const uncovered = new Set(reading.uncovered?.map((row) => row.vmid))
  const unlisted = resources?.value?.storages.filter(
    (row) =>
      row.content.includes('backup') &&
      (!files.has(storageId(row)) || backups.failure?.storages?.includes(storageId(row))),
  )
  const unreadNodes = new Set(unlisted?.map(({ node }) => node))
  const runs = tasks.filter(({ type }) => type === 'vzdump')
  const scene: JobScene = { reading, memory, clocks, backupPermissions, runs, now }
  const stateOf = (guest: GuestState): BackupState => {
    const { vmid, name, node } = guest
    const { last, count = 0, points = [] } = found.get(vmid) ?? {}
    const job = jobState(guest, points, scene)
    const state: BackupState = {
      vmid,
      name,
      node,
      last,
      count,
      points,
      uncovered: job ? job.keys.length === 0 && !job.isOff : uncovered.has(vmid),
    }
    if (job) state.job = job
    else if (!state.uncovered && vmids && (reading.jobs || !vmids.has(vmid)))
      state.isJobUnknown = true
    if (unreadNodes.has(node)) state.isIncomplete = true
    return state
  }
  return guests.filter(({ vmid, template }) => !template || found.has(vmid)).map(stateOf)
}

export const deletedGuests = ({ backups }: Readings, guests: GuestState[]): DeletedGuest[] => {
  if (!backups.value) return []
  const present = new Set(guests.map(({ vmid }) => vmid))
  return [...byGuest(backups.value.files)].flatMap(([vmid, { last, count, notes }]) =>
    last && !present.has(vmid) ? { vmid, notes, last, count } : [],
  )
}

const byGuest = (files: Map<string, StorageContent[]>): Map<Vmid, GuestBackups> => {
  const known = cache.get(files)
  if (known) return known
  const found = new Map<Vmid, GuestBackups>()
  for (const [where, rows] of files) {
    const storage = where.split('/').at(-1)!
    for (const row of rows) {
      if (row.vmid === undefined || row.content !== 'backup') continue
      const own = found.get(row.vmid) ?? { count: 0, points: [] }
      found.set(row.vmid, own)
      if (isSavedState(row) || isUnfinished(row)) continue
      const at = (row.ctime ?? 0) * 1000
      const isCorrupt = row.verified === 'failed'
      const isByJarvis = row.notes?.includes('by Jarvis') === true
      own.points.push({ volid: row.volid, storage, at, isCorrupt, isByJarvis })
      if (isCorrupt) continue
      own.count += 1
      if (own.last && own.last.at >= at) continue
      own.notes = row.notes
      own.last = { at, storage: where, size: row.size, ...(row.verified && { isVerified: true }) }
    }
  }
  for (const { points } of found.values()) points.sort((a, b) => b.at - a.at)
  cache.set(files, found)
  return found
}
const cache = new WeakMap<Map<string, StorageContent[]>, Map<Vmid, GuestBackups>>()
