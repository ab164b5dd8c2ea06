/** Orders the backup storages of a node by what a backup on each would survive. Pure. */
import type { StorageRow } from '../../cluster/proxmox/types.ts'

/** These lists have names of storages. */
export type StorageUses = {
  /** They hold the disks of the guest, or the guest serves them. */
  ofGuest?: readonly string[]
  /** The enabled backup jobs that include the guest write to them. */
  ofOwnJobs?: readonly string[]
  ofAnyJob?: readonly string[]
}

/** Proxmox always creates this storage, as a folder on the system disk. */
const SYSTEM_STORAGE = 'local'
/** The free space of one file system can move by this much while Proxmox reads its storages. */
const SAME_SPACE_BYTES = 16 * 2 ** 20

/** Proxmox does not name the disk of a storage, but folders of one file system or ZFS pool have the same free space. */
const sharesDisk = (
  row: StorageRow,
  names: readonly string[],
  all: readonly StorageRow[],
): boolean =>
  names.includes(row.storage) ||
  all.some(
    ({ storage, avail }) =>
      names.includes(storage) &&
      avail &&
      row.avail &&
      Math.abs(avail - row.avail) <= SAME_SPACE_BYTES,
  )

/** This is also true of the folder for a USB disk that is not mounted. */
export const isOnSystemDisk = (row: StorageRow, all: readonly StorageRow[]): boolean =>
  sharesDisk(row, [SYSTEM_STORAGE], all)

/** Returns `usable` with the best storage first. `all` has every storage of the node. */
export const rankStorages = (
  usable: readonly StorageRow[],
  all: readonly StorageRow[],
  { ofGuest = [], ofOwnJobs = [], ofAnyJob = [] }: StorageUses,
): StorageRow[] => {
  const listMerits = (row: StorageRow): number[] =>
    [
      !sharesDisk(row, ofGuest, all) && !isOnSystemDisk(row, all),
      ofOwnJobs.includes(row.storage),
      ofAnyJob.includes(row.storage),
      !sharesDisk(row, ofGuest, all),
      row.shared,
      // The free space would change the choice between an approval and its run.
      row.total ?? 0,
    ].map(Number)
  return usable.toSorted((a, b) => {
    const ofA = listMerits(a)
    return (
      listMerits(b)
        .map((merit, i) => merit - ofA[i]!)
        .find(Boolean) ?? 0
    )
  })
}
