/** The guests and nodes of a snapshot, as the code about applications sees them. Pure. */

import { isKeyOf, parseKey } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { parseRef } from '../../base/sites.ts'
import { findGuestByKey, guestName } from './find-guest.ts'
import type { ClusterSnapshot, GuestState, NodeState } from './types.ts'

/** A node has no VMID, so the compiler finds each place that needs a guest. Its name is without its site. */
export type NodeMachineState = Omit<GuestState, 'kind' | 'vmid'> & {
  kind: 'node'
  vmid?: undefined
  address: string | undefined
}

export type MachineState = GuestState | NodeMachineState

export type Machines = Pick<ClusterSnapshot, 'guests' | 'nodes'>

/** A node that is shutting down stops its services, which is no failure of theirs. */
const toMachine = (node: NodeState): NodeMachineState => {
  const { name } = parseRef(node.name)
  const { site, reach, justBack, isGoingDown, since, uptime, cpu, cores } = node
  const isUp = node.answersSsh || (reach === 'online' && !justBack)
  const condition = isUp && !isGoingDown ? 'running' : 'unknown'
  return {
    site,
    kind: 'node',
    name,
    node: name,
    address: node.address,
    condition,
    isSeenBySsh: node.answersSsh,
    word: condition,
    since,
    template: false,
    tags: [],
    uptime,
    cpu,
    cores,
  }
}

const known = new WeakMap<object, readonly NodeMachineState[]>()

export const listNodeMachines = ({
  nodes,
}: Pick<Machines, 'nodes'>): readonly NodeMachineState[] => {
  if (!known.has(nodes)) known.set(nodes, nodes.map(toMachine))
  return known.get(nodes)!
}

export const listMachines = (snapshot: Machines): MachineState[] => [
  ...snapshot.guests,
  ...listNodeMachines(snapshot),
]

export const isMachineKey = (key: string): boolean => isKeyOf('guest', key) || isKeyOf('node', key)

export const findMachine = (snapshot: Machines, key = ''): MachineState | undefined =>
  isKeyOf('node', key)
    ? listNodeMachines(snapshot).find(({ node }) => node === parseKey(key).ref)
    : findGuestByKey(snapshot, key)

export const findAddress = (
  machine: MachineState | undefined,
  { addressOf }: { addressOf?: ((vmid: number) => string | undefined) | undefined },
): string | undefined =>
  machine?.kind === 'node' ? machine.address : machine && addressOf?.(machine.vmid)

/** Returns `303 homeassistant` or `pve`. */
export const nameMachine = (machine: MachineState): string =>
  machine.kind === 'node' ? nameOf(machine.name) : guestName(machine)

/** A service runs in a guest, but on a node. */
export const choosePreposition = ({ kind }: Pick<MachineState, 'kind'>): 'in' | 'on' =>
  kind === 'node' ? 'on' : 'in'

/** Returns `in 303 homeassistant` or `on pve`. */
export const namePlace = (machine: MachineState): string =>
  `${choosePreposition(machine)} ${nameMachine(machine)}`
