/** What takes the space of a disk, and what can be freed on it. Sizes in bytes, times in ms. */

import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { StorageState, Use } from '../../cluster/state/types.ts'
import type { PruneInput } from '../backups/prune-job.ts'
import type { ApprovedGuest } from '../steps/guest-mark.ts'

/** The arguments that name a disk. A node alone means its root disk. */
export type DiskArgs = {
  vmid?: number | undefined
  mount?: string | undefined
  node?: string | undefined
  storage?: string | undefined
  pool?: string | undefined
}

/** Anything that can be full: a file system, a pool or a storage. */
export type Disk = {
  key: string
  /** Within a sentence: `the root disk of pve`. */
  label: string
  node: string
  guest?: GuestRef | undefined
  /** A file system of the guest, or else of the node, that lies on it. */
  mount?: string | undefined
  /** `rpool` of ZFS, or `pve/data` of LVM. */
  pool?: string | undefined
  /** The storage whose figures count. */
  storage?: string | undefined
  /** All whose content lies on it. */
  storages: Pick<StorageState, 'storage' | 'plugin' | 'content'>[]
}

export type SpacePart = {
  name: string
  size: number
  /** When something in it was last written. */
  writtenAt?: number | undefined
  /** Other parts lie inside it, and which ones differs from look to look. */
  isRest?: boolean | undefined
  growth?: number | undefined
}

/** The closed list of what Jarvis frees, each with what its step needs. */
export type SpaceRemoval =
  | { kind: 'packages' | 'journals' | 'build-cache' }
  | { kind: 'logs' | 'open-logs' | 'growing-log' | 'images' | 'kernels'; ids: string[] }
  | { kind: 'trim'; guest: ApprovedGuest }
  | { kind: 'snapshot'; guest: ApprovedGuest; name: string }
  | { kind: 'backups'; prune: PruneInput; newestAt: number }

export type SpaceItem = SpaceRemoval & {
  id: string
  title: string
  /** Undefined if nothing tells it beforehand. */
  size: number | undefined
  names: string[]
  /** Why it is not ticked at first, as a sentence. */
  caution?: string | undefined
}

export type ShownItem = Pick<SpaceItem, 'id' | 'kind' | 'title' | 'size' | 'names' | 'caution'>

/** `ids`: only these items. `keepLast` takes the place of the retention of the storage. */
export type WantedSpace = { ids?: readonly string[] | undefined; keepLast?: number | undefined }

/** `notes`: sentences on what was not counted. */
export type SpaceOffer = { items: SpaceItem[]; notes: string[] }

export type SpaceLook = {
  label: string
  use: Use
  /** The largest first. */
  parts: SpacePart[]
  /** The earlier look from which growth counts. */
  comparedAt?: number | undefined
  items: ShownItem[]
  hasBackups: boolean
  notes: string[]
}
