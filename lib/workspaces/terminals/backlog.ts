/**
 * Skips output that nobody can see during floods of plain lines. Of 100 MB only the last lines
 * matter, and drawing all of them slows the terminal to two thirds (37 instead of 55 MB/s with
 * xterm 6.0.0). Everything but plain lines is drawn in order, so the resulting screen is the same.
 */
import type { Clock } from '../../base/clock.ts'

export type Backlog = {
  add(chunk: Uint8Array): void
  /** Draws everything that is waiting. */
  flush(): void
  close(): void
}

type Options = {
  clock: Clock
  /** Number of lines, from the end, that can be seen or scrolled to. */
  lines(): number
  draw(chunk: Uint8Array): void
}

/** Bytes. More plain text than this in a row counts as a flood. */
const FLOOD_BYTES = 64 * 1024
const QUIET_MS = 30
const TRIM_AT_BYTES = 1024 * 1024
const KEEP_BYTES = 256 * 1024

export const createBacklog = ({ clock, lines, draw }: Options): Backlog => {
  let waiting: Buffer[] = []
  let bytes = 0
  let plainRun = 0
  let lastAt = Number.NEGATIVE_INFINITY
  let cancel: (() => void) | undefined

  const flush = () => {
    cancel?.()
    cancel = undefined
    const all = waiting
    waiting = []
    bytes = 0
    for (const chunk of all) draw(chunk)
  }
  const whenQuiet = () => {
    if (cancel) return
    cancel = clock.after(QUIET_MS, () => {
      cancel = undefined
      if (clock.monotonic() - lastAt >= QUIET_MS) flush()
      else whenQuiet()
    })
  }
  /**
   * Drops lines that have scrolled out of reach. If the lines are too long for that, draws
   * everything.
   */
  const trim = () => {
    let keptBytes = 0
    let ends = 0
    let from = waiting.length
    while (from > 0 && (keptBytes < KEEP_BYTES || ends <= lines())) {
      from -= 1
      keptBytes += waiting[from]!.length
      ends += countLines(waiting[from]!)
    }
    if (from === 0) return flush()
    waiting = waiting.slice(from)
    bytes = keptBytes
  }

  return {
    add(chunk) {
      const buffer = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
      plainRun = isPlain(buffer) ? plainRun + buffer.length : 0
      lastAt = clock.monotonic()
      waiting.push(buffer)
      bytes += buffer.length
      if (plainRun <= FLOOD_BYTES) return flush()
      if (bytes > TRIM_AT_BYTES) trim()
      whenQuiet()
    },
    flush,
    close() {
      cancel?.()
      waiting = []
    },
  }
}

/**
 * Plain text: no escape sequence, no change of character set, no C1 control (0xc2 in UTF-8). A
 * sequence split between chunks ends within the first 64 kB, which are always drawn.
 */
const isPlain = (chunk: Buffer): boolean =>
  !chunk.includes(0x1b) && !chunk.includes(0x0e) && !chunk.includes(0x0f) && !chunk.includes(0xc2)

/** Counts only CR LF: after a bare LF the column depends on earlier text. */
const countLines = (chunk: Buffer): number => {
  let ends = 0
  for (let at = chunk.indexOf('\r\n'); at >= 0; at = chunk.indexOf('\r\n', at + 2)) ends += 1
  return ends
}
