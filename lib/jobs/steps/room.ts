/** How much of a storage a guest takes, and how much must stay free. */

import type { GuestKind } from '../../base/conditions.ts'
import type { StorageRow } from '../../cluster/proxmox/types.ts'

/** A full thin pool stops every guest on it, so this share stays free. */
export const RESERVE = 0.05

export const reserveOf = ({ total = 0 }: StorageRow): number => RESERVE * total

/** ZFS reserves the disks of a VM, unless it is sparse (pve-storage, `zfs_create_zvol`). */
export const isThick = ({ type }: StorageRow, isSparse: boolean, kind: GuestKind): boolean =>
  type === 'lvm' || (type === 'zfspool' && kind === 'qemu' && !isSparse)
