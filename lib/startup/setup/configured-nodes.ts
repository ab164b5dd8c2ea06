/** Connections to the nodes of an existing configuration, with the certificates that it trusts. */
import type { Clock } from '../../base/clock.ts'
import { type ClusterConfig, tokenFor } from '../../base/config/cluster.ts'
import { placeOf } from '../../cluster/proxmox/tls.ts'
import { loginByToken, type SessionOptions } from './first-connection.ts'

export const optionsFor = (
  cluster: ClusterConfig,
  node: ClusterConfig['nodes'][number],
  clock: Clock,
): SessionOptions => ({
  place: placeOf(node.address),
  trust: node.fingerprint ? { fingerprint: node.fingerprint } : { ca: cluster.ca },
  name: node.name,
  clock,
})

/** The first node that answers. Throws what the last one failed with. */
export const findAnsweringNode = async (
  cluster: ClusterConfig,
  clock: Clock,
): Promise<SessionOptions> => {
  let failure: unknown
  for (const node of cluster.nodes) {
    const options = optionsFor(cluster, node, clock)
    const session = loginByToken(options, tokenFor(cluster, 'audit')!)
    try {
      await session.call('GET', '/version')
      return options
    } catch (error) {
      failure = error
    } finally {
      session.close()
    }
  }
  throw failure
}
