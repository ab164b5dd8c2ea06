/** Nodes and the quorum that they cost are one incident: that of the quorum. Pure. */
import { minutes } from '../../../base/clock.ts'
import { keyOf } from '../../../base/keys.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { nodeKey, onlineNodes } from '../scene.ts'
import type { Scene } from '../types.ts'
import type { FindLinks } from './graph.ts'

export const QUORUM_LOST = 'quorum.lost cluster'

/** A node that was reported this long before the quorum went is known, and may be acknowledged. */
const SAME_OUTAGE_MS = minutes(10)
/** Nodes do not boot equally fast. The tool that wakes one waits as long. */
const LATE_NODE_MS = minutes(3)

export const lostNodes = ({ snapshot }: Scene): NodeState[] =>
  snapshot.nodes.filter(
    ({ reach, planned, answersSsh }) => reach === 'offline' && !planned && !answersSsh,
  )

/** The lost nodes that the incident of the quorum stands for. Its repair must not wake one that may be shut down. */
export const nodesOfQuorum = (scene: Scene): NodeState[] => {
  const { snapshot, now, sinceOf, isMuted } = scene
  const began = sinceOf?.(QUORUM_LOST)
  const nodes = lostNodes(scene).filter((node) => {
    if (node.mayBeShutDown) return false
    const object = nodeKey(node)
    const reportedAt = sinceOf?.(`node.lost ${object}`) ?? now
    return reportedAt > (began ?? now) - SAME_OUTAGE_MS && !isMuted?.({ kind: 'node.lost', object })
  })
  if (snapshot.cluster.quorate === false) return nodes
  if (began === undefined) return []
  if (snapshot.cluster.quorate === undefined) return nodes
  const lastReturn = Math.max(...onlineNodes(scene).map(({ since }) => since))
  return now - lastReturn < LATE_NODE_MS ? nodes.filter(({ since }) => since <= lastReturn) : []
}

export const linkLostVotes: FindLinks = (problems) =>
  problems
    .filter(({ id }) => id === QUORUM_LOST)
    .map((quorum) => ({
      causes: [quorum],
      effects: problems.filter(
        ({ kind, object }) =>
          kind === 'node.lost' && quorum.nodes?.some((name) => keyOf('node', name) === object),
      ),
    }))
