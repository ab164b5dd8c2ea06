/** Finds the services that a service needs, in any guest. Pure. */

import { hours } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import { isWebServer } from '../../checks/names.ts'
import { mayBeHttp } from '../../checks/proposals.ts'
import type { CheckState } from '../../checks/types.ts'
import { hasFixedAddress } from '../../cluster/inside/memory.ts'
import type { Connection, Inside, Insides, Owner } from '../../cluster/inside/types.ts'
import type { Vmid } from '../../proxmox/types.ts'
import { findApplicationBehind, findProject, isStore, listNeeded } from '../diagnosis/needs.ts'
import { findError } from '../errors/decisive-line.ts'
import { examinedIn, isSameService, isSurelyBefore, parentIn, serviceOf } from './target.ts'
import type { Tie } from './types.ts'

export type Need = { vmid: Vmid; service: Owner; tie: Tie }

export type Network = {
  addressOf?: ((vmid: Vmid) => string | undefined) | undefined
  connectionsOf?: Insides['connectionsOf'] | undefined
}

/** An admin who is logged in is no need. */
const SSH_PORT = 22
/** A database that serves others too is always at work, so its work counts for this long after a start. */
const LONGEST_START_MS = hours(6)
const MOST_NEEDS = 4

/** Lists the ports of a server to which a client has been connected, as either of the two guests has shown. */
export const listUsedPorts = (
  client: Vmid,
  server: Vmid,
  { addressOf, connectionsOf }: Network,
): number[] => {
  const listPorts = (vmid: Vmid, direction: 'to' | 'from', other: Vmid): number[] =>
    (connectionsOf?.(keyOf('guest', vmid)) ?? [])
      .filter((one) => one.direction === direction && one.address === addressOf?.(other))
      .filter((one) => !one.isBrief || !mayBeHttp(one))
      .map(({ port }) => port)
      .filter((port) => port !== SSH_PORT)
  return [...listPorts(client, 'to', server), ...listPorts(server, 'from', client)]
}

export type Site = Network & {
  insideOf: Insides['of']
  checks: readonly CheckState[]
  guests: readonly { vmid: Vmid }[]
}

type Placed = Pick<Need, 'vmid' | 'service'>

export const isSameNeed = (a: Placed, b: Placed | undefined): boolean =>
  a.vmid === b?.vmid && isSameService(a.service, b.service)

const toOwner = ({ kind, name }: Owner): Owner => ({ kind, name })

/** Finds what listens at an address, or did so while all was well. */
const findServer = (from: Vmid, address: string, port: number, site: Site): Need[] => {
  const isLocal = address === 'localhost' || address.startsWith('127.')
  const guest = site.guests.find((one) => site.addressOf?.(one.vmid) === address)
  const vmid = guest?.vmid ?? (isLocal ? from : undefined)
  const server =
    vmid && site.insideOf(keyOf('guest', vmid))?.servers?.find(({ ports }) => ports.includes(port))
  return server ? [{ vmid, service: toOwner(server), tie: 'connected' }] : []
}

/** Monitors and dashboards ask every web page, so only a web server needs a page that its guest has briefly asked. */
const listConnected = ({ vmid, service }: Placed, site: Site): Need[] => {
  const counts = (one: Connection): boolean =>
    one.client
      ? isSameService(one.client, service)
      : !isStore(service) && (!one.isBrief || !mayBeHttp(one) || isWebServer(service))
  const own = (site.connectionsOf?.(keyOf('guest', vmid)) ?? []).filter(
    ({ direction }) => direction === 'to',
  )
  const needs = own.filter(counts).flatMap((one) => findServer(vmid, one.address, one.port, site))
  // The connections of Docker containers are seen only at their other end.
  const address = site.addressOf?.(vmid)
  for (const server of site.guests)
    for (const one of site.connectionsOf?.(keyOf('guest', server.vmid)) ?? []) {
      if (one.direction !== 'from' || one.address !== address || !counts(one)) continue
      if (!own.some(({ port, client }) => client && port === one.port))
        needs.push(...findServer(server.vmid, 'localhost', one.port, site))
    }
  return needs
}

