/** Why a node or a guest is slow. */
import { guestLabel, whileRunning } from '../../../lib/assistant/chat/lookups/guests.ts'
import { type Asked, forEach, type Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { ifOnline } from '../../../lib/assistant/chat/lookups/nodes.ts'
import { plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { count, percent } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import { describeLoad, explainLoad } from '../../../lib/cluster/state/load.ts'
import type { GuestState, NodeState } from '../../../lib/cluster/state/types.ts'
import type { RouteServices } from '../../context.ts'

/** A guest that uses this share of its own cores is held back by them. */
const AT_ITS_LIMIT = 0.9

const describeGuest = (guest: GuestState): string => {
  const { cpu, cores } = guest
  if (cpu === undefined || !cores) return `The CPU usage of ${guestLabel(guest)} is not known`
  const limit = cpu >= AT_ITS_LIMIT ? ', so it is at its own limit' : ''
  return `${guestLabel(guest)} uses ${percent(cpu)} of its ${count(cores, 'core')}${limit}`
}

const strainOf = ({ cpu = 0, ioWait = 0 }: NodeState): number => cpu + ioWait
const busiestFirst = (a: NodeState, b: NodeState): number => strainOf(b) - strainOf(a)

export const loadLookups = ({ cluster }: Pick<RouteServices, 'cluster'>): Lookup[] => {
  // The snapshot of a question may lack the guests that it is not about.
  const describeNode = (node: NodeState): string =>
    describeLoad(explainLoad(node, cluster.snapshot(), cluster.probes))
      .map((sentence) => plainText(sentence))
      .join(' ')
      // The look-up ends the last sentence.
      .replace(/\.$/, '')
  const ofNode = (asked: Asked, node: NodeState): string =>
    ifOnline(asked, node, () => `${plainText(node.name)}: ${describeNode(node)}`)
  const nodeOf = ({ snapshot }: Asked, guest: GuestState) =>
    snapshot.nodes.find(({ name }) => name === guest.node)
  return [
    {
      title: 'Bottlenecks',
      words: 'bottleneck slowdown',
      claims:
        /^why (is|are)\b(?!.*\b(backup|update|restore|download)).*\b(slow|laggy|sluggish)\b|\bwhat('?s| is) (using|eating|hogging)( up| all)?( the| my)? (cpu|processor)\b/,
      tainted: true,
      page: paths.nodes(),
      leadsWith: ['node.cpu', 'node.io-wait', 'node.memory', 'node.swap'],
      all: (asked) =>
        forEach(asked.snapshot.nodes.toSorted(busiestFirst), (node) => ofNode(asked, node)),
      node: ofNode,
      guest: (asked, guest) =>
        whileRunning(asked, guest, () => {
          const node = nodeOf(asked, guest)
          const where = node
            ? `. It runs on ${plainText(node.name)}.\n\n${plainText(node.name)}: ${describeNode(node)}`
            : ''
          return `${describeGuest(guest)}${where}`
        }),
    },
  ]
}
