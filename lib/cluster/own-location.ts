/**
 * Finds the guest or node in which Jarvis runs, by its addresses or the id of its container, so that it stays
 * protected even if it is renamed. If the configuration names another one, both are protected.
 */

import type { networkInterfaces } from 'node:os'
import { hostOf } from '../base/address.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { keyOf } from '../base/keys.ts'
import type { GuestInventory } from './guest-inventory.ts'
import type { Inside, Insides } from './inside/types.ts'
import type { OwnContainer } from './own-container.ts'
import type { NodeState } from './state/types.ts'

/** `guest/103` or `node/pve`, and how it was found. */
export type OwnLocation = { key: string; by: 'MAC' | 'address' | 'container' }

export type Self = {
  /** Undefined = no guest or node matches this machine. */
  found(): OwnLocation | undefined
  /** From the configuration. */
  told(): string | undefined
  /** The configuration names another one. */
  disagrees(): boolean
}

type Options = {
  /** The network interfaces of this machine; read each time. */
  interfaces: typeof networkInterfaces
  inventory: Pick<GuestInventory, 'all' | 'onChange'>
  nodes(): readonly Pick<NodeState, 'name' | 'address'>[]
  told?: string | undefined
  container?: OwnContainer | undefined
  insideOf?: Insides['of'] | undefined
  bus: Pick<Bus<Events>, 'emit'>
}

/** `lookAgain` is to be called after each look into a guest. */
export const createSelf = (options: Options): Self & { lookAgain(): void } => {
  const { interfaces, inventory, nodes, told, bus, container, insideOf } = options
  let found: OwnLocation | undefined
  let reported: string | undefined
  const disagrees = () => told !== undefined && found !== undefined && found.key !== told
  const findByContainer = (): OwnLocation | undefined => {
    for (const [vmid] of inventory.all())
      if (runsContainer(insideOf?.(keyOf('guest', vmid)), container))
        return { key: keyOf('guest', vmid), by: 'container' }
    return undefined
  }
  const locate = (): void => {
    // Keep the last result if the guest is off or a network card is missing for a while.
    found = findOwnLocation(interfaces(), inventory.all(), nodes()) ?? findByContainer() ?? found
    if (!disagrees() || reported === found?.key) return
    reported = found!.key
    bus.emit('safety.elsewhere', { told: told!, found: found!.key, by: found!.by })
  }
  inventory.onChange(locate)
  return {
    found: () => found,
    told: () => told,
    disagrees,
    lookAgain() {
      if (container?.id) locate()
    },
  }
}

const runsContainer = (inside: Inside | undefined, own: OwnContainer | undefined): boolean =>
  own?.id !== undefined &&
  inside?.containers?.some(({ id, state }) => id === own.id && state === 'running') === true

/**
 * Whether the container of Jarvis may be in the guest of this look. `isPlaced`: Jarvis has found or was
 * told where it runs. A guest with its id counts even then, because a clone has the same containers.
 */
export const mayHoldJarvis = (
  inside: Inside | undefined,
  own: OwnContainer | undefined,
  isPlaced: boolean,
): boolean => {
  if (runsContainer(inside, own)) return true
  if (!own || isPlaced) return false
  if (!own.isListed || !inside || inside.isFromAgent) return true
  return inside.incomplete?.includes('containers') === true
}

type Guests = ReturnType<GuestInventory['all']>

/** Compares MAC addresses first because they are more reliable, and guests before nodes. */
export const findOwnLocation = (
  own: ReturnType<typeof networkInterfaces>,
  guests: Guests,
  nodes: readonly Pick<NodeState, 'name' | 'address'>[],
): OwnLocation | undefined => {
  const external = Object.values(own)
    .flatMap((list) => list ?? [])
    .filter((card) => !card.internal)
  const macs = new Set(external.map((c) => c.mac.toLowerCase()).filter((mac) => mac !== NO_MAC))
  const addresses = new Set(external.map((c) => c.address.toLowerCase()).filter(isUnique))
  const guest = (
    by: OwnLocation['by'],
    is: (h: { macs: string[]; addresses: string[] }) => boolean,
  ) => {
    for (const [vmid, hardware] of guests)
      if (is(hardware)) return { key: keyOf('guest', vmid), by }
    return undefined
  }
  const node = nodes.find((n) => n.address && addresses.has(hostOf(n.address).toLowerCase()))
  return (
    guest('MAC', (h) => h.macs.some((mac) => macs.has(mac))) ??
    (node && { key: keyOf('node', node.name), by: 'address' }) ??
    guest('address', (h) => h.addresses.some((address) => addresses.has(address)))
  )
}

/** MAC address of tunnels and of bridges without a network card. */
const NO_MAC = '00:00:00:00:00:00'
/** Link-local addresses are not unique across networks. */
const isUnique = (address: string) => !/^(?:fe80:|169\.254\.|127\.|::1$)/.test(address)
