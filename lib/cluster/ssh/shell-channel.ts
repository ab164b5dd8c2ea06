/** Runs commands and terminals on one host: commands share one connection, terminals use others. */
import type { Duplex } from 'node:stream'
import type { Client, ClientChannel } from 'ssh2'
import type { Clock } from '../../base/clock.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import { ConnectionLost, NoAnswer, NotStarted, openChannel } from './channel.ts'
import { type CommandEnv, isPosixShell, type SshCommand, wrapCommand } from './command.ts'
import { createSlots } from './concurrency.ts'
import {
  type ConnectionState,
  createSharedConnection,
  type SharedConnection,
} from './connection.ts'
import {
  type CommandRunOptions,
  type ExecResult,
  endLate,
  followCommand,
  type Hooks,
  unknownResult,
} from './exec.ts'
import type { ExecOptions, Pty, PtyEnd, PtyOptions } from './ssh.ts'
import { readLines, type SshStreamOptions, type Stream } from './stream.ts'
import { createTunnels } from './tunnels.ts'

export type HostLimits = {
  idleMs: number
  /** Maximum of commands that run on the connection, and of those that wait. */
  atOnce: number
  inLine: number
  timeoutMs: number
  capBytes: number
  /** How long a host may take to start a command or terminal, in ms. */
  openMs: number
  terminalsPerConnection: number
}

export type HostConnectionOptions = {
  name: string
  connect: () => Promise<Client>
  clock: Clock
  log: Log
  limits: HostLimits
}

export type HostConnection = {
  exec(command: SshCommand, options: ExecOptions): Promise<ExecResult>
  follow(command: SshCommand, options: SshStreamOptions): Promise<Stream>
  pty(options: PtyOptions): Promise<Pty>
  tunnel(port: number, signal: AbortSignal): Promise<Duplex>
  resetFailures(): void
  state(): ConnectionState & { running: number; waiting: number; terminals: number }
  close(): void
}

/** How long to retry if the server has no free session. */
const RETRY_FOR_MS = 10_000

