/** Proves which disk in the configuration of a VM is a disk that the VM sees. Pure. */
import type { GuestConfig } from '../../../cluster/proxmox/guest-decode.ts'
import {
  diskIn,
  type GrowableDisk,
  growableDisks,
  MiB,
} from '../../../cluster/proxmox/guest-sizes.ts'
import type { GuestDisk } from './layout.ts'

type Config = Pick<GuestConfig, 'all'>

/** A storage rounds the size of a volume up to its own blocks. */
export const ROUNDING = 16 * MiB

/** A size that cannot be read may be the same. */
const mayBeSame = (a: number, b: number): boolean => !(Math.abs(a - b) > ROUNDING)

/** QEMU names a SCSI disk after its drive, numbers the SATA and IDE disks, and gives VirtIO no serial. */
const mayBe = (key: string, value: string, { path, serial }: GuestDisk): boolean => {
  const ownSerial = /(?:^|,)serial=([^,]+)/.exec(value)?.[1]
  if (key.startsWith('scsi') && new RegExp(`(?:^|_)drive-${key}$`).test(serial)) return true
  if (ownSerial) return ownSerial === serial
  if (key.startsWith('virtio')) return path.startsWith('/dev/vd') && serial === ''
  return !key.startsWith('scsi') && /(?:^|_)QM\d{5}$/.test(serial)
}

/**
 * Returns undefined if in doubt. Where serial and bus leave several disks, the size must be unique on both
 * sides. A disk may be larger than the VM has noticed, but never smaller.
 */
export const matchDisk = (
  config: Config,
  disks: readonly GuestDisk[],
  path: string,
): GrowableDisk | undefined => {
  const seen = disks.find((disk) => disk.path === path)
  if (!seen) return undefined
  const drives = Object.entries(config.all).filter(
    ([key, value]) =>
      /^(?:scsi|virtio|sata|ide)\d+$/.test(key) &&
      !value.includes('media=cdrom') &&
      mayBe(key, value, seen),
  )
  const rivals = disks.filter(
    (disk) => disk !== seen && drives.some(([key, value]) => mayBe(key, value, disk)),
  )
  if (rivals.some(({ size }) => mayBeSame(size, seen.size))) return undefined
  const isAlone = drives.length === 1 && rivals.length === 0
  const [match, ...others] = drives.filter(
    ([key]) => isAlone || mayBeSame(diskIn(config, key), seen.size),
  )
  if (others.length > 0) return undefined
  return growableDisks(config).find(
    ({ disk, size }) => disk === match?.[0] && size + ROUNDING >= seen.size,
  )
}
