import { isFresh } from '../../lib/base/clock.ts'
import { count } from '../../lib/base/format.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { StateSign } from '../components/icons.ts'

/** One line about a site, from its own snapshot. */
export const stateOfSite = (snapshot: ClusterSnapshot): { sign: StateSign; text: string } => {
  const { parts, cluster, nodes, guests, now } = snapshot
  const { failure } = parts.resources
  if (!isFresh(parts.resources, now))
    return failure
      ? { sign: 'failed', text: `Not responding: ${failure.text}` }
      : { sign: 'unknown', text: 'No data yet.' }
  const online = nodes.filter(({ reach }) => reach === 'online').length
  const text = `${online} of ${count(nodes.length, 'node')} online, ${count(guests.length, 'guest')}.`
  if (cluster.quorate === false) return { sign: 'failed', text: `No quorum. ${text}` }
  return { sign: online === nodes.length ? 'well' : 'attention', text }
}
