/**
 * What an irreversible action on a guest affects: disks, backups and dependants, in words for the
 * approval card. Says so if something could not be read.
 */

import { seconds } from '../../base/clock.ts'
import { age, bytes, count } from '../../base/format.ts'
import { parseKey } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import type { GuestConfig } from '../../proxmox/guest-decode.ts'
import { isSavedState, isUnfinished, isUsableBackup } from '../../proxmox/storage.ts'
import type { StorageContent, StorageRow } from '../../proxmox/types.ts'
import type { ToolContext } from '../define-tool.ts'

export type Volume = { key: string; volid: string; storage: string; size?: string | undefined }

const DISK = /^(?:rootfs|mp\d+|(?:ide|sata|scsi|virtio|efidisk|tpmstate|unused)\d+)$/

/** The volumes of a guest, and the devices passed through from the node, which a deletion keeps. */
export const disksOf = ({ all }: Pick<GuestConfig, 'all'>) => {
  const volumes: Volume[] = []
  const passedThrough: string[] = []
  for (const [key, value] of Object.entries(all)) {
    const [volid = '', ...options] = value.split(',')
    if (!DISK.test(key) || volid === 'none' || options.includes('media=cdrom')) continue
    const storage = /^([A-Za-z][\w.-]*):/.exec(volid)?.[1]
    if (!storage) passedThrough.push(clean(volid).slice(0, 100))
    else {
      const size = options.find((o) => o.startsWith('size='))?.slice(5)
      volumes.push({ key, volid, storage, size })
    }
  }
  return { volumes, passedThrough }
}

/** `local-lvm:vm-303-disk-0 (8G)`. `missing`: volumes that no longer exist. */
export const describeVolumes = (
  volumes: readonly Volume[],
  missing: readonly string[] = [],
): string =>
  volumes.length === 0
    ? 'no disk'
    : volumes
        .map(({ volid, size }) => {
          const note = missing.includes(volid) ? 'already gone' : size
          return clean(note ? `${volid} (${note})` : volid).slice(0, 120)
        })
        .join(', ')

/** A backup server may take a while, as when its disks spin up. */
const LIST_MS = seconds(20)

export type Backups = {
  /** Newest first. */
  found: (StorageContent & { storage: string })[]
  /** Storages that could not be read. */
  unread: string[]
}

/** `storages`: those of the node, if they were just read. Proxmox asks LVM and NFS anew for each list. */
export type GuestOnNode = { node: string; vmid: number; storages?: StorageRow[] | undefined }

/** Finds backups of a guest on every storage of its node. */
export const backupsOf = async (
  { proxmox, hasRole }: Pick<ToolContext, 'proxmox' | 'hasRole'>,
  { node, vmid, storages }: GuestOnNode,
): Promise<Backups> => {
  const role = hasRole('operate') ? 'operate' : 'audit'
  const all = storages ?? (await proxmox.nodes.storages(node))
  const stores = all.filter((s) => s.content.includes('backup'))
  const unread: string[] = stores.filter((s) => s.enabled && !s.active).map((s) => s.storage)
  const lists = await Promise.all(
    stores
      .filter((s) => s.enabled && s.active)
      .map(async ({ storage }) => {
        try {
          const rows = await proxmox.nodes.storageContent(node, storage, 'backup', {
            role,
            vmid,
            timeout: LIST_MS,
          })
          return rows.map((row) => ({ ...row, storage }))
        } catch {
          unread.push(storage)
          return []
        }
      }),
  )
  const found = lists
    .flat()
    .filter((b) => b.vmid === vmid)
    .sort((a, b) => (b.ctime ?? 0) - (a.ctime ?? 0))
  return { found, unread }
}

/** `the last of 3 backups is 8 d old, on cluster-backup (not verified)` */
export const describeBackups = ({ found, unread }: Backups, now: number): string => {
  const own = describeOwn({ found: found.filter((one) => !isSavedState(one)), unread }, now)
  const saved = found.filter(isSavedState).length
  return saved > 0 ? `${own}; ${count(saved, 'state')} saved before a restore` : own
}

/** The backup that a restore would begin with. */
export const lastGoodOf = ({ found }: Backups): Backups['found'][number] | undefined =>
  found.find((one) => isUsableBackup(one) && !isSavedState(one))

const describeOwn = ({ found, unread }: Backups, now: number): string => {
  const [last] = found.filter((one) => !isUnfinished(one))
  const unreadable = unread.length > 0 ? `; ${unread.map(clean).join(', ')} could not be read` : ''
  if (!last) return unread.length > 0 ? `no backup found${unreadable}` : 'never backed up'
  const old = last.ctime === undefined ? 'of unknown age' : `${age(last.ctime * 1000, now)} old`
  const proven = found.find((b) => b.verified === 'ok')
  const check =
    last.verified === 'ok'
      ? 'verified'
      : last.verified === 'failed'
        ? 'its verification FAILED'
        : 'not verified'
  const earlier =
    proven && proven !== last && proven.ctime !== undefined
      ? `; the last verified one is ${age(proven.ctime * 1000, now)} old`
      : ''
  const which = found.length === 1 ? 'the only backup' : `the last of ${found.length} backups`
  return `${which} is ${old}, on ${clean(last.storage)} (${check})${earlier}${unreadable}`
}

/** Why an object is protected: the things that depend on it. */
export const describeDependants = (
  { protection }: Pick<ToolContext, 'protection'>,
  key: string,
): string => {
  const graph = protection()
  if (!graph) return 'what depends on it is unknown now'
  const { kind, ref } = parseKey(key)
  const why = graph.of({ kind: kind as 'guest', id: ref })?.why
  return why ? `something depends on it: ${why[0]}` : 'nothing known depends on it'
}

export const describeSnapshots = (names: readonly string[]): string =>
  names.length === 0
    ? 'no snapshots'
    : `${count(names.length, 'snapshot')}: ${names.map(clean).join(', ').slice(0, 200)}`

export const freeSpace = (free: number | undefined): string => `${bytes(free)} free`
