/**
 * Types of the cluster snapshot. Units: bytes, fractions from 0 to 1, seconds for durations, ms
 * since 1970 for points in time.
 */

import type { GuestCondition, GuestKind, NodeReach, PlannedDown } from '../../base/conditions.ts'
import type { SiteId } from '../../base/sites.ts'
import type { Upid, Vmid } from '../proxmox/types.ts'

/** Status of one source. `at`: last successful read; undefined = none yet. */
export type SourceStatus = {
  at?: number | undefined
  /** Why the last attempt failed; undefined = it succeeded. */
  failure?: PollFailure | undefined
  /** Milliseconds until a reading is stale. */
  limit: number
}

export type PollFailure = {
  kind: 'unreachable' | 'unauthorized' | 'forbidden' | 'untrusted' | 'failed'
  text: string
  next?: string | undefined
  /** Start of the uninterrupted failure (ms). */
  since: number
  /** Of backups: the ids of the storages that could not be listed, if all else was read. */
  storages?: string[] | undefined
}

export type ClusterSnapshot = {
  /** The last poll only looks stale, because the clock of Jarvis was set since. */
  hasClockJumped?: boolean
  /** Increases with every reading. */
  version: number
  now: number
  parts: {
    resources: SourceStatus
    /** From the same reading as `resources`, with failures for missing permissions. */
    guests: SourceStatus
    storages: SourceStatus
    status: SourceStatus
    tasks: SourceStatus
    storage: SourceStatus
    backups: SourceStatus
    temperatures: SourceStatus
  }
  /** With several sites, that of the first; `clusterOf` finds the one of a row. */
  cluster: ClusterState
  /** Absent while there is only the site without an id, and inside a site. */
  sites?: SiteState[] | undefined
  nodes: NodeState[]
  guests: GuestState[]
  storages: StorageState[]
  tasks: TaskState[]
  backups: BackupState[]
  /** Only in the snapshot of one site. */
  deletedGuests?: DeletedGuest[]
}

export type SiteState = Pick<ClusterSnapshot, 'cluster' | 'parts'> & { id: SiteId; name: string }

/** `site` is set only in the snapshot of all sites, where node names, storage ids and UPIDs are refs. */
type InSite = { site?: SiteId }

export type ClusterState = {
  /** Undefined until known, and for a standalone node. */
  name?: string | undefined
  standalone: boolean
  /** Undefined = unknown. A standalone node counts as quorate. */
  quorate?: boolean | undefined
  votes?: Votes | undefined
  /** The node that answered the last poll. */
  entry?: string | undefined
}

export type Votes = {
  online: number
  total: number
  needed: number
  /** Those of a QDevice, which are part of the others. */
  device?: number
  /** One vote per node is assumed, because the token may not read corosync.conf. */
  assumed?: true
}

export type NodeState = InSite & {
  name: string
  aliases: string[]
  address?: string | undefined
  reach: NodeReach
  /** The API tells nothing current about it, but it answers over SSH. */
  answersSsh?: true | undefined
  /** It `answersSsh`, and has shown there that it belongs to no cluster. */
  isProvedAlone?: true | undefined
  /** It is back, but its figures and guests are still those from before it was lost. */
  justBack?: true | undefined
  /** It went down because somebody asked for it. */
  planned?: PlannedDown | undefined
  /** Who did, if a task of Proxmox tells. */
  plannedBy?: string | undefined
  /** When that was asked, if Jarvis knows (ms). */
  plannedAt?: number | undefined
  /** It is offline and no longer `planned`, because it was either shut down or hangs in a reboot. */
  mayBeShutDown?: true | undefined
  /** Somebody has asked it to go down, and it is still a member of the cluster. */
  isGoingDown?: true | undefined
  /** Its uptime stands still, so pvestatd has stopped or hangs, and its figures are old. */
  isSilent?: true | undefined
  /** Since when `reach` has this value, as far as observed. */
  since: number
  /** False: the token may not read the load of this node (Sys.Audit is missing). */
  permitted: boolean
  /** The command that grants the missing permission. */
  grant?: string | undefined
  cpu?: number | undefined
  cores?: number | undefined
  memory?: Use | undefined
  root?: Use | undefined
  uptime?: number | undefined
  /** Bytes per second from RRD, about a minute old. */
  net?: { in: number; out: number } | undefined
  /** Fraction of time that processors waited for disks, from RRD as well. */
  ioWait?: number | undefined
  /** From RRD; undefined without swap. */
  swap?: Use | undefined
  /** Bytes of `memory.used` that the cache of ZFS takes, from RRD. */
  zfsCache?: number | undefined
  mac?: string | undefined
  votes?: number | undefined
  /** How far its clock is ahead of ours (ms); 0 below 5 s. Undefined: never compared. */
  clockOffset?: number | undefined
  /** Undefined: never read, or the node is off. */
  temperatures?: Temperatures | undefined
}

/** The last sensor readings of a node, or why there are none. */
export type Temperatures = {
  at: number
  /** Hottest first. */
  sensors: Sensor[]
  /** The sensor that speaks for the node: nearest to its own limit, or farthest over it. */
  hottest?: Sensor | undefined
  failure?: { text: string; next?: string | undefined } | undefined
}

