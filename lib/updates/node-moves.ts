/** Plans where the running guests of a node go for its reboot. */
import { type Mover, occupy, readMover, readPlace } from '../job-steps/migration.ts'
import type { JobSite } from '../job-steps/types.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import type { Vmid } from '../proxmox/types.ts'
import { guestsOn, type Move, whyStays } from './node-guests.ts'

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

/** HA moves all of its guests, chooses their nodes itself, and repeats a failed migration without end. */
const placeForHa = ({ movers, targets }: Survey, own?: Vmid): string | undefined => {
  if (targets.length === 0) return ALONE
  for (const mover of movers.filter(isHa))
    for (const target of targets) {
      const why = mover.ref.vmid === own ? OWN : whyStays(mover, target.place, target.free)
      if (why) return `HA moves all of its guests or none, and ${mover.ref.vmid} must stay: ${why}`
      settle(mover, target)
    }
  return undefined
}

export const whyHaStays = async (site: JobSite, node: string): Promise<string | undefined> =>
  placeForHa(await survey(site, node))

export type MovePlan = {
  moves: Move[]
  movedByHa: GuestRef[]
  /** The reason continues a sentence. */
  staying: { vmid: Vmid; why: string }[]
}

/**
 * Of the nodes on which a guest fits, it takes the one with the most memory that no running guest may
 * claim. Free memory changes by the second, and another target would void the approval.
 */
export const planMoves = async (site: JobSite, node: string, own?: Vmid): Promise<MovePlan> => {
  const seen = await survey(site, node)
  const withHa = structuredClone(seen)
  const whyNotHa = placeForHa(withHa, own)
  const { targets } = whyNotHa ? seen : withHa
  const plan: MovePlan = { moves: [], movedByHa: [], staying: [] }
  for (const mover of seen.movers) {
    const { ref } = mover
    if (isHa(mover)) {
      if (whyNotHa) plan.staying.push({ vmid: ref.vmid, why: whyNotHa })
      else plan.movedByHa.push(ref)
      continue
    }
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
