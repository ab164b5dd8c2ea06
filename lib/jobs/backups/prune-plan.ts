/** Chooses the old backups of a guest that may go. */
import { minutes } from '../../base/clock.ts'
import { NOT_OWN } from '../../base/ownership.ts'
import { harmless } from '../../base/sanitize.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { path } from '../../cluster/proxmox/path.ts'
import {
  isSavedState,
  isUnfinished,
  isUsableBackup,
  type Retention,
} from '../../cluster/proxmox/storage.ts'
import type { StorageContent } from '../../cluster/proxmox/types.ts'
import { listBackups } from '../steps/guard.ts'
import type { JobSite } from '../steps/types.ts'
import { readIdentity } from './ownership.ts'
import type { PruneInput } from './prune-job.ts'
import { retained, spared } from './retention.ts'
import type { JobServices } from './services.ts'

/** The configuration of each is read, to tell whose it is. */
export const MOST_DELETED = 30

/** Proxmox counts the backups of all guests with this VMID together, so this is only an upper limit. */
const readRemovable = async (
  { proxmox }: JobSite,
  { node, vmid, kind }: GuestRef,
  storage: string,
  rule: string,
): Promise<Set<string>> => {
  const marks = await proxmox.get<{ volid: string; mark: string }[]>(
    path`/nodes/${node}/storage/${storage}/prunebackups`,
    { vmid, type: kind, 'prune-backups': rule || undefined },
    { role: 'operate', timeout: minutes(2) },
  )
  return new Set(marks.filter(({ mark }) => mark === 'remove').map(({ volid }) => volid))
}

type PruneRequest = {
  original: GuestRef
  label: string
  storage: string
  /** That of the storage. */
  node: string
  /** Empty: the retention of the storage. */
  wanted: { [Period in keyof Retention]?: number | undefined }
}

/** `lines`: each of its `backups`, as a difference. `later`: at most this many wait for the next prune. */
type PrunePlan = {
  input: PruneInput
  rule: string
  backups: StorageContent[]
  lines: string[]
  later: number
}

export const planPrune = async (
  { timeZone, tests, clock }: JobServices,
  site: JobSite,
  { original, label, storage, node, wanted }: PruneRequest,
): Promise<PrunePlan> => {
  const ref = { ...original, node }
  const given = Object.entries(wanted).filter(([, number]) => number !== undefined)
  const rule = given.map(([period, number]) => `keep-${period}=${number}`).join(',')
  const backups = await listBackups(site, ref, storage)
  const removable = await readRemovable(site, ref, storage, rule)
  const config = (await site.proxmox.storages()).find((one) => one.storage === storage)
  const retention: Retention = rule ? Object.fromEntries(given) : (config?.retention ?? {})

  // Of a long list, those in the middle wait for the next prune.
  const waiting = backups
    .filter(({ volid }) => removable.has(volid))
    .slice(MOST_DELETED, -MOST_DELETED)
  const judged = backups.filter((one) => !waiting.includes(one))
  const identity = await readIdentity(site, original)
  await site.owners.read(judged.map((one) => ({ ...one, node: ref.node })))
  const owners = new Map(judged.map((one) => [one, site.owners.of(one, identity)]))
  const own = backups.filter((one) => owners.get(one) === 'own')
  const counted = own.filter((one) => !one.protected && !isSavedState(one) && !isUnfinished(one))
  const kept = retained(counted, retention, timeZone)
  const reasons = spared(own, tests.of(site.id, ref.vmid), clock.now())
  const needless = own.filter(
    (one) => removable.has(one.volid) && !kept.has(one) && !reasons.has(one.volid),
  )
  const going = needless.slice(-MOST_DELETED)
  const staying = own.filter(
    (one) => isUsableBackup(one) && (kept.has(one) || reasons.has(one.volid)),
  )
  const lineOf = (one: StorageContent): string => {
    const isSpared = removable.has(one.volid) && !kept.has(one)
    const why = NOT_OWN[owners.get(one) ?? 'own'] ?? (isSpared && reasons.get(one.volid))
    const state = isSavedState(one) ? ' (the state before a restore or rollback)' : ''
    return `${going.includes(one) ? '-' : ' '} ${harmless(one.volid, 200)}${why ? ` (stays: ${why})` : state}`
  }
  const input: PruneInput = {
    label,
    ref,
    storage,
    keep: Object.fromEntries(given),
    going: going.map(({ volid, size }) => ({ volid, size })),
    staying: staying.map(({ volid }) => volid),
  }
  const later = waiting.length + needless.length - going.length
  return { input, rule, backups, lines: backups.map(lineOf), later }
}
