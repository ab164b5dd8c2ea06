/**
 * `/cluster/status` with a quorum that is true now. Each worker of the API keeps that flag until a node
 * joins or leaves (pve-cluster: cfs_set_quorate, cfs_update). So it misses a loss that follows the leave,
 * the end of corosync on the node itself, and `pvecm expected`. The status of HA asks anew each time.
 */
import { type Clock, minutes, seconds } from '../../../base/clock.ts'
import { flag, rows } from '../decode.ts'
import type { Failover } from '../failover.ts'
import type { CallOptions, Calls } from '../request.ts'
import { clusterStatus } from '../resources.ts'
import type { ClusterStatus } from '../types.ts'

/**
 * This interval holds while all nodes are online and both answers agree. A node without corosync gets
 * no readings of the others, so it must be found out before they count as silent, after 35 s.
 */
const CONFIRM_EVERY_MS = seconds(25)
/** How long a quorum that HA has reported as lost stays lost while its status cannot be read. */
const DENIAL_MS = minutes(10)
const SEARCH_EVERY_MS = seconds(30)
/** The poll waits for the search, and the other nodes may be dead. */
const SEARCH_MS = seconds(2)

export const createStatusReader = (
  { read }: Pick<Calls, 'read'>,
  failover: Failover,
  clock: Pick<Clock, 'monotonic'>,
): ((options?: CallOptions) => Promise<ClusterStatus>) => {
  let confirmAt = clock.monotonic() + CONFIRM_EVERY_MS
  let searchAt = Number.NEGATIVE_INFINITY
  let deniedUntil = Number.NEGATIVE_INFINITY

  const readQuorum = async (options?: CallOptions): Promise<boolean | undefined> => {
    // A broken configuration of HA must not block all changes. Proxmox refuses them without quorum anyway.
    const ha = await read('/cluster/ha/status/current', {}, options).catch(() => [])
    const quorum = rows(ha).find(({ type }) => type === 'quorum')
    return quorum && flag(quorum.quorate)
  }

  /** A node that is cut off speaks only for itself, so one with quorum serves from then on. */
  const changeToMajority = async (options?: CallOptions): Promise<ClusterStatus | undefined> => {
    if (options?.node || clock.monotonic() < searchAt) return undefined
    searchAt = clock.monotonic() + SEARCH_EVERY_MS
    const others = failover.order().filter((entry) => entry !== failover.current())
    const searches = others.map(async (entry) => {
      const there = { ...options, node: entry.name, timeout: SEARCH_MS }
      if (!(await readQuorum(there))) throw new Error('no quorum')
      return { entry, status: clusterStatus(await read('/cluster/status', {}, there)) }
    })
    const found = await Promise.any(searches).catch(() => undefined)
    if (!found) return undefined
    failover.served(found.entry)
    deniedUntil = Number.NEGATIVE_INFINITY
    return found.status
  }

  return async (options) => {
    let status = clusterStatus(await read('/cluster/status', {}, options))
    const { cluster, nodes } = status
    const isWhole = cluster?.quorate && nodes.every(({ online }) => online)
    if (cluster && (!isWhole || clock.monotonic() >= confirmAt)) {
      const confirmed = await readQuorum(options)
      if (confirmed !== undefined) deniedUntil = clock.monotonic() + (confirmed ? 0 : DENIAL_MS)
      cluster.quorate = confirmed ?? (cluster.quorate && clock.monotonic() >= deniedUntil)
      confirmAt = clock.monotonic() + (cluster.quorate ? CONFIRM_EVERY_MS : 0)
      if (!cluster.quorate) status = (await changeToMajority(options)) ?? status
    }
    failover.updateMembers(status.nodes)
    return status
  }
}
