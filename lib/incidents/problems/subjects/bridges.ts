/** Bridges that have lost their network card, or the ports of their guests. */

import { minutes } from '../../../base/clock.ts'
import { list } from '../../../base/format.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { BridgePorts } from '../../../cluster/proxmox/network/bridge-ports.ts'
import { revertNodeChange } from '../../repairs/node.ts'
import { onNode, type Repair } from '../../repairs/repair.ts'
import { FACT, failure, subject } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import type { Reasoned } from '../manual.ts'
import { cutOffRule } from '../of-nodes/cut-off.ts'
import { loosePorts } from '../of-nodes/loose-ports.ts'
import { realGuestsOn } from '../scene.ts'
import type { ProblemSeverity } from '../types.ts'
import { pageLine } from '../words.ts'
import { named } from './nodes.ts'

const listOf = (names: readonly string[]): string => list(names.map((name) => nameOf(name)))

const adviceFor = ({ unusedCards }: BridgePorts): string => {
  if (unusedCards.length === 0)
    return 'The node has no unused card. Check whether the card is plugged in and its driver is loaded.'
  const guess = unusedCards.length > 1 ? 'one of the unused cards' : 'the unused card'
  return `The card was probably renamed, and is now ${guess} ${listOf(unusedCards)}. If so, put the new name into /etc/network/interfaces.`
}

const withoutPort = nodeFactRule('bridgePorts', (ports, node, scene) => {
  const bridges = ports.withoutPort.map(({ bridge }) => bridge)
  if (bridges.length === 0) return []
  const guests = realGuestsOn(scene, node.name).filter(({ vmid }) =>
    scene.hardwareOf?.(vmid)?.bridges?.some((bridge) => bridges.includes(bridge)),
  )
  const running = guests.filter(({ condition }) => condition !== 'stopped')
  const whileNoneRuns: ProblemSeverity = guests.length > 0 ? 'warn' : 'info'
  return [
    {
      says: `has lost the network card of its ${bridges.length > 1 ? 'bridges' : 'bridge'} ${listOf(bridges)}`,
      severity: running.length > 0 ? 'crit' : whileNoneRuns,
      evidence: [
        ...ports.withoutPort.map(({ bridge, missing }) => ({
          label: `Missing from ${nameOf(bridge)}`,
          value: listOf(missing),
          sentence: `${nameOf(bridge)} no longer finds ${listOf(missing)}.`,
        })),
        ...named('Guests that are cut off', guests).map((line) => ({
          ...line,
          sentence: `This cuts off ${line.value}.`,
        })),
      ],
      nextStep: adviceFor(ports),
      guests: running.map(({ vmid }) => vmid),
    },
  ]
})

const renamePort: Reasoned = () => ({
  why: 'Only you know which cable is in which card, and a wrong guess can cut the node off.',
  commands: [
    ['See the cards and their addresses', 'ip -br link'],
    ['See how they were renamed at boot', "journalctl -k -b --grep 'renamed from'"],
    ['Replace the old name with the new one', 'nano /etc/network/interfaces'],
    ['Apply it', 'ifreload -a'],
  ],
  tab: 'node/network',
})

const withoutGuests = cutOffRule('bridge.loose-ports', loosePorts, (ports, node, scene) => {
  const guests = realGuestsOn(scene, node).filter(
    ({ vmid, condition }) => condition !== 'stopped' && ports.some((one) => one.vmid === vmid),
  )
  if (guests.length === 0) return undefined
  const own = ports.filter((one) => guests.some(({ vmid }) => vmid === one.vmid))
  const nameBridges = (some: typeof ports): string =>
    listOf([...new Set(some.map(({ bridge }) => bridge))])
  const missing = own.filter(({ state }) => state === 'no-bridge')
  const canAttach = own.some(({ state }) => state === 'loose')
  const isMissing = !canAttach && missing.length > 0
  const otherwise = isMissing
    ? 'Bring the bridge back, and then attach the guests again.'
    : 'A change of its network card is pending, so reboot the VM in Proxmox, or revert that change there.'
  const [cutOff] = named('Guests that are cut off', guests)
  const says = `has disconnected ${guests.length > 1 ? `${guests.length} guests` : cutOff!.value} from ${nameBridges(own)}`
  const why =
    missing.length > 0
      ? `There is no longer a bridge ${nameBridges(missing)}.`
      : 'That happens when the network of a node is restarted.'
  return {
    says,
    words: { headline: `{name} ${says}`, why: [why] },
    severity: 'crit',
    evidence: [
      { ...cutOff!, sentence: guests.length > 1 ? `This cuts off ${cutOff!.value}.` : '' },
      pageLine('Ports', listOf(own.map(({ port }) => port))),
    ],
    nextStep: canAttach ? 'Attach the guests to their bridge again.' : otherwise,
    cause: canAttach ? 'loose' : isMissing ? 'bridge-missing' : 'pending',
    guests: guests.map(({ vmid }) => vmid),
  }
})

const attachGuests: Repair = {
  name: 'attach-guests',
  title: 'Reconnect the guests',
  phrase: [['reconnect', 'the guests']],
  when: 'The ports of running guests have left their bridge.',
  tools: ['bridge_attach'],
  steps: (problem) => (problem.cause === 'loose' ? onNode('bridge_attach')(problem) : undefined),
  // Somebody may have taken a guest off the network on purpose.
  needsClick: true,
  overWithinMs: minutes(3),
  onRealNode: 'yes, for containers',
}

const replug: Reasoned = () => ({
  why: 'A guest can only be attached to a bridge that exists, and with the settings that it runs with.',
  commands: [
    ['See the bridges with their ports', 'ip -br link'],
    ['Bring up the bridges of /etc/network/interfaces', 'ifreload -a'],
  ],
  tab: 'node/network',
})

export const bridgeProblems = subject({
  'bridge.loose-ports': failure('Guests off their bridge', withoutGuests, FACT, {
    recovery: 'The guests of {name} are no longer off their bridge',
    repair: attachGuests,
    sequence: [attachGuests, revertNodeChange],
    manual: replug,
  }),
  'bridge.no-port': failure('Bridge without port', withoutPort, FACT, {
    recovery: 'The bridges of {name} have their network cards again',
    repair: revertNodeChange,
    manual: renamePort,
  }),
})
