/**
 * Types of decoded Proxmox responses. Missing values are `undefined`, not zero: the row of an
 * offline node has no load. Units: bytes, seconds, fractions from 0 to 1; times in seconds since
 * 1970, as Proxmox sends them.
 */

import type { GuestKind } from '../../base/conditions.ts'
import type { TokenRole } from '../../base/config/connections.ts'

export type Vmid = number
export type Upid = string
export type NodeResource = {
  type: 'node'
  node: string
  status: 'online' | 'offline' | 'unknown'
  cpu?: number | undefined
  maxcpu?: number | undefined
  mem?: number | undefined
  maxmem?: number | undefined
  disk?: number | undefined
  maxdisk?: number | undefined
  uptime?: number | undefined
}

export type GuestResource = {
  type: GuestKind
  vmid: Vmid
  node: string
  name?: string | undefined
  /** As sent: running, stopped, paused, prelaunch, suspended, unknown, … */
  status: string
  template: boolean
  tags: string[]
  lock?: string | undefined
  hastate?: string | undefined
  pool?: string | undefined
  cpu?: number | undefined
  maxcpu?: number | undefined
  mem?: number | undefined
  maxmem?: number | undefined
  disk?: number | undefined
  maxdisk?: number | undefined
  uptime?: number | undefined
  netin?: number | undefined
  netout?: number | undefined
  diskread?: number | undefined
  diskwrite?: number | undefined
}

export type StorageResource = {
  type: 'storage'
  storage: string
  node: string
  status: 'available' | 'unknown'
  plugin: string
  content: string[]
  shared: boolean
  disk?: number | undefined
  maxdisk?: number | undefined
}

/**
 * `/cluster/resources`, sorted by kind and id. Other kinds of rows (sdn, network, pool) are
 * dropped.
 */
export type Resources = {
  nodes: NodeResource[]
  guests: GuestResource[]
  storages: StorageResource[]
}

export type ClusterNode = {
  name: string
  nodeid: number
  online: boolean
  local: boolean
  ip?: string | undefined
}

/** `/cluster/status`; `cluster` is undefined for a standalone node. */
export type ClusterStatus = {
  cluster?: { name: string; quorate: boolean; nodes: number; version: number } | undefined
  nodes: ClusterNode[]
}

/** A server outside of the cluster that has a vote. `votes` is undefined if their number is unknown. */
export type QuorumDevice = { votes?: number | undefined; isConnected: boolean }

export type TaskRow = {
  upid: Upid
  node: string
  type: string
  /** Vmid, storage, or empty. */
  id: string
  user: string
  token?: string | undefined
  starttime: number
  endtime?: number | undefined
  /** Undefined while it runs; then `OK`, `WARNINGS: n`, or the error. */
  status?: string | undefined
}

export type TaskStatus = {
  upid: Upid
  node: string
  type: string
  id: string
  user: string
  starttime: number
  running: boolean
  exitstatus?: string | undefined
}

export type LogLine = { n: number; t: string }

/** The result of a write. */
export type WriteOutcome =
  | { result: 'ok'; upid?: Upid | undefined }
  | { result: 'warnings'; upid?: Upid | undefined; text: string }
  /**
   * `unknown`: it may or may not have been done (the node went away, or nobody followed the task).
   * `isCancelled`: somebody has cancelled the job that did the work.
   */
  | {
      result: 'failed'
      upid?: Upid | undefined
      text: string
      unknown?: boolean | undefined
      isCancelled?: boolean | undefined
    }

/** A started write. `outcome` never rejects, even if the node dies. */
export type Write = {
  upid?: Upid | undefined
  outcome: Promise<WriteOutcome>
}

export type WriteOptions = {
  /** Called with each new line of the task log. */
  onLine?: ((line: LogLine) => void) | undefined
  /** Stops following, not the task. */
  signal?: AbortSignal | undefined
  role?: TokenRole | undefined
  /** Time limit for the request in ms, not for the task. */
  timeout?: number | undefined
}

export type NodeStatus = {
  uptime: number
  cpu: number
  loadavg: number[]
  memory: { used: number; total: number; available?: number | undefined }
  swap?: { used: number; total: number } | undefined
  rootfs: { used: number; total: number }
  cpuinfo: { model: string; cpus: number; cores: number; sockets: number; mhz?: number | undefined }
  pveversion: string
  kernel: string
}

export type GuestStatus = {
  vmid: Vmid
  name?: string | undefined
  /** running or stopped; a paused VM is running with `qmp: 'paused'`. */
  status: string
  qmp?: string | undefined
  lock?: string | undefined
  uptime: number
  cpu?: number | undefined
  cpus?: number | undefined
  mem?: number | undefined
  maxmem?: number | undefined
  disk?: number | undefined
  maxdisk?: number | undefined
  netin?: number | undefined
  netout?: number | undefined
  tags: string[]
  agent?: boolean | undefined
  ha?: { managed: boolean; state?: string | undefined } | undefined
}

export type Snapshot = {
  name: string
  description: string
  at?: number | undefined
  parent?: string | undefined
  vmstate: boolean
  /** Its creation or deletion has not ended, so nothing can be rolled back to it. */
  isIncomplete?: true
}

export type StorageRow = {
  storage: string
  type: string
  content: string[]
  active: boolean
  enabled: boolean
  shared: boolean
  used?: number | undefined
  avail?: number | undefined
  total?: number | undefined
}

export type StorageContent = {
  volid: string
  content: string
  format?: string | undefined
  size?: number | undefined
  /** What a thin volume occupies. */
  used?: number | undefined
  ctime?: number | undefined
  vmid?: Vmid | undefined
  notes?: string | undefined
  protected: boolean
  /** Result of the verification on a backup server. */
  verified?: 'ok' | 'failed' | undefined
}

/** A row of rrddata; keys without a sample are missing. */
export type RrdSample = { time: number } & Record<string, number | undefined>
export type Timeframe = 'hour' | 'day' | 'week' | 'month' | 'year'

export type NodeService = {
  service: string
  name: string
  state: string
  desc: string
  active?: string | undefined
}
export type NotBackedUp = { vmid: Vmid; name?: string | undefined; type: GuestKind }
export type BackupJob = {
  id: string
  enabled: boolean
  schedule?: string | undefined
  storage?: string | undefined
  vmids: Vmid[]
  all: boolean
  /** With `all`. */
  exclude?: Vmid[]
  /** Its backups of containers leave out these paths. */
  excludedPaths?: string[]
  pool?: string
  /** It runs only there. */
  node?: string
  nextRun?: number | undefined
}
export type NetworkAddress = { name: string; mac?: string | undefined; addresses: string[] }
/** path → privilege → propagate */
export type Permissions = Record<string, Record<string, boolean>>
export type ClusterLogRow = {
  at: number
  node: string
  user: string
  text: string
  severity: number
  tag: string
}
export type ProxmoxVersion = { version: string; release: string; major: number; minor: number }
export type NodeConfig = { description?: string | undefined; wakeonlan?: string | undefined }
export type CertificateInfo = {
  filename: string
  fingerprint: string
  subject: string
  san: string[]
  notafter: number
  pem?: string | undefined
}
