/**
 * A terminal on a host without tmux. This server keeps its PTY and its screen, so that a closed
 * browser loses nothing. It ends with the server, or 30 minutes after the last viewer left.
 */
import { type Clock, minutes } from '../../base/clock.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import { createFlow, type Flow } from './flow-control.ts'
import { dataFrame, exitFrame } from './protocol.ts'
import { createScreen } from './screen.ts'
import type { Terminal } from './store.ts'
import {
  createInput,
  type SendMeta,
  type Size,
  type ViewerConnection,
  type Visit,
} from './viewer-types.ts'

export type ServerPty = {
  connect(visit: Visit, sendMeta: SendMeta, size: Size): ViewerConnection
  text(lines: number): Promise<string>
  close(): void
}

type Options = {
  ssh: Pick<Ssh, 'pty'>
  clock: Clock
  terminal: Terminal
  size: Size
  /**
   * Why it ended: the program ended (`exit`), the connection was lost (`lost`), or nobody was
   * connected (`alone`).
   */
  onEnd(why: 'exit' | 'lost' | 'alone'): void
}

type Viewer = {
  visit: Visit
  sendMeta: SendMeta
  flow: Flow
  /** Output that arrived while the screen was being drawn for this viewer. */
  queue: Uint8Array[] | undefined
  /** The viewer missed output and gets a new screen when it has caught up. */
  isBehind: boolean
}

const UNWATCHED_LIMIT_MS = minutes(30)
/** Bytes that may wait to be drawn before the host is paused. */
const MAX_PENDING_BYTES = 1024 * 1024

/** Opens the PTY. Throws like `ssh.pty`. */
export const openServerPty = async (options: Options): Promise<ServerPty> => {
  const { ssh, clock, terminal } = options
  let { size } = options
  const { command } = terminal
  const pty = await ssh.pty(terminal.host, { ...size, ...(command && { command }) })
  const viewers = new Set<Viewer>()
  let cancelEnd: (() => void) | undefined
  let hasEnded = false

  /** Pauses the host only if every viewer is behind: one slow viewer must not stop the others. */
  const updatePause = () => {
    if (hasEnded) return
    const all = [...viewers]
    const allAreBehind = all.length > 0 && all.every((v) => v.flow.isFull())
    const shouldPause = screen.pending() > MAX_PENDING_BYTES || allAreBehind
    if (shouldPause && !pty.stream.isPaused()) pty.stream.pause()
    else if (!shouldPause && pty.stream.isPaused()) pty.stream.resume()
  }
  const screen = await createScreen({
    clock,
    size,
    onAnswer: (text) => void (pty.stream.writable && pty.stream.write(text)),
    onDrawn: updatePause,
  })
  const send = ({ visit, flow }: Viewer, bytes: Uint8Array) => {
    visit.socket.send(dataFrame(bytes))
    flow.sent(bytes.length)
  }
  const drawFor = (viewer: Viewer) => {
    viewer.queue = []
    viewer.isBehind = false
    screen.draw((snapshot) => {
      if (!viewers.has(viewer)) return
      viewer.sendMeta({ reset: true, ...size })
      send(viewer, snapshot)
      for (const chunk of viewer.queue ?? []) send(viewer, chunk)
      viewer.queue = undefined
    })
  }
  const end = (why: 'exit' | 'lost' | 'alone') => {
    if (hasEnded) return
    hasEnded = true
    cancelEnd?.()
    screen.close()
    pty.close()
    options.onEnd(why)
  }

  pty.stream.on('data', (chunk: Buffer) => {
    screen.write(chunk)
    for (const viewer of viewers) {
      if (viewer.queue) viewer.queue.push(chunk)
      else if (viewer.flow.isFull()) viewer.isBehind = true
      else send(viewer, chunk)
    }
    updatePause()
  })
  void pty.ended.then(({ lost, code }) => {
    if (!hasEnded && !lost) for (const { visit } of viewers) visit.socket.send(exitFrame(code))
    end(lost ? 'lost' : 'exit')
  })
  const type = createInput(pty)
  /** The viewer who typed last determines the size. */
  const applySize = (newSize: Size) => {
    if (newSize.cols === size.cols && newSize.rows === size.rows) return
    size = newSize
    pty.resize(size.cols, size.rows)
    screen.resize(size)
    for (const viewer of viewers) viewer.sendMeta(size)
  }

  return {
    connect(visit, sendMeta, newSize) {
      cancelEnd?.()
      const own = { size: newSize }
      const viewer: Viewer = {
        visit,
        sendMeta,
        queue: undefined,
        isBehind: false,
        flow: createFlow({
          onFull: updatePause,
          onDrained() {
            if (viewer.isBehind) drawFor(viewer)
            updatePause()
          },
        }),
      }
      viewers.add(viewer)
      if (visit.mode === 'work') applySize(newSize)
      drawFor(viewer)
      return {
        type(bytes) {
          applySize(own.size)
          type(bytes, visit.socket)
        },
        resize(next) {
          own.size = next
          applySize(next)
        },
        acked: viewer.flow.acked,
        leave() {
          viewers.delete(viewer)
          updatePause()
          if (viewers.size === 0 && !hasEnded)
            cancelEnd = clock.after(UNWATCHED_LIMIT_MS, () => end('alone'))
        },
      }
    },
    text: screen.text,
    close() {
      hasEnded = true
      cancelEnd?.()
      screen.close()
      pty.close()
    },
  }
}
