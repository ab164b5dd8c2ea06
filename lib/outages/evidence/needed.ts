/** Finds the services that may do the work of a starting service, as a database does during a migration. Pure. */
import { hours, seconds } from '../../base/clock.ts'
import type { CheckState } from '../../checks/types.ts'
import type { Insides, Owner } from '../../cluster/inside/types.ts'
import type { Vmid } from '../../proxmox/types.ts'
import { findProject, isStore, listNeeded } from '../diagnosis/needs.ts'
import { examinedIn, isSameService, parentIn, serviceOf, servicesIn } from './target.ts'

export type Need = { vmid: Vmid; service: Owner }

export type Network = {
  addressOf?: ((vmid: Vmid) => string | undefined) | undefined
  connectionsOf?: Insides['connectionsOf'] | undefined
}

/** An admin who is logged in is no need. */
const SSH_PORT = 22
/** The time of a start is known only as exactly as a look takes. */
const LOOK_MS = seconds(30)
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
    (connectionsOf?.(vmid) ?? [])
      .filter((one) => one.direction === direction && one.address === addressOf?.(other))
      .map(({ port }) => port)
      .filter((port) => port !== SSH_PORT)
  return [...listPorts(client, 'to', server), ...listPorts(server, 'from', client)]
}

type Site = Network & {
  insideOf: Insides['of']
  checks: readonly CheckState[]
  guests: readonly { vmid: Vmid }[]
}

/** Returns nothing for a service that has worked since its start. */
export const listNeedsOfStart = (state: CheckState, site: Site): Need[] => {
  const vmid = Number(state.check.guest)
  const [inside, own] = [site.insideOf(vmid), serviceOf(state)]
  const { startedAt = 0 } = examinedIn(inside, own) ?? {}
  const hasWorked = startedAt < (state.passedAt ?? 0) - LOOK_MS
  if (!inside || hasWorked || inside.at - startedAt > LONGEST_START_MS) return []

  const needs: Need[] = []
  const add = (where: Vmid, service: Owner | undefined): void => {
    const isKnown = needs.some((one) => one.vmid === where && isSameService(one.service, service))
    const isItself = where === vmid && isSameService(service, own)
    if (service && !isKnown && !isItself) needs.push({ vmid: where, service })
  }
  const parent = parentIn(site.checks, state)
  if (parent?.check.guest) add(Number(parent.check.guest), serviceOf(parent))
  for (const service of listNeeded(inside, own)) add(vmid, service)
  // Connections within one guest are not seen, so a database beside the service counts.
  const containers = (inside.containers ?? []).map(
    ({ name }): Owner => ({ kind: 'container', name }),
  )
  for (const service of [...servicesIn(inside), ...containers].filter(isStore))
    if (findProject(inside, service) === findProject(inside, own)) add(vmid, service)
  for (const server of site.guests.filter((guest) => guest.vmid !== vmid))
    for (const port of listUsedPorts(vmid, server.vmid, site))
      add(server.vmid, site.insideOf(server.vmid)?.ports.find((one) => one.port === port)?.owner)
  return needs.slice(0, MOST_NEEDS)
}

/** The totals that the needed services have read and written, by guest and name. */
export const countNeedBytes = (
  needs: readonly Need[],
  insideOf: Insides['of'],
): Map<string, number | undefined> =>
  new Map(
    needs.map(({ vmid, service }) => [
      `${vmid} ${service.name}`,
      examinedIn(insideOf(vmid), service)?.processes?.bytes,
    ]),
  )
