/** Resets the link of a network card that sends nothing. */
import * as z from 'zod'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { cardInput, readCounters } from './network.ts'
import { nodeCure, type ReadOnNode } from './node-cure.ts'

/** Prints the cards that this SSH session may use, also below a VLAN, bridge or bond. */
const SESSION_CARDS = `below() { echo "$1"; for l in /sys/class/net/"$1"/lower_*; do [ ! -e "$l" ] || below "\${l##*/lower_}"; done; }
set -- $(ip -o route get "\${SSH_CLIENT%% *}")
while [ $# -gt 1 ] && [ "$1" != dev ]; do shift; done
[ "$1" = dev ] && below "$2" | while read -r name; do [ ! -e "/sys/class/net/$name/device" ] || echo "$name"; done`

const RESET = `trap '' HUP INT TERM PIPE; ip link set dev "$1" down; sleep 1; ip link set dev "$1" up`

/** In a session of its own, so that neither STOP nor a lost connection leaves the link down. */
export const resetCommand = (card: string) => ['setsid', '-fw', 'sh', '-c', RESET, 'sh', card]

/**
 * Whether the driver holds bytes that the card has not sent (Linux, bql_show_inflight in net-sysfs.c). Only
 * a port of a bridge or bond counts, because any other card would lose its routes in a reset.
 */
const hasBacklog = async (read: ReadOnNode, card: string): Promise<boolean> => {
  const script = `cd /sys/class/net/${card} && [ -e master ] && cat queues/tx-*/byte_queue_limits/inflight`
  return /^[1-9]\d*$/m.test((await read(script)).stdout)
}

/** A `silent` card has hung before and sends nothing now, but it may have nothing to send. */
const judgeCard = async (read: ReadOnNode, card: string): Promise<'well' | 'silent' | 'stuck'> => {
  const { sent, hangs } = await readCounters(read, card)
  if (!hangs) return 'well'
  const mustSend = await hasBacklog(read, card)
  await read(['sleep', '3'])
  if ((await readCounters(read, card)).sent !== sent) return 'well'
  return mustSend ? 'stuck' : 'silent'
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
    'Takes the link of a hung network card down and up again. If the card may only be idle, it refuses unless Jarvis reaches the node through another card.',
  proof: 'the card sends packets',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'unless packets wait in the card and none leaves',
      reason: 'nothing gets through the card anyway',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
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
    const state = await judgeCard(read, card)
    if (state === 'well') return { isWell: true, says: `${card} on ${node} does not hang.` }
    const says = `${card} on ${node} sends nothing.`
    // These answers have come while the card sent nothing, so Jarvis does not need it, as in a guest of that node.
    if (state === 'stuck') return { isWell: false, says, interruptsNothing: true }
    const whyNot = (await hasOtherWay(read, card))
      ? undefined
      : `${card} may be the only way to ${node}. Reset it at the console of the node.`
    const whyRed = 'everything that uses the card is cut off for some seconds'
    return { isWell: false, says, whyNot, whyRed }
  },
  commands: ({ card }) => [{ words: resetCommand(card) }],
})
