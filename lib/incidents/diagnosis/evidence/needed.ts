/** Finds the services that a service needs, on any machine. Pure. */

import { hours } from '../../../base/clock.ts'
import { isKeyOf } from '../../../base/keys.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import { isWebServer } from '../../../cluster/checks/names.ts'
import { mayBeHttp } from '../../../cluster/checks/proposals.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { hasFixedAddress } from '../../../cluster/inside/memory.ts'
import type { Connection, Inside, Insides, ServiceOwner } from '../../../cluster/inside/types.ts'
import type { VirtualHosts } from '../../../cluster/inside/virtual-hosts.ts'
import { machineKey } from '../../../cluster/machine.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import {
  findAddress,
  findMachine,
  listMachines,
  type Machines,
} from '../../../cluster/state/machines.ts'
import { findError } from '../errors/decisive-line.ts'
import { findApplicationBehind, findProject, isStore, listNeeded } from '../needs.ts'
import { findProxySite, type ProxySite } from './proxy-site.ts'
import { examinedIn, isSameService, isSurelyBefore, parentIn, serviceOf } from './target.ts'
import type { ServiceTie } from './types.ts'

export type TiedService = { machine: string; service: ServiceOwner; tie: ServiceTie }

export type OutageNetwork = {
  snapshot: Machines
  addressOf?: ((vmid: Vmid) => string | undefined) | undefined
  connectionsOf?: Insides['connectionsOf'] | undefined
}

const findAddressOf = (machine: string, network: OutageNetwork): string | undefined =>
  findAddress(findMachine(network.snapshot, machine), network)

/** An admin who is logged in is no need. */
const SSH_PORT = 22
/** A database that serves others too is always at work, so its work counts for this long after a start. */
const LONGEST_START_MS = hours(6)
const MOST_NEEDS = 4

/** Lists the ports of a server to which a client has been connected, as either of the two machines has shown. */
export const listUsedPorts = (client: string, server: string, network: OutageNetwork): number[] => {
  const listPorts = (machine: string, direction: 'to' | 'from', other: string): number[] =>
    (network.connectionsOf?.(machine) ?? [])
      .filter((one) => one.direction === direction && one.address === findAddressOf(other, network))
      .filter((one) => !one.isBrief || !mayBeHttp(one))
      .map(({ port }) => port)
      .filter((port) => port !== SSH_PORT)
  return [...listPorts(client, 'to', server), ...listPorts(server, 'from', client)]
}

export type OutageSite = OutageNetwork & {
  insideOf: Insides['of']
  checks: readonly CheckState[]
  virtualHostsOf?: VirtualHosts['of'] | undefined
  lastAddressOf?: OutageNetwork['addressOf']
}

export type Placed = Pick<TiedService, 'machine' | 'service'>

export const isSameNeed = (a: Placed, b: Placed | undefined): boolean =>
  a.machine === b?.machine && isSameService(a.service, b.service)

export const locateService = (state: CheckState): Placed | undefined => {
  const service = serviceOf(state)
  const machine = machineOf(state.check)
  return service && machine ? { machine, service } : undefined
}

const toOwner = ({ kind, name }: ServiceOwner): ServiceOwner => ({ kind, name })

/** Finds what listens at an address, or did so while all was well. */
const findServer = (
  from: string,
  address: string,
  port: number,
  site: OutageSite,
): TiedService[] => {
  const isLocal = address === 'localhost' || address.startsWith('127.')
  const known = listMachines(site.snapshot)
    .map(machineKey)
    .find((one) => findAddressOf(one, site) === address)
  const machine = known ?? (isLocal ? from : undefined)
  const server =
    machine && site.insideOf(machine)?.servers?.find(({ ports }) => ports.includes(port))
  return machine && server ? [{ machine, service: toOwner(server), tie: 'connected' }] : []
}

/**
 * Monitors and dashboards ask every web page, so only a web server needs a page that its guest has briefly asked.
 * A node runs unrelated applications and Proxmox itself, so a connection there counts only for its known client.
 */
const listConnected = ({ machine, service }: Placed, site: OutageSite): TiedService[] => {
  const counts = (one: Connection): boolean => {
    if (one.client) return isSameService(one.client, service)
    if (isKeyOf('node', machine) || isStore(service)) return false
    return !one.isBrief || !mayBeHttp(one) || isWebServer(service)
  }
  const own = (site.connectionsOf?.(machine) ?? []).filter(({ direction }) => direction === 'to')
  const needs = own
    .filter(counts)
    .flatMap((one) => findServer(machine, one.address, one.port, site))
  // The connections of Docker containers are seen only at their other end.
  const address = findAddressOf(machine, site)
  for (const server of listMachines(site.snapshot).map(machineKey))
    for (const one of site.connectionsOf?.(server) ?? []) {
      if (one.direction !== 'from' || one.address !== address || !counts(one)) continue
      if (!own.some(({ port, client }) => client && port === one.port))
        needs.push(...findServer(server, 'localhost', one.port, site))
    }
  return needs
}

