/** Builds rules about slow facts. What is not known yields no finding, and proves no health either. */

import { list } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { OwnProbe } from '../../cluster/probes/command.ts'
import type { Probed, ProbeResults } from '../../cluster/probes/results.ts'
import type { ClusterFacts, NodeFacts } from '../../cluster/probes/topics.ts'
import type { NodeState } from '../../cluster/state/types.ts'
import { nodeKey, onlineNodes, seesNode } from './scene.ts'
import type { ThresholdValues } from './thresholds.ts'
import type { Assessment, Finding, NodeTopic, ProblemRule, Scene } from './types.ts'

export type Fact<K> = K extends OwnProbe<infer Value> ? Value : NodeFacts[K & keyof NodeFacts]

export const topicName = (topic: NodeTopic): string =>
  typeof topic === 'string' ? topic : topic.name

export const factOn = <K extends NodeTopic>(probes: ProbeResults, topic: K, node: string) =>
  probes.node(topicName(topic) as keyof NodeFacts, node) as Probed<Fact<K>>

/** A rule about one fact of each node. */
export const nodeFactRule = <K extends NodeTopic, Own extends string = never>(
  topic: K,
  judge: (value: Fact<K>, node: NodeState, scene: Scene<Own>) => Assessment[],
): ProblemRule<Own> => ({
  reads: topic,
  find: (scene) =>
    onlineNodes(scene).flatMap((node) => {
      const read = factOn(scene.probes, topic, node.name)
      return read.isKnown ? judge(read.value, node, scene).map((found) => about(node, found)) : []
    }),
  sees: (scene, object) => seesNode(scene, object) && isKnownOn(scene, topic, object),
})

/** A rule about the parts of each node that a fact lists. `isJudged`: see `Rule.seesPart`. */
export const partRule = <K extends NodeTopic>(
  topic: K,
  judge: (value: Fact<K>, node: NodeState, scene: Scene) => Assessment[],
  isJudged: (value: Fact<K>, detail: string, node: NodeState, scene: Scene) => boolean,
): ProblemRule => ({
  ...nodeFactRule(topic, judge),
  seesPart(scene, object, detail) {
    const node = scene.snapshot.nodes.find((one) => nodeKey(one) === object)
    if (!node) return false
    const read = factOn(scene.probes, topic, node.name)
    return read.isKnown && isJudged(read.value, detail, node, scene)
  },
})

export const about = (node: NodeState, found: Assessment): Finding => ({
  object: nodeKey(node),
  name: nameOf(node.name),
  severity: 'warn',
  ...found,
})

/** Judges each node that is on, with the thresholds that hold for it. */
export const judgeNodes = <Own extends string = never>(
  scene: Scene<Own>,
  judge: (node: NodeState, limits: ThresholdValues<Own>) => Assessment | undefined,
): Finding[] =>
  onlineNodes(scene).flatMap((node) => {
    const found = judge(node, scene.thresholds(nodeKey(node)))
    return found ? [about(node, found)] : []
  })

/** Whether the fact is known on the node with this key; a node that has left needs no facts. */
export const isKnownOn = (scene: Scene, topic: NodeTopic, object: string): boolean => {
  const node = scene.snapshot.nodes.find((n) => nodeKey(n) === object)
  return !node || factOn(scene.probes, topic, node.name).isKnown
}

/** One finding for all nodes that have the same harmless setting, instead of one each. */
export const settingRule = <K extends NodeTopic>(
  topic: K,
  isMeant: (value: Fact<K>, node: string, scene: Scene) => boolean,
  describe: (nodes: string, scene: Scene) => Pick<Finding, 'name' | 'says' | 'nextStep'>,
): ProblemRule => ({
  reads: topic,
  find(scene) {
    const nodes = onlineNodes(scene).flatMap(({ name }) => {
      const read = factOn(scene.probes, topic, name)
      return read.isKnown && isMeant(read.value, name, scene) ? [name] : []
    })
    if (nodes.length === 0) return []
    const words = describe(list(nodes.map((name) => nameOf(name))), scene)
    return [{ object: 'cluster', severity: 'info', evidence: [], nodes, ...words }]
  },
  // A node that is off keeps its settings.
  sees: (scene) =>
    scene.snapshot.nodes.length > 0 &&
    scene.snapshot.nodes.every(({ name }) => {
      const read = factOn(scene.probes, topic, name)
      return read.isKnown && !isMeant(read.value, name, scene)
    }),
})

/** A rule about one fact of the cluster. */
export const clusterFactRule = <K extends keyof ClusterFacts, Own extends string = never>(
  topic: K,
  judge: (value: ClusterFacts[K], scene: Scene<Own>) => Finding[],
): ProblemRule<Own> => ({
  reads: topic,
  find(scene) {
    const read = scene.probes.cluster(topic)
    return read.isKnown ? judge(read.value, scene) : []
  },
  sees: ({ probes }) => probes.cluster(topic).isKnown,
})
