import { nameOf } from '../../base/sanitize.ts'
import type { ToolContext } from '../define-tool.ts'

/** For the card of a reboot: a node whose network card gets another name comes back without its network. */
export const describeUnpinnedCards = (
  { probes }: Pick<ToolContext, 'probes'>,
  node: string,
): string[] => {
  const ports = probes.node('bridgePorts', node)
  const cards = ports.isKnown ? ports.value.unpinnedCards : []
  if (cards.length === 0) return []
  const names = cards.map((card) => nameOf(card)).join(', ')
  return [
    `A new kernel can rename ${names} and so cut ${node} off. To prevent that, first run this command there: pve-network-interface-pinning generate`,
  ]
}