const listNamedInLog = (
  { machine, service }: Placed,
  inside: Inside,
  site: OutageSite,
): TiedService[] => {
  const { kind, subject } = findError(examinedIn(inside, service), inside)?.flaw ?? {}
  if (kind !== 'no-connection' || !subject) return []
  const server = inside.servers?.find(({ sockets }) => sockets.includes(subject))
  if (server) return [{ machine, service: toOwner(server), tie: 'connected' }]
  const [address = '', port] = subject.split(':')
  return findServer(machine, address, Number(port), site)
}

const listDirectNeeds = (client: Placed, site: OutageSite): TiedService[] => {
  const { machine, service } = client
  const inside = site.insideOf(machine)
  if (!inside) return []
  const { runningNeeds = [], unmetNeeds = [] } = examinedIn(inside, service) ?? {}
  const required = (inside.servers ?? []).filter(({ name }) =>
    [...runningNeeds, ...unmetNeeds].includes(name),
  )
  const declared = [...listNeeded(inside, service), ...required.map(toOwner)]
  const behind = findApplicationBehind(inside, service)
  if (behind) declared.push(behind)
  return [
    ...listNamedInLog(client, inside, site),
    ...declared.map((one): TiedService => ({ machine, service: one, tie: 'declared' })),
    ...listConnected(client, site),
  ]
}

/** Unix sockets and Docker's networks do not show who uses them. What has a checked page of its own is rarely needed. */
const listBeside = ({ machine, service }: Placed, site: OutageSite): TiedService[] => {
  const inside = site.insideOf(machine)
  if (!inside || isStore(service)) return []
  const hasPage = (server: ServiceOwner): boolean =>
    site.checks.some(
      (one) =>
        one.check.type === 'http' && isSameNeed({ machine, service: server }, locateService(one)),
    )
  const project = findProject(inside, service)
  return (inside.servers ?? [])
    .filter(hasFixedAddress)
    .filter((one) => findProject(inside, one) === project && !hasPage(one))
    .filter((one) => project || isStore(one) || (isWebServer(service) && one.kind === 'unit'))
    .map((one) => ({ machine, service: toOwner(one), tie: 'beside' }))
}

/** Without its upstream, a site keeps what is no application of another site: a database, or the PHP behind its server. */
const mayServe = ({ isShared, upstream, listOthers }: ProxySite, need: TiedService): boolean =>
  !isShared ||
  (!upstream &&
    (need.tie === 'declared' || isStore(need.service)) &&
    !listOthers().some((other) => isSameNeed(need, other)))

/** A proxy may have hundreds of applications behind it. */
const MOST_FOLLOWED = 12

/** Lists what the service of a check needs, and then what those services need. Each appears once, so circles end. */
export const listNeeds = (state: CheckState, site: OutageSite): TiedService[] => {
  const own = locateService(state)
  if (!own) return []
  const needs: TiedService[] = []
  const add = (found: readonly TiedService[]): void => {
    for (const need of found) {
      const isKnown = [own, ...needs].some((one) => isSameNeed(one, need))
      if (!isKnown && needs.length < MOST_FOLLOWED) needs.push(need)
    }
  }
  const parent = parentIn(site.checks, state)
  const ofParent = parent && locateService(parent)
  if (ofParent) add([{ ...ofParent, tie: 'declared' }])
  const proxied = findProxySite(state, site)
  const isOfSite = (need: TiedService): boolean => !proxied || mayServe(proxied, need)
  // A connection without a known client counts for every service of the guest, although it is that of the proxy.
  const isOfProxy = (client: Placed, need: TiedService): boolean =>
    client.machine === own.machine &&
    need.tie === 'connected' &&
    proxied?.listOthers().some((other) => isSameNeed(need, other)) === true
  const application = proxied?.application
  if (application) add([{ ...application, tie: 'declared' }])
  add(listDirectNeeds(own, site).filter(isOfSite))
  for (const need of needs) add(listDirectNeeds(need, site).filter((one) => !isOfProxy(need, one)))
  add(listBeside(own, site).filter(isOfSite))
  return needs
}

/** Selects the needs that may do the work of a starting service, as a database does during a migration. */
export const selectNeedsOfStart = (
  state: CheckState,
  needs: readonly TiedService[],
  inside: Inside,
): TiedService[] => {
  const { startedAt = 0 } = examinedIn(inside, serviceOf(state)) ?? {}
  const hasWorked = isSurelyBefore(startedAt, state.passedAt ?? 0, inside)
  if (hasWorked || inside.at - startedAt > LONGEST_START_MS) return []
  return needs
    .filter(({ tie, service }) => tie !== 'beside' || isStore(service))
    .slice(0, MOST_NEEDS)
}

/** The totals that the needed services have read and written, by machine and name. */
export const countNeedBytes = (
  needs: readonly TiedService[],
  insideOf: Insides['of'],
): Map<string, number | undefined> =>
  new Map(
    needs.map(({ machine, service }) => [
      `${machine} ${service.name}`,
      examinedIn(insideOf(machine), service)?.processes?.bytes,
    ]),
  )
