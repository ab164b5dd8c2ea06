/** Counts votes as corosync does: those of the nodes and of a QDevice. */
import type { ClusterStatus, QuorumDevice } from '../proxmox/types.ts'
import type { Votes } from './types.ts'

export type VoteSources = {
  /** From corosync.conf. Undefined if it cannot be read: then each node counts as one vote. */
  votes?: ReadonlyMap<string, number> | undefined
  /** Undefined = none, or it cannot be read. */
  device?: QuorumDevice | undefined
}

/** Undefined for a standalone node. */
export const countVotes = (
  { cluster, nodes }: ClusterStatus,
  { votes, device }: VoteSources,
): Votes | undefined => {
  if (!cluster) return undefined
  const sum = (some: typeof nodes) => some.reduce((n, { name }) => n + (votes?.get(name) ?? 1), 0)
  const ofDevice = device?.votes ?? 0
  const online = sum(nodes.filter((n) => n.online)) + (device?.isConnected ? ofDevice : 0)
  const total = sum(nodes) + ofDevice
  return {
    online,
    total,
    needed: neededOf(Math.floor(total / 2) + 1, online, cluster.quorate),
    ...(ofDevice > 0 && { device: ofDevice }),
    ...(votes ? {} : { assumed: true }),
  }
}

/**
 * What Proxmox says of quorum outranks the sum: with `two_node: 1` one of two nodes is enough, and the
 * API does not show this setting.
 */
const neededOf = (majority: number, online: number, isQuorate: boolean) =>
  isQuorate ? Math.min(majority, online) : Math.max(majority, online + 1)
