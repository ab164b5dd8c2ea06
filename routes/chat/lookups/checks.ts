/** Service checks, for questions about services. */
import { age } from '../../../lib/base/format.ts'
import { guestRef } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import { guestLabel } from '../../../lib/chat/lookups/guests.ts'
import {
  type Asked,
  forEach,
  type Lookup,
  type NamedThing,
  together,
} from '../../../lib/chat/lookups/lookup.ts'
import { plainText } from '../../../lib/chat/lookups/saying.ts'
import type { PageLink } from '../../../lib/chat/text.ts'
import { byApplication, withParts } from '../../../lib/checks/names.ts'
import { type JudgedCheck, judged, statusText, summaryOf } from '../../../views/checks/state.ts'
import { responseText, uptimeOf, uptimeText } from '../../../views/checks/uptime.ts'
import { extraOf, type PanelContext } from '../../cluster/panel-data.ts'

const MOST = 24

const listOf = (checks: readonly JudgedCheck[], hidesUp = false): string =>
  checks.length === 0
    ? 'No service checks.'
    : [
        `Service checks: ${summaryOf(checks)}.\n`,
        ...checks
          .filter(({ is }) => !hidesUp || is !== 'up')
          .slice(0, MOST)
          .map((one) => `- ${plainText(`${one.check.name} is ${statusText(one)}`)}`),
      ]
        .join('\n')
        .trim()

const stateOf = (one: JudgedCheck, now: number): string => {
  const { check, is, since, last, day } = one
  const uptime = uptimeOf(day)
  const name = plainText(check.name)
  const status = plainText(statusText(one))
  // Of the other states, `since` starts again with Jarvis.
  const lasted = is === 'down' ? `, for ${age(since, now)}` : ''
  const time = last?.ms === undefined ? '' : ` in ${responseText(last.ms).replace('<', 'under')}`
  return [
    is === 'maintenance' && !one.isInMaintenance
      ? `The check ${name} fails, because its ${status}.`
      : `The check ${name} is ${status}${lasted}.`,
    is === 'up' && last && `Last result: ${plainText(last.text)}${time}, ${age(last.at, now)} ago.`,
    uptime !== undefined && `Uptime in the last 24 hours: ${uptimeText(uptime)}.`,
  ]
    .filter(Boolean)
    .join(' ')
}

/** Adds the checks to the look-up of the services of nodes: "which services are down?" means both. */
export const withChecks = (app: PanelContext, ofNodes: Lookup): Lookup => {
  const checksIn = ({ snapshot }: Pick<Asked, 'snapshot'>) => judged(snapshot, extraOf(app, false))
  const words = 'service_check uptime_check health_check which_check any_check list_check website'
  return {
    ...ofNodes,
    words: `${ofNodes.words} ${words}`,
    beside: `${ofNodes.beside} responding answering reachable online offline working flapping`,
    page: paths.services(),
    all(asked) {
      const checks = checksIn(asked)
      const list = listOf(checks, asked.says('down offline failed failing broken'))
      if (asked.says(words)) return list
      const nodes = forEach(asked.snapshot.nodes, (node) => ofNodes.node?.(asked, node))
      return checks.length > 0 && asked.says('service') ? together([list, nodes]) : nodes
    },
    things(world) {
      const names = app.checks.list().map(({ check }) => check.name)
      const about = (name: string, own: readonly string[], page: PageLink): NamedThing => ({
        name,
        page,
        say: () =>
          checksIn(world)
            .filter(({ check }) => own.includes(check.name))
            .map((one) => stateOf(one, app.clock.now()))
            .join('\n\n') || 'This check was deleted.',
      })
      const checks = names.map((name) =>
        about(name, [name], { text: `Check ${plainText(name)}`, href: paths.check(name) }),
      )
      const applications = [...byApplication(names)]
        .filter(([, parts]) => parts.length > 0)
        .map(([name, parts]) =>
          about(
            name,
            parts.map((part) => withParts(name, [part])),
            { text: 'Services', href: paths.services() },
          ),
        )
      return [...checks, ...applications]
    },
    guest(asked, guest) {
      const own = checksIn(asked).filter(({ check }) => check.guest === guestRef(guest))
      return `${guestLabel(guest)}. ${listOf(own)}`
    },
  }
}
