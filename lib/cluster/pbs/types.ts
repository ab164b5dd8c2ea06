/** What Jarvis knows of a Proxmox Backup Server. Times in ms since 1970, sizes in bytes. */
import type { AppErrorKind } from '../../base/errors.ts'
import type { Permissions } from '../proxmox/types.ts'

export type PbsFailure = { kind: AppErrorKind; text: string; next?: string | undefined }

export type PbsJobKind = 'gc' | 'verify' | 'sync' | 'prune'

export type PbsRun = {
  at: number
  result: 'ok' | 'warnings' | 'failed'
  text: string
  upid?: string | undefined
}

/** Garbage collection counts as a job, with its datastore as id. */
export type PbsJob = {
  kind: PbsJobKind
  id: string
  store: string
  namespace: string
  /** Undefined if it runs only on request, or is disabled. */
  schedule?: string | undefined
  nextRun?: number | undefined
  isRunning: boolean
  /** The last run that has ended. */
  last?: PbsRun | undefined
  /** Where it syncs from or to, or what it keeps. */
  about: string
  /** A prune job, or a sync job that removes what has vanished from its source. */
  deletes: boolean
  /** The options of a prune job, such as `keep-daily`. */
  keeps?: Record<string, number | undefined>
  /** How many levels of namespaces it reaches below its own; undefined means all. */
  depth?: number | undefined
}

/** The snapshots of a group, counted. Their rows are not kept. */
export type Snapshots = {
  complete: number
  verified: number
  /** The times of those that failed verification, the newest first. */
  failed: number[]
  /** The newest complete one. */
  newest?: { at: number; verification: 'ok' | 'failed' | 'none' } | undefined
}

export type BackupGroup = {
  namespace: string
  /** `vm`, `ct` or `host`. */
  type: string
  id: string
  /** Includes unfinished snapshots. */
  count: number
  /** Undefined until they are listed. */
  snapshots?: Snapshots | undefined
}

export type Contents = { at: number; namespaces: string[]; groups: BackupGroup[] }

export type Datastore = {
  name: string
  /** `unmounted` and `maintenance` are wanted, and not read. */
  condition: 'available' | 'unmounted' | 'maintenance' | 'no-rights' | 'failing'
  /** The mode of maintenance, or the error. */
  why?: string | undefined
  use?: { used: number; total: number } | undefined
  /** With S3, `use` describes the local cache. */
  isCache: boolean
  /** Undefined: not listed, which does not mean empty. */
  contents?: Contents | undefined
}

export type MissingRight = { path: string; role: string; hides: string }

export type PbsReading = {
  at: number
  version: string
  permissions: Permissions
  missing: MissingRight[]
  datastores: Datastore[]
  jobs: PbsJob[]
}

export type BackupServerState = {
  name: string
  address: string
  tokenId: string
  fingerprint?: string | undefined
  sleeps?: boolean
  /** It has answered each poll in this time (ms), if only with an error. Undefined while it is silent. */
  awake?: { since: number; until: number } | undefined
  condition: 'unread' | 'online' | 'asleep' | 'failing'
  /** Of the last poll. */
  failure?: PbsFailure | undefined
  /** The last one that succeeded. */
  reading?: PbsReading | undefined
}
