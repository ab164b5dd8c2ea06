/** How storages and guests depend on ZFS pools. Sizes in bytes. Pure. */
import { isCutShortByPool } from '../../cluster/guest-inventory.ts'
import type { ZfsPool } from '../../cluster/proxmox/zfs/pools.ts'
import type { GuestState, StorageState, Use } from '../../cluster/state/types.ts'
import { type Manual, sh } from './manual.ts'
import { storageConfigOf } from './scene.ts'
import type { Scene } from './types.ts'

/** Like `nameOf`, but the name of a pool may have spaces. */
export const poolName = (name: string): string => name.replace(/[^\w.: -]/g, '_')

export const freeOf = ({ used, total }: Use): number => total - used

export const poolBelow = (storage: StorageState, scene: Scene): string | undefined =>
  storageConfigOf(storage, scene)?.dataset?.split('/')[0]

export const storagesOnPool = (node: string, pool: string, scene: Scene): StorageState[] =>
  scene.snapshot.storages.filter(
    (one) => one.nodes.includes(node) && poolBelow(one, scene) === pool,
  )

/** Storages are read more often than their pool, which has at least as much room as each of them. */
export const spaceOf = (node: string, { name, space }: ZfsPool, scene: Scene): Use | undefined => {
  if (!space) return undefined
  const rooms = storagesOnPool(node, name, scene).map(({ use }) => (use ? freeOf(use) : 0))
  return { used: Math.max(0, space.total - Math.max(freeOf(space), ...rooms)), total: space.total }
}

/** On ZFS, the size of a container is what it uses plus what its pool has free, up to its quota. */
export const storageLimiting = (guest: GuestState, scene: Scene): StorageState | undefined => {
  const root = scene.hardwareOf?.(guest.vmid)?.disks?.find(({ disk }) => disk === 'rootfs')
  if (!root || !guest.disk || !isCutShortByPool(guest.disk.total, root.size)) return undefined
  return scene.snapshot.storages.find(
    ({ storage, nodes, plugin }) =>
      plugin === 'zfspool' && storage === root.storage && nodes.includes(guest.node),
  )
}

export const MAKE_ROOM =
  'Delete snapshots, datasets or reservations that are no longer needed; zfs list -o space shows what takes the room. Larger guest disks do not help.'

/** Without a name, for all pools. */
export const makeRoomInPool = (pool?: string): Manual & { why: string } => {
  const only = pool ? sh` -r ${pool}` : ''
  return {
    why: 'Only you know which snapshots and datasets are no longer needed.',
    commands: [
      ['See what takes the room', `zfs list -o space${only}`],
      ['See the snapshots, the largest last', `zfs list -t snapshot -o name,used -s used${only}`],
      ['See what deleting one would free', 'zfs destroy -nv DATASET@SNAPSHOT'],
    ],
    tab: 'node/zfs',
  }
}
