/** Which service of a guest stands behind a check, and on which port it can be asked. Pure. */
import { minutes, seconds } from '../../../base/clock.ts'
import { isService, mayBeHttp } from '../../../cluster/checks/proposals.ts'
import type { Check, CheckState } from '../../../cluster/checks/types.ts'
import type {
  ExaminedService,
  Inside,
  ListeningPort,
  ServiceOwner,
} from '../../../cluster/inside/types.ts'

/** A check sees the end or the start of its service within this time. */
const LATELY_MS = minutes(3)

export const isSameService = (a: ServiceOwner | undefined, b: ServiceOwner | undefined): boolean =>
  a !== undefined && a.kind === b?.kind && a.name === b.name

export const examinedIn = (
  inside: Inside | undefined,
  service: ServiceOwner | undefined,
): ExaminedService | undefined =>
  inside?.examined?.services.find((one) => isSameService(one, service))

export const serviceOf = ({ owner, likelyOwner }: CheckState): ServiceOwner | undefined =>
  owner ?? likelyOwner

const listenerFor = ({ type, port }: Check, { ports }: Inside): ListeningPort | undefined =>
  ports.find((one) => one.port === port && one.protocol === (type === 'dns' ? 'udp' : 'tcp'))

/** What listens on the port of the check, or else the one container that would if it ran. */
export const ownerOfPort = (check: Check, inside: Inside): ServiceOwner | undefined => {
  const listener = listenerFor(check, inside)
  if (listener) return listener.owner
  const ended = (inside.containers ?? []).filter(({ end }) => end?.ports.includes(check.port ?? 0))
  const [latest] = ended.sort((a, b) => (b.end?.at ?? 0) - (a.end?.at ?? 0))
  return latest && { kind: 'container', name: latest.name }
}

/** Behind a proxy the port tells nothing, but many guests have only one service that may serve pages. */
export const onlyServiceIn = ({ ports }: Inside): ServiceOwner | undefined => {
  const [first, ...others] = ports
    .filter(isService)
    .filter(mayBeHttp)
    .map(({ owner }) => owner)
  return others.every((owner) => isSameService(owner, first)) ? first : undefined
}

export const distinct = (owners: readonly ServiceOwner[]): ServiceOwner[] =>
  owners.filter((owner, i) => owners.findIndex((one) => isSameService(one, owner)) === i)

/** The services of a guest that listen for clients. */
export const servicesIn = ({ ports }: Inside): ServiceOwner[] =>
  distinct(ports.filter(isService).flatMap(({ owner }) => owner ?? []))

/** The examined services whose clients wait, for whatever reason. */
export const stalledIn = (inside: Inside | undefined): ServiceOwner[] =>
  (inside?.examined?.services ?? [])
    .filter(({ processes, queuedPorts }) => processes?.frozen || queuedPorts.length > 0)
    .map(({ kind, name }) => ({ kind, name }))

/** Sums what the databases and other back ends beside a service have read and written. */
export const countNeighbourBytes = (inside: Inside, service: ServiceOwner | undefined): number =>
  (inside.examined?.services ?? [])
    .filter((one) => !isSameService(one, service))
    .filter(
      (one) => !inside.ports.some((port) => isSameService(port.owner, one) && mayBeHttp(port)),
    )
    .reduce((sum, { processes }) => sum + (processes?.bytes ?? 0), 0)

/** For a check behind a proxy, in a guest with several services: those that are seen to be unwell. */
export const ailingIn = (inside: Inside): ServiceOwner[] => {
  const containers = (inside.containers ?? []).filter(
    ({ isLooping, wasRunning, end }) =>
      isLooping || (wasRunning && end?.ports.length && inside.at - (end.at ?? 0) < LATELY_MS),
  )
  const started = (inside.examined?.services ?? []).filter(
    ({ startedAt = 0 }) => inside.at - startedAt < LATELY_MS,
  )
  return distinct([
    ...stalledIn(inside),
    ...started.map(({ kind, name }) => ({ kind, name })),
    ...containers.map(({ name }): ServiceOwner => ({ kind: 'container', name })),
  ]).filter((service) => {
    const ports = inside.ports.filter(({ owner }) => isSameService(owner, service))
    return ports.length === 0 || ports.some(mayBeHttp)
  })
}

export const parentIn = (
  checks: readonly CheckState[],
  { check: { dependsOn } }: CheckState,
): CheckState | undefined =>
  dependsOn === undefined
    ? undefined
    : checks.find(({ check }) => check.name.toLowerCase() === dependsOn.toLowerCase())

/**
 * The ports on which to ask, the most likely first. That of the check is taken unless it belongs to
 * another service than the one that the check is about.
 */
export const portsToAsk = (state: CheckState, inside: Inside): number[] => {
  const { check } = state
  const service = serviceOf(state)
  if (check.port === undefined) return []
  const isOwn = isSameService(listenerFor(check, inside)?.owner, service)
  const others = inside.ports.filter(
    ({ owner, protocol }) => protocol === 'tcp' && isSameService(owner, service),
  )
  const isBehindProxy = check.type === 'http' && !isOwn && others.length > 0
  return isBehindProxy ? others.map(({ port }) => port).slice(0, 3) : [check.port]
}

/** No look takes longer. */
const LONGEST_LOOK_MS = seconds(30)
/** systemd tells its times in whole seconds, and so does the clock of the guest. */
const ROUNDING_MS = seconds(2)

/** True if a time that a look has taken from its guest is certainly before `at`. */
export const isSurelyBefore = (seenAt: number, at: number, inside: Inside | undefined): boolean =>
  seenAt + (inside?.tookMs ?? LONGEST_LOOK_MS) + ROUNDING_MS < at
