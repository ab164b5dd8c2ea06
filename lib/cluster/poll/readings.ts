/**
 * The last successful response of each source, and the failure of the last attempt. A failed poll
 * keeps the old value and records since when it fails.
 */

import { errorText, toAppError } from '../../base/errors.ts'
import type { BackupOwners } from '../backup-owners.ts'
import type { Checkup } from '../probes/checkup/parse.ts'
import type { ClockOffsets } from '../probes/clocks.ts'
import type {
  BackupJob,
  ClusterStatus,
  NotBackedUp,
  Permissions,
  QuorumDevice,
  Resources,
  StorageContent,
  StorageRow,
  TaskRow,
  Vmid,
} from '../proxmox/types.ts'
import type { StorageOnNode } from '../state/disabled-storages.ts'
import type { LastKnown } from '../state/last-known.ts'
import type { PollFailure, Temperatures, Use } from '../state/types.ts'
import type { OffVms } from './backup-starts.ts'
import type { DirectStates } from './direct-states.ts'
import type { NodeReport } from './node-reports.ts'

export type PollReading<T> = {
  /** When the value was read (ms); undefined until the first success, like `value`. */
  at?: number | undefined
  value?: T | undefined
  failure?: PollFailure | undefined
  /** Milliseconds until the value is stale. */
  limit: number
}

export type BackupReading = {
  /** Backup files by `storage` (shared) or `node/storage`. */
  files: Map<string, StorageContent[]>
  /** By the same keys: when the list was last known to be current (ms). */
  listedAt?: Map<string, number>
  /** The disabled backup storages. `files` keeps their last listings. */
  disabled?: StorageOnNode[] | undefined
  jobs?: BackupJob[] | undefined
  /** By node. Schedules are in its local time. */
  timeZones?: Map<string, string>
  /** By node: the paths that its vzdump.conf leaves out of the backups of containers. */
  excludedPaths?: Map<string, string[]>
  /** Guests without a backup job; undefined = not readable. */
  uncovered?: NotBackedUp[] | undefined
  /** The guests that existed at the reading. */
  vmids?: Set<number> | undefined
}

export type Net = { in: number; out: number }
export type GuestRates = Net & { disk: number }
/** Averages of the last minute. */
export type NodeRates = Net & {
  /** When it was read (ms): the clock of the node may be wrong. */
  at: number
  /** Fraction of time that processors waited for disks. */
  ioWait?: number | undefined
  /** Bytes. */
  swap?: Use | undefined
  zfsCache?: number | undefined
}
export type KnownNode = { name: string; aliases: string[]; mac?: string | undefined }

export type PollReadings = {
  nodes: KnownNode[]
  /** Ids of the tokens, for the commands that grant missing privileges. */
  tokens: { audit?: string | undefined; operate?: string | undefined }
  /** Undefined in tests of the poll alone, where the VMID tells whose a backup is. */
  owners?: BackupOwners | undefined
  resources: PollReading<Resources>
  status: PollReading<ClusterStatus>
  tasks: PollReading<TaskRow[]>
  /** Storage details by node. */
  storage: PollReading<Map<string, StorageRow[]>>
  backups: PollReading<BackupReading>
  /** Votes by node from corosync.conf; undefined = not permitted or not read yet. */
  votes?: Map<string, number> | undefined
  quorumDevice?: QuorumDevice | undefined
  /** By node. */
  temperatures: PollReading<Map<string, Temperatures>>
  /** Permissions of the audit token; undefined = not known. */
  permissions?: Permissions | undefined
  /** Permissions of the token that lists backups. */
  backupPermissions?: Permissions | undefined
  /**
   * When the current permissions were first read (ms): reported as the start of missing
   * permissions.
   */
  permissionsSince: number
  /** By node: whether its row is current. */
  nodeReports: Map<string, NodeReport>
  /** By node: what SSH has told while the API was in doubt, and when (ms). */
  checkups: Map<string, Checkup & { at: number }>
  nodeRates: Map<string, NodeRates>
  /** How far the clock of each node is ahead of ours (ms). Replaced, never changed. */
  clocks: ClockOffsets
  guestNet: Map<Vmid, GuestRates>
  /** The growth in bytes per day, by storage id. */
  growth: Map<string, number>
  directStates: DirectStates
  offVms: OffVms
  /** `offVms` was filled from a list of guests. */
  hasSeenVms: boolean
  /** The names of the storages whose backup server sleeps. */
  asleep: ReadonlySet<string>
  memory: LastKnown
  entry?: string | undefined
}

/** Three missed readings of 30 s. */
export const TEMPERATURE_LIMIT_MS = 90_000

export type FreshnessLimits = { fast: number; storage: number; backups: number }

/** Empty readings; limits in ms. */
export const emptyReadings = (
  nodes: KnownNode[],
  limits: FreshnessLimits,
  memory: LastKnown,
): PollReadings => ({
  nodes,
  tokens: {},
  resources: { limit: limits.fast },
  status: { limit: limits.fast },
  tasks: { limit: limits.fast },
  storage: { limit: limits.storage },
  backups: { limit: limits.backups },
  temperatures: { limit: TEMPERATURE_LIMIT_MS },
  permissionsSince: 0,
  nodeReports: new Map(),
  checkups: new Map(),
  nodeRates: new Map(),
  clocks: new Map(),
  guestNet: new Map(),
  growth: new Map(),
  directStates: new Map(),
  offVms: new Map(),
  hasSeenVms: false,
  asleep: new Set(),
  memory,
})

export const succeeded = <T>(old: PollReading<T>, value: T, at: number): PollReading<T> => ({
  at,
  value,
  limit: old.limit,
})

export const failed = <T>(old: PollReading<T>, thrown: unknown, now: number): PollReading<T> => ({
  ...old,
  failure: failureOf(thrown, old.failure?.since ?? now),
})

/** Some of it was read. The failure keeps its start. */
export const partlyFailed = <T>(
  old: PollReading<T>,
  value: T,
  thrown: unknown,
  now: number,
): PollReading<T> & { failure: PollFailure } => ({
  ...succeeded(old, value, now),
  failure: failureOf(thrown, old.failure?.since ?? now),
})

const failureKinds: Record<string, PollFailure['kind']> = {
  unreachable: 'unreachable',
  timeout: 'unreachable',
  untrusted: 'untrusted',
  unauthorized: 'unauthorized',
  forbidden: 'forbidden',
}

export const failureOf = (thrown: unknown, since: number): PollFailure => {
  const error = toAppError(thrown)
  return {
    kind: failureKinds[error.kind] ?? 'failed',
    text: error.message,
    next: error.next,
    since,
  }
}

export const failureText = (thrown: unknown) => errorText(toAppError(thrown))
