/** Reads orders for all guests or nodes of the only site. Each of them asks for an approval. */
import type { ClusterSnapshot } from '../../../cluster/state/types.ts'
import type { OrderCall } from './order-calls.ts'

const ORDER =
  /^(?:please )?(update|upgrade|patch|reboot) all (?:(?:the|my) )?(guests|nodes|hosts)(?: please| now)?[.!]?$/i

export const readBulkOrder = (
  message: string,
  { sites, nodes, guests }: ClusterSnapshot,
): OrderCall | undefined => {
  const [, verb, kind] = ORDER.exec(message.trim().toLowerCase()) ?? []
  if (!verb || sites) return undefined
  if (kind !== 'guests') {
    const names = nodes.filter(({ reach }) => reach === 'online').map(({ name }) => name)
    return {
      tool: verb === 'reboot' ? 'node_rolling_reboot' : 'node_update',
      args: { nodes: names },
    }
  }
  const vmids = guests.filter(({ condition }) => condition === 'running').map(({ vmid }) => vmid)
  return verb === 'reboot' ? undefined : { tool: 'guest_update', args: { vmids, leaveOut: true } }
}
