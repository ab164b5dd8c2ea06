/** Why a node, a guest or an application is slow. */
import { guestLabel, whileRunning } from '../../../lib/assistant/chat/lookups/guests.ts'
import { type Asked, forEach, type Lookup } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { ifOnline } from '../../../lib/assistant/chat/lookups/nodes.ts'
import { type NamedService, plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { count, percent } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import { describeLoad, explainLoad } from '../../../lib/cluster/state/load.ts'
import type { GuestState, NodeState } from '../../../lib/cluster/state/types.ts'
import type { PanelContext } from '../../cluster/panel-data.ts'
import { describeApplicationsIn, describeTile, findTile } from './applications.ts'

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

export const loadLookups = (app: PanelContext): Lookup[] => {
  const { cluster } = app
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
  const ofGuest = (asked: Asked, guest: GuestState): string =>
    whileRunning(asked, guest, () => {
      const node = nodeOf(asked, guest)
      const where = node
        ? `. It runs on ${plainText(node.name)}.\n\n${plainText(node.name)}: ${describeNode(node)}`
        : ''
      return `${describeGuest(guest)}${where}`
    })
  const ofService = (asked: Asked, service: NamedService): string | undefined => {
    const tile = findTile(app, service)
    if (!tile?.node) return undefined
    const { name, state, guest, node } = tile
    // The load of its machine says nothing about an application that does not run.
    if (state === 'stopped') return describeTile(tile)
    const lead = state === 'up' ? '' : `${describeTile(tile)}\n\n`
    return guest
      ? `${lead}${plainText(name)} is in ${guestLabel(guest)}, so this is about that guest.\n\n${ofGuest(asked, guest)}`
      : `${lead}${plainText(name)} is on ${plainText(node.name)}, so this is about that node.\n\n${ofNode(asked, node)}`
  }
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
        [describeApplicationsIn(app, guest), ofGuest(asked, guest)].filter(Boolean).join('\n\n'),
      service: ofService,
    },
  ]
}
