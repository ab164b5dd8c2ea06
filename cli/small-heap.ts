import { setFlagsFromString } from 'node:v8'

/**
 * V8 sizes its heap for the machine: it lets garbage grow to four times the live data, plus 32 MB or
 * more for new objects. A server that mostly waits can afford to collect earlier. Sets no limit.
 * Call it right after the start: code that was cached under other flags is compiled again, and the
 * room for new objects, once the first poll has grown it, stays that large.
 */
export const keepHeapSmall = (): void => {
  if (process.versions.bun || process.versions.deno) return
  setFlagsFromString('--heap-growing-percent=30')
  setFlagsFromString('--semi-space-growth-factor=1')
  setFlagsFromString('--optimize-for-size')
}
