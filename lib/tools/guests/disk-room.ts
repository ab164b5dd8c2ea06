/** Whether the storage of a disk has room to enlarge it. */
import { bytes } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { isCutShortByPool } from '../../cluster/guest-inventory.ts'
import { type GrowableDisk, MiB } from '../../cluster/proxmox/guest-sizes.ts'
import { isThick } from '../../jobs/steps/room.ts'
import type { ToolContext } from '../define-tool.ts'
import type { GuestTarget } from './target.ts'

export type DiskRoom = {
  /** For the card. */
  checked: string[]
  warnings?: string[] | undefined
  whyNot?: string | undefined
}

/** Proxmox tells no size of a stopped container's file system, or of a mount point. Then this decides. */
const FULL_POOL = 128 * MiB

/** `more`: the bytes that are added. */
export const roomToGrow = async (
  { proxmox }: ToolContext,
  { ref, label, state, status }: GuestTarget,
  { disk, storage, size }: GrowableDisk,
  more: number,
): Promise<DiskRoom> => {
  const name = harmless(storage)
  const row = await proxmox.nodes.storageStatus(ref.node, storage).catch(() => undefined)
  if (!row?.active || row.avail === undefined)
    return { checked: [], warnings: [`The free room of ${name} cannot be read`] }
  const free = `${name} has ${bytes(row.avail)} free`
  const isZfs = row.type === 'zfspool'
  if (isZfs && ref.kind === 'lxc') {
    const total = disk === 'rootfs' && state === 'running' ? status?.maxdisk : undefined
    if (row.avail < FULL_POOL || (total && isCutShortByPool(total, size)))
      return {
        checked: [free],
        whyNot: `A larger disk would not help ${label}, because its ZFS pool is the limit: ${free}. See what fills the pool on ${ref.node}: zfs list -o space`,
      }
  }
  if (row.avail >= more) return { checked: [free] }
  const configs = isZfs && ref.kind === 'qemu' ? await proxmox.storages() : []
  const isSparse = configs.some((config) => config.storage === storage && config.isSparse)
  const short = `${free}, less than the ${bytes(more)} that are added`
  return isThick(row, isSparse, ref.kind)
    ? { checked: [free], whyNot: `${short}.` }
    : { checked: [], warnings: [`${short}. If it fills up, none of its guests can write`] }
}

export const NEVER_SHRINKS = 'A disk cannot be made smaller again'

/** Returns `root disk`, `disk scsi1` or `disk mp0 (/srv)`. */
export const nameDisk = ({ disk, mount }: Pick<GrowableDisk, 'disk' | 'mount'>): string => {
  if (disk === 'rootfs') return 'root disk'
  return mount ? `disk ${disk} (${harmless(mount)})` : `disk ${disk}`
}
