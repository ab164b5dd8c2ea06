/** The commands with which a person enlarges a file system in a VM, once its disk is larger. Pure. */

import { MiB } from '../../../cluster/proxmox/guest-sizes.ts'
import { sh } from '../../../incidents/problems/manual.ts'
import {
  type DiskLayout,
  diskOf,
  extendedAround,
  type Layer,
  type Partition,
  partitionOf,
  partitionsBehind,
} from './layout.ts'

const SFDISK = 'sfdisk --no-reread --no-tell-kernel'

const buildSfdisk = (line: string, disk: string, number: number): string =>
  `echo '${line}' | ${SFDISK} -N ${number} ${disk}`

/** Returns the swap partition if nothing else lies behind this one. */
export const findSwapBehind = (layout: DiskLayout, partition: Partition): Partition | undefined => {
  const [swap, ...others] = partitionsBehind(layout, partition).filter((one) => !one.isExtended)
  const isAlone = others.length === 0 && !extendedAround(layout, partition)
  return isAlone && swap?.swapUuid ? swap : undefined
}

/** The new swap partition gets the UUID of the old one, by which fstab and the initramfs find it. */
const moveSwap = (
  layout: DiskLayout,
  partition: Partition,
  swap: Partition,
  to: number,
): string[] => {
  const disk = diskOf(layout).path
  const sector = layout.table?.sector ?? 512
  const extended = extendedAround(layout, swap)
  const { number, path } = extended ?? swap
  const start = (Math.floor((to - (swap.end - swap.start)) / MiB) - 1) * MiB
  return [
    `swapoff ${swap.path}`,
    `partx -d --nr ${swap.number} ${disk}`,
    ...(extended ? [`partx -d --nr ${number} ${disk}`] : []),
    `${SFDISK} --delete ${disk} ${number}`,
    buildSfdisk(`,${(start - partition.start) / sector}`, disk, partition.number),
    buildSfdisk(`${start / sector},,S`, disk, number),
    `partx -u --nr ${partition.number} ${disk}`,
    `partx -a --nr ${number} ${disk}`,
    `mkswap -U ${swap.swapUuid} ${path}`,
    `swapon ${path}`,
  ]
}

/** An extended partition must grow before the logical one inside it. */
export const numbersToGrow = (layout: DiskLayout, partition: Partition): number[] => {
  const extended = extendedAround(layout, partition)
  return extended ? [extended.number, partition.number] : [partition.number]
}

const growPartition = (
  layout: DiskLayout,
  { path }: Layer,
  disk: string,
  to?: number,
): string[] => {
  const partition = partitionOf(layout)
  if (partition?.path !== path) return [`parted ${disk} resizepart ${/\d+$/.exec(path)?.[0]} 100%`]
  const swap = findSwapBehind(layout, partition)
  if (swap && to) return moveSwap(layout, partition, swap, to)
  return [
    ...numbersToGrow(layout, partition).map((number) => buildSfdisk(', +', disk, number)),
    `partx -u --nr ${partition.number} ${disk}`,
  ]
}

const growLayer = (layout: DiskLayout, layer: Layer, below: string, to?: number): string[] => {
  const { type, path } = layer
  if (type === 'part') return growPartition(layout, layer, below, to)
  if (type === 'crypt') return [`cryptsetup resize ${path}`]
  if (type === 'lvm') return [`pvresize -A n ${below}`, `lvextend -A n -l +100%FREE ${path}`]
  return type.startsWith('raid') ? [`mdadm --grow ${path} --size=max`] : []
}

/** Returns undefined for a type that Jarvis does not know. */
export const buildFileSystemCommand = ({ type, mount, layers }: DiskLayout): string | undefined => {
  if (type === 'ext3' || type === 'ext4') return `resize2fs ${layers[0].path}`
  if (type === 'xfs') return sh`xfs_growfs -d ${mount}`
  return type === 'btrfs' ? sh`btrfs filesystem resize max ${mount}` : undefined
}

/** `to` is the size that the disk will have, if that is known. */
export const listCommands = (layout: DiskLayout, to?: number): string[] => {
  const { layers } = layout
  const steps = layers.map((layer, i) => growLayer(layout, layer, layers[i + 1]?.path ?? '', to))
  const last = buildFileSystemCommand(layout)
  return [...steps.reverse().flat(), ...(last ? [last] : [])]
}
