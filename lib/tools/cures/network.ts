/** Network cards that hang, and bridges that Docker blocks. */
import * as z from 'zod'
import { unreadable } from '../../cluster/probes/command.ts'
import { dockerBlocksGuests, ROUTING_RULE } from '../../incidents/problems/docker-firewall.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type CureReading, nodeCure, type ReadOnNode } from './node-cure.ts'
import { readMatch, readProbe } from './reading.ts'

export const cardInput = z
  .string()
  .regex(/^[a-zA-Z][\w.]{0,14}$/, 'expected the name of a network card')
  .meta({ description: 'Name of the card, such as eno1.' })

/** Packets sent and hangs, as the drivers of Intel count them. */
export const readCounters = async (read: ReadOnNode, card: string) => {
  const counters = /^\s*tx_packets: (\d+)$.*^\s*tx_timeout_count: (\d+)$/ms
  const [, sent, hangs] = await readMatch(read, ['ethtool', '-S', card], counters)
  return { sent: Number(sent), hangs: Number(hangs) }
}

export const isOffloading = async (read: ReadOnNode, card: string): Promise<boolean> =>
  (await readMatch(read, ['ethtool', '-k', card], /^tcp-segmentation-offload: (on|off)/m))[1] ===
  'on'

export const setOffloading = (card: string, to: 'on' | 'off'): string[] =>
  `ethtool -K ${card} tso ${to} gso ${to}`.split(' ')

export const bridgeInput = z
  .string()
  .regex(/^vmbr\d{1,4}$/, 'expected the name of a bridge')
  .default('vmbr0')
  .meta({ description: 'Name of the bridge, such as vmbr0. The rule covers all bridges.' })

/** Appends, checks or deletes the rule. */
export const routingRule = (verb: '-A' | '-C' | '-D'): string[] => [
  'iptables',
  verb,
  ...ROUTING_RULE.split(' '),
]

export const setPolicy = (to: 'ACCEPT' | 'DROP'): string[] => ['iptables', '-P', 'FORWARD', to]

export const hasRule = async (read: ReadOnNode, check: string[]): Promise<boolean> => {
  const { code } = await read(check)
  if (code !== 0 && code !== 1) throw unreadable('iptables')
  return code === 0
}

export const offloadOff = nodeCure({
  name: 'offload_off',
  title: 'Disable NIC offloading',
  description:
    'Disables segmentation offloading on a network card that hangs (e1000e). The link stays up. Lasts until the node reboots.',
  proof: 'the card reports the setting as off',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the setting can be switched on again' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Switch off the offloading of {label}',
    button: 'Disable',
    noun: 'Setting',
    doing: 'being set',
  },
  input: () => z.strictObject({ node: nodeInput, card: cardInput }),
  part: ({ card }) => card,
  expected: 'The card no longer cuts packets.',
  undo: 'ethtool -K CARD tso on gso on',
  stays: 'The connection',
  async look(read, { node, card }) {
    if (!(await isOffloading(read, card)))
      return { isWell: true, says: `The offloading of ${card} on ${node} is off.` }
    // Anybody with a login can write a line into the log, but not into the counter of the card.
    const { hangs } = await readCounters(read, card)
    return {
      isWell: false,
      says: `The offloading of ${card} on ${node} is on; the card has hung ${hangs} times.`,
      whyNot: hangs === 0 ? `The counter of ${card} knows of no hang.` : undefined,
      // The driver keeps the link up for this setting (Linux, e1000_set_features in e1000e/netdev.c).
      interruptsNothing: true,
    }
  },
  commands: ({ card }) => [{ words: setOffloading(card, 'off') }],
})

export const bridgeAllow = nodeCure<
  { node: string; bridge: string },
  CureReading & { hasRule: boolean }
>({
  name: 'bridge_allow',
  title: 'Allow guest traffic in the Docker firewall',
  description:
    'Accepts the bridged packets of guests, which Docker on the node blocks. Lasts until the node reboots.',
  proof: 'Docker no longer blocks bridged packets',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the rule can be removed again' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Restore guest networking on {label}',
    button: 'Restore',
    noun: 'Rule',
    doing: 'being added',
  },
  input: () =>
    z.strictObject({
      node: nodeInput,
      bridge: bridgeInput,
    }),
  part: ({ bridge }) => bridge,
  expected:
    'The guests of all bridges reach their network. Later rules that allow routing, as for a VPN, need iptables -I instead of -A.',
  undo: `${setPolicy('DROP').join(' ')} && ${routingRule('-D').join(' ')}`,
  stays: 'The firewall rules of Docker containers and of guests',
  async look(read, { node }) {
    const blocks = await readProbe(read, dockerBlocksGuests)
    return {
      isWell: !blocks,
      says: `Docker on ${node} ${blocks ? 'blocks' : 'does not block'} its guests.`,
      hasRule: blocks && (await hasRule(read, routingRule('-C'))),
    }
  },
  commands: (_, now) => [
    ...(now.hasRule ? [] : [{ words: routingRule('-A') }]),
    { words: setPolicy('ACCEPT') },
  ],
})
