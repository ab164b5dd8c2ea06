/** What a look into its guest proves that a service needs, and lacks. Pure. */

import { minutes, seconds } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { isWebServer } from '../../cluster/checks/names.ts'
import {
  faultOf,
  findFailedNeed,
  listCutOffBy,
  listMountFaults,
  type MountFault,
} from '../../cluster/inside/faults.ts'
import type { GuestContainer, Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import type { Machine } from '../../cluster/machine.ts'
import { examinedIn, isSameService } from './evidence/target.ts'
import type { FoundCause, OutageEvidence } from './evidence/types.ts'

const findContainer = (
  inside: Inside,
  service: ServiceOwner | undefined,
): GuestContainer | undefined =>
  service?.kind === 'container'
    ? inside.containers?.find(({ name }) => name === service.name)
    : undefined

export const findProject = (
  inside: Inside,
  service: ServiceOwner | undefined,
): string | undefined => findContainer(inside, service)?.member?.project

export const isInSameProject = (
  inside: Inside,
  a: ServiceOwner,
  b: ServiceOwner | undefined,
): boolean => {
  const project = findProject(inside, a)
  return !isSameService(a, b) && project !== undefined && project === findProject(inside, b)
}

/** A look may have caught an init container at work, but such a container has neither a port nor a restart policy. */
export const isFinishedJob = (inside: Inside, service: ServiceOwner): boolean => {
  const { exitCode, end, wasRunning } = findContainer(inside, service) ?? {}
  if (exitCode !== 0 || end?.isByHand !== false || end.isWithDocker) return false
  if (end.ports.length > 0 || (wasRunning && end.hasPolicy)) return false
  return !isStore(service) || /init|migrat|setup/.test(service.name)
}

/** Lists the containers that Compose starts before a service, and that have to keep running. */
export const listNeeded = (inside: Inside, service: ServiceOwner | undefined): ServiceOwner[] =>
  (findContainer(inside, service)?.member?.needs ?? [])
    .map((name): ServiceOwner => ({ kind: 'container', name }))
    .filter((one) => !isFinishedJob(inside, one))

/** Somebody has tried to start its project, and Compose gave up at a container that the service needs. */
export const awaitsRefusedNeed = (inside: Inside, service: ServiceOwner): boolean =>
  listNeeded(inside, service)
    .map((need) => findContainer(inside, need))
    .some((need) => need !== undefined && faultOf(need) === 'not-startable')

const PHP = /^php[\d.]*-fpm[\d]*\.service$/
/** Compose names a container after its project and its service. */
const FRONT = /[-_](?:web|frontend)(?:[-_]\d+)?$/
const STORE = /db\b|db_|database|postgres|mysql|mongo|redis|valkey|cache|broker|search|vpn|gluetun/i

export const isStore = ({ name }: ServiceOwner): boolean => STORE.test(name)

/** Finds the one service to which a web server passes its requests: PHP, or the container that it needs. */
export const findApplicationBehind = (
  inside: Inside,
  server: ServiceOwner | undefined,
): ServiceOwner | undefined => {
  if (!server || !(isWebServer(server) || FRONT.test(server.name))) return undefined
  const candidates =
    server.kind === 'container'
      ? listNeeded(inside, server).filter((one) => !isStore(one))
      : (inside.units ?? [])
          .filter(({ name }) => PHP.test(name))
          .map(({ name }): ServiceOwner => ({ kind: 'unit', name }))
  return candidates.length === 1 ? candidates[0] : undefined
}

const STOPPED_TOGETHER_MS = minutes(1)
const MOST_STOPPED = 8

/** Lists the containers of its Compose project, or the units with its first word, that were stopped with a service. */
export const listStoppedWith = (inside: Inside, service: ServiceOwner): ServiceOwner[] => {
  const { containers = [], lastActiveAt = new Map<string, number>() } = inside
  const endedAt = findContainer(inside, service)?.end?.at ?? 0
  const stemOf = (name: string): string | undefined => name.split(/[-.@_]/)[0]
  const names =
    service.kind === 'container'
      ? containers
          .filter(({ name }) => isInSameProject(inside, { kind: 'container', name }, service))
          .filter(({ wasRunning, end }) => wasRunning && end?.isByHand)
          .filter(({ end }) => Math.abs((end?.at ?? 0) - endedAt) < STOPPED_TOGETHER_MS)
          .map(({ name }) => name)
      : [...lastActiveAt.keys()]
          .filter((name) => name !== service.name && stemOf(name) === stemOf(service.name))
          .filter((name) => lastActiveAt.get(name) === lastActiveAt.get(service.name))
  return names.slice(0, MOST_STOPPED).map((name) => ({ kind: service.kind, name }))
}

/** Lists the units, devices and containers that a service requires, and that are not there. */
const listUnmetNeeds = (inside: Inside, service: ServiceOwner | undefined): string[] => {
  const container = findContainer(inside, service)
  const failed = container && findFailedNeed(container, inside)
  const required = examinedIn(inside, service)?.unmetNeeds ?? []
  return failed ? [...required, nameOf(failed.name)] : [...required]
}

/** `reason` is given for every need except a device. */
export const diagnoseUnmetNeed = (
  inside: Inside,
  service: ServiceOwner | undefined,
  reason: 'needs-failed' | 'lacks-need',
  isUnrelated?: OutageEvidence['isUnrelated'],
): FoundCause | undefined => {
  // Compose starts a proxy after the applications of all its sites.
  const detail = listUnmetNeeds(inside, service).find(
    (name) => service?.kind !== 'container' || !isUnrelated?.({ kind: 'container', name }),
  )
  if (!detail) return undefined
  const isDevice = detail.startsWith('/dev/') || detail.endsWith('.device')
  if (!isDevice) return { reason, detail }
  return { reason: reason === 'needs-failed' ? 'device-gone' : 'lacks-device', detail }
}

/** Lists the containers that answer for a service, and have lost the network that they share. */
export const listCutOff = (inside: Inside, service: ServiceOwner | undefined): GuestContainer[] => {
  const container = findContainer(inside, service)
  if (!container) return []
  return container.member?.lostNetworkOf ? [container] : listCutOffBy(container.name, inside)
}

/** A client behind a VPN container answers on a port that the VPN container publishes. */
export const diagnoseLostNetwork = (
  inside: Inside,
  service: ServiceOwner | undefined,
): FoundCause | undefined => {
  const [{ name, member } = {}] = listCutOff(inside, service)
  if (!name) return undefined
  const detail = nameOf(member?.lostNetworkOf)
  return { reason: 'lost-network', detail, service: { kind: 'container', name } }
}

/** The start of a service is known only as exactly as a look takes. */
const LOOK_MS = seconds(30)
/** Everything in a guest is new for this long after its boot, so that says nothing. */
const BOOT_MS = minutes(60)

/** Names the other services of the guest that have started since the check last passed, or a container within the hour. */
export const listStartedSince = (
  { state, guest, inside, isUnrelated }: OutageEvidence,
  service: ServiceOwner | undefined,
): string[] => {
  if (!inside || seconds(guest?.uptime ?? 0) < BOOT_MS) return []
  const passedAt = (state.passedAt ?? state.since) - LOOK_MS
  const examined = (inside.examined?.services ?? []).filter(
    ({ startedAt = 0, processes }) => startedAt > passedAt && processes?.count !== 0,
  )
  const young = (inside.containers ?? [])
    .filter(({ state, isYoung }) => state === 'running' && isYoung)
    .map(({ name }): ServiceOwner => ({ kind: 'container', name }))
    .filter((one) => !examinedIn(inside, one))
  return [...examined, ...young]
    .filter((one) => one.name !== service?.name && !isUnrelated?.(one))
    .map(({ name }) => nameOf(name))
}

/** A package may leave its restart to systemd, which then stops the unit a moment after dpkg has gone on. */
const LATE_STOP_MS = seconds(5)

/** True if a unit was stopped while dpkg upgraded the package of `upgraded`. An earlier or later stop is a person's. */
const wasStoppedByUpgrade = (inside: Inside, { name }: ServiceOwner, upgraded: string): boolean => {
  const { units = [], stops = [] } = inside.examined?.upgrades ?? {}
  const at = stops.find((one) => one.name === name)?.at
  const file = upgraded.replace(/@.*\./, '@.')
  return units.some(
    (one) => one.name === file && at && at >= one.from && at <= one.until + LATE_STOP_MS,
  )
}

/** systemd stops a unit together with a unit that it requires, and a package starts only its own again. */
export const diagnoseUpgradeStop = (
  inside: Inside,
  service: ServiceOwner,
): FoundCause | undefined => {
  const required = examinedIn(inside, service)?.runningNeeds.find((name) =>
    wasStoppedByUpgrade(inside, service, name),
  )
  return required ? { reason: 'stopped-by-upgrade', detail: nameOf(required) } : undefined
}

/** Explains a guest whose Docker does not run. A daemon that has failed has an incident of its own. */
export const diagnoseDocker = (inside: Inside): FoundCause => {
  const service: ServiceOwner = { kind: 'unit', name: 'docker.service' }
  if (inside.examined?.isInstalling) return { reason: 'installing' }
  const isAfterUpgrade = [service.name, 'containerd.service'].some((name) =>
    wasStoppedByUpgrade(inside, service, name),
  )
  return { reason: isAfterUpgrade ? 'docker-not-back' : 'no-docker', service }
}

const WAS: Record<MountFault['is'], string> = {
  'read-only': 'was read-only',
  silent: 'did not answer',
  missing: 'was not mounted',
  full: 'was full',
}

/** Words all that a service lacks now as it would be told afterwards: `/data was full`. */
export const describeLacks = (
  inside: Inside,
  service: ServiceOwner | undefined,
  kind: Machine['kind'],
  stalled: readonly ServiceOwner[],
): string[] => [
  ...stalled
    .filter((one) => !isSameService(one, service))
    .map(({ name }) => `${nameOf(name)} did not answer`),
  ...listUnmetNeeds(inside, service).map((name) => `${name} was away`),
  ...listMountFaults(inside, kind).map(({ path, is }) => `${path} ${WAS[is]}`),
]