const listNamedInLog = ({ vmid, service }: Placed, inside: Inside, site: Site): Need[] => {
  const { kind, subject } = findError(examinedIn(inside, service), inside)?.flaw ?? {}
  if (kind !== 'no-connection' || !subject) return []
  const server = inside.servers?.find(({ sockets }) => sockets.includes(subject))
  if (server) return [{ vmid, service: toOwner(server), tie: 'connected' }]
  const [address = '', port] = subject.split(':')
  return findServer(vmid, address, Number(port), site)
}

const listDirectNeeds = (client: Placed, site: Site): Need[] => {
  const { vmid, service } = client
  const inside = site.insideOf(keyOf('guest', vmid))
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
    ...declared.map((one): Need => ({ vmid, service: one, tie: 'declared' })),
    ...listConnected(client, site),
  ]
}

/** Unix sockets and Docker's networks do not show who uses them. What has a checked page of its own is rarely needed. */
const listBeside = ({ vmid, service }: Placed, site: Site): Need[] => {
  const inside = site.insideOf(keyOf('guest', vmid))
  if (!inside || isStore(service)) return []
  const hasPage = (server: Owner): boolean =>
    site.checks.some(
      (one) =>
        one.check.guest === String(vmid) &&
        one.check.type === 'http' &&
        isSameService(serviceOf(one), server),
    )
  const project = findProject(inside, service)
  return (inside.servers ?? [])
    .filter(hasFixedAddress)
    .filter((one) => findProject(inside, one) === project && !hasPage(one))
    .filter((one) => project || isStore(one) || (isWebServer(service) && one.kind === 'unit'))
    .map((one) => ({ vmid, service: toOwner(one), tie: 'beside' }))
}

/** A proxy may have hundreds of applications behind it. */
const MOST_FOLLOWED = 12

/** Lists what the service of a check needs, and then what those services need. Each appears once, so circles end. */
export const listNeeds = (state: CheckState, site: Site): Need[] => {
  const service = serviceOf(state)
  if (!service) return []
  const own = { vmid: Number(state.check.guest), service }
  const needs: Need[] = []
  const add = (found: readonly Need[]): void => {
    for (const need of found) {
      const isKnown = [own, ...needs].some((one) => isSameNeed(one, need))
      if (!isKnown && needs.length < MOST_FOLLOWED) needs.push(need)
    }
  }
  const parent = parentIn(site.checks, state)
  const ofParent = parent?.check.guest && serviceOf(parent)
  if (ofParent) add([{ vmid: Number(parent.check.guest), service: ofParent, tie: 'declared' }])
  add(listDirectNeeds(own, site))
  for (const need of needs) add(listDirectNeeds(need, site))
  add(listBeside(own, site))
  return needs
}

/** Selects the needs that may do the work of a starting service, as a database does during a migration. */
export const selectNeedsOfStart = (
  state: CheckState,
  needs: readonly Need[],
  inside: Inside,
): Need[] => {
  const { startedAt = 0 } = examinedIn(inside, serviceOf(state)) ?? {}
  const hasWorked = isSurelyBefore(startedAt, state.passedAt ?? 0, inside)
  if (hasWorked || inside.at - startedAt > LONGEST_START_MS) return []
  return needs
    .filter(({ tie, service }) => tie !== 'beside' || isStore(service))
    .slice(0, MOST_NEEDS)
}

/** The totals that the needed services have read and written, by guest and name. */
export const countNeedBytes = (
  needs: readonly Need[],
  insideOf: Insides['of'],
): Map<string, number | undefined> =>
  new Map(
    needs.map(({ vmid, service }) => [
      `${vmid} ${service.name}`,
      examinedIn(insideOf(keyOf('guest', vmid)), service)?.processes?.bytes,
    ]),
  )
