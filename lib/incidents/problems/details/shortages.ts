/** A shortage of a node joins the outages that it explains, and names the guest that takes most. Pure. */
import { hours } from '../../../base/clock.ts'
import { bytes, percent, rate } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import { guestKey, guestName } from '../../../cluster/state/find-guest.ts'
import type { GuestState, NodeState } from '../../../cluster/state/types.ts'
import { meaningOf } from '../../diagnosis/reasons.ts'
import type { Problem } from '../problems.ts'
import type { ProblemKind } from '../registry.ts'
import { nodeKey, realGuestsOn } from '../scene.ts'
import type { Scene } from '../types.ts'
import { essentialLine } from '../words.ts'

const MiB = 1024 ** 2
const MAY_BE_SLOW = ['busy', 'starting', 'hangs', 'unknown']

type Resource = {
  measure(guest: GuestState, node: NodeState): number
  /** A guest that takes less is not named, because the node itself or a failing disk is then more likely. */
  least: number
  describe(amount: number): string
  /** Many nodes live with this shortage, so it explains only an outage that follows within this time. */
  explainsForMs?: number
}

const RESOURCES: Partial<Record<ProblemKind, Resource>> = {
  'node.io-wait': {
    measure: ({ diskRate = 0 }) => diskRate,
    least: 5 * MiB,
    describe: (amount) => `reads and writes the most, at ${rate(amount)}`,
  },
  'node.cpu': {
    measure: ({ cpu = 0, cores = 0 }, node) => (node.cores ? (cpu * cores) / node.cores : 0),
    least: 0.2,
    describe: (amount) => `uses the most, with ${percent(amount)} of the node's CPU`,
  },
  'node.memory': {
    measure: ({ memory }) => memory?.used ?? 0,
    least: 512 * MiB,
    describe: (amount) => `uses the most memory, with ${bytes(amount)}`,
    explainsForMs: hours(1),
  },
}

const findLargest = (resource: Resource, node: NodeState, guests: readonly GuestState[]) => {
  const [guest] = guests.toSorted((a, b) => resource.measure(b, node) - resource.measure(a, node))
  const amount = guest ? resource.measure(guest, node) : 0
  if (!guest || amount < resource.least) return undefined
  const sentence = `Of its guests, ${guestName(guest)} ${resource.describe(amount)}.`
  return { guest, line: essentialLine('Largest consumer', sentence.replaceAll('\u2009', ' ')) }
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
  largest: ReturnType<typeof findLargest>
  starves(outage: Problem): boolean
}

const findShortage = (load: Problem, scene: Scene): Shortage | undefined => {
  const resource = RESOURCES[load.kind]
  const node = resource && scene.snapshot.nodes.find((one) => nodeKey(one) === load.object)
  if (!resource || !node) return undefined
  const guests = realGuestsOn(scene, node.name)
  const largest = findLargest(resource, node, guests)
  const until = (scene.seenAtOf?.(load.id) ?? scene.now) + (resource.explainsForMs ?? Infinity)
  // A service that causes the load itself may well need its restart.
  const others = guests.filter((guest) => guest !== largest?.guest).map(guestKey)
  const starves = (one: Problem): boolean =>
    others.includes(one.object) && mayBeStarved(one, scene) && (one.outage?.since ?? 0) <= until
  return { node, largest, starves }
}

/** The outage is reported, because the owner misses the service. The load opens no second incident meanwhile. */
export const withShortage = (problem: Problem, scene: Scene, all: readonly Problem[]): Problem => {
  const own = findShortage(problem, scene)
  if (own) {
    const evidence = own.largest ? [...problem.evidence, own.largest.line] : problem.evidence
    return { ...problem, evidence, isWaiting: all.some(own.starves) }
  }
  if (!problem.outage || !mayBeStarved(problem, scene)) return problem
  for (const load of all) {
    const { node, largest, starves } = findShortage(load, scene) ?? {}
    if (!node || !starves?.(problem)) continue
    const line = essentialLine('Shortage', `Its node ${harmless(node.name)} ${load.says}.`)
    return {
      ...problem,
      evidence: [...problem.evidence, line, ...(largest ? [largest.line] : [])],
      nextStep: largest
        ? `Limit, stop or migrate ${guestName(largest.guest)} if its load does not pass.`
        : `See what keeps ${harmless(node.name)} so busy.`,
      outage: { ...problem.outage, isStarved: true },
    }
  }
  return problem
}
