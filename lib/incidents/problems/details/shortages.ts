/** A shortage of a node joins the outages that it explains, and names the guest that takes most. Pure. */
import { hours } from '../../../base/clock.ts'
import { bytes, percent, rate } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { harmless } from '../../../base/sanitize.ts'
import { guestKey, guestName } from '../../../cluster/state/find-guest.ts'
import type { GuestState, NodeState } from '../../../cluster/state/types.ts'
import { meaningOf } from '../../diagnosis/reasons.ts'
import { asPartOf } from '../part-of.ts'
import type { Problem } from '../problems.ts'
import type { ProblemKind } from '../registry.ts'
import { nodeKey, realGuestsOn, storageKey } from '../scene.ts'
import type { Scene } from '../types.ts'
import { essentialLine } from '../words.ts'
import { freeOf, poolBelow, poolName } from '../zfs.ts'

const MiB = 1024 ** 2
/** A storage with less room than this explains why a guest does not start. */
const LEAST_ROOM = 256 * MiB
const FAILS_WITHOUT_ROOM = ['storage-full', 'pre-start', 'unknown']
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

/** The outage leads, because the owner misses the service. The load opens no second incident meanwhile. */
const joinLoad = (problems: Problem[], load: Problem, scene: Scene): Problem[] => {
  const resource = RESOURCES[load.kind]
  const node = resource && scene.snapshot.nodes.find((one) => nodeKey(one) === load.object)
  if (!resource || !node) return problems
  const guests = realGuestsOn(scene, node.name)
  const largest = findLargest(resource, node, guests)
  const lines = largest ? [largest.line] : []
  const until = (scene.seenAtOf?.(load.id) ?? scene.now) + (resource.explainsForMs ?? Infinity)
  // A service that causes the load itself may well need its restart.
  const others = guests.filter((guest) => guest !== largest?.guest).map(guestKey)
  const starved = problems
    .filter(({ object, outage }) => others.includes(object) && !outage?.isStarved)
    .filter((one) => mayBeStarved(one, scene) && (one.outage?.since ?? 0) <= until)
  const nextStep = largest
    ? `Limit, stop or migrate ${guestName(largest.guest)} if its load does not pass.`
    : `See what keeps ${harmless(node.name)} so busy.`
  const shortage = essentialLine('Shortage', `Its node ${harmless(node.name)} ${load.says}.`)
  return problems.map((one) => {
    if (one === load)
      return { ...one, evidence: [...one.evidence, ...lines], isWaiting: starved.length > 0 }
    if (!one.outage || !starved.includes(one)) return one
    const evidence = [...one.evidence, shortage, ...lines]
    return { ...one, evidence, nextStep, outage: { ...one.outage, isStarved: true } }
  })
}

const findFullStorage = (
  problems: Problem[],
  guest: GuestState,
  scene: Scene,
): Problem | undefined => {
  const used = scene.storagesOf?.(guest.vmid) ?? []
  const ids = scene.snapshot.storages
    .filter(({ storage, nodes }) => used.includes(storage) && nodes.includes(guest.node))
    .filter(({ use }) => use && freeOf(use) < LEAST_ROOM)
    .flatMap((storage) => [
      `storage.full ${storageKey(storage)}`,
      `pool.space ${keyOf('node', guest.node)} ${poolName(poolBelow(storage, scene) ?? '')}`,
    ])
  return problems.find((one) => ids.includes(one.id) && !one.partOf && !scene.isMuted?.(one))
}

/** The storage leads, because only room helps. Once it has some, the guest gets its own incident and repair. */
const joinStorage = (problems: Problem[], down: Problem, scene: Scene): Problem[] => {
  const { failedStart, partOf, severity, name, object } = down
  if (!failedStart || !FAILS_WITHOUT_ROOM.includes(failedStart.code)) return problems
  if (partOf || severity !== 'crit' || scene.isMuted?.(down) || scene.hasOwnRunbook?.(down))
    return problems
  const guest = scene.snapshot.guests.find((one) => guestKey(one) === object)
  const full = guest && findFullStorage(problems, guest, scene)
  if (!full) return problems
  const joined: Problem = {
    ...full,
    severity,
    evidence: [
      ...full.evidence,
      essentialLine(name, 'down until there is room', `${name} cannot start until there is room.`),
      ...down.evidence.filter(({ key }) => key === 'affected'),
    ],
    victims: [...(full.victims ?? []), name],
    affected: [...(full.affected ?? []), ...(down.affected ?? [])],
    services: (full.services ?? 0) + (down.services ?? 0),
  }
  return problems.flatMap((one) => {
    if (one === down) return asPartOf(down, full, scene)
    return one === full ? joined : one
  })
}

export const withShortages = (problems: Problem[], scene: Scene): Problem[] => {
  let joined = problems
  for (const problem of problems)
    joined = joinStorage(joinLoad(joined, problem, scene), problem, scene)
  return joined
}
