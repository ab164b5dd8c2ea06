import { totalmem } from 'node:os'
import { setFlagsFromString } from 'node:v8'

const SMALL_BYTES = 2 ** 30

/**
 * V8 sizes its heap for the machine: it lets garbage grow to four times the live data, plus 32 MB or
 * more for new objects. Limiting the second saves 20 MB with 800 guests, and costs a fifth more CPU
 * time. Sets no limit. Call it before the server is loaded: the room for new objects stays as large as
 * it is by then.
 */
export const keepHeapSmall = (): void => {
  if (process.versions.bun || process.versions.deno) return
  setFlagsFromString('--heap-growing-percent=30')
  setFlagsFromString('--semi-space-growth-factor=1')
  // V8 then optimises only code that runs 30 times as much as it usually demands. Its compiler takes
  // 5 MB, and a fifth of the CPU time of the first minutes. Later versions of V8 lack this flag.
  if (process.version.startsWith('v20.')) setFlagsFromString('--interrupt-budget=2000000')
  if (Math.min(totalmem(), process.constrainedMemory() || Infinity) <= SMALL_BYTES)
    setFlagsFromString('--optimize-for-size')
}
