/** What a check-up over SSH adds to a problem of the API, and when that problem waits for one. Pure. */
import { seconds } from '../../../base/clock.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { isOpen } from '../../diagnosis/scene.ts'
import type { Problem } from '../problems.ts'
import { nodeKey } from '../scene.ts'
import { describeFault, listFaults, quoteFault } from '../subjects/sick-nodes.ts'
import type { Scene } from '../types.ts'
import { essentialLine } from '../words.ts'

export const OF_API: readonly string[] = ['cluster.unreachable', 'node.api', 'node.silent']
/** A check-up gives pmxcfs five seconds, and starts with the next poll. */
const CHECKUP_MS = seconds(12)

/** The API answers this soon after its cause is gone, also on a busy node. */
const RETURNS_MS = seconds(45)

const listNodes = ({ object }: Pick<Problem, 'object'>, { snapshot }: Scene): NodeState[] =>
  snapshot.nodes.filter((node) => object === 'cluster' || nodeKey(node) === object)

/** SSH has worked until now, and is about to tell whether the node is on. */
const awaitsCheckup = (problem: Problem, scene: Scene): boolean =>
  scene.now - (scene.seenAtOf?.(problem.id) ?? scene.now) < CHECKUP_MS &&
  listNodes(problem, scene).some((node) => !node.answersSsh && listFaults(scene, node.name))

const isGravelySick = (problem: Pick<Problem, 'object'>, scene: Scene): boolean =>
  listNodes(problem, scene).some(
    (node) => scene.severityOf?.(`node.sick ${nodeKey(node)}`) === 'crit',
  )

/** A side effect that ends first would be reported as resolved while the guests are still off. */
export const awaitsSickNode = (problem: Pick<Problem, 'kind' | 'object'>, scene: Scene): boolean =>
  [...OF_API, 'cluster.hidden'].includes(problem.kind) && isGravelySick(problem, scene)

/** A check-up sees a repair before the poll does. */
const awaitsApi = (problem: Problem, scene: Scene): boolean =>
  scene.now - (scene.seenAtOf?.(problem.id) ?? scene.now) < RETURNS_MS &&
  listNodes(problem, scene).some((node) => isOpen(scene, 'node.sick', nodeKey(node)))

const addCheckup = (problem: Problem, scene: Scene): Problem => {
  const nodes = listNodes(problem, scene)
  for (const { name } of nodes) {
    const fault = listFaults(scene, name)?.find(({ subject }) =>
      problem.kind === 'node.silent'
        ? subject === 'pvestatd'
        : /^pve(?:daemon|proxy)$/.test(subject),
    )
    if (!fault) continue
    const { says, nextStep } = describeFault(fault)
    const cause = essentialLine('Cause', `${nameOf(name)} ${says}`)
    // An alert quotes a log only in place of a reason, and the error of the connection says less.
    const rest = problem.evidence.filter(({ key }) => key !== 'reason' || !fault.line)
    return { ...problem, nextStep, evidence: [cause, ...quoteFault(fault), ...rest] }
  }
  if (problem.cause !== 'unreachable' || nodes.length === 0) return problem
  const readCheckup = ({ name }: NodeState) => scene.probes.node('checkup', name)
  if (nodes.every((node) => readCheckup(node).failure?.kind === 'unreachable')) {
    const nextStep = 'SSH does not answer either. Check the power and the network.'
    return { ...problem, nextStep, isOutOfReach: true }
  }
  const serving = nodes.find((node) => {
    const read = readCheckup(node)
    return node.answersSsh && read.isKnown && read.value.servesApi
  })
  if (!serving) return problem
  const nextStep = `The API of ${nameOf(serving.name)} answers on the node itself. Check whether a firewall blocks port 8006.`
  return { ...problem, nextStep }
}

export const withCheckup = (problem: Problem, scene: Scene): Problem => {
  const isLoss = problem.kind === 'node.lost' || problem.kind === 'cluster.unreachable'
  if (isLoss && awaitsCheckup(problem, scene)) return { ...problem, isWaiting: true }
  // The repair starts the services one after the other.
  const isOfProxmox = problem.kind === 'service.failed' && problem.detail?.startsWith('pve')
  if (isOfProxmox && isGravelySick(problem, scene)) return { ...problem, isWaiting: true }
  if (!OF_API.includes(problem.kind)) return problem
  return awaitsApi(problem, scene) ? { ...problem, isWaiting: true } : addCheckup(problem, scene)
}
