/** Plans where the running guests of a node go for its reboot. */
import { AppError } from '../../base/errors.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { isOffTarget, type Mover, occupy, readMover, readPlace } from '../steps/migration.ts'
import type { JobSite } from '../steps/types.ts'
import { guestsOn, type Move, whyStays } from './node-guests.ts'
import { migratesAtShutdown } from './node-ha.ts'

const survey = async (site: JobSite, node: string) => {
  const { proxmox } = site
  const [rows, resources, from] = await Promise.all([
    proxmox.nodes.list(),
    proxmox.cluster.resources(),
    readPlace(proxmox, node),
  ])
  const runningOn = (name: string) =>
    resources.guests.filter((guest) => guest.node === name && guest.status === 'running')
  const others = rows.filter((row) => row.node !== node && row.status === 'online')
  const targets = await Promise.all(
    others.map(async ({ node, mem = 0, maxmem = 0 }) => ({
      place: await readPlace(proxmox, node),
      free: maxmem - mem,
      unclaimed: runningOn(node).reduce((rest, guest) => rest - (guest.maxmem ?? 0), maxmem),
    })),
  )
  const running = (await guestsOn(site, node)).filter(({ isRunning }) => isRunning)
  const movers = await Promise.all(running.map(({ ref }) => readMover(proxmox, ref, from)))
  return { targets, movers }
}

type Survey = Awaited<ReturnType<typeof survey>>
type Target = Survey['targets'][number]

const settle = (mover: Mover, target: Target): void => {
  occupy(mover, target.place)
  target.free -= mover.status.maxmem ?? 0
  target.unclaimed -= mover.status.maxmem ?? 0
}

const isHa = ({ status }: Mover): boolean => status.ha?.managed === true
const OWN = 'Jarvis runs in it'
const ALONE = 'no other node is online'

const choicesOfHa = (mover: Mover, targets: readonly Target[]): Target[] =>
  targets.filter(({ place }) => !mover.barredByHa.includes(place.node))

/** HA moves all of its guests, chooses their nodes itself, and repeats a failed migration without end. */
const placeForHa = ({ movers, targets }: Survey, own?: Vmid): string | undefined => {
  for (const mover of movers.filter(isHa)) {
    const { vmid } = mover.ref
    const choices = choicesOfHa(mover, targets)
    if (choices.length === 0) return `${vmid} must stay: no other node can take it`
    // HA migrates with `force`, with which Proxmox also takes a node that is no target of a replication.
    const forced = { ...mover, targets: [] }
    for (const target of choices) {
      const why = vmid === own ? OWN : whyStays(forced, target.place, target.free)
      if (why) return `HA moves all of its guests or none, and ${vmid} must stay: ${why}`
      settle(mover, target)
    }
  }
  return undefined
}

export const whyHaStays = async (site: JobSite, node: string): Promise<string | undefined> =>
  placeForHa(await survey(site, node))

/** Continues a sentence. */
export const whyShutdownHangs = async (
  site: JobSite,
  node: string,
): Promise<string | undefined> => {
  const why = (await migratesAtShutdown(site)) ? await whyHaStays(site, node) : undefined
  return (
    why &&
    `${node} would hang in its shutdown or overload another node, because HA has the shutdown policy migrate: ${why}`
  )
}

export const requireShutdown = async (site: JobSite, node: string): Promise<void> => {
  const why = await whyShutdownHangs(site, node)
  if (why)
    throw new AppError('conflict', `${why}.`, {
      next: 'Shut that guest down first, or choose another shutdown policy in the options of the datacenter.',
      details: { rule: 'state' },
    })
}

export type MovePlan = {
  moves: Move[]
  movedByHa: GuestRef[]
  /** The reason continues a sentence. */
  staying: { vmid: Vmid; why: string }[]
  /** Replicated guests of HA, with the nodes that HA may choose although they are no targets. */
  strays: { vmid: Vmid; nodes: string[] }[]
}

/**
 * Of the nodes on which a guest fits, it takes the one with the most memory that no running guest may
 * claim. Free memory changes by the second, and another target would void the approval.
 */
export const planMoves = async (
  site: JobSite,
  node: string,
  { migrate, own }: { migrate: boolean; own: Vmid | undefined },
): Promise<MovePlan> => {
  const plan: MovePlan = { moves: [], movedByHa: [], staying: [], strays: [] }
  // By that policy HA moves its guests in any case, also the one with Jarvis.
  const isByPolicy = await migratesAtShutdown(site)
  if (!migrate && !isByPolicy) return plan
  const seen = await survey(site, node)
  const withHa = structuredClone(seen)
  const whyNotHa = placeForHa(withHa, isByPolicy ? undefined : own)
  const { targets } = whyNotHa ? seen : withHa
  for (const mover of seen.movers) {
    const { ref } = mover
    if (isHa(mover)) {
      if (whyNotHa) plan.staying.push({ vmid: ref.vmid, why: whyNotHa })
      else plan.movedByHa.push(ref)
      const choices = choicesOfHa(mover, targets).map(({ place }) => place.node)
      const nodes = choices.filter((name) => isOffTarget(mover, name)).sort()
      if (!whyNotHa && nodes.length > 0) plan.strays.push({ vmid: ref.vmid, nodes })
      continue
    }
    if (!migrate) continue
    targets.sort((a, b) => b.unclaimed - a.unclaimed || a.place.node.localeCompare(b.place.node))
    const reasons = targets.map((t) => (ref.vmid === own ? OWN : whyStays(mover, t.place, t.free)))
    const target = targets[reasons.indexOf(undefined)]
    if (target) {
      settle(mover, target)
      plan.moves.push({ ...ref, to: target.place.node })
    } else plan.staying.push({ vmid: ref.vmid, why: [...new Set(reasons)].join(', and ') || ALONE })
  }
  return plan
}
