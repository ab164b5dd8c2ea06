/**
 * A terminal screen on the server: follows the output, answers queries of programs and can be
 * redrawn at any time. Raw output is not replayed, because a terminal would type its answers to old
 * queries into the shell (coder/coder#3666).
 */

import type { Terminal as Headless } from '@xterm/headless'
import type { Clock } from '../../base/clock.ts'
import { exportsOf } from '../../base/exports-of.ts'
import { createBacklog } from './backlog.ts'
import type { Size } from './viewer-types.ts'

export type Screen = {
  write(chunk: Uint8Array): void
  /** Bytes that are still being processed. */
  pending(): number
  /** Calls back with the bytes that reproduce the screen as of this position in the output. */
  draw(done: (bytes: Uint8Array) => void): void
  resize(size: Size): void
  /** The last `lines` lines as text. */
  text(lines: number): Promise<string>
  close(): void
}

type Options = { clock: Clock; size: Size; onAnswer(text: string): void; onDrawn(): void }

// Lines; 12 bytes per cell, so 3 MB for 120 columns.
const SCROLLBACK = 2000

/**
 * Loaded on first use: costs 40 ms and 9 MB (Node 20), and is not needed if all hosts have tmux.
 */
export const createScreen = async (options: Options): Promise<Screen> => {
  const { clock, size, onAnswer, onDrawn } = options
  const [xterm, addon] = await Promise.all([
    import('@xterm/headless').then(exportsOf),
    import('@xterm/addon-serialize').then(exportsOf),
  ])
  const screen: Headless = new xterm.Terminal({
    ...size,
    scrollback: SCROLLBACK,
    allowProposedApi: true,
  })
  const serializer = new addon.SerializeAddon()
  screen.loadAddon(serializer as never)
  screen.onData(onAnswer)
  let pending = 0
  let closed = false
  /** Callers that wait for the text. */
  const waiting = new Set<(text: string) => void>()
  const backlog = createBacklog({
    clock,
    // Lines above this can neither be seen nor scrolled to.
    lines: () => SCROLLBACK + screen.rows + 1,
    draw(chunk) {
      if (closed) return
      pending += chunk.length
      screen.write(chunk, () => {
        pending -= chunk.length
        onDrawn()
      })
    },
  })
  /** Runs `work` after all output received so far was processed. */
  const afterOutput = (work: () => void) => {
    backlog.flush()
    // A disposed screen cannot be read.
    screen.write('', () => !closed && work())
  }
  return {
    write: backlog.add,
    pending: () => pending,
    draw: (done) => afterOutput(() => done(Buffer.from(serializer.serialize()))),
    resize: ({ cols, rows }) => afterOutput(() => screen.resize(cols, rows)),
    text: (lines) =>
      new Promise((done) => {
        if (closed) return done('')
        waiting.add(done)
        afterOutput(() => {
          waiting.delete(done)
          done(textOf(screen, lines))
        })
      }),
    close() {
      closed = true
      backlog.close()
      screen.dispose()
      for (const done of waiting) done('')
    },
  }
}

const textOf = (screen: Headless, lines: number): string => {
  const buffer = screen.buffer.active
  const all = Array.from(
    { length: buffer.length },
    (_, i) => buffer.getLine(i)?.translateToString(true) ?? '',
  )
  while (all.at(-1) === '') all.pop()
  return all.slice(-lines).join('\n')
}
