/** How much of a disk and of its pool the copies leave free. Sizes in bytes. */
import { isBelow } from '../../base/sanitize.ts'
import { SUPERVISOR_DATA } from '../../cluster/inside/home-assistant.ts'
import type { Inside } from '../../cluster/inside/types.ts'
import type { StorageState, Use } from '../../cluster/state/types.ts'
import { RESERVE } from '../steps/room.ts'
import { VERSIONS_IN } from './types.ts'

const MiB = 2 ** 20

/** A share of a larger disk counts as that share of this size. */
export const LARGE_DISK = 100 * 1024 * MiB
/** A new copy leaves this much of the disk free. */
export const KEEPS_FREE_PERCENT = 16
/** Below this much free space, copies are given up. */
export const TIGHT_PERCENT = 10
/** Below this much, so is the way back from an update that has not worked yet. */
export const FULL_PERCENT = 3
/** An update downloads a program and unpacks it beside the former one. */
export const UPDATE_PERCENT = 150
export const LEAST_FOR_UPDATE = 512 * MiB

export const findDisk = ({ fileSystems = [], supervisor }: Inside): Use | undefined =>
  fileSystems
    .filter(
      ({ mount }) => mount === '/' || isBelow(supervisor ? SUPERVISOR_DATA : VERSIONS_IN, mount),
    )
    .sort((a, b) => b.mount.length - a.mount.length)[0]?.bytes

/** Returns what a disk lacks to have this share free, which is negative if it has more. */
export const measureLack = (disk: Use | undefined, percent: number): number =>
  disk ? (Math.min(disk.total, LARGE_DISK) * percent) / 100 - (disk.total - disk.used) : 0

/** Thick volumes have all their space already. */
const isThin = ({ plugin }: StorageState): boolean =>
  plugin !== 'lvm' && !plugin.startsWith('iscsi')

/** A guest cannot see that its pool is full. */
export const measurePoolRoom = (storages: readonly StorageState[]): number => {
  const rooms = storages
    .filter(isThin)
    .map(({ use }) => (use ? use.total * (1 - 3 * RESERVE) - use.used : 0))
  return Math.max(0, Math.min(LARGE_DISK, ...rooms))
}

export const measurePoolLack = (storages: readonly StorageState[]): number =>
  Math.max(0, ...storages.filter(isThin).map(({ use }) => measureLack(use, TIGHT_PERCENT)))
