/** What runs inside guests: Docker containers and units, and their logs. */

import { callForChat } from '../../../lib/assistant/chat/in-telegram.ts'
import { listCritical } from '../../../lib/assistant/chat/intents/incidents.ts'
import { siteArgument } from '../../../lib/assistant/chat/intents/site-names.ts'
import { describeGuest, guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import {
  type Asked,
  forEach,
  type Lookup,
  type Said,
  together,
} from '../../../lib/assistant/chat/lookups/lookup.ts'
import {
  asLines,
  asTable,
  joinNames,
  type NamedService,
  plainText,
} from '../../../lib/assistant/chat/lookups/saying.ts'
import { count } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import { downUnitsOf } from '../../../lib/cluster/inside/faults.ts'
import type { GuestContainer, ServiceOwner } from '../../../lib/cluster/inside/types.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { withoutWarning } from '../../../lib/tools/text-table.ts'
import { targetOf } from '../../../views/checks/state.ts'
import { containersOf } from '../../checks/containers.ts'
import type { BeforeChat, RouteServices } from '../../context.ts'
import { findCloserCall } from '../../incidents/closer-look.ts'
import { insideOf } from '../services.ts'

type App = Pick<RouteServices, 'sites'>

const stateOf = ({ state, exitCode, health, isLooping }: GuestContainer): string => {
  if (isLooping) return 'restarts again and again'
  if (state === 'exited')
    return `has exited${exitCode === undefined ? '' : ` with code ${exitCode}`}`
  return `is ${plainText(state)}${health ? ` and ${health}` : ''}`
}

const isFaulty = ({ state, exitCode, health, isLooping }: GuestContainer): boolean =>
  isLooping === true || health === 'unhealthy' || (state === 'exited' && exitCode !== 0)

const describeContainer = (one: GuestContainer, guest: GuestState): string =>
  `The Docker container ${plainText(one.name)} in ${guestLabel(guest)} ${stateOf(one)}.`

export const describeOwner = (app: App, { guest, owner }: NamedService): string[] => {
  if (!guest) return []
  const { containers = [], units = [], ports = [] } = insideOf(app, guest) ?? {}
  const container = containers.find(({ name }) => name === owner?.name)
  const unit = units.find(({ name }) => name === owner?.name)
  const own = [
    ...new Set(
      ports
        .filter((one) => owner && one.owner?.name === owner.name)
        .map(({ port }) => String(port)),
    ),
  ]
  const listens = own.length > 0 ? ` It listens on port ${joinNames(own)}.` : ''
  if (container) return [describeContainer(container, guest) + listens]
  const state = unit?.state === 'failed' ? 'has failed' : `is ${unit?.state}`
  if (unit) return [`The unit ${plainText(unit.name)} in ${guestLabel(guest)} ${state}.${listens}`]
  return guest.condition === 'running'
    ? [`It belongs to ${guestLabel(guest)}, which is running.`]
    : [`It belongs to ${guestLabel(guest)}, which is ${guest.condition}.`]
}

export const faultsIn = (app: App, guest: GuestState): string[] => {
  const inside = insideOf(app, guest)
  if (!inside) return []
  return [
    ...(inside.containers ?? []).filter(isFaulty).map((one) => describeContainer(one, guest)),
    ...downUnitsOf(inside).map(
      ({ name }) => `The unit ${plainText(name)} in ${guestLabel(guest)} is down.`,
    ),
  ]
}

const listContainers = (
  app: App,
  guest: GuestState,
  isMeant = (_: GuestContainer) => true,
): string[] => {
  const lines = (insideOf(app, guest)?.containers ?? [])
    .filter(isMeant)
    .map((one) => `${plainText(one.name)} ${stateOf(one)}.`)
  return lines.length > 0 ? [asLines(`Docker containers in ${guestLabel(guest)}`, lines, 20)] : []
}

export const listInside = (app: App, guest: GuestState): string[] => {
  const { units, ports = [] } = insideOf(app, guest) ?? {}
  const failed = (units ?? [])
    .filter(({ state }) => state === 'failed')
    .map(({ name }) => plainText(name))
  const open = [
    ...new Set(
      ports
        .filter(({ isLocal }) => !isLocal)
        .map(({ port, owner }) => `${port}${owner ? ` (${plainText(owner.name)})` : ''}`),
    ),
  ]
  return [
    ...listContainers(app, guest),
    ...(units
      ? [
          `Of its ${count(units.length, 'unit')}, ${joinNames(failed) || 'none'} ${failed.length > 1 ? 'have' : 'has'} failed.`,
        ]
      : []),
    ...(open.length > 0 ? [`It listens on port ${joinNames(open)}.`] : []),
  ]
}

export const unseenIn = (app: App, { snapshot }: Asked): string[] => {
  const names = containersOf(app, snapshot).unseen.map(plainText)
  return names.length > 0 ? [`I cannot see all that runs in ${joinNames(names, 8)}.`] : []
}

const LOG_LINES = 30

export const insideLookups = (app: BeforeChat): Lookup[] => {
  const call =
    ({ reader }: Asked, tool: string, args: object) =>
    async () => {
      const { state, text } = await callForChat(app.tools, { ...reader!, tool, args: { ...args } })
      return state === 'done' ? asTable(withoutWarning(text)) : plainText(text)
    }
  const logOf = (asked: Asked, { site, vmid }: GuestState, owner?: ServiceOwner): Said => {
    const args = { vmid, lines: LOG_LINES, ...siteArgument(asked.snapshot, site) }
    return owner?.kind === 'container'
      ? call(asked, 'guest_docker_logs', { ...args, container: owner.name })
      : call(asked, 'guest_log', { ...args, unit: owner?.name })
  }
  /** Of a guest whose service is down, the log of that service is meant. */
  const logOfFault = (asked: Asked, guest: GuestState): Said => {
    const [problem] = listCritical([{ kind: 'guest', key: '', guest }], asked)
    const incident = problem && app.incidents.find(problem.incident)
    const look = incident && findCloserCall(app, incident)
    return look && look.tool !== 'space_usage' ? call(asked, look.tool, look.args) : undefined
  }
  const contentOf = (asked: Asked, guest: GuestState): string =>
    listInside(app, guest).join('\n\n') ||
    `${describeGuest(guest, asked.snapshot.now)} I cannot look into it.`
  return [
    {
      title: 'Docker containers',
      words: 'docker podman compose unhealthy exited',
      weak: 'container stack inside running_in what_is_on what_is_running_on what_running_on what_is_in',
      beside:
        'running up down stopped failed crashed crash status ok problem what_is_on what_is_running_on',
      page: paths.guests(),
      covers: ['docker_list', 'compose_ps', 'guest_inside'],
      tainted: true,
      guest: (asked, guest) =>
        asked.says(
          'docker podman compose list_container container_on container_in container_running stack inside running_in what_is_on what_is_running_on what_running_on what_is_in which_container what_container',
        )
          ? contentOf(asked, guest)
          : undefined,
      service: (asked, service) =>
        asked.says('docker podman compose unhealthy exited')
          ? describeOwner(app, service).join() || undefined
          : undefined,
      all(asked) {
        if (!asked.says('docker podman compose unhealthy exited')) return undefined
        const isAboutFaults = asked.says(
          'down stopped failed crashed crash unhealthy exited problem not',
        )
        const isMeant = (one: GuestContainer) =>
          !isAboutFaults || one.state !== 'running' || isFaulty(one)
        const lists = asked.snapshot.guests.flatMap((guest) => listContainers(app, guest, isMeant))
        const none = `I see no ${isAboutFaults ? 'stopped or unhealthy ' : ''}Docker container in the guests that I can look into.`
        const sites = asked.snapshot.sites?.map(({ id }) => id) ?? [undefined]
        const ofHosts =
          app.config.containers.hosts.length > 0
            ? sites.map((id) => call(asked, 'docker_list', siteArgument(asked.snapshot, id)))
            : []
        return together(
          [
            lists.length > 0 ? forEach(lists, (list) => list) : none,
            ...unseenIn(app, asked),
            ...ofHosts,
          ],
          (texts) => texts.join('\n\n'),
        )
      },
    },
    {
      title: 'Ports',
      words: 'port listening listen url',
      beside: 'open running',
      page: paths.guests(),
      tainted: true,
      guest: contentOf,
      service: (_, service) =>
        [
          ...service.checks.map(
            (name) =>
              `The check ${plainText(name)} asks ${plainText(targetOf(app.checks.find(name).check))}.`,
          ),
          ...describeOwner(app, service),
        ].join(' '),
      all: () => undefined,
    },
    {
      title: 'Log',
      words: 'log syslog journal journalctl',
      beside: 'error problem docker container service unit why crash crashed failed',
      page: paths.guests(),
      covers: ['docker_logs', 'guest_log', 'guest_docker_logs'],
      claims: /\b(errors?|output) (from|in|of)\b/,
      tainted: true,
      guest: (asked, guest) => logOfFault(asked, guest) ?? logOf(asked, guest),
      service: (asked, { guest, owner }) => guest && logOf(asked, guest, owner),
      all: () => undefined,
    },
  ]
}
