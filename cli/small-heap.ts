import { totalmem } from 'node:os'
import { setFlagsFromString } from 'node:v8'

/** All flags together save 60 to 100 MB with 800 guests, and cost two thirds more CPU time. */
const SMALL_BYTES = 2 ** 30

/**
 * V8 sizes its heap for the machine: it lets garbage grow to four times the live data, plus 32 MB or
 * more for new objects. The first is always limited; the second with 1 GiB or less, for the machine or
 * the control group. Sets no limit. Call it right after the start: the room for new objects, once the first poll has grown
 * it, stays that large.
 */
export const keepHeapSmall = (): void => {
  if (process.versions.bun || process.versions.deno) return
  setFlagsFromString('--heap-growing-percent=30')
  if (Math.min(totalmem(), process.constrainedMemory() || Infinity) > SMALL_BYTES) return
  setFlagsFromString('--semi-space-growth-factor=1')
  setFlagsFromString('--optimize-for-size')
}
