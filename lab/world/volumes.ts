/** Names, locations and sizes of disks and backups. */
import { died } from '../proxmox/response.ts'
import type { Guest, Kind, Node, Storage, Volume } from './types.ts'
import type { World } from './world.ts'

export const volidFor = ({ name, type }: Storage, kind: Kind, vmid: number, index = 0): string => {
  if (isFiles(type)) return `${name}:${vmid}/vm-${vmid}-disk-${index}.raw`
  const word = kind === 'lxc' && type === 'zfspool' ? 'subvol' : 'vm'
  return `${name}:${word}-${vmid}-disk-${index}`
}

/** Disks are files in a folder. */
const isFiles = (type: Storage['type']) => ['dir', 'btrfs', 'nfs'].includes(type)

export const isOn = (storage: Storage, node: Node): boolean =>
  !storage.nodes || storage.nodes.includes(node.name)

/** Throws like `storage_check_enabled` of pve-storage. */
export const storageOn = (world: World, name: string, node: Node): Storage => {
  const found = world.storage(name)
  if (!found) throw died(`storage '${name}' does not exist`)
  if (!isOn(found, node)) throw died(`storage '${name}' is not available on node '${node.name}'`)
  return found
}

export const unmountedText = ({ name, options }: Storage): string =>
  `unable to activate storage '${name}' - directory is expected to be a mount point but is not mounted: '${options.path}'`

/** Changes the used space by `bytes`. A directory on the root disk uses the space of the node. */
export const occupy = (storage: Storage, node: Node, bytes: number): void => {
  if (storage.used === undefined) node.root.used = Math.max(0, node.root.used + bytes)
  else storage.used = Math.max(0, storage.used + bytes)
}

export const hasRoom = (world: World, storage: Storage, node: Node, bytes: number): boolean => {
  return world.figures.storage(storage, node, world.now()).avail > bytes
}

/** Log lines of creating a disk image with a file system. */
export const formatting = (storage: Storage, volid: string, bytes: number, ext4: boolean) => {
  const [, file = ''] = volid.split(':')
  const made = isFiles(storage.type)
    ? [
        `Formatting '${storage.options.path}/images/${file}', fmt=raw size=${bytes} preallocation=off`,
      ]
    : storage.type.startsWith('lvm')
      ? [`  Logical volume "${file}" created.`]
      : []
  const blocks = Math.floor(bytes / 4096)
  const filled =
    ext4 && storage.type !== 'zfspool'
      ? [
          `Creating filesystem with ${blocks} 4k blocks and ${blocks / 4} inodes`,
          'Filesystem UUID: 6c9863dc-6852-48c8-9427-481163d94914',
          'Superblock backups stored on blocks: ',
          `\t${superblocks(blocks).join(', ')}`,
        ]
      : []
  return [...made, ...filled]
}

/** Powers of 3, 5 and 7, where ext4 places its superblock copies (groups of 32,768 blocks). */
const superblocks = (blocks: number): number[] => {
  const groups = new Set<number>([1])
  for (const base of [3, 5, 7]) for (let n = base; n * 32_768 < blocks; n *= base) groups.add(n)
  return [...groups]
    .map((g) => g * 32_768)
    .filter((b) => b < blocks)
    .sort((a, b) => a - b)
}

/** `2026-11-20 08:43:08`, as in the logs of migrations and backups. */
export const stamp = (at: number): string =>
  new Date(at).toISOString().slice(0, 19).replace('T', ' ')

/** A backup with a file name like vzdump's. */
export const backupVolume = (storage: string, g: Guest, at: number): Volume => {
  const [date, clock] = stamp(at).replace(/[-:]/g, '_').split(' ')
  const format = g.kind === 'qemu' ? 'vma.zst' : 'tar.zst'
  return {
    volid: `${storage}:backup/vzdump-${g.kind}-${g.vmid}-${date}-${clock}.${format}`,
    content: 'backup',
    format,
    size: Math.round(g.disk.used * 0.55),
    at,
    vmid: g.vmid,
    subtype: g.kind,
  }
}

/** A backup on a backup server, whose size is that of the data. */
export const pbsVolume = (storage: string, g: Guest, at: number): Volume => {
  const type = g.kind === 'qemu' ? 'vm' : 'ct'
  return {
    ...backupVolume(storage, g, at),
    volid: `${storage}:backup/${type}/${g.vmid}/${stamp(at).replace(' ', 'T')}Z`,
    format: `pbs-${type}`,
    size: Math.round(g.disk.used),
  }
}

/** `00:00:22` */
export const lasted = (ms: number): string => {
  const s = Math.round(ms / 1000)
  return [s / 3600, (s / 60) % 60, s % 60]
    .map((n) => String(Math.floor(n)).padStart(2, '0'))
    .join(':')
}

/** Duration of copying (ms); at most 20 s in the lab. */
export const copying = (bytes: number): number => Math.min(20_000, 1000 + bytes / 0.6e6)
