/** The volumes of a guest that are on ZFS. */
import { disksOf } from './disks.ts'
import type { Guest } from './types.ts'
import type { World } from './world.ts'
import { countSnapshot, zfsOf } from './zfs.ts'

export const zfsVolumesOf = (world: World, guest: Guest): { volid: string; dataset: string }[] =>
  disksOf(guest).flatMap(({ volid, storage = '' }) => {
    const { type, options } = world.storage(storage) ?? {}
    return type === 'zfspool' ? { volid, dataset: `${options?.pool}/${volid.split(':')[1]}` } : []
  })

export const takeForeignSnapshot = (world: World, guest: Guest, name: string, at = world.now()) => {
  const volids = zfsVolumesOf(world, guest).map(({ volid }) => volid)
  if (volids.length === 0) return
  const records = Object.fromEntries(volids.map((volid) => [volid, guest.records?.[volid] ?? []]))
  zfsOf(guest).foreign.push({ name, at, records })
  countSnapshot(world, guest, 1)
}
