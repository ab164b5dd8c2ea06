/** Service checks, for questions about services. */
import { guestRef } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import { guestLabel } from '../../../lib/chat/lookups/guests.ts'
import { type Asked, forEach, type Lookup, together } from '../../../lib/chat/lookups/lookup.ts'
import { plainText } from '../../../lib/chat/lookups/saying.ts'
import { type JudgedCheck, judged, statusText, summaryOf } from '../../../views/checks/state.ts'
import { extraOf, type PanelContext } from '../../cluster/panel-data.ts'

const MOST = 24

const listOf = (checks: readonly JudgedCheck[]): string =>
  checks.length === 0
    ? 'No service checks.'
    : [
        `Service checks: ${summaryOf(checks)}.\n`,
        ...checks
          .slice(0, MOST)
          .map((one) => `- ${plainText(`${one.check.name} is ${statusText(one)}`)}`),
      ].join('\n')

/** Adds the checks to the look-up of the services of nodes: "which services are down?" means both. */
export const withChecks = (app: PanelContext, ofNodes: Lookup): Lookup => {
  const checksIn = ({ snapshot }: Asked) => judged(snapshot, extraOf(app, false))
  const words = 'service_check uptime_check health_check website'
  return {
    ...ofNodes,
    words: `${ofNodes.words} ${words}`,
    beside: `${ofNodes.beside} responding answering reachable online offline working flapping`,
    page: paths.services(),
    all(asked) {
      const checks = checksIn(asked)
      if (asked.says(words)) return listOf(checks)
      const nodes = forEach(asked.snapshot.nodes, (node) => ofNodes.node?.(asked, node))
      return checks.length > 0 && asked.says('service') ? together([listOf(checks), nodes]) : nodes
    },
    guest(asked, guest) {
      const own = checksIn(asked).filter(({ check }) => check.guest === guestRef(guest))
      return `${guestLabel(guest)}. ${listOf(own)}`
    },
  }
}
