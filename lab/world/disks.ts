/** The volumes of a guest as its configuration names them, and the room that they take. */
import { pairs } from '../proxmox/parameters.ts'
import { GiB, type Guest, type Kind, type Storage } from './types.ts'
import { hasRoom, occupy, storageOn, volidFor } from './volumes.ts'
import type { World } from './world.ts'
import { dropForeign, zfsOf } from './zfs.ts'

export type LabDisk = {
  /** `rootfs`, `mp0`, `scsi1`, `unused0` … */
  key: string
  volid: string
  /** Undefined for a folder or device of the node. */
  storage: string | undefined
  /** Bytes. Only the first disk of a guest has data that takes room. */
  size: number
  used: number
  /** All but the volume and its size, such as `mp=/srv` and `backup=1`. */
  options: string[]
  /** Where a container mounts it. */
  path: string
  isBackedUp: boolean
}
type Configured = Pick<Guest, 'kind' | 'disk' | 'own'>

export const isDiskKey = (key: string): boolean =>
  /^(?:mp|ide|sata|scsi|virtio|unused)\d+$/.test(key)
export const isUnused = ({ key }: LabDisk): boolean => key.startsWith('unused')

/** `local-lvm:8` asks for a new volume of 8 GiB. */
export const parseDisk = (key: string, value: string): LabDisk => {
  const [volid = '', ...options] = value.split(',')
  const { size = '', backup, mp = '/' } = pairs(value)
  const storage = volid.startsWith('/') ? undefined : volid.split(':')[0]
  const gib = /:([\d.]+)$/.exec(volid)?.[1] ?? /^[\d.]+/.exec(size)?.[0] ?? 0
  const isBackedUp = key.startsWith('mp') ? backup === '1' && storage !== undefined : backup !== '0'
  return {
    key,
    volid,
    storage,
    size: Number(gib) * GiB * (size.endsWith('T') ? 1024 : 1),
    used: 0,
    options: options.filter((option) => !option.startsWith('size=')),
    path: mp,
    isBackedUp: isBackedUp && !key.startsWith('unused'),
  }
}

export const printDisk = ({ volid, options, size }: LabDisk): string =>
  [volid, ...options, `size=${size / GiB}G`].join(',')

export const firstDisk = ({ kind, disk }: Configured): LabDisk => {
  const { volid, storage, size, used } = disk
  const key = kind === 'lxc' ? 'rootfs' : 'scsi0'
  return { key, volid, storage, size, used, options: [], path: '/', isBackedUp: true }
}

/** Without CD drives. */
export const furtherDisks = ({ own = {} }: Pick<Guest, 'own'>): LabDisk[] =>
  Object.entries(own)
    .filter(([key, value]) => isDiskKey(key) && !String(value).includes('media=cdrom'))
    .map(([key, value]) => parseDisk(key, String(value)))

export const disksOf = (guest: Configured): LabDisk[] =>
  guest.disk.destroyed ? furtherDisks(guest) : [firstDisk(guest), ...furtherDisks(guest)]

export const isOwnedBy = ({ vmid }: Guest, { volid }: LabDisk): boolean =>
  new RegExp(`[:/](?:vm|subvol)-${vmid}-`).test(volid)

/** ZFS reserves the whole disk of a VM unless it is `sparse`; a container only gets a quota. */
const isThick = ({ type, options }: Storage, kind: Kind): boolean =>
  type === 'lvm' || (type === 'zfspool' && kind === 'qemu' && !Number(options.sparse ?? 0))

export const roomFor = (storage: Storage, kind: Kind, disk: { size: number; used: number }) =>
  isThick(storage, kind) ? disk.size : disk.used

/**
 * Makes an empty volume under the first name that `taken` lacks. A thick storage throws if it has no
 * room; a thin one fails only when data is written.
 */
export const allocate = (
  world: World,
  guest: Guest,
  wanted: LabDisk,
  taken: LabDisk[],
): LabDisk => {
  const node = world.node(guest.node)!
  const storage = storageOn(world, wanted.storage ?? 'local', node)
  const room = roomFor(storage, guest.kind, wanted)
  if (isThick(storage, guest.kind) && !hasRoom(world, storage, node, room))
    throw new Error(
      storage.type === 'lvm'
        ? `lvcreate error: Volume group "${storage.options.vgname}" has insufficient free space`
        : 'zfs error: cannot create volume: out of space',
    )
  const nameOf = (index: number) => volidFor(storage, guest.kind, guest.vmid, index)
  let index = 0
  while (taken.some(({ volid }) => volid === nameOf(index))) index += 1
  occupy(storage, node, room)
  return { ...wanted, storage: storage.name, volid: nameOf(index) }
}

/** Deletes a volume with its records, also those in snapshots. Volumes of others stay. */
export const free = (world: World, guest: Guest, disk: LabDisk): void => {
  const storage = world.storage(disk.storage ?? '')
  if (!storage || !isOwnedBy(guest, disk)) return
  occupy(storage, world.node(guest.node)!, -roomFor(storage, guest.kind, disk))
  for (const { records } of [guest, ...guest.snapshots]) delete records?.[disk.volid]
  dropForeign(world, guest, disk.volid, () => true)
  delete zfsOf(guest).properties[disk.volid]
}

export const dropSnapshots = (guest: Guest): void => {
  guest.snapshots = []
  delete guest.parent
}

/** Deletes all volumes of the guest, the unused ones too, and its snapshots. */
export const freeDisks = (world: World, guest: Guest): void => {
  for (const disk of disksOf(guest)) free(world, guest, disk)
  guest.disk.destroyed = true
  dropSnapshots(guest)
}

/** Lists a volume that is no longer attached as `unusedN`. */
export const keepAsUnused = (guest: Guest, disk: LabDisk): void => {
  if (!isOwnedBy(guest, disk)) return
  let index = 0
  while (guest.own?.[`unused${index}`]) index += 1
  guest.own = { ...guest.own, [`unused${index}`]: disk.volid }
}

export const withoutDisks = (own: Guest['own'] = {}): NonNullable<Guest['own']> => {
  const keys = furtherDisks({ own }).map(({ key }) => key)
  return Object.fromEntries(Object.entries(own).filter(([key]) => !keys.includes(key)))
}
