/** A shortage of a node joins the outages that it explains, and names its cause. Pure. */
import { hours } from '../../../base/clock.ts'
import { bytes } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import { guestKey, guestName } from '../../../cluster/state/find-guest.ts'
import { explainLoad } from '../../../cluster/state/load.ts'
import type { GuestState, NodeState } from '../../../cluster/state/types.ts'
import { meaningOf } from '../../diagnosis/reasons.ts'
import type { Problem } from '../problems.ts'
import type { ProblemKind } from '../registry.ts'
import { nodeKey, realGuestsOn } from '../scene.ts'
import type { Evidence, Scene } from '../types.ts'
import { essentialLine } from '../words.ts'

/** A guest that takes fewer bytes is not named. */
const LEAST_MEMORY = 512 * 1024 ** 2
const MAY_BE_SLOW = ['busy', 'starting', 'hangs', 'unknown']

/** `culprit` is the guest that causes it, if one does. */
type Cause = { culprit?: GuestState | undefined; lines: Evidence[] }

type Resource = {
  explain(node: NodeState, scene: Scene): Cause
  /** Many nodes live with this shortage, so it explains only an outage that follows within this time. */
  explainsForMs?: number
}

const linesOf = (label: string, sentences: readonly string[]): Evidence[] =>
  sentences.length > 0 ? [essentialLine(label, sentences.join(' ').replaceAll('\u2009', ' '))] : []

const ofLoad = (part: 'cpu' | 'disks'): Resource => ({
  explain(node, { snapshot, probes }) {
    const load = explainLoad(node, snapshot, probes)
    const { culprit, causes } = load[part]
    return { culprit, lines: linesOf('Cause', [...causes, ...load.backup]) }
  },
})

const explainMemory: Resource['explain'] = (node, scene) => {
  const usedBy = ({ memory }: GuestState): number => memory?.used ?? 0
  const [culprit] = realGuestsOn(scene, node.name).toSorted((a, b) => usedBy(b) - usedBy(a))
  if (!culprit || usedBy(culprit) < LEAST_MEMORY) return { lines: [] }
  const sentence = `Of its guests, ${guestName(culprit)} uses the most memory, with ${bytes(usedBy(culprit))}.`
  return { culprit, lines: linesOf('Largest consumer', [sentence]) }
}

const RESOURCES: Partial<Record<ProblemKind, Resource>> = {
  'node.io-wait': ofLoad('disks'),
  'node.cpu': ofLoad('cpu'),
  'node.memory': { explain: explainMemory, explainsForMs: hours(1) },
}

/** A starved service answers too late, and shows no fault of its own. */
const mayBeStarved = ({ kind, outage, partOf }: Problem, { checks = [] }: Scene): boolean => {
  if (kind !== 'check.down' || !outage || partOf) return false
  const hasOwnFault = outage.diagnoses.some(({ reason, cause, flaw }) => {
    const { step, guestStep } = meaningOf(reason)
    return flaw || guestStep || step?.runs === 'at-once' || !MAY_BE_SLOW.includes(cause)
  })
  const isLate = checks.some(
    ({ check, last }) =>
      outage.checks.includes(harmless(check.name)) &&
      (last?.code === 'timeout' || last?.status === 504),
  )
  return isLate && !hasOwnFault
}

type Shortage = {
  node: NodeState
  cause: Cause
  starves(outage: Problem): boolean
}

const findShortage = (load: Problem, scene: Scene): Shortage | undefined => {
  const resource = RESOURCES[load.kind]
  const node = resource && scene.snapshot.nodes.find((one) => nodeKey(one) === load.object)
  if (!resource || !node) return undefined
  const guests = realGuestsOn(scene, node.name)
  const cause = resource.explain(node, scene)
  const until = (scene.seenAtOf?.(load.id) ?? scene.now) + (resource.explainsForMs ?? Infinity)
  // A service that causes the load itself may well need its restart.
  const others = guests.filter((guest) => guest !== cause.culprit).map(guestKey)
  const starves = (one: Problem): boolean =>
    others.includes(one.object) && mayBeStarved(one, scene) && (one.outage?.since ?? 0) <= until
  return { node, cause, starves }
}

/** The outage is reported, because the owner misses the service. The load opens no second incident meanwhile. */
export const withShortage = (problem: Problem, scene: Scene, all: readonly Problem[]): Problem => {
  const own = findShortage(problem, scene)
  if (own) {
    const evidence = [...problem.evidence, ...own.cause.lines]
    return { ...problem, evidence, isWaiting: all.some(own.starves) }
  }
  if (!problem.outage || !mayBeStarved(problem, scene)) return problem
  for (const load of all) {
    const { node, cause, starves } = findShortage(load, scene) ?? {}
    if (!node || !starves?.(problem)) continue
    const line = essentialLine('Shortage', `Its node ${harmless(node.name)} ${load.says}.`)
    return {
      ...problem,
      evidence: [...problem.evidence, line, ...(cause?.lines ?? [])],
      nextStep: cause?.culprit
        ? `Limit, stop or migrate ${guestName(cause.culprit)} if its load does not pass.`
        : `See what keeps ${harmless(node.name)} so busy.`,
      outage: { ...problem.outage, isStarved: true },
    }
  }
  return problem
}
