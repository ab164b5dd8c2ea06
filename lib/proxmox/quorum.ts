/**
 * `/cluster/status` with a quorum that is true now. Each worker of the API keeps that flag until a node
 * joins or leaves (pve-cluster: cfs_set_quorate, cfs_update). So it misses a loss that follows the leave,
 * the end of corosync on the node itself, and `pvecm expected`. The status of HA asks anew each time.
 */
import { type Clock, minutes } from '../base/clock.ts'
import { flag, rows } from './decode.ts'
import type { Failover } from './failover.ts'
import type { CallOptions, Calls } from './request.ts'
import { clusterStatus } from './resources.ts'
import type { ClusterStatus } from './types.ts'

/** While all nodes are online and both answers agree. */
const CONFIRM_EVERY_MS = minutes(1)

export const createStatusReader = (
  { read }: Pick<Calls, 'read'>,
  failover: Pick<Failover, 'updateMembers'>,
  clock: Pick<Clock, 'monotonic'>,
): ((options?: CallOptions) => Promise<ClusterStatus>) => {
  let confirmAt = clock.monotonic() + CONFIRM_EVERY_MS
  return async (options) => {
    const status = clusterStatus(await read('/cluster/status', {}, options))
    const { cluster, nodes } = status
    failover.updateMembers(nodes)
    if (!cluster) return status
    const isWhole = cluster.quorate && nodes.every(({ online }) => online)
    if (isWhole && clock.monotonic() < confirmAt) return status
    // A broken configuration of HA must not block all changes. Proxmox refuses them without quorum anyway.
    const ha = await read('/cluster/ha/status/current', {}, options).catch(() => [])
    const quorum = rows(ha).find(({ type }) => type === 'quorum')
    if (quorum) cluster.quorate = flag(quorum.quorate)
    confirmAt = clock.monotonic() + (cluster.quorate ? CONFIRM_EVERY_MS : 0)
    return status
  }
}
