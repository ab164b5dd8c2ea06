/** The read-only part of the Proxmox client that the snapshot needs. */

import type { GuestKind } from '../../base/conditions.ts'
import type { TokenRole } from '../../base/config/connections.ts'
import type { HealthApi } from '../proxmox/health.ts'
import type {
  BackupJob,
  ClusterStatus,
  GuestStatus,
  NotBackedUp,
  Permissions,
  QuorumDevice,
  Resources,
  RrdSample,
  StorageContent,
  StorageRow,
  TaskRow,
  Timeframe,
  Vmid,
} from '../proxmox/types.ts'

export type ProxmoxSource = {
  cluster: {
    resources(): Promise<Resources>
    status(): Promise<ClusterStatus>
    tasks(): Promise<TaskRow[]>
    backupJobs(): Promise<BackupJob[]>
    notBackedUp(): Promise<NotBackedUp[]>
    votes(): Promise<Map<string, number>>
    quorumDevice(): Promise<QuorumDevice | undefined>
  }
  nodes: {
    rrd(node: string, timeframe: Timeframe): Promise<RrdSample[]>
    timeZone(node: string): Promise<string | undefined>
    backupDefaults(node: string, storage: string): Promise<{ excluded?: string | undefined }>
    storages(node: string): Promise<StorageRow[]>
    storageRrd(node: string, storage: string, timeframe: Timeframe): Promise<RrdSample[]>
    storageContent(
      node: string,
      storage: string,
      content?: string,
      options?: { role?: TokenRole; timeout?: number },
    ): Promise<StorageContent[]>
  }
  guests: {
    status(ref: { node: string; kind: GuestKind; vmid: Vmid }): Promise<GuestStatus>
    rrd(
      ref: { node: string; kind: GuestKind; vmid: Vmid },
      timeframe: Timeframe,
    ): Promise<RrdSample[]>
  }
  health: HealthApi
  permissions(role?: TokenRole): Promise<Permissions>
  /** The id of a token, never its secret; undefined = not configured. */
  tokenId?(role: TokenRole): string | undefined
  reach: { entry(): string }
}
