/**
 * Runs one command on a channel: collects its output up to a limit, and ends its process group if
 * it is stopped.
 */
import type { Client, ClientChannel } from 'ssh2'
import type { Clock } from '../../base/clock.ts'
import { openChannel } from './channel.ts'
import {
  createMarkerReader,
  createStartReader,
  killCommand,
  type WrappedCommand,
} from './command.ts'

export type ExecResult = {
  /** UTF-8; invalid bytes become U+FFFD. `bytes` holds the raw standard output. */
  stdout: string
  stderr: string
  bytes: Buffer
  /** Exit code; null if a signal ended the command or its end is unknown. */
  code: number | null
  signal: string | null
  /** The time limit was reached and the process group was ended. */
  timedOut: boolean
  /** The caller's signal was aborted and the process group was ended. */
  cancelled: boolean
  /** The output exceeded the limit and the process group was ended. */
  truncated: boolean
  /**
   * The end was not reported (connection lost, or it could not be ended): the command may still be
   * running.
   */
  lost: boolean
  /** The shell ended before the command: its start-up files ran `exit` or `exec`. */
  notStarted?: true
  durationMs: number
}

export type CommandRunOptions = {
  clock: Clock
  timeoutMs: number
  signal?: AbortSignal | undefined
  input?: string | Uint8Array | undefined
  /** Limit in bytes, for standard output and standard error each. */
  maxBytes: number
}

/** How long a stopped command may take to end: 2 s on the host plus the network. */
const END_MS = 6000

export type Stopped = 'timedOut' | 'cancelled' | 'truncated'

export type Hooks = {
  /**
   * The command could not be ended and occupies its session, so the connection should be retired.
   */
  onStuck(): void
  /** Reports the path of the login shell. */
  onShell(path: string): void
}

/** Follows a command that was just started. Never rejects. */
export const followCommand = (
  client: Client,
  channel: ClientChannel,
  { marker: mark }: WrappedCommand,
  { clock, timeoutMs, signal, input, maxBytes }: CommandRunOptions,
  { onStuck, onShell }: Hooks,
): Promise<ExecResult> =>
  new Promise((resolve) => {
    const began = clock.now()
    const out = createBuffer(maxBytes)
    const err = createBuffer(maxBytes)
    const marks = createMarkerReader(mark)
    const start = createStartReader(mark)
    let stopped: Stopped | undefined
    let ended: { code: number | null; signal: string | null } | undefined
    let cancelEnd: (() => void) | undefined
    let isKilling = false

    const stop = (why: Stopped) => {
      if (stopped) return
      stopped = why
      cancelTime()
      cancelEnd = clock.after(END_MS, () => {
        onStuck()
        channel.close()
        finish()
      })
      killGroup()
    }
    // The process id may arrive after the stop, because start-up files can be slow.
    const killGroup = () => {
      const pid = marks.pid()
      if (!stopped || isKilling || pid === undefined) return
      isKilling = true
      void kill(client, pid, clock)
    }
    const cancelTime = clock.after(timeoutMs, () => stop('timedOut'))
    const onAbort = () => stop('cancelled')
    const finish = () => {
      cancelTime()
      cancelEnd?.()
      signal?.removeEventListener('abort', onAbort)
      client.off('close', finish)
      err.add(marks.rest())
      out.add(start.rest())
      const isSkipped = ended !== undefined && !start.hasStarted() && marks.pid() === undefined
      onShell(marks.shell())
      resolve({
        stdout: out.text(),
        stderr: err.text(),
        bytes: out.bytes(),
        code: ended?.code ?? null,
        signal: ended?.signal ?? null,
        timedOut: stopped === 'timedOut',
        cancelled: stopped === 'cancelled',
        truncated: out.isFull() || err.isFull(),
        lost: ended === undefined,
        ...(isSkipped && { notStarted: true as const }),
        durationMs: clock.now() - began,
      })
    }

    channel.on('data', (chunk: Buffer) => {
      if (!out.add(start.read(chunk))) stop('truncated')
    })
    channel.stderr.on('data', (chunk: Buffer) => {
      if (!err.add(marks.read(chunk))) stop('truncated')
      killGroup()
    })
    channel.on('exit', (code: number | null, name?: string) => {
      ended = { code, signal: name ?? null }
    })
    channel.once('close', finish)
    client.once('close', finish)
    signal?.addEventListener('abort', onAbort, { once: true })
    if (signal?.aborted) onAbort()
    channel.end(input)
  })

/** Ends a command that started after the caller had given up. */
export const endLate = (
  client: Client,
  channel: ClientChannel,
  started: WrappedCommand,
  options: CommandRunOptions,
  hooks: Hooks,
): void =>
  void followCommand(client, channel, started, { ...options, signal: AbortSignal.abort() }, hooks)

/** The result of a command that was cancelled before it started, or that may not have started. */
export const unknownResult = (
  known: { cancelled: boolean; lost: boolean },
  durationMs: number,
): ExecResult => ({
  stdout: '',
  stderr: '',
  bytes: Buffer.alloc(0),
  code: null,
  signal: null,
  timedOut: false,
  truncated: false,
  ...known,
  durationMs,
})

/** Uses a second channel and skips the queue: sshd allows ten sessions, the queue uses five. */
const kill = async (client: Client, pid: number, clock: Clock): Promise<void> => {
  const drain = (channel: ClientChannel) => {
    channel.resume()
    channel.stderr.resume()
    channel.end()
  }
  const how = { clock, retryForMs: END_MS, answerTimeoutMs: END_MS }
  try {
    await openChannel(client, (done) => client.exec(killCommand(pid), done), drain, how)
  } catch {
    // The connection is lost or has no free session; then `timeout` on the host ends the command.
  }
}

/** Collects bytes up to `size`; `add` returns false if they did not fit. */
const createBuffer = (size: number) => {
  const chunks: Buffer[] = []
  let held = 0
  let full = false
  const bytes = () => Buffer.concat(chunks)
  return {
    bytes,
    isFull: () => full,
    /**
     * Decoded at the end, because a character may be split between chunks. The limit may cut the
     * last one.
     */
    text: () => new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes()),
    add(chunk: Buffer): boolean {
      const part = chunk.subarray(0, size - held)
      if (part.length > 0) chunks.push(part)
      held += part.length
      if (part.length < chunk.length) full = true
      return !full
    },
  }
}
