/** Bridges that have lost their network card, usually because a kernel or a new device has renamed it. */

import { list } from '../../../base/format.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { BridgePorts } from '../../../cluster/proxmox/network/bridge-ports.ts'
import { revertNodeChange } from '../../repairs/node.ts'
import { FACT, failure, subject } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import type { Reasoned } from '../manual.ts'
import { realGuestsOn } from '../scene.ts'
import type { ProblemSeverity } from '../types.ts'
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

export const bridgeProblems = subject({
  'bridge.no-port': failure('Bridge without port', withoutPort, FACT, {
    recovery: 'The bridges of {name} have their network cards again',
    repair: revertNodeChange,
    manual: renamePort,
  }),
})
