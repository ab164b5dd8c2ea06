/**
 * What an irreversible action on a guest affects: disks, backups and dependants, in words for the
 * approval card. Says so if something could not be read.
 */

import { seconds } from '../../base/clock.ts'
import { age, bytes, count } from '../../base/format.ts'
import { clean } from '../../base/log.ts'
import type { Ownership } from '../../base/ownership.ts'
import { MOST_READ } from '../../cluster/backup-owners.ts'
import type { GuestConfig } from '../../cluster/proxmox/guest-decode.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { isSavedState, isUnfinished, isUsableBackup } from '../../cluster/proxmox/storage.ts'
import type { StorageContent, StorageRow } from '../../cluster/proxmox/types.ts'
import { storageId } from '../../cluster/state/storages.ts'
import { readIdentity } from '../../jobs/backups/ownership.ts'
import type { ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'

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

/** A slow node must not hold up work on a guest of another one. */
const OTHER_NODE_MS = seconds(8)

/** `node`: the one that has listed it. */
export type FoundBackup = StorageContent & { storage: string; node: string }

type Listing = {
  /** Newest first. */
  found: FoundBackup[]
  /** Storages that could not be read; `pve3/local` for that of another node. */
  unread: string[]
}

/** `found` has only the guest's own. The others have its VMID too. */
export type Backups = Listing & { foreign: FoundBackup[]; unknown: FoundBackup[] }

/** `storages`: those of the node, if they were just read. Proxmox asks LVM and NFS anew for each list. */
export type GuestOnNode = { node: string; vmid: number; storages?: StorageRow[] | undefined }

type Reader = Pick<ToolContext, 'proxmox' | 'hasRole'>
type GuestPlacement = {
  name: string
  node: string
  storage: string
  isUp: boolean
  timeout: number
}

const placesOn = async (
  { proxmox }: Reader,
  { node, storages }: GuestOnNode,
): Promise<GuestPlacement[]> =>
  (storages ?? (await proxmox.nodes.storages(node, { content: 'backup' })))
    .filter(({ content, enabled }) => enabled && content.includes('backup'))
    .map(({ storage, active }) => ({
      name: storage,
      node,
      storage,
      isUp: active,
      timeout: LIST_MS,
    }))

const listAll = async (
  { proxmox, hasRole }: Reader,
  places: readonly GuestPlacement[],
  vmid: number,
): Promise<Listing> => {
  const role = hasRole('operate') ? 'operate' : 'audit'
  const lists = await Promise.all(
    places.map(({ node, storage, isUp, timeout }) =>
      isUp
        ? proxmox.nodes
            .storageContent(node, storage, 'backup', { role, vmid, timeout })
            .catch(() => undefined)
        : undefined,
    ),
  )
  // A share that every node mounts as a directory lists the same volume on each.
  const found = new Map<string, FoundBackup>()
  for (const [i, { node, storage }] of places.entries())
    for (const row of lists[i] ?? [])
      if (row.vmid === vmid && !found.has(row.volid))
        found.set(row.volid, { ...row, storage, node })
  return {
    found: [...found.values()].sort((a, b) => (b.ctime ?? 0) - (a.ctime ?? 0)),
    unread: places.filter((_, i) => !lists[i]).map(({ name }) => name),
  }
}

/** The backups with a VMID that one node sees. */
export const listOnNode = async (context: Reader, where: GuestOnNode): Promise<Listing> =>
  listAll(context, await placesOn(context, where), where.vmid)

/** The backups with a VMID on all nodes. A shared storage is listed once, if possible by `where.node`. */
export const listOnAllNodes = async (context: Reader, where: GuestOnNode): Promise<Listing> => {
  const [own, { storages }] = await Promise.all([
    placesOn(context, where),
    context.proxmox.cluster.resources(),
  ])
  const places = new Map(own.map((place) => [place.name, place]))
  for (const row of storages) {
    const { node, storage } = row
    const name = storageId(row)
    if (node === where.node || !row.content.includes('backup') || places.get(name)?.isUp) continue
    places.set(name, {
      name,
      node,
      storage,
      isUp: row.status === 'available',
      timeout: OTHER_NODE_MS,
    })
  }
  return listAll(context, [...places.values()], where.vmid)
}

/** For a card that deletes no backup and relies on none, and so should not wait for many. */
export const FEW_READ = 8

/** The backups of a guest on all nodes. It reads whose the newest `most` are. */
export const backupsOf = async (
  context: ToolContext,
  ref: GuestRef & GuestOnNode,
  most: number = MOST_READ,
): Promise<Backups> => {
  const { site } = clusterJobsOf(context)
  const { found, unread } = await listOnAllNodes(context, ref)
  const complete = found.filter((one) => !isUnfinished(one))
  const guest = complete.length > 0 ? await readIdentity(site, ref) : undefined
  await site.owners.read(complete.slice(0, most))
  const those = (owner: Ownership): FoundBackup[] =>
    complete.filter((one) => site.owners.of(one, guest) === owner)
  const { disabledStorages = [] } =
    site.cluster.snapshot().backups.find(({ vmid }) => vmid === ref.vmid) ?? {}
  return {
    found: those('own'),
    foreign: those('foreign'),
    unknown: those('unknown'),
    unread: [...unread, ...disabledStorages],
  }
}

/** Clauses about the backups that do not count. */
export const describeOthers = ({ foreign, unknown }: Backups): string[] => [
  ...(foreign.length > 0
    ? [`${count(foreign.length, 'backup')} of another guest with this number`]
    : []),
  ...(unknown.length > 0 ? [`${count(unknown.length, 'backup')} whose guest is not known`] : []),
]

/** `the last of 3 backups is 8 d old, on cluster-backup (not verified)` */
export const describeBackups = (backups: Backups, now: number): string => {
  const { found } = backups
  const own = describeOwn({ ...backups, found: found.filter((one) => !isSavedState(one)) }, now)
  const saved = found.filter(isSavedState).length
  const states = saved > 0 ? [`${count(saved, 'state')} saved before a restore or rollback`] : []
  return [own, ...states, ...describeOthers(backups)].join('; ')
}

/** The way back after a deletion, for `undo` of a card. */
export const describeRestore = ({ found, unknown, unread }: Backups): string => {
  const last = found.find((one) => isUsableBackup(one) && !isSavedState(one))
  if (last) return `restore the backup ${clean(last.volid)}`
  if (unknown.length + unread.length > 0)
    return 'none: Jarvis knows of no good backup of this guest'
  return `none: there is no ${found.length > 0 ? 'good ' : ''}backup`
}

const describeOwn = ({ found, unread, unknown }: Backups, now: number): string => {
  const [last] = found
  const unreadable = unread.length > 0 ? `; ${unread.map(clean).join(', ')} could not be read` : ''
  if (!last && unknown.length > 0) return `no backup is known to be its own${unreadable}`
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

export const describeSnapshots = (names: readonly string[]): string =>
  names.length === 0
    ? 'no snapshots'
    : `${count(names.length, 'snapshot')}: ${names.map(clean).join(', ').slice(0, 200)}`

export const freeSpace = (free: number | undefined): string => `${bytes(free)} free`
