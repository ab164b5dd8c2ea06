/** Known messages of the last hour in the log of a node, and the size of the log. */
import { matches, plainName, probeCommand, unreadable } from '../command.ts'

export type Journal = {
  /** Bytes. */
  size: number
  /** Network cards that hung (driver e1000e). */
  hungCards: string[]
  /** Processes that were killed because the node itself had no memory left, not a guest. */
  outOfMemory: number
  /** Disks that could not be read or written. */
  brokenDisks: string[]
  /** The key that pveproxy cannot load: `pveproxy-ssl.key`. */
  unreadableKey?: string | undefined
}

const HANG = /e1000e \S+ ([\w.-]+): Detected Hardware Unit Hang/g
const OUT_OF_MEMORY = /^(Out of memory)(?: \(\w+\))?: Killed process/gm
/**
 * Errors of block/blk-core.c that lose data, on devices that can be replaced: no optical or floppy drive,
 * nothing virtual. Disks that lack an optional command, such as DISCARD, log it as an error too.
 */
const IO_ERROR =
  /(?:I\/O|critical medium|critical target|protection|timeout|device offline) error, dev ((?:sd|x?vd)[a-z]+|nvme\d+(?:c\d+)?n\d+|mmcblk\d+),(?!.*\((?:DISCARD|WRITE_ZEROES|WRITE_SAME)\))/g
const KEY = /\/([\w.-]+\.key): failed to load local private key/g

/**
 * `--grep` ends with 1 if nothing matches, so the size comes last: it proves that the log can be read.
 * 2000 lines are more than an hour of the most frequent message.
 */
export const journal = probeCommand<Journal>({
  program: 'journalctl',
  script: `journalctl --since=-1h -n 2000 --reverse -q --no-pager -o cat --grep='Detected Hardware Unit Hang|^Out of memory.*: Killed| error, dev |failed to load local private key|^starting server|^Started pve-cluster' _TRANSPORT=kernel + _SYSTEMD_UNIT=pveproxy.service + UNIT=pve-cluster.service; journalctl --disk-usage`,
  parse: (output) => ({
    size: sizeIn(output),
    hungCards: unique(matches(output, HANG)),
    outOfMemory: matches(output, OUT_OF_MEMORY).length,
    brokenDisks: unique(matches(output, IO_ERROR)),
    // The newest line comes first, and errors from before the last start of pveproxy or pve-cluster are over.
    unreadableKey: matches(output.split(/^starting server$|^Started pve-cluster/m)[0]!, KEY)[0],
  }),
})

const unique = (names: string[]) => [...new Set(names.map(plainName))].sort()

const units = ['B', 'K', 'M', 'G', 'T']

/** `Archived and active journals take up 1.2G in the file system.` */
const sizeIn = (output: string): number => {
  const [, figure, unit = 'B'] =
    /take up (\d+(?:\.\d+)?)([BKMGT]) in the file system\.\n$/.exec(output) ?? []
  // `0B`: there are no files that it may read, so it has found no messages either.
  if (!Number(figure)) throw unreadable('journalctl')
  return Number(figure) * 1024 ** units.indexOf(unit)
}
