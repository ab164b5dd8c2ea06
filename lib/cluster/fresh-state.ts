/** Decides whether the snapshot is recent enough to base a safety decision on. */

import type { Hardware } from './guest-inventory.ts'
import type { Vmid } from './proxmox/types.ts'
import type { ClusterSnapshot, GuestState, SourceStatus } from './state/types.ts'

const isFresh = ({ at, limit }: SourceStatus, now: number) => at !== undefined && now - at <= limit

export type FreshState = Omit<ClusterSnapshot, 'guests'> & {
  guests: (Pick<GuestState, 'vmid' | 'name' | 'node' | 'tags' | 'ha'> & {
    storages: readonly string[] | undefined
  })[]
}

/**
 * The snapshot with the storages of each guest; undefined if nodes, guests or votes are stale. The
 * storages may be older: disks rarely move, and an old entry can only protect more objects.
 */
export const freshState = (
  snapshot: ClusterSnapshot,
  hardware: (vmid: Vmid) => Hardware | undefined = () => undefined,
): FreshState | undefined => {
  const { parts, nodes, guests, now } = snapshot
  const isKnown = [parts.resources, parts.guests, parts.status].every((part) => isFresh(part, now))
  // While Proxmox is down on nodes that are on, the guests stay where they were last listed.
  const standsStill =
    parts.resources.at !== undefined && nodes.length > 0 && nodes.every((node) => node.answersSsh)
  if (!isKnown && !standsStill) return undefined
  return {
    ...snapshot,
    guests: guests.map(({ vmid, name, node, tags, ha }) => ({
      vmid,
      name,
      node,
      tags,
      ha,
      storages: hardware(vmid)?.storages,
    })),
  }
}
