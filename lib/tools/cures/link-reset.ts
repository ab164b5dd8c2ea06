/** Resets the link of a network card that sends nothing, unless Jarvis reaches the node through it. */
import * as z from 'zod'
import { nodeInput } from '../find-target.ts'
import { cardInput, readCounters } from './network.ts'
import { CURE_RULES, nodeCure, type ReadOnNode } from './node-cure.ts'

/** Prints the cards that this SSH session may use, also below a VLAN, bridge or bond. */
const SESSION_CARDS = `below() { echo "$1"; for l in /sys/class/net/"$1"/lower_*; do [ ! -e "$l" ] || below "\${l##*/lower_}"; done; }
set -- $(ip -o route get "\${SSH_CLIENT%% *}")
while [ $# -gt 1 ] && [ "$1" != dev ]; do shift; done
[ "$1" = dev ] && below "$2" | while read -r name; do [ ! -e "/sys/class/net/$name/device" ] || echo "$name"; done`

const RESET = `trap '' HUP INT TERM PIPE; ip link set dev "$1" down; sleep 1; ip link set dev "$1" up`

/** In a session of its own, so that neither STOP nor a lost connection leaves the link down. */
export const resetCommand = (card: string) => ['setsid', '-fw', 'sh', '-c', RESET, 'sh', card]

const isStuck = async (read: ReadOnNode, card: string): Promise<boolean> => {
  const { sent, hangs } = await readCounters(read, card)
  if (!hangs) return false
  await read(['sleep', '3'])
  return (await readCounters(read, card)).sent === sent
}

/** A tunnel has no card below it, so its way counts as unknown. */
const hasOtherWay = async (read: ReadOnNode, card: string): Promise<boolean> => {
  const { code, stdout } = await read(SESSION_CARDS)
  const cards = stdout.split('\n').filter(Boolean)
  return code === 0 && cards.length > 0 && !cards.includes(card)
}

export const linkReset = nodeCure({
  name: 'link_reset',
  title: 'Reset the link of a network card',
  description:
    'Takes the link of a hung network card down and up again. Refuses unless Jarvis reaches the node through another card.',
  proof: 'the card sends packets',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'everything that uses the card is cut off for some seconds',
    },
    ...CURE_RULES,
  },
  words: {
    action: 'Reset the link of {label}',
    button: 'Reset',
    noun: 'Reset',
    doing: 'being reset',
  },
  input: () => z.strictObject({ node: nodeInput, card: cardInput }),
  part: ({ card }) => card,
  expected: 'The card sends packets again.',
  undo: 'none; the link comes up by itself',
  goes: 'Link down for a few seconds; routes set on the NIC itself are lost',
  stays: 'All other NICs',
  async look(read, { node, card }) {
    if (!(await isStuck(read, card)))
      return { isWell: true, says: `${card} on ${node} does not hang.` }
    const whyNot = (await hasOtherWay(read, card))
      ? undefined
      : `${card} may be the only way to ${node}. Reset it at the console of the node.`
    return { isWell: false, says: `${card} on ${node} sends nothing.`, whyNot }
  },
  commands: ({ card }) => [{ words: resetCommand(card) }],
})