export const createHostConnection = ({
  name,
  connect,
  clock,
  log,
  limits,
}: HostConnectionOptions): HostConnection => {
  const newLink = () =>
    createSharedConnection({
      connect,
      clock,
      idleMs: limits.idleMs,
      onLost: () => log.warn('ssh: a connection was lost', { host: name }),
    })
  const commands = newLink()
  const terminalConnections: { link: SharedConnection; open: number }[] = []
  const tunnels = newLink()
  const links = () => [commands, tunnels, ...terminalConnections.map((o) => o.link)]
  /** Connections whose login shell is POSIX-compatible. */
  const posix = new WeakSet<Client>()
  const slots = createSlots({
    maxRunning: limits.atOnce,
    maxQueue: limits.inLine,
    queueFullError: () =>
      new AppError('busy', `${limits.inLine} commands are already waiting for ${name}.`, {
        next: 'Try again when some of them have finished.',
      }),
  })

  const streams = new Set<Stream>()
  /** A command has found no free session beside a stream, as with `MaxSessions 1`. */
  let isCrowded = false
  const giveWay = () => {
    isCrowded ||= streams.size > 0
    for (const stream of streams) stream.close()
  }

  const run = async (command: SshCommand, env: CommandEnv | undefined, how: CommandRunOptions) => {
    for (let attempt = 1; ; attempt++) {
      const client = await commands.client()
      const { timeoutMs } = how
      const started = wrapCommand(command, { timeoutMs, env, isPosix: posix.has(client) })
      const hooks: Hooks = {
        onStuck() {
          log.warn('ssh: a command could not be ended', { host: name })
          commands.retire(client)
        },
        onShell(path) {
          if (isPosixShell(path)) posix.add(client)
        },
      }
      try {
        const { end } = await openChannel(
          client,
          (done) => client.exec(started.line, done),
          (channel) => ({ end: followCommand(client, channel, started, how, hooks) }),
          {
            clock,
            retryForMs: RETRY_FOR_MS,
            answerTimeoutMs: limits.openMs,
            signal: how.signal,
            onLate: (channel) => endLate(client, channel, started, how, hooks),
          },
        )
        const result = await end
        if (result.notStarted && result.code === 0) throw skipped(name)
        return result
      } catch (error) {
        if (error instanceof AppError && error.kind === 'busy') giveWay()
        if (error instanceof NoAnswer && !how.signal?.aborted) commands.retire(client)
        if (!(error instanceof NotStarted) || attempt === 2) throw error
      }
    }
  }

  /** A connection with room for another terminal. */
  const terminalConnection = () => {
    const free = terminalConnections.find((o) => o.open < limits.terminalsPerConnection)
    if (free) return free
    const made = { link: newLink(), open: 0 }
    terminalConnections.push(made)
    return made
  }

  return {
    async exec(command, options) {
      const began = clock.now()
      const timeoutMs = options.timeoutMs ?? limits.timeoutMs
      // Refuse invalid commands before they wait in the queue.
      wrapCommand(command, { timeoutMs, env: options.env })
      const { signal, input, env } = options
      let release: (() => void) | undefined
      const stopHolding = commands.hold()
      try {
        release = await slots.take(signal)
        return await run(command, env, {
          clock,
          timeoutMs,
          signal,
          input,
          maxBytes: options.maxBytes ?? limits.capBytes,
        })
      } catch (error) {
        const cancelled = signal?.aborted === true
        const lost = error instanceof ConnectionLost || error instanceof NoAnswer
        if (cancelled || lost) return unknownResult({ cancelled, lost }, clock.now() - began)
        throw toStartError(name, error)
      } finally {
        stopHolding()
        release?.()
      }
    },

    // It does not hold the connection: a retired one would never close.
    async follow(command, { lifetimeMs, onLine }) {
      if (isCrowded)
        throw new AppError('busy', `${name} allows too few SSH sessions (MaxSessions).`)
      try {
        const client = await commands.client()
        const { line, marker } = wrapCommand(command, { timeoutMs: lifetimeMs })
        const stream = await openChannel(
          client,
          (done) => client.exec(line, done),
          (channel) => readLines(client, channel, marker, onLine),
          { clock, retryForMs: RETRY_FOR_MS, answerTimeoutMs: limits.openMs },
        )
        streams.add(stream)
        void stream.ended.then(() => streams.delete(stream))
        return stream
      } catch (error) {
        throw toStartError(name, error)
      }
    },

    async pty({ cols, rows, term = 'xterm-256color', command }) {
      const connection = terminalConnection()
      const stopHolding = connection.link.hold()
      connection.open += 1
      const leave = () => {
        connection.open -= 1
        stopHolding()
      }
      let client: Client | undefined
      try {
        client = await connection.link.client()
        const on = client
        const size = { ...sizeOf(cols, rows), term, width: 0, height: 0 }
        return await openChannel(
          on,
          (done) => (command ? on.exec(command, { pty: size }, done) : on.shell(size, done)),
          (channel) => terminal(on, channel, leave),
          { clock, retryForMs: RETRY_FOR_MS, answerTimeoutMs: limits.openMs },
        )
      } catch (error) {
        if (error instanceof NoAnswer && client) connection.link.retire(client)
        leave()
        throw toStartError(name, error)
      }
    },

    tunnel: createTunnels({ link: tunnels, clock, openMs: limits.openMs }),

    resetFailures() {
      for (const one of links()) one.resetFailures()
    },
    state: () => ({
      ...commands.state(),
      running: slots.running(),
      waiting: slots.waiting(),
      terminals: terminalConnections.reduce((sum, o) => sum + o.open, 0),
    }),
    close() {
      slots.refuse(new AppError('conflict', 'The SSH connections are being closed.'))
      for (const one of links()) one.close()
    },
  }
}

const terminal = (client: Client, channel: ClientChannel, leave: () => void): Pty => {
  const ended = new Promise<PtyEnd>((resolve) => {
    let end: PtyEnd = { code: null, signal: null, lost: true }
    channel.on('exit', (code: number | null, signal?: string) => {
      end = { code, signal: signal ?? null, lost: false }
    })
    const gone = () => {
      client.off('close', gone)
      channel.off('close', gone)
      leave()
      resolve(end)
    }
    channel.once('close', gone)
    client.once('close', gone)
  })
  return {
    stream: channel,
    ended,
    resize(cols, rows) {
      const at = sizeOf(cols, rows)
      channel.setWindow(at.rows, at.cols, 0, 0)
    },
    close() {
      channel.close()
      // ssh2 emits the end only after all data was read, so a paused stream must be resumed.
      channel.resume()
    },
  }
}

/** Limits of a screen; a Linux PTY takes 16 bits per side. */
const sizeOf = (cols: number, rows: number) => ({ cols: clamp(cols), rows: clamp(rows) })
const clamp = (n: number) => Math.min(1000, Math.max(2, Math.floor(n) || 2))

/** Exit code 0 would otherwise tell that the command succeeded. */
const skipped = (name: string) =>
  new AppError('failed', `The shell of ${name} ended before the command, which did not run.`, {
    next: 'Its start-up files (such as ~/.bashrc) must not use exit or exec without a terminal.',
  })

const toStartError = (name: string, error: unknown): AppError => {
  if (error instanceof AppError) return error
  if (error instanceof NoAnswer)
    return new AppError('timeout', `${name} does not answer.`, { next: 'Try again.', cause: error })
  // The words of ssh2 for a connection that has just ended.
  if (/Not connected$/.test(messageOf(error)))
    return new AppError('unreachable', `The SSH connection to ${name} was lost.`, { cause: error })
  return new AppError('failed', `${name} could not start the command: ${messageOf(error)}.`, {
    cause: error,
  })
}
