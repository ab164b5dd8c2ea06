/** The disks in the configuration of a guest, and whether vzdump takes them. Pure. */

export type ConfiguredDisk = {
  key: string
  volume: string
  /** Undefined for a folder or device of the node. */
  storage: string | undefined
  /** 0 if it has no limit. */
  gib: number
  /** All but the volume and its size. */
  options: string[]
  isCdrom: boolean
  isBackedUp: boolean
}

const DISK = /^(?:rootfs|(?:mp|ide|sata|scsi|virtio|efidisk|tpmstate)\d+)$/
const GIB: Record<string, number> = { '': 2 ** -30, K: 2 ** -20, M: 2 ** -10, G: 1, T: 1024 }
const isOn = (word: string | undefined): boolean => /^(?:1|on|yes|true)$/i.test(word ?? '')

/** Mount points are backed up only with `backup=1`, the disks of a VM unless `backup=0`. */
export const disksIn = (settings: Record<string, string>): ConfiguredDisk[] =>
  Object.entries(settings).flatMap(([key, value]) => {
    if (!DISK.test(key)) return []
    const parts = value.split(',')
    const main = parts.find((part) => /^(?:volume=|file=|[^=]*$)/.test(part)) ?? ''
    const volume = main.replace(/^(?:volume|file)=/, '')
    const option = (name: string) => parts.find((p) => p.startsWith(`${name}=`))?.split('=')[1]
    const [, size = '0', unit = ''] = /^([\d.]+)([KMGT]?)$/.exec(option('size') ?? '') ?? []
    const storage = /^([A-Za-z][\w.-]*):/.exec(volume)?.[1]
    const isCdrom = option('media') === 'cdrom'
    const isWanted = isOn(option('backup') ?? (key.startsWith('mp') ? '0' : '1'))
    return {
      ...{ key, volume, storage, isCdrom, gib: Number(size) * GIB[unit]! },
      options: parts.filter((part) => part !== main && !part.startsWith('size=')),
      isBackedUp: !isCdrom && isWanted && (storage !== undefined || !key.startsWith('mp')),
    }
  })
