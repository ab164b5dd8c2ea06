/** The backups of each guest. */

import type { Ownership } from '../../base/ownership.ts'
import type { BackupOwners } from '../backup-owners.ts'
import type { PollReadings } from '../poll/readings.ts'
import { FOR_REHEARSAL, isSavedState, isUnfinished } from '../proxmox/storage.ts'
import type { StorageContent, Vmid } from '../proxmox/types.ts'
import { findExclusions, type JobScene, jobState } from './backup-jobs.ts'
import { judgeDisabled } from './disabled-storages.ts'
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
  foreign: number
}

/** `where`: `storage` if that is shared, or else `node/storage`. */
type Listed = { row: StorageContent; where: string }

/** One row per guest, and per template that has a backup; empty until the storages were read. */
export const backupStates = (
  previous: ClusterSnapshot,
  { backups, resources, memory, clocks, backupPermissions, owners }: PollReadings,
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
    const { last, count, points, foreign } = ownBackups(found.get(vmid) ?? [], guest, owners)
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
    if (points.find(({ isCorrupt }) => !isCorrupt)?.isOwnerUnknown) state.isOwnerUnknown = true
    if (foreign > 0) state.foreign = foreign
    // The runs so far may have been owed to the guest that had the VMID before.
    if (job && foreign > 0 && !last) delete job.missed
    if (job) state.job = job
    else if (!state.uncovered && vmids && (reading.jobs || !vmids.has(vmid)))
      state.isJobUnknown = true
    if (unreadNodes.has(node)) state.isIncomplete = true
    return Object.assign(
      state,
      judgeDisabled(reading, guest, state),
      findExclusions(guest, reading),
    )
  }
  return guests.filter(({ vmid, template }) => !template || found.has(vmid)).map(stateOf)
}

export const deletedGuests = ({ backups }: PollReadings, guests: GuestState[]): DeletedGuest[] => {
  if (!backups.value) return []
  const present = new Set(guests.map(({ vmid }) => vmid))
  return [...byGuest(backups.value.files)].flatMap(([vmid, listed]) => {
    if (present.has(vmid)) return []
    const { last, count, notes } = ownBackups(listed)
    return last ? { vmid, notes, last, count } : []
  })
}

/** Each poll asks the same again, until the storages are listed anew. */
const groups = new WeakMap<Map<string, StorageContent[]>, Map<Vmid, Listed[]>>()
const summaries = new WeakMap<Listed[], { stamp: string; summary: GuestBackups }>()

const byGuest = (files: Map<string, StorageContent[]>): Map<Vmid, Listed[]> => {
  const known = groups.get(files)
  if (known) return known
  const found = new Map<Vmid, Listed[]>()
  for (const [where, rows] of files)
    for (const row of rows) {
      if (row.vmid === undefined || row.content !== 'backup') continue
      if (!found.has(row.vmid)) found.set(row.vmid, [])
      if (!isSavedState(row) && !isUnfinished(row)) found.get(row.vmid)!.push({ row, where })
    }
  groups.set(files, found)
  return found
}

const ownBackups = (listed: Listed[], guest?: GuestState, owners?: BackupOwners): GuestBackups => {
  const identity = guest && owners?.identityOf(guest)
  const stamp = JSON.stringify([identity, owners?.version()])
  const known = summaries.get(listed)
  if (known?.stamp === stamp) return known.summary
  const summary = summarise(listed, (row) => owners?.of(row, identity) ?? 'own')
  summaries.set(listed, { stamp, summary })
  return summary
}

const summarise = (listed: Listed[], whose: (row: StorageContent) => Ownership): GuestBackups => {
  const own: GuestBackups = { count: 0, points: [], foreign: 0 }
  for (const { row, where } of listed) {
    const owner = whose(row)
    if (owner === 'foreign') {
      own.foreign += 1
      continue
    }
    const storage = where.split('/').at(-1)!
    const at = (row.ctime ?? 0) * 1000
    const isCorrupt = row.verified === 'failed'
    const isByJarvis = row.notes?.includes('by Jarvis') === true
    const point: RestorePoint = { volid: row.volid, storage, at, isCorrupt, isByJarvis }
    if (owner === 'unknown') point.isOwnerUnknown = true
    if (row.notes?.includes(FOR_REHEARSAL)) point.isForRehearsal = true
    own.points.push(point)
    if (isCorrupt) continue
    own.count += 1
    if (own.last && own.last.at >= at) continue
    own.notes = row.notes
    own.last = { at, storage: where, size: row.size, ...(row.verified && { isVerified: true }) }
  }
  own.points.sort((a, b) => b.at - a.at)
  return own
}
