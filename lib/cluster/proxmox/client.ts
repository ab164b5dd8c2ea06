/**
 * Client for the API of a Proxmox VE cluster: verified connections, failover between nodes, decoded
 * responses.
 */
import type { Clock } from '../../base/clock.ts'
import {
  type NodeAddress,
  TOKEN_ROLES,
  type Token,
  type TokenRole,
} from '../../base/config/connections.ts'
import type { Log } from '../../base/log.ts'
import { type ClusterCalls, createClusterCalls } from './cluster.ts'
import { createConsoleOpener, type OpenConsole } from './console.ts'
import { flag, row, text } from './decode.ts'
import type { Method } from './errors.ts'
import { type BrokenNode, createFailover, type Failover } from './failover.ts'
import { createFileRestore, type FileRestore } from './files/file-restore.ts'
import { createGuests, type Guests } from './guests.ts'
import { createHealth, type HealthApi } from './health.ts'
import { createLimit } from './limit.ts'
import { createNodes, type Nodes } from './nodes.ts'
import type { ProxmoxParams } from './path.ts'
import { createWriteProof, type ProveWritable } from './quorum/writable-cluster.ts'
import { type CallOptions, type Calls, createCalls } from './request.ts'
import { type StorageConfig, storageConfigs } from './storage.ts'
import { createWrites, type StartWrite } from './tasks/start-task.ts'
import { createTasks, type Tasks } from './tasks/tasks.ts'
import type { Permissions, ProxmoxVersion } from './types.ts'

export type ProxmoxOptions = {
  /** Configured entry points, in order. */
  nodes: NodeAddress[]
  /** The cluster's CA as PEM; without it each node needs a fingerprint. */
  ca?: string | undefined
  /** `audit` is used for every read. */
  token(role: TokenRole): Token | undefined
  clock: Clock
  log: Log
  /**
   * Milliseconds, including the wait for a free slot. Reads 5 s, because a 401 takes 3 s. Reads
   * about one node 20 s unless `read` is given, because no other node can answer for a busy one. Writes 15 s, because Proxmox
   * waits up to 10 s for a lock. `witness`: 10 s for each node that confirms quorum before a disk is
   * freed.
   */
  timeouts?: { read?: number; write?: number; witness?: number }
}

type Raw = <T>(path: string, params?: ProxmoxParams, options?: CallOptions) => Promise<T>

export type Proxmox = Api & {
  /** For probes and old history: its calls wait while others need the connections. */
  background: Api
  /** Also stops following tasks, which go on in the cluster. */
  close(): void
}

type Api = {
  /** Undecoded `data`; its type is not checked. */
  get: Raw
  post: Raw
  put: Raw
  delete: Raw
  /** Starts a write and follows its task. */
  write: StartWrite
  version(options?: CallOptions): Promise<ProxmoxVersion>
  cluster: ClusterCalls & { proveWritable: ProveWritable }
  nodes: Nodes
  guests: Guests
  openConsole: OpenConsole
  files: FileRestore
  health: HealthApi
  tasks: Tasks
  /** The id of a role's token, as Proxmox reports it; undefined = not configured. */
  tokenId(role: TokenRole): string | undefined
  permissions(role?: TokenRole, options?: CallOptions): Promise<Permissions>
  /** The configuration of all storages; `nodes.storages` returns their use. */
  storages(options?: CallOptions): Promise<StorageConfig[]>
  reach: {
    /** The node that currently answers. */
    entry(): string
    /** Nodes that failed, when they are tried again (ms since 1970), and why. */
    broken(): BrokenNode[]
  }
}

export const createProxmox = (options: ProxmoxOptions): Proxmox => {
  const { clock, log } = options
  const failover = createFailover({ nodes: options.nodes, ca: options.ca, clock })
  const shared = {
    failover,
    limit: createLimit(),
    clock,
    log,
    token: (role: TokenRole) => options.token(role),
    timeouts: {
      read: 5000,
      nodeRead: options.timeouts?.read ?? 20_000,
      write: 15_000,
      ...options.timeouts,
    },
  }
  const closing = new AbortController()
  const apiOver = (calls: Calls): Api => createApi(calls, failover, closing.signal, options)
  return {
    ...apiOver(createCalls(shared)),
    background: apiOver(createCalls({ ...shared, isBackground: true })),
    close() {
      closing.abort()
      failover.close()
    },
  }
}

const createApi = (
  calls: Calls,
  failover: Failover,
  closing: AbortSignal,
  options: ProxmoxOptions,
): Api => {
  const { clock } = options
  const tasks = createTasks(calls, clock, closing)
  const write = createWrites(calls, tasks)
  const witnessMs = options.timeouts?.witness ?? 10_000
  const proveWritable = createWriteProof(calls, { witnessMs })
  return {
    get: raw(calls, 'GET'),
    post: raw(calls, 'POST'),
    put: raw(calls, 'PUT'),
    delete: raw(calls, 'DELETE'),
    write,
    version: async (options) => version(await calls.read('/version', {}, options)),
    cluster: { ...createClusterCalls(calls, failover, clock), proveWritable },
    nodes: createNodes(calls, failover, write, proveWritable),
    guests: createGuests(calls, write, proveWritable),
    openConsole: createConsoleOpener(calls, failover, () => options.token('manage')),
    files: createFileRestore(calls, failover, () => options.token('operate')),
    health: createHealth({
      read: calls.read,
      clock,
      canOperate: () => options.token('operate') !== undefined,
      tokenIds: () => TOKEN_ROLES.flatMap((role) => options.token(role)?.id ?? []),
    }),
    tasks,
    tokenId: (role) => options.token(role)?.id,
    permissions: async (role = 'audit', options) =>
      permissions(await calls.read('/access/permissions', {}, { ...options, role })),
    storages: async (options) => storageConfigs(await calls.read('/storage', {}, options)),
    reach: { entry: () => failover.current().name, broken: () => failover.broken() },
  }
}

const raw =
  (calls: Calls, method: Method): Raw =>
  async <T>(path: string, params?: ProxmoxParams, options?: CallOptions) =>
    (await calls.page(method, path, params, options)).data as T

/** Parses `9.2.11`, and `6.2-4` of release 6, into major and minor version. */
export const version = (data: unknown): ProxmoxVersion => {
  const r = row(data)
  const whole = text(r.version) ?? ''
  const [major = 0, minor = 0] = (whole.match(/\d+/g) ?? []).map(Number)
  return { version: whole, release: text(r.release) ?? '', major, minor }
}

export const permissions = (data: unknown): Permissions =>
  Object.fromEntries(
    Object.entries(row(data)).map(([path, privileges]) => [
      path,
      Object.fromEntries(Object.entries(row(privileges)).map(([name, v]) => [name, flag(v)])),
    ]),
  )
