/** Reads how a file system of a VM lies on its disks. Sizes and positions are in bytes. */
import { seconds } from '../../../base/clock.ts'
import { runOn } from '../../../cluster/machine.ts'
import { END } from '../../../cluster/probes/command.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { Ssh } from '../../../cluster/ssh/ssh.ts'
import type { Use } from '../../../cluster/state/types.ts'
import { LAYOUT } from './scripts.ts'

/** `type` is the word of lsblk: disk, part, lvm, crypt, raid1. */
export type Layer = { type: string; path: string; size: number }

export type GuestDisk = { path: string; size: number; serial: string }

export type Partition = {
  path: string
  number: number
  start: number
  end: number
  isExtended: boolean
  swapUuid: string | undefined
}

export type PartitionTable = { label: 'gpt' | 'dos'; sector: number; partitions: Partition[] }

export type DiskLayout = {
  mount: string
  type: string
  isWritable: boolean
  /** The size of the file system includes its own tables, and `use` does not. */
  size: number
  use: Use
  /** The first layer holds the file system, and the last one is a disk. */
  layers: [Layer, ...Layer[]]
  /** These are all disks of the VM. */
  disks: GuestDisk[]
  /** The table is that of the last layer. It is undefined unless it is GPT or MBR. */
  table: PartitionTable | undefined
  /** A plain logical volume is no snapshot, origin, mirror or thin volume. */
  volume: { isPlain: boolean; physicalSize: number; free: number } | undefined
  lackingPrograms: string[]
  isHomeAssistant: boolean
}

export type LayoutFault = 'no-answer' | 'busy' | 'no-programs' | 'no-disk'

const READ_MS = seconds(20)

/** The paths appear in commands, so a line with any other character is not read. */
const PATH = String.raw`/dev/[\w/.+-]{1,200}`

const findRows = (output: string, pattern: string): string[][] =>
  [...output.matchAll(new RegExp(`^${pattern}$`, 'gm'))].map((match) => match.slice(1))

const findNumbers = (output: string, word: string): number[] =>
  findRows(output, String.raw`${word} ([\d ]+)`)[0]?.[0]?.split(' ').map(Number) ?? []

const parseTable = (output: string): PartitionTable | undefined => {
  const label = findRows(output, 'table label: (.*)')[0]?.[0]
  const [sector] = findNumbers(output, 'sector')
  if ((label !== 'gpt' && label !== 'dos') || !sector) return undefined
  const swaps = findRows(output, `swap (${PATH}) ([0-9a-f-]{36})`)
  const row = String.raw`table (${PATH}?(\d+)) : start= *(\d+), size= *(\d+), type=([\w-]+).*`
  const partitions = findRows(output, row).map(([path = '', number, start, size, type = '']) => ({
    path,
    number: Number(number),
    start: Number(start) * sector,
    end: (Number(start) + Number(size)) * sector,
    isExtended: ['5', 'f', '85'].includes(type),
    swapUuid: swaps.find(([swap]) => swap === path)?.[1],
  }))
  const isWhole = partitions.length === findRows(output, 'table /.*').length
  return isWhole ? { label, sector, partitions } : undefined
}

const parseVolume = (output: string): DiskLayout['volume'] => {
  const [attributes, size, free] = findRows(output, String.raw`volume (\S+) (\d+) (\d+)`)[0] ?? []
  if (!attributes) return undefined
  return { isPlain: attributes.startsWith('-w'), physicalSize: Number(size), free: Number(free) }
}

export const parseLayout = (output: string, mount: string): DiskLayout | LayoutFault => {
  if (output.trim() === 'busy') return 'busy'
  if (!output.trimEnd().endsWith(END.trim())) return 'no-answer'
  const lackingPrograms = findRows(output, String.raw`lacks (\w{1,20})`).flat()
  if (['findmnt', 'lsblk'].some((name) => lackingPrograms.includes(name))) return 'no-programs'
  const [type, options = ''] = findRows(output, String.raw`mounted ([\w.]{1,20}) (.*)`)[0] ?? []
  const layers = findRows(output, String.raw`layer (\w{1,20}) (${PATH}) (\d+)`).map(
    ([type = '', path = '', size]) => ({ type, path, size: Number(size) }),
  )
  const [top, ...lower] = layers
  const [block = 0, blocks = 0, free = 0, available = 0] = findNumbers(output, 'use')
  if (!type || !top || layers.length !== findRows(output, 'layer .*').length) return 'no-disk'
  const [ownBlock, ownBlocks] = findNumbers(output, 'blocks')
  const used = (blocks - free) * block
  return {
    mount,
    type,
    isWritable: !/(?:^|,)(?:emergency_)?ro(?:,|$)/.test(options),
    size: ownBlock && ownBlocks ? ownBlock * ownBlocks : top.size,
    use: { used, total: used + available * block },
    layers: [top, ...lower],
    disks: findRows(output, String.raw`disk (${PATH}) (\d+) ?(.*)`).map(
      ([path = '', size, serial = '']) => ({ path, size: Number(size), serial }),
    ),
    table: parseTable(output),
    volume: parseVolume(output),
    lackingPrograms,
    isHomeAssistant: /^haos$/m.test(output),
  }
}

/** Throws like `Ssh.exec`. */
export const readLayout = async (
  ssh: Pick<Ssh, 'exec'>,
  vm: GuestRef,
  mount: string,
): Promise<DiskLayout | LayoutFault> => {
  const { stdout } = await runOn(ssh, vm, { script: LAYOUT, args: [mount], timeoutMs: READ_MS })
  return parseLayout(stdout, mount)
}

export const diskOf = ({ layers }: DiskLayout): Layer => layers.at(-1) ?? layers[0]

export const partitionOf = ({ layers, table }: DiskLayout): Partition | undefined =>
  table?.partitions.find(({ path }) => path === layers.at(-2)?.path)

/** A logical partition of MBR lies inside the extended one. */
export const extendedAround = ({ table }: DiskLayout, { start, end }: Partition) =>
  table?.partitions.find((one) => one.isExtended && one.start < start && one.end >= end)

export const partitionsBehind = ({ table }: DiskLayout, { start }: Partition): Partition[] =>
  table?.partitions.filter((one) => one.start > start) ?? []
