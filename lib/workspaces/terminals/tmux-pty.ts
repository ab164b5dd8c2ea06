/** A viewer of a tmux session, with its own tmux client in a PTY. tmux redraws it by itself. */
import { type Clock, seconds } from '../../base/clock.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import { createFlow } from './flow-control.ts'
import { dataFrame } from './protocol.ts'
import type { Terminal } from './store.ts'
import * as tmux from './tmux.ts'
import { createInput, type Size, type ViewerConnection, type Visit } from './viewer-types.ts'

/** A client that has drawn nothing by then is shown anyway, so that its viewer can close it. */
const ATTACHES_MS = seconds(10)

type Options = {
  clock: Pick<Clock, 'after'>
  ssh: Pick<Ssh, 'pty'>
  terminal: Terminal
  viewer: string
  visit: Visit
  size: Size
  /** The client ended; `lost`: the connection was lost. */
  onEnd(end: { lost: boolean; code: number | null }): void
}

/** Opens the PTY, and resolves when tmux has attached or ended. Throws like `ssh.pty`. */
export const connectToTmux = async (options: Options): Promise<ViewerConnection> => {
  const { ssh, terminal, viewer, visit, size } = options
  const { socket: wire } = visit
  const watch = visit.mode === 'watch'
  const command = tmux.attach(terminal.id, viewer, { watch, command: terminal.command })
  const pty = await ssh.pty(terminal.host, { ...size, command })
  // The session of this viewer exists once tmux draws, and a command of the tab bar would fail before that.
  await new Promise<void>((resolve) => {
    const done = (): void => {
      cancel()
      pty.stream.off('readable', done)
      resolve()
    }
    const cancel = options.clock.after(ATTACHES_MS, done)
    pty.stream.on('readable', done)
    void pty.ended.then(done)
  })
  const flow = createFlow({
    onFull: () => pty.stream.pause(),
    onDrained: () => pty.stream.resume(),
  })
  pty.stream.on('data', (chunk: Buffer) => {
    wire.send(dataFrame(chunk))
    flow.sent(chunk.length)
  })
  let hasLeft = false
  void pty.ended.then((end) => {
    if (!hasLeft) options.onEnd(end)
  })
  const type = createInput(pty)
  return {
    type: (bytes) => type(bytes, wire),
    resize: ({ cols, rows }) => pty.resize(cols, rows),
    acked: flow.acked,
    leave() {
      hasLeft = true
      pty.close()
    },
  }
}
