/**
 * Everything that probes find out about nodes and cluster, how often, and how long a read may take (ms).
 * The intervals are as long as the news can wait.
 */

import { hours, minutes, seconds } from '../../base/clock.ts'
import type { ClusterHealth, NodeHealth } from '../../proxmox/health.ts'
import type { ProbeCommand } from './command.ts'
import { dockerBlocksGuests } from './commands/bridge-filter.ts'
import { failedUnits } from './commands/failed-units.ts'
import { journal } from './commands/journal.ts'
import { networkMounts } from './commands/network-mounts.ts'
import { degradedArrays } from './commands/raid.ts'
import { samba } from './commands/samba.ts'
import { securityUpdates } from './commands/security-updates.ts'
import { acceptsPasswords } from './commands/ssh-passwords.ts'
import { strayMachines } from './commands/stray-machines.ts'
import { stuckProcesses } from './commands/stuck-processes.ts'
import { hiddenUsbDisks } from './commands/usb-disks.ts'
import type { UnhealthyContainers } from './containers.ts'
import { crashEvidence } from './crash-evidence.ts'

export type Timing = { every: number; limit: number }

/** Through the API of Proxmox, for each node. */
export const nodeTopics: Record<keyof NodeHealth, Timing> = {
  clockAhead: { every: minutes(5), limit: seconds(10) },
  thinPools: { every: minutes(5), limit: seconds(10) },
  zfsPools: { every: minutes(5), limit: seconds(10) },
  replication: { every: minutes(5), limit: seconds(10) },
  backups: { every: minutes(10), limit: seconds(10) },
  // Took 1 to 17 s; with SSH the failed units tell more.
  failedServices: { every: minutes(30), limit: seconds(20) },
  updates: { every: hours(1), limit: seconds(20) },
  // Can wake sleeping disks.
  disks: { every: hours(6), limit: seconds(60) },
  certificates: { every: hours(6), limit: seconds(10) },
  lacksSubscription: { every: hours(12), limit: seconds(10) },
}

/** Through the API of Proxmox, once for the cluster. */
export const clusterTopics: Record<keyof ClusterHealth, Timing> = {
  maintenance: { every: minutes(1), limit: seconds(10) },
  ceph: { every: minutes(5), limit: seconds(10) },
  storageConfigs: { every: minutes(10), limit: seconds(10) },
  hasFirewall: { every: hours(1), limit: seconds(10) },
}

const run = <T>(command: ProbeCommand<T>, every: number, limit = seconds(15)) => ({
  command,
  every,
  limit,
})

/** By a command over SSH, on each node. */
export const commandTopics = {
  stuckProcesses: run(stuckProcesses, minutes(2)),
  failedUnits: run(failedUnits, minutes(5)),
  journal: run(journal, minutes(5)),
  degradedArrays: run(degradedArrays, minutes(5)),
  networkMounts: run(networkMounts, minutes(5), seconds(30)),
  dockerBlocksGuests: run(dockerBlocksGuests, minutes(15)),
  strayMachines: run(strayMachines, minutes(15)),
  hiddenUsbDisks: run(hiddenUsbDisks, minutes(15)),
  samba: run(samba, hours(1)),
  // Half a second of processor time.
  securityUpdates: run(securityUpdates, hours(1), seconds(60)),
  acceptsPasswords: run(acceptsPasswords, hours(6)),
  crashEvidence: run(crashEvidence, hours(6)),
}

type Answers<T> = {
  [K in keyof T]: T[K] extends (...args: never[]) => Promise<infer V> ? V : never
}
type Outputs<T> = { [K in keyof T]: T[K] extends { command: ProbeCommand<infer V> } ? V : never }

export type NodeFacts = Answers<NodeHealth> & Outputs<typeof commandTopics>
export type ClusterFacts = Answers<ClusterHealth> & { unhealthyContainers: UnhealthyContainers }
