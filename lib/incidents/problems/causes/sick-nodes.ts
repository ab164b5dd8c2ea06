/** What the API shows of a sick node belongs to the incident that names the cause. Pure. */
import { seconds } from '../../../base/clock.ts'
import { keyOf } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { API_URLS, GUEST_UNIT, NODE_UNITS } from '../../../cluster/probes/checkup/script.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { isOpen } from '../../diagnosis/scene.ts'
import { asPartOf } from '../part-of.ts'
import type { Problem } from '../problems.ts'
import { nodeKey } from '../scene.ts'
import { describeFault, listFaults, quoteFault } from '../subjects/sick-nodes.ts'
import type { Scene } from '../types.ts'
import { essentialLine } from '../words.ts'
import { lostNodes } from './quorum.ts'

const OF_API = ['cluster.unreachable', 'node.api', 'node.silent']
/** A check-up gives pmxcfs five seconds, and starts with the next poll. */
const CHECKUP_MS = seconds(12)

/** The API answers this soon after its cause is gone, also on a busy node. */
const RETURNS_MS = seconds(45)

const explains = (sick: Problem, problem: Problem, scene: Scene): boolean => {
  const { kind, object, detail = '', failedStart } = problem
  if (kind === 'guest.stopped' && !failedStart)
    return sick.waitingGuests?.some((vmid) => keyOf('guest', vmid) === object) === true
  if (sick.cause === 'guests') return false
  if (object !== sick.object && object !== 'cluster') return false
  const units = sick.proxmoxFaults?.map(({ subject }) => subject) ?? ['corosync']
  if (kind === 'service.failed')
    return units.includes(detail.replace(/\.service$/, '')) || isLeftOver(detail, units)
  if (kind === 'certificate.key') return sick.cause === 'key' || units.includes('pve-cluster')
  if (kind === 'node.disk') return sick.cause === 'disk'
  if (kind === 'node.next-boot') return sick.cause === 'name' && detail === 'name'
  if (kind === 'node.silent' && units.includes('pvestatd')) return true
  if (kind === 'quorum.lost') return units.includes('corosync') && lostNodes(scene).length === 0
  const isOfBoot = units.includes(GUEST_UNIT) && units.some((unit) => unit in API_URLS)
  const isDeep =
    isOfBoot || sick.cause === 'disk' || (sick.cause !== 'web' && !NODE_UNITS.includes(units[0]!))
  return isDeep && [...OF_API, 'cluster.hidden'].includes(kind)
}

/** No unit of Proxmox can start without pmxcfs. */
const isLeftOver = (unit: string, dead: readonly string[]): boolean =>
  dead.includes('pve-cluster') && unit.startsWith('pve')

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

/** The boot checks do not run on a node without its API, so the warning that has come true is no finding now. */
const listWarnings = (sick: Problem, scene: Scene): Problem[] =>
  ((scene.openOn?.('node.next-boot', sick.object) ?? []) as Problem[]).filter((one) =>
    explains(sick, one, scene),
  )

export const withSickCauses = (problems: Problem[], scene: Scene): Problem[] => {
  const sick = problems.filter((one) => one.kind === 'node.sick' && !scene.isMuted?.(one))
  // The API of the only node is that of the cluster.
  const ofOnlyApi = scene.snapshot.cluster.standalone
    ? problems.find((one) => one.kind === 'cluster.unreachable' && !scene.isMuted?.(one))
    : undefined
  // Proxmox cannot list its members while its host name has no address.
  const ofName = problems.find((one) => one.kind === 'node.next-boot' && one.detail === 'name')
  const warnings = sick
    .flatMap((one) => listWarnings(one, scene))
    .filter(({ id }) => !problems.some((one) => one.id === id))
  return [...problems, ...warnings].flatMap((problem) => {
    const cause =
      sick.find((one) => explains(one, problem, scene)) ??
      (problem.kind === 'node.api' ? ofOnlyApi : undefined) ??
      (problem.kind === 'cluster.hidden' && problem.detail === 'status' ? ofName : undefined)
    if (cause && !scene.hasOwnRunbook?.(problem)) return asPartOf(problem, cause, scene)
    const isLoss = problem.kind === 'node.lost' || problem.kind === 'cluster.unreachable'
    if (isLoss && awaitsCheckup(problem, scene)) return { ...problem, isWaiting: true }
    // The repair starts the services one after the other.
    const isOfProxmox = problem.kind === 'service.failed' && problem.detail?.startsWith('pve')
    if (isOfProxmox && isGravelySick(problem, scene)) return { ...problem, isWaiting: true }
    if (!OF_API.includes(problem.kind)) return problem
    return awaitsApi(problem, scene) ? { ...problem, isWaiting: true } : addCheckup(problem, scene)
  })
}
