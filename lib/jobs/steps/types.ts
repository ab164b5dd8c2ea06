/** What the jobs for restores and updates work with. */

import type { Clock } from '../../base/clock.ts'
import type { TokenRole } from '../../base/config/connections.ts'
import type { SiteId } from '../../base/sites.ts'
import type { ApplicationsOf } from '../../cluster/applications/types.ts'
import type { BackupOwners } from '../../cluster/backup-owners.ts'
import type { Changes } from '../../cluster/changes/changes.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Bind } from '../../cluster/guest-inventory.ts'
import type { Connection, FileSystem, Inside } from '../../cluster/inside/types.ts'
import type { VirtualHost } from '../../cluster/inside/virtual-hosts.ts'
import type { Proxmox } from '../../cluster/proxmox/client.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import type { Diagnosis } from '../../incidents/diagnosis/record.ts'
import type { StepContext } from '../types.ts'

/** One site, with the names that Proxmox has there. */
export type JobSite = {
  id: SiteId
  clock: Clock
  proxmox: Proxmox
  cluster: Cluster
  changes: Changes
  owners: BackupOwners
  /** Undefined without an SSH key. */
  ssh: Pick<Ssh, 'exec'> | undefined
  /** Jarvis itself runs in the machine with this VMID or key. */
  runsIn(machine: Vmid | string): boolean
  /** Jarvis runs in a container, and cannot rule out that this is in that guest. */
  mayRunIn(vmid: Vmid): boolean
  hasRole(role: TokenRole): boolean
  addressOf(vmid: Vmid): string | undefined
  /** The checks of a machine that are not paused, without those of an earlier guest with its VMID. */
  checksOf(machine: Vmid | string): CheckState[]
  applicationsOf: ApplicationsOf
  /** Those of all sites that are not paused. */
  allChecks(): CheckState[]
  runCheck(name: string): Promise<void>
  /** Undefined unless the check is down. */
  diagnose(check: string): Diagnosis | undefined
  /** A person has muted the guest, its node, or one of its checks or applications. A maintenance window is no mute. */
  isMuted(guest: Pick<GuestRef, 'node' | 'vmid'>): boolean
  /** Replaces what incidents know of its inside. Never rejects. */
  lookAgain(key: string): Promise<void>
  /** The last look into it, unless that is too old. */
  insideOf(key: string): Inside | undefined
  /** Returns the sites of its web servers. Never rejects. */
  readVirtualHosts(vmid: Vmid): Promise<readonly VirtualHost[]>
  /** By the last look into it; undefined without one. */
  hasDocker(vmid: Vmid): boolean | undefined
  /** Proxmox has made the container from an OCI image. */
  isOci(vmid: Vmid): boolean
  /** Those that the looks of the last week have seen. */
  connectionsOf(key: string): readonly Connection[]
  fileSystemsOf(vmid: Vmid): readonly FileSystem[] | undefined
  /** The storages of its disks; undefined until its configuration has been read. */
  storagesOf(vmid: Vmid): readonly string[] | undefined
  /** Where a container sees the folders that it mounts from its node. */
  bindTargetsOf(vmid: Vmid): readonly string[]
  bindsOf(vmid: Vmid): readonly Bind[]
  /** How often guests ask their registries for newer images. 0: only for an update. */
  imageHours: number
  /** Its waiting packages are counted anew. */
  forgetUpdates(vmid: Vmid): void
}

/** The input of each job has its site. */
export type InSite = { site?: SiteId }

/** What building blocks need of the step that calls them. */
export type Step = Omit<StepContext<unknown>, 'input'>