/** °C, with the sensor's own limits, or the usual ones of its kind. */
export type Sensor = {
  name: string
  celsius: number
  warn: number
  crit: number
  part?: 'processor' | undefined
  /**
   * Shown, but never a reason to worry: nobody knows what is normal for it. Inputs of board chips
   * without a probe show any temperature.
   */
  isUnjudged?: true
}

/** Bytes. `total`: what can be used, without the space that a file system keeps for root. */
export type Use = { used: number; total: number }

export type GuestState = InSite & {
  vmid: Vmid
  kind: GuestKind
  name: string
  node: string
  condition: GuestCondition
  /** Only SSH to its node shows that it runs. It has no figures, and Proxmox cannot act on it. */
  isSeenBySsh?: true | undefined
  /** The status as Proxmox sent it. */
  word: string
  /** Why the condition is unknown: `node lost`, `node just back`, `no answer`. */
  why?: string | undefined
  /** Since when `condition` has this value, as far as observed. */
  since: number
  /** It was already so when the guest was first seen: `since` is the latest possible time. */
  atLeast?: true | undefined
  template: boolean
  tags: string[]
  lock?: string | undefined
  ha?: string | undefined
  /** Also undefined if the token lacks Pool.Audit. */
  pool?: string | undefined
  cpu?: number | undefined
  cores?: number | undefined
  memory?: Use | undefined
  disk?: Use | undefined
  uptime?: number | undefined
  net?: { in: number; out: number } | undefined
  /** It reads and writes this many bytes a second. Set only while its node waits for its disks. */
  diskRate?: number | undefined
}

export type StorageState = InSite & {
  /** `Home/local` for a local storage of node Home; `cluster-backup` for a shared one. */
  id: string
  storage: string
  /** The node of a local storage; all nodes that have a shared one. */
  nodes: string[]
  shared: boolean
  plugin: string
  content: string[]
  condition: 'available' | 'inactive' | 'unknown'
  why?:
    | 'disabled'
    | 'not active'
    | 'asleep'
    | 'node lost'
    | 'no answer'
    | 'no report yet'
    | undefined
  use?: Use | undefined
  /** Days until full at the current rate; undefined = steady or unknown. */
  fullInDays?: number | undefined
}

export type TaskState = InSite & {
  upid: Upid
  node: string
  type: string
  /** Vmid, storage, or empty. */
  object: string
  user: string
  start: number
  end?: number | undefined
  /** `stopped`: ended by somebody on purpose. */
  outcome: 'running' | 'ok' | 'warnings' | 'stopped' | 'failed'
  /** The status text of Proxmox, unless the outcome is ok. */
  text?: string | undefined
}

export type RestorePoint = {
  volid: string
  storage: string
  at: number
  /** It has failed its verification. */
  isCorrupt: boolean
  isByJarvis: boolean
  isForRehearsal?: boolean
  isOwnerUnknown?: true
}

/** What the backup jobs of Proxmox do for one guest. */
export type BackupJobCoverage = {
  /** For a guest without a job, this many jobs could take it. */
  candidates?: number | undefined
  /** One for each enabled job that includes it. */
  keys: string[]
  /** The ids of the other jobs that include it. */
  switchedOff: string[]
  /** It has jobs, and all are switched off. */
  isOff: boolean
  nextRun?: number
  /** The schedules of its jobs are known, and no run since its last backup is overdue. */
  isOnSchedule: boolean
  /** The first run that should have backed it up, and has not. */
  missed?: { at: number; job: string; storage: string | undefined }
  /**
   * It was backed up regularly and is in no job now. `isLate`: a backup is missing already. `jobNode`:
   * a job would include it on that node.
   */
  dropout?: { isLate: boolean; jobNode: string | undefined } | undefined
}

/** A VMID that has a usable backup and no guest. */
export type DeletedGuest = {
  vmid: Vmid
  /** Those of the newest backup. */
  notes: string | undefined
  last: NonNullable<BackupState['last']>
  count: number
}

export type BackupState = InSite & {
  vmid: Vmid
  name: string
  node: string
  /** The newest complete one that is not known to be corrupt, on the readable storages; undefined = none. */
  last?: { at: number; storage: string; size?: number | undefined; isVerified?: true } | undefined
  /** The complete ones, the newest first, without states saved before a restore. */
  points?: readonly RestorePoint[]
  count: number
  /** Not part of any backup job. */
  uncovered: boolean
  job?: BackupJobCoverage
  /** The guest is newer than the last reading of the backup jobs, or its pool is hidden. */
  isJobUnknown?: true
  /** A backup storage of its node could not be listed, so there may be more. */
  isIncomplete?: true
  /** The names of the disabled storages that hold backups of it, or may hold some. */
  disabledStorages?: string[]
  /** The backups of a container leave out these paths, on one storage or on all. */
  exclusions?: { path: string; storage?: string | undefined }[]
  /** The vzdump.conf of a container's node was not read, so its backups may leave out more. */
  hasUnreadExclusions?: true
  /** `last` may be of another guest with this VMID. */
  isOwnerUnknown?: true
  /** How many backups with its VMID are of another guest. No other field counts them. */
  foreign?: number
}
