import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { onlineNode } from '../../lib/incidents/problems/manual.ts'
import { webInterfaceAt } from '../../views/panels/nodes.ts'

/** Every node serves the interface of the whole cluster, and the one in question may not answer. */
export const findProxmoxAddress = (snapshot: ClusterSnapshot): string | undefined => {
  const entry = snapshot.cluster.entry ?? onlineNode(snapshot)
  return webInterfaceAt(snapshot.nodes.find(({ name }) => name === entry)?.address)
}
