/** Service checks, for questions about services. */

import { guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import {
  type Asked,
  forEach,
  type Lookup,
  together,
} from '../../../lib/assistant/chat/lookups/lookup.ts'
import {
  type IntentContext,
  type NamedService,
  plainText,
} from '../../../lib/assistant/chat/lookups/saying.ts'
import { age } from '../../../lib/base/format.ts'
import { guestRef } from '../../../lib/base/sites.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { type JudgedCheck, judged, statusText, summaryOf } from '../../../views/checks/state.ts'
import { responseText, uptimeOf, uptimeText } from '../../../views/checks/uptime.ts'
import { extraOf, type PanelContext } from '../../cluster/panel-data.ts'
import type { RouteServices } from '../../context.ts'
import {
  describeApplications,
  describeApplicationsIn,
  describeTile,
  findTile,
} from './applications.ts'
import { describeOwner, faultsIn, listInside, unseenIn } from './inside.ts'

export type ServiceContext = PanelContext & Pick<RouteServices, 'sites'>

const MOST = 24

const listOf = (checks: readonly JudgedCheck[], hidesUp = false): string =>
  checks.length === 0
    ? 'No service checks.'
    : [
        `Service checks: ${summaryOf(checks)}.\n`,
        ...checks
          .filter(({ is }) => !hidesUp || is !== 'up')
          .map((one) => `- ${plainText(`${one.check.name} is ${statusText(one)}`)}`)
          .flatMap((line, at, { length }) =>
            at < MOST ? [line] : at === MOST ? [`- ${length - MOST} more are on the page.`] : [],
          ),
      ]
        .join('\n')
        .trim()

const describeCheck = (one: JudgedCheck, now: number): string => {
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

const describeChecks = (
  app: ServiceContext,
  { snapshot }: IntentContext,
  isMeant: (one: JudgedCheck) => boolean,
): string[] =>
  judged(snapshot, extraOf(app, false))
    .filter(isMeant)
    .map((one) => describeCheck(one, app.clock.now()))

export const describeService = (
  app: ServiceContext,
  world: IntentContext,
  service: NamedService,
): string => {
  const tile = findTile(app, service)
  return (
    [
      ...(tile ? [describeTile(tile)] : []),
      ...describeChecks(app, world, ({ check }) => service.checks.includes(check.name)),
      ...describeOwner(app, service),
    ].join('\n\n') || 'This check was deleted.'
  )
}

/** For the status of a guest: its applications that are not up, its checks, and what has failed in it. */
export const describeServicesIn = (
  app: ServiceContext,
  world: IntentContext,
  guest: GuestState,
): string[] => [
  ...[describeApplicationsIn(app, guest)].filter(Boolean),
  ...describeChecks(
    app,
    world,
    ({ check }) =>
      check.guest === guestRef(guest) || check.name.toLowerCase() === guest.name.toLowerCase(),
  ),
  ...faultsIn(app, guest),
]

/** Adds the checks to the look-up of the services of nodes: "which services are down?" means both. */
export const withChecks = (app: ServiceContext, ofNodes: Lookup): Lookup => {
  const checksIn = ({ snapshot }: Pick<Asked, 'snapshot'>) => judged(snapshot, extraOf(app, false))
  const words =
    'response_time latency service_check uptime_check which_check any_check list_check website checks monitors monitored apps'
  return {
    ...ofNodes,
    words: `${ofNodes.words} ${words}`,
    beside: `${ofNodes.beside} responding answering reachable online offline working flapping`,
    page: paths.services(),
    covers: ['check_list'],
    service: (asked, service) => describeService(app, asked, service),
    all(asked) {
      const checks = checksIn(asked)
      const list = [
        describeApplications(app, asked),
        listOf(checks, asked.says('down offline failed failing broken')),
      ]
        .filter(Boolean)
        .join('\n\n')
      if (asked.says(words)) return list
      const nodes = forEach(asked.snapshot.nodes, (node) => ofNodes.node?.(asked, node))
      const faults = asked.snapshot.guests.flatMap((guest) => faultsIn(app, guest))
      return asked.says('service') && !asked.has('node')
        ? together([list, ...faults, ...unseenIn(app, asked), nodes], (texts) => texts.join('\n\n'))
        : nodes
    },
    guest(asked, guest) {
      const own = checksIn(asked).filter(({ check }) => check.guest === guestRef(guest))
      return [`${guestLabel(guest)}. ${listOf(own)}`, ...listInside(app, guest)].join('\n\n')
    },
  }
}
