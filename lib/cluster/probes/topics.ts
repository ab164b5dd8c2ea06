/**
 * What shared probes find out about nodes and cluster, how often, and how long a read may take (ms).
 * The intervals are as long as the news can wait.
 */

import { hours, minutes, seconds } from '../../base/clock.ts'
import { BOOT_CHECKS_MS, buildBootChecks } from '../boot/checks.ts'
import type { ClusterHealth, NodeHealth } from '../proxmox/health.ts'
import type { BusyProgram } from './busy-processes.ts'
import type { Checkup } from './checkup/parse.ts'
import type { OwnProbe, ProbeCommand } from './command.ts'
import { failedUnits } from './commands/failed-units.ts'
import { fstabMounts } from './commands/fstab-mounts.ts'
import { jobErrors } from './commands/job-errors.ts'
import { journal } from './commands/journal.ts'
import { kernel } from './commands/kernel.ts'
import { largeFolders } from './commands/large-folders.ts'
import { samba } from './commands/samba.ts'
import { smart } from './commands/smart.ts'
import type { HostContainers } from './containers.ts'
import { crashEvidence } from './crash-evidence.ts'

export type ProbeTiming = { every: number; limit: number }

/** Through the API of Proxmox, for each node. */
export const nodeTopics: Record<keyof NodeHealth, ProbeTiming> = {
  clockAhead: { every: minutes(5), limit: seconds(10) },
  thinPools: { every: minutes(5), limit: seconds(10) },
  zfsPools: { every: minutes(5), limit: seconds(10) },
  replication: { every: minutes(5), limit: seconds(10) },
  runningBackups: { every: minutes(5), limit: seconds(10) },
  backups: { every: minutes(10), limit: seconds(10) },
  // Also read when a node returns, and when a check of one of its guests fails.
  bridgePorts: { every: minutes(10), limit: seconds(10) },
  // Took 1 to 17 s; with SSH the failed units tell more.
  failedServices: { every: minutes(30), limit: seconds(20) },
  updates: { every: hours(1), limit: seconds(20) },
  // Without SSH, it can wake sleeping disks.
  disks: { every: hours(6), limit: seconds(60) },
  certificates: { every: hours(6), limit: seconds(10) },
  lacksSubscription: { every: hours(12), limit: seconds(10) },
}

/** Through the API of Proxmox, once for the cluster. */
export const clusterTopics: Record<keyof ClusterHealth, ProbeTiming> = {
  maintenance: { every: minutes(1), limit: seconds(10) },
  ceph: { every: minutes(5), limit: seconds(10) },
  storageConfigs: { every: minutes(10), limit: seconds(10) },
  hasFirewall: { every: hours(1), limit: seconds(10) },
  rejectsOperateToken: { every: hours(1), limit: seconds(10) },
  tokenExpiries: { every: hours(1), limit: seconds(10) },
}

/** By a command over SSH, on each node. A command that only one subject reads is in its file in lib/incidents/problems/. */
const commandTopics = {
  failedUnits: { ...failedUnits, every: minutes(5), readsLog: false },
  journal: { ...journal, every: minutes(5), readsLog: true },
  fstabMounts: { ...fstabMounts, every: minutes(15), readsLog: false },
  largeFolders: { ...largeFolders, every: minutes(15), limit: seconds(30), readsLog: false },
  kernel: { ...kernel, every: minutes(15), readsLog: false },
  smart: { ...smart, every: hours(1), limit: seconds(60), readsLog: false },
  samba: { ...samba, every: hours(1), readsLog: true },
  // These two are also read after each change of a node's own files or packages.
  jobErrors: { ...jobErrors, every: hours(6), limit: seconds(30), readsLog: false },
  boot: { ...buildBootChecks(), every: hours(6), limit: BOOT_CHECKS_MS, readsLog: false },
  crashEvidence: { ...crashEvidence, every: hours(6), readsLog: false },
}

export const sharedCommands: readonly OwnProbe<unknown>[] = Object.entries(commandTopics).map(
  ([name, probe]) => ({ name, ...probe }),
)

type Answers<T> = {
  [K in keyof T]: T[K] extends (...args: never[]) => Promise<infer V> ? V : never
}
type Outputs<T> = { [K in keyof T]: T[K] extends ProbeCommand<infer V> ? V : never }

export type NodeFacts = Answers<NodeHealth> &
  Outputs<typeof commandTopics> & {
    checkup: Checkup
    lacksSpareKey: boolean
    busyProcesses: BusyProgram[]
  }
export type ClusterFacts = Answers<ClusterHealth> & {
  hostContainers: HostContainers
}
