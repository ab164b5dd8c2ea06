/** Decides how a file system of a VM gets more room, and who does which part. Pure; sizes in bytes. */
import { GiB, MiB } from '../../../cluster/proxmox/guest-sizes.ts'
import { buildFileSystemCommand, findSwapBehind, listCommands, numbersToGrow } from './commands.ts'
import { type DiskLayout, diskOf, partitionOf, partitionsBehind } from './layout.ts'
import { ROUNDING } from './match.ts'

/** `to` is the size of the disk afterwards. It stays the same where the disk has unused room. */
export type GrowPlan =
  | { by: 'jarvis'; to: number; gain: number; args: string[] }
  | { by: 'owner'; to: number; why: string; commands: string[] }
  | { by: 'boot'; to: number }

/** `commands` are for a person who has enlarged the disks. */
export type DeadEnd = { why: string; commands: string[] }

/** MBR counts sectors in 32 bits. */
const MBR_SECTORS = 2 ** 32

/** A disk grows by a quarter, and by at least 2 GiB. */
export const stepFor = (size: number): number => Math.max(2, Math.ceil(size / 4 / GiB)) * GiB

const nextSize = (size: number): number => Math.ceil(size / GiB) * GiB + stepFor(size)

/** This is well below a step, so the room that an interrupted request has added is always enough. */
const isEnough = (room: number, { size }: DiskLayout): boolean => room >= Math.max(GiB, size / 10)

const stackOf = ({ layers }: DiskLayout): string =>
  layers
    .slice(0, -1)
    .map(({ type }) => type)
    .join(' ')

/** Returns why a larger disk alone is of no use, or why Jarvis cannot tell which disk to enlarge. */
export const findDeadEnd = (layout: DiskLayout): DeadEnd | undefined => {
  const { layers, table, type, volume } = layout
  const partition = partitionOf(layout)
  const stack = stackOf(layout)
  const without = (why: string): DeadEnd => ({ why, commands: [] })
  const byHand = (why: string): DeadEnd => ({ why, commands: listCommands(layout) })
  if (!layout.isWritable) return without('It is mounted read-only.')
  if (!buildFileSystemCommand(layout)) return without(`Jarvis does not know its type, ${type}.`)
  if (stack.includes('raid')) return byHand('It lies on a RAID.')
  if (layers[0].type === 'lvm' && !volume?.isPlain)
    return without('Its logical volume is thin, mirrored or has a snapshot, or LVM did not answer.')
  if (!/^(?:crypt ?)?(?:lvm ?)?(?:crypt ?)?(?:part)?$/.test(stack))
    return byHand('It lies on several devices.')
  if (!stack.endsWith('part')) return undefined
  if (layout.lackingPrograms.includes('sfdisk')) return byHand('The VM lacks the program sfdisk.')
  if (!table || !partition) return byHand('Jarvis does not know the partition table of its disk.')
  if (partitionsBehind(layout, partition).length > 0 && !findSwapBehind(layout, partition))
    return byHand(
      'Another partition lies behind it, which you must first move with a live system such as GParted.',
    )
  if (table.label === 'dos' && nextSize(diskOf(layout).size) > MBR_SECTORS * table.sector)
    return without('Its MBR partition table cannot describe a disk that large.')
  return undefined
}

const whyLeftToOwner = (layout: DiskLayout): string | undefined => {
  const partition = partitionOf(layout)
  const needed = ['flock', 'partx', layout.type === 'xfs' ? 'xfs_growfs' : 'resize2fs']
  const lacking = needed.find((name) => layout.lackingPrograms.includes(name))
  if (partition && findSwapBehind(layout, partition)) return 'A swap partition lies behind it.'
  if (stackOf(layout).includes('crypt')) return 'It is encrypted.'
  if (layout.type !== 'ext4' && layout.type !== 'xfs') return `Its type is ${layout.type}.`
  return lacking && `The VM lacks the program ${lacking}.`
}

const planForJarvis = (layout: DiskLayout, from: number): GrowPlan => {
  const { mount, size, layers, volume } = layout
  const [top, physical] = layers
  const partition = partitionOf(layout)
  const reach = from - (partition?.start ?? 0)
  const unused = volume ? reach - volume.physicalSize + top.size - size : reach - size
  const free = volume?.free ?? 0
  const to = isEnough(unused + free, layout) ? from : nextSize(from)
  // Other logical volumes may need the free room of the group, so one request takes one step of it.
  const gain = Math.max(to - from + unused, Math.min(unused + free, stepFor(from)))
  const numbers = partition ? numbersToGrow(layout, partition) : []
  const args = [mount, top.path, diskOf(layout).path, String(to - ROUNDING), numbers.join(' ')]
  if (volume && physical) args.push(physical.path, String(Math.floor((size + gain) / MiB) * MiB))
  return { by: 'jarvis', to, gain, args }
}

/** Takes a layout without a dead end, and the size that its disk has in Proxmox. */
export const planGrowth = (layout: DiskLayout, from: number): GrowPlan => {
  const why = whyLeftToOwner(layout)
  if (!why && !layout.isHomeAssistant) return planForJarvis(layout, from)
  const ends = partitionOf(layout) && layout.table?.partitions.map(({ end }) => end)
  const taken = ends ? Math.max(...ends) : (layout.volume?.physicalSize ?? layout.size)
  const to = isEnough(from - taken, layout) ? from : nextSize(from)
  if (!why || layout.isHomeAssistant) return { by: 'boot', to }
  return { by: 'owner', to, why, commands: listCommands(layout, to) }
}
