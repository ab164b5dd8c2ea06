/**
 * Runs commands and terminals on hosts. Connections are shared and never exposed, so that no caller
 * can close one that others use. A host is trusted only through a key that the operator has
 * confirmed.
 */
import type { Duplex } from 'node:stream'
import type { ClientChannel } from 'ssh2'
import type { Clock } from '../../base/clock.ts'
import type { SshHost } from '../../base/config/connections.ts'
import type { Db } from '../../base/db/db.ts'
import type { Log } from '../../base/log.ts'
import type { CommandEnv, SshCommand } from './command.ts'
import { createSlots } from './concurrency.ts'
import { type ConnectLimits, connect, readHostKey } from './connect.ts'
import type { ConnectionState } from './connection.ts'
import type { ExecResult } from './exec.ts'
import { createHostKeys, type HostKey, type PinnedKey } from './host-keys.ts'
import { findHost } from './hosts.ts'
import type { SshIdentity } from './identity.ts'
import { createHostConnection, type HostConnection, type HostLimits } from './shell-channel.ts'
import type { SshStreamOptions, Stream } from './stream.ts'

export type ExecOptions = {
  /** From the start of the command, in ms; default 30 s. */
  timeoutMs?: number
  /** Limit of the output; default 256 KiB. */
  maxBytes?: number
  signal?: AbortSignal
  /** Written to standard input, which is then closed. Use it for secrets. */
  input?: string | Uint8Array
  /** No secrets: every user of the host can read them. */
  env?: CommandEnv
  /** Logs in anew for this command, instead of using the shared connection. */
  isFresh?: boolean
}

export type PtyOptions = {
  cols: number
  rows: number
  /** Default `xterm-256color`. */
  term?: string
  /** A command line for the login shell; by default the login shell itself. */
  command?: string
}

export type PtyEnd = { code: number | null; signal: string | null; lost: boolean }

export type Pty = {
  /**
   * Output and input, with `pause` and `resume`. The stream must be read to its end for `ended` to
   * resolve.
   */
  stream: ClientChannel
  /** How it ended; `lost`: the connection was lost. Never rejects. */
  ended: Promise<PtyEnd>
  resize(cols: number, rows: number): void
  /** Closes the terminal; its programs get SIGHUP. */
  close(): void
}

export type HostState = ConnectionState & {
  name: string
  running: number
  waiting: number
  terminals: number
  /** The accepted fingerprint. */
  accepted?: string | undefined
}

export type Ssh = {
  /**
   * Runs a command; failures of the command are in the result. Throws an AppError only if it could
   * not be started: `not-found`, `unreachable`, `timeout`, `untrusted`, `unauthorized`, `busy` or
   * `invalid`.
   */
  exec(host: string, command: SshCommand, options?: ExecOptions): Promise<ExecResult>
  /**
   * Starts a command that runs on, on the connection of commands. It takes none of their places, and
   * does not count as running. Throws like `exec`.
   */
  follow(host: string, command: SshCommand, options: SshStreamOptions): Promise<Stream>
  /** Opens a terminal on a connection separate from commands. Throws like `exec`. */
  pty(host: string, options: PtyOptions): Promise<Pty>
  /**
   * Connects to a port on the loopback interface of the host; destroy the stream after use. Throws
   * like `exec`, and `failed` if nothing listens.
   */
  tunnel(host: string, port: number, signal: AbortSignal): Promise<Duplex>
  publicKeys: SshIdentity['publicKeys']
  host(name: string): SshHost
  hosts(): SshHost[]
  /** The current host key and the accepted one; trusts nothing. */
  readHostKey(host: string): Promise<{ shown: HostKey; accepted?: PinnedKey | undefined }>
  /** Stores a host key confirmed by `by`. */
  accept(host: string, key: HostKey, by: string): void
  state(): HostState[]
  /** A command runs or waits on a shared connection. Unlike `state`, it reads no database. */
  isBusy(): boolean
  /** Closes every connection for good and rejects what is waiting. */
  closeAll(): void
}

export type SshLimits = ConnectLimits & HostLimits & { coldConnects: number }

export type SshOptions = {
  /** Called each time, because hosts can change. */
  hosts: () => readonly SshHost[]
  identity: SshIdentity
  db: Db
  clock: Clock
  log: Log
  limits?: Partial<SshLimits>
}

/**
 * With five commands at once none of 224 was refused, with eight some were (MaxSessions 10 also
 * counts sessions that are closing).
 */
const defaults: SshLimits = {
  connectMs: 10_000,
  keepaliveMs: 30_000,
  keepaliveCount: 5,
  idleMs: 300_000,
  atOnce: 5,
  inLine: 64,
  timeoutMs: 30_000,
  capBytes: 256 * 1024,
  openMs: 10_000,
  terminalsPerConnection: 8,
  coldConnects: 5,
}

export const createSsh = ({ hosts, identity, db, clock, log, limits }: SshOptions): Ssh => {
  const all: SshLimits = { ...defaults, ...limits }
  const keys = createHostKeys({ db, clock })
  const connections = new Map<string, { host: SshHost; connection: HostConnection }>()

  const connectionTo = (name: string): HostConnection => {
    const host = findHost(hosts(), name)
    const known = connections.get(host.name)
    if (known && sameAddress(known.host, host)) return known.connection
    known?.connection.close()
    const connection = newConnection(host)
    connections.set(host.name, { host, connection })
    return connection
  }
  const newConnection = (host: SshHost): HostConnection =>
    createHostConnection({ name: host.name, connect: connectTo(host), clock, log, limits: all })
  /**
   * From ten unauthenticated connections on, sshd drops new ones at random (MaxStartups 10:30:100).
   */
  const connectTo = (host: SshHost) => {
    const addresses = createSlots({ maxRunning: all.coldConnects })
    const pinned = () => keys.find(host.name)
    return async () => {
      const done = await addresses.take()
      try {
        return await connect({ host, identity, pinned, clock, limits: all })
      } finally {
        done()
      }
    }
  }

  return {
    async exec(host, command, options = {}) {
      if (!options.isFresh) return connectionTo(host).exec(command, options)
      const own = newConnection(findHost(hosts(), host))
      return own.exec(command, options).finally(() => own.close())
    },
    follow: async (host, command, options) => connectionTo(host).follow(command, options),
    pty: async (host, options) => connectionTo(host).pty(options),
    tunnel: async (host, port, signal) => connectionTo(host).tunnel(port, signal),
    host: (name) => findHost(hosts(), name),
    hosts: () => [...hosts()],
    async readHostKey(name) {
      const host = findHost(hosts(), name)
      const pinned = () => keys.find(host.name)
      const shown = await readHostKey({ host, pinned, clock, limits: all })
      return { shown, accepted: pinned() }
    },
    accept(name, key, by) {
      const host = findHost(hosts(), name)
      keys.accept(host.name, key, by)
      connections.get(host.name)?.connection.resetFailures()
    },
    state: () =>
      hosts().map(({ name }) => ({
        name,
        ...(connections.get(name)?.connection.state() ?? { ...idle, since: clock.now() }),
        accepted: keys.find(name)?.fingerprint,
      })),
    publicKeys: () => identity.publicKeys(),
    isBusy: () =>
      [...connections.values()].some(({ connection }) => {
        const { running, waiting } = connection.state()
        return running + waiting > 0
      }),
    closeAll() {
      for (const { connection } of connections.values()) connection.close()
    },
  }
}

const idle = { state: 'closed' as const, running: 0, waiting: 0, terminals: 0 }

const sameAddress = (a: SshHost, b: SshHost) =>
  a.address === b.address && a.port === b.port && a.user === b.user
