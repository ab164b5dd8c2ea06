/**
 * Backup storages that are disabled, as some owners keep them between two backup jobs. Proxmox leaves them
 * out of `/cluster/resources` (pve-manager, PVE/API2/Cluster.pm), and refuses to list their content.
 */

import type { Db } from '../../base/db/db.ts'
import { refIn, type SiteId } from '../../base/sites.ts'
import type { BackupReading } from '../poll/readings.ts'
import { includes } from '../proxmox/backup-jobs.ts'
import type { StorageConfig } from '../proxmox/storage.ts'
import { readMark, WRITE_MARK } from './last-known.ts'
import { storageId } from './storages.ts'
import type { BackupState, GuestState } from './types.ts'

type Listings = BackupReading['files']

/** `id` is the key of its listing. */
export type StorageOnNode = { id: string; storage: string; node: string; isDisabled: boolean }

/** Lists each configured backup storage once for each node that may use it. */
export const listConfigured = (
  configs: readonly StorageConfig[],
  allNodes: readonly string[],
): StorageOnNode[] =>
  configs
    .filter(({ content }) => content.includes('backup'))
    .flatMap(({ storage, shared, nodes, disabled }) =>
      (nodes.length > 0 ? nodes : allNodes).map((node) => ({
        id: storageId({ storage, node, shared }),
        storage,
        node,
        isDisabled: disabled,
      })),
    )

/** Keeps the last listings of disabled storages over a restart, because they cannot be read again. */
export type ListingStore = { load(): Listings; save(reading: BackupReading): void }

export const createListingStore = (db: Db, site?: SiteId): ListingStore => {
  const name = refIn(site, 'disabled-listings')
  const load = (): Listings => new Map(readMark<[string, []][]>(db, name))
  return {
    load,
    save({ files, disabled = [] }) {
      const text = JSON.stringify([...files].filter(([id]) => disabled.some((s) => s.id === id)))
      if (text !== JSON.stringify([...load()])) db.run(WRITE_MARK, [name, text])
    },
  }
}

/** Finds the disabled storages that hold backups of a guest, or that may hold some which are not listed. */
export const judgeDisabled = (
  { files, jobs = [], disabled = [] }: BackupReading,
  guest: GuestState,
  { last, points = [] }: BackupState,
): Pick<BackupState, 'disabledStorages' | 'isIncomplete'> => {
  const mayHoldMore = ({ id, storage, node }: StorageOnNode): boolean => {
    if (node !== guest.node || (last && files.has(id))) return false
    // A script may disable the storage before Jarvis has listed the first backup of a job.
    const isTarget = jobs.some(
      (job) => job.enabled && (job.storage ?? 'local') === storage && includes(job, guest),
    )
    // Proxmox' installer allows backups on `local`, which many owners disable without ever using it.
    return isTarget || (!last && !files.has(id) && storage !== 'local')
  }
  const relevant = disabled.filter(
    (one) => mayHoldMore(one) || points.some(({ storage }) => storage === one.storage),
  )
  if (relevant.length === 0) return {}
  return {
    disabledStorages: [...new Set(relevant.map(({ storage }) => storage))],
    ...(relevant.some(mayHoldMore) && { isIncomplete: true }),
  }
}
