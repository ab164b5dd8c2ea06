/** Builds rules about slow facts. What is not known yields no finding, and proves no health either. */
import { nameOf } from '../base/sanitize.ts'
import type { ClusterFacts, NodeFacts } from '../cluster/probes/topics.ts'
import type { NodeState } from '../cluster/state/types.ts'
import type { ProblemKind } from './problem-kinds.ts'
import { nodeKey, onlineNodes, seesNode } from './scene.ts'
import type { Assessment, Finding, Rule, Scene, Thresholds } from './types.ts'

/** A rule about one fact of each node. */
export const nodeFactRule = <K extends keyof NodeFacts>(
  kind: ProblemKind,
  topic: K,
  judge: (value: NodeFacts[K], node: NodeState, scene: Scene) => Assessment[],
): Rule => ({
  kind,
  find: (scene) =>
    onlineNodes(scene).flatMap((node) => {
      const read = scene.probes.node(topic, node.name)
      return read.isKnown ? judge(read.value, node, scene).map((found) => about(node, found)) : []
    }),
  sees: (scene, object) => seesNode(scene, object) && isKnownOn(scene, topic, object),
})

export const about = (node: NodeState, found: Assessment): Finding => ({
  object: nodeKey(node),
  name: nameOf(node.name),
  severity: 'warn',
  ...found,
})

/** Judges each node that is on, with the thresholds that hold for it. */
export const judgeNodes = (
  scene: Scene,
  judge: (node: NodeState, limits: Thresholds) => Assessment | undefined,
): Finding[] =>
  onlineNodes(scene).flatMap((node) => {
    const found = judge(node, scene.thresholds(nodeKey(node)))
    return found ? [about(node, found)] : []
  })

/** Whether the fact is known on the node with this key; a node that has left needs no facts. */
export const isKnownOn = (scene: Scene, topic: keyof NodeFacts, object: string): boolean => {
  const node = scene.snapshot.nodes.find((n) => nodeKey(n) === object)
  return !node || scene.probes.node(topic, node.name).isKnown
}

/** One finding for all nodes that have the same harmless setting, instead of one each. */
export const settingRule = <K extends keyof NodeFacts>(
  kind: ProblemKind,
  topic: K,
  isMeant: (value: NodeFacts[K], node: string, scene: Scene) => boolean,
  describe: (nodes: string, scene: Scene) => Pick<Finding, 'name' | 'says' | 'nextStep'>,
): Rule => ({
  kind,
  find(scene) {
    const nodes = onlineNodes(scene).flatMap(({ name }) => {
      const read = scene.probes.node(topic, name)
      return read.isKnown && isMeant(read.value, name, scene) ? [nameOf(name)] : []
    })
    if (nodes.length === 0) return []
    return [{ object: 'cluster', severity: 'info', evidence: [], ...describe(list(nodes), scene) }]
  },
  // A node that is off keeps its settings.
  sees: (scene) =>
    scene.snapshot.nodes.length > 0 &&
    scene.snapshot.nodes.every(({ name }) => {
      const read = scene.probes.node(topic, name)
      return read.isKnown && !isMeant(read.value, name, scene)
    }),
})

/** `Home, pve and agent` */
export const list = (names: readonly string[]): string =>
  names.length < 2 ? (names[0] ?? '') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`

/** A rule about one fact of the cluster. */
export const clusterFactRule = <K extends keyof ClusterFacts>(
  kind: ProblemKind,
  topic: K,
  judge: (value: ClusterFacts[K], scene: Scene) => Finding[],
): Rule => ({
  kind,
  find(scene) {
    const read = scene.probes.cluster(topic)
    return read.isKnown ? judge(read.value, scene) : []
  },
  sees: ({ probes }) => probes.cluster(topic).isKnown,
})
