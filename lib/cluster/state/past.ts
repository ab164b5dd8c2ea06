/** What rules know of the past of guests, nodes and tasks. The stores of lib/incidents/ keep it. */
import { backupResultsIn, type FailureReason, reasonIn } from '../../base/failures/reasons.ts'
import type { Upid, Vmid } from '../proxmox/types.ts'

/**
 * `oom-kill`: it reached its own memory limit. `node-oom`: its node ran out of memory. `inside`: it was
 * shut down from inside. `node-restart`: it has not run since its node restarted.
 */
export type EndSign = 'oom-kill' | 'node-oom' | 'killed' | 'inside' | 'node-restart'

export type GuestEnd = {
  at: number
  /** The user of the task that stopped it, or who acknowledged it; undefined = nobody. */
  by?: string | undefined
  /** It starts at boot, belongs to HA, or was last seen running. */
  shouldRun: boolean
  /** Undefined: the cause is unknown. */
  sign?: EndSign | undefined
  /** Tasks that ended from then on can explain it (ms); 0 = Jarvis did not see it run. */
  since?: number | undefined
  /** Its last start, if that failed. */
  failedStart?: Upid | undefined
  /** Tasks and journal are still being read, or its node is still starting its guests. */
  isPending?: boolean | undefined
}

export const isCrash = (sign: string | undefined): boolean =>
  sign === 'oom-kill' || sign === 'node-oom' || sign === 'killed'

export const restartPolicies = ['no', 'on-failure', 'unless-stopped', 'always'] as const
export type RestartPolicy = (typeof restartPolicies)[number]

export const DEFAULT_POLICY: RestartPolicy = 'on-failure'

/** Times in ms. */
export type NodeBoot = {
  /** From its uptime, so up to 15 s late, but never after the start of its guests. */
  at: number
  previousAt?: number | undefined
  /** When Jarvis saw that the node had restarted; undefined = the first boot that it knows of. */
  noticedAt?: number | undefined
  /** Undefined: its tasks could not be read. */
  wasShutDown?: boolean | undefined
  /** Since when it is known to be done with starting its guests. */
  readyAt?: number | undefined
}

export type TaskReport = {
  reason: FailureReason
  /** apt fetched nothing from a repository. That is only a warning for it, so the task ends with OK. */
  isIncomplete: boolean
  /** Of a backup: each guest that it reached, with the reason if it failed. */
  guests: ReadonlyMap<Vmid, FailureReason | undefined>
}

export const reportOf = (lines: readonly string[]): TaskReport => ({
  reason: reasonIn(lines),
  isIncomplete: lines.some((line) => line.startsWith('W: Some index files failed to download')),
  guests: backupResultsIn(lines),
})

/** The result of trying a backup in a copy. Times in ms. */
export type RestoreTest = {
  at: number
  /** `not-run`: something else than the backup was in the way, such as a full storage. */
  outcome: 'passed' | 'failed' | 'not-run'
  /** What has passed, or why not. Untrusted. */
  text: string
  /** Its volume. Undefined if no backup was found. */
  backup?: string | undefined
  backupAt?: number | undefined
  /** Its checks passed; it booted and answered a command; or it only started. */
  proof?: 'checks' | 'boot' | 'start' | undefined
  /** Seconds from the begin of the restore until then. */
  recoverS?: number | undefined
  job?: number | undefined
  /** The .pxarexclude files of its container. Only the test of a backup on a backup server searches for them. */
  excludeFiles?: string[] | undefined
  /** The same search has found an older backup that works. */
  hasWorkingOlder?: boolean | undefined
}

/** An update on probation. With neither `snapshot` nor `backup`, its way back is gone. */
export type RecentUpdate = {
  /** Jarvis runs in its guest, and so cannot roll it back. */
  hasJarvis?: boolean | undefined
  vmid: Vmid
  label: string
  job: number
  /** What it installed: `nginx, curl and 3 more`. */
  what: string
  /** A rollback loses what was written from then on (ms). */
  at: number
  snapshot?: string | undefined
  backup?: string | undefined
  /** The Compose projects that can go back to their old images, and the names of all their containers. */
  oldImages?: { projects: string[]; members: string[] } | undefined
  /** When it went back to its old images (ms). */
  revertedAt?: number | undefined
  hasWorked?: boolean | undefined
  /** By name. The checks include those of other guests that depend on it. */
  worked: { checks: string[]; services: string[] }
}
