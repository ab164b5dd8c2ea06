/** Memory and disk sizes in the configuration of a guest, in bytes. NaN if one cannot be read. */
import type { GuestConfig } from './guest-decode.ts'

type Config = Pick<GuestConfig, 'all'>

export const MiB = 1024 ** 2
export const GiB = 1024 ** 3

/** `2048`, or `current=2048` for a virtual machine; in MiB. */
export const memoryIn = ({ all: { memory = '512' } }: Config): number =>
  Number(/^(?:current=)?(\d+)(?:,|$)/.exec(memory)?.[1]) * MiB

/** `local-lvm:vm-103-disk-0,size=8G`; a size without a unit is in bytes (PVE/JSONSchema.pm). */
export const diskIn = ({ all }: Config, disk = 'rootfs'): number => {
  const [, size, unit = ''] = /\bsize=([\d.]+)([KMGT]?)(?:,|$)/.exec(all[disk] ?? '') ?? []
  return Number(size) * 1024 ** ['', 'K', 'M', 'G', 'T'].indexOf(unit)
}

export type GrowableDisk = {
  /** `rootfs`, `mp0`, `scsi0` */
  disk: string
  storage: string
  size: number
  /** Where a container has this mount point. */
  mount?: string | undefined
}

/** Proxmox also takes `mp=srv/data/`. */
const mountIn = (value: string): string | undefined => {
  const path = /(?:^|,)mp=([^,]+)/.exec(value)?.[1]
  return path && `/${path.split('/').filter(Boolean).join('/')}`
}

/** The disks that Proxmox can enlarge: no CD images, bind mounts or devices of the node. */
export const growableDisks = (config: Config): GrowableDisk[] =>
  Object.entries(config.all)
    .flatMap(([disk, value]) => {
      const storage = /^(?:file=|volume=)?([A-Za-z][\w.-]*):/.exec(value)?.[1]
      const size = diskIn(config, disk)
      const isDisk = /^(?:rootfs|(?:mp|scsi|virtio|sata|ide)\d+)$/.test(disk)
      return isDisk && storage && size > 0 && !value.includes('media=cdrom')
        ? [{ disk, storage, size, mount: mountIn(value) }]
        : []
    })
    .sort((a, b) => Number(b.disk === 'rootfs') - Number(a.disk === 'rootfs'))
