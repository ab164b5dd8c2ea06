/** What the outer ring stands for: each application, each other check, each guest with neither, and each cause of an outage. */

import { groupBy } from '../../lib/base/group-by.ts'
import { isKeyOf, keyOf } from '../../lib/base/keys.ts'
import { isOutage, isServiceOutage, nameSubject } from '../../lib/base/sentences/problem.ts'
import { guestRef, keyIn, refIn, siteOfKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ApplicationState, JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { ClusterSnapshot, GuestState, NodeState } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import { type JudgedCheck, judged, type Status } from '../checks/state.ts'
import type { PanelData } from '../panels/types.ts'
import { listUrgent } from './state.ts'

/** `affected`: it is down because something else is. `off`: it is off on purpose. */
export type ReadingHealth = 'up' | 'off' | 'unknown' | 'unsteady' | 'affected' | 'cause'

export type RingReading = {
  /** A `service` has a check, and `unchecked` is an application without one. */
  kind: 'service' | 'unchecked' | 'guest' | 'node' | 'cause'
  /** Readings with one place share a segment's room, so that an outage moves no other segment. */
  place: string
  name: string
  href: string
  is: ReadingHealth
  checks?: readonly string[]
  application?: JudgedApplication
  /** The most urgent outage that it causes or suffers. */
  incident?: number
  /** It has an incident of its own, so no other outage claims it. */
  isBlamed?: boolean
  guest?: GuestState | undefined
  node?: NodeState | undefined
  /** The reading whose room a cause shares. */
  beside?: RingReading
}

export const isDown = ({ is }: Pick<RingReading, 'is'>): boolean =>
  is === 'cause' || is === 'affected'

const HEALTH: Record<Status, ReadingHealth> = {
  up: 'up',
  down: 'cause',
  flapping: 'unsteady',
  retrying: 'unsteady',
  pending: 'unknown',
  maintenance: 'off',
  paused: 'off',
}

const readCheck = ({ check: { name }, is, guest }: JudgedCheck, node?: NodeState): RingReading => ({
  kind: 'service',
  place: keyOf('check', name),
  name,
  href: paths.check(name),
  is: HEALTH[is],
  checks: [name],
  guest,
  node,
})

export const WORST_FIRST: readonly ReadingHealth[] = [
  'cause',
  'affected',
  'unsteady',
  'unknown',
  'up',
  'off',
]

/** An application goes red only with a failed check or an incident. */
const APPLICATION_HEALTH: Record<ApplicationState, ReadingHealth> = {
  up: 'up',
  degraded: 'unsteady',
  down: 'unsteady',
  stopped: 'off',
  removed: 'off',
  unknown: 'unknown',
}

const readServices = (
  applications: readonly JudgedApplication[],
  judgedChecks: readonly JudgedCheck[],
  { guest, node }: Pick<RingReading, 'guest' | 'node'>,
): RingReading[] => {
  const rest = new Map(judgedChecks.map((one) => [one.check.name, readCheck(one, node)]))
  const readings: RingReading[] = []
  for (const application of applications) {
    const { id: place, name, checks, state } = application
    const href = paths.app(place)
    const [worst, ...others] = checks
      .flatMap((check) => rest.get(check) ?? [])
      .sort((a, b) => WORST_FIRST.indexOf(a.is) - WORST_FIRST.indexOf(b.is))
    for (const check of checks) rest.delete(check)
    // One site of a proxy may be down while the others work, and its alert then names that site.
    const isOnlyPart = worst && isDown(worst) && !others.every(isDown)
    if (worst)
      readings.push({
        ...worst,
        place,
        name: isOnlyPart ? worst.name : name,
        href,
        checks,
        application,
      })
    else if (node && state !== 'removed') {
      const is = node.planned ? 'off' : APPLICATION_HEALTH[state]
      readings.push({ kind: 'unchecked', place, name, href, is, application, guest, node })
    }
  }
  return [...readings, ...rest.values()]
}

export const judgeGuest = ({ condition }: GuestState): ReadingHealth => {
  if (condition === 'running') return 'up'
  return condition === 'stopped' || condition === 'paused' ? 'off' : 'unknown'
}

export const keyOfGuest = (guest: GuestState): string => keyOf('guest', guestRef(guest))

const readGuest = (guest: GuestState, node: NodeState): RingReading => ({
  kind: 'guest',
  place: keyOfGuest(guest),
  name: guest.name,
  href: paths.guest(guestRef(guest)),
  is: judgeGuest(guest),
  guest,
  node,
})

export const judgeNode = ({ reach, planned }: NodeState): ReadingHealth => {
  if (reach === 'online') return 'up'
  return planned ? 'off' : 'unknown'
}

const readEmptyNode = (node: NodeState): RingReading => ({
  kind: 'node',
  place: keyOf('node', node.name),
  name: node.name,
  href: paths.node(node.name),
  is: judgeNode(node),
  node,
})

/** The order depends on names and numbers alone, so that an owner learns his ring. */
const listPlaces = (snapshot: ClusterSnapshot, extra: PanelData): RingReading[] => {
  const checks = judged(snapshot, extra)
    .filter(({ check }) => check.origin !== 'environment')
    .sort((a, b) => (a.check.name < b.check.name ? -1 : 1))
  const guests = snapshot.guests
    .filter((guest) => !guest.template && !extra.isCopy?.(guestRef(guest)))
    .sort((a, b) => a.vmid - b.vmid)
  const nodeKeys = new Map<string | undefined, string>(
    snapshot.nodes.map(({ name }) => [name, keyOf('node', name)]),
  )
  const checksOf = groupBy(checks, ({ guest, check }) =>
    guest ? keyOfGuest(guest) : nodeKeys.get(check.node),
  )
  const guestsOf = groupBy(guests, ({ node }) => node)
  const applicationsOf = groupBy(
    extra.applications?.() ?? [],
    ({ site, machine }) => machine && keyIn(site, machine),
  )
  const readAll = (key?: string, place: Pick<RingReading, 'guest' | 'node'> = {}): RingReading[] =>
    readServices(applicationsOf.get(key) ?? [], checksOf.get(key) ?? [], place)
  const hosted = snapshot.nodes.flatMap((node) => {
    const inGuests = (guestsOf.get(node.name) ?? []).flatMap((guest) => {
      const services = readAll(keyOfGuest(guest), { guest, node })
      return services.length > 0 ? services : readGuest(guest, node)
    })
    const all = [...readAll(keyOf('node', node.name), { node }), ...inGuests]
    return all.length > 0 ? all : readEmptyNode(node)
  })
  return [...hosted, ...readAll()]
}

const liesOn = ({ guest, node, place }: RingReading, object: string): boolean =>
  place === object ||
  (guest !== undefined && keyOfGuest(guest) === object) ||
  (node !== undefined && keyOf('node', node.name) === object)

const isVictim = (reading: RingReading, problem: PresentProblem): boolean => {
  const { kind, checks, guest, node, is } = reading
  if (is === 'off' || reading.isBlamed) return false
  const site = siteOfKey(problem.object)
  const isCutOff = guest && problem.guests?.some((vmid) => refIn(site, vmid) === guestRef(guest))
  // A passing check outranks a suspicion, but a guest that runs may still be cut off.
  if (is === 'up') return kind !== 'service' && isCutOff === true
  if (isCutOff || checks?.some((name) => problem.affected?.includes(name))) return true
  if (isServiceOutage(problem) || !liesOn(reading, problem.object)) return false
  if (guest && keyOfGuest(guest) === problem.object) return true
  // A guest on a lost node may have been off before, so it only goes grey.
  return node?.reach !== 'online' && kind === 'service'
}

const isOwnReading = (reading: RingReading, { outage, object }: PresentProblem): boolean => {
  const { place, checks = [], application } = reading
  if (place === object || checks.some((name) => outage?.checks.includes(name))) return true
  const failed = outage?.checks.length === 0 ? outage.diagnoses[0]?.service : undefined
  if (!application?.services.some(({ name }) => name === failed?.name)) return false
  return keyIn(application.site, application.machine!) === object
}

/** A service without a check has the name of its application, or else of its unit or container. */
export const nameCause = (problem: PresentProblem): string => {
  const { checks, diagnoses } = problem.outage ?? {}
  const service = checks?.length === 0 ? diagnoses?.[0]?.service : undefined
  return (
    problem.outage?.serviceName ?? service?.name.replace(/\.service$/, '') ?? nameSubject(problem)
  )
}

/** A cause without a reading of its own, such as a storage, gets one beside its first victim. */
const markOutage = (readings: RingReading[], problem: PresentProblem): void => {
  const { incident } = problem
  const href = paths.incident(incident)
  const own = readings.filter((one) => isOwnReading(one, problem))
  const victims = readings.filter((one) => isVictim(one, problem))
  for (const victim of victims) Object.assign(victim, { is: 'affected', href, incident })
  for (const cause of own) Object.assign(cause, { is: 'cause', isBlamed: true, href, incident })
  const hosted = readings.filter((one) => liesOn(one, problem.object))
  const beside = hosted.find((one) => victims.includes(one)) ?? hosted[0] ?? victims[0]
  if (own.length > 0 || !beside) return
  const { place, node } = beside
  const guest = isKeyOf('guest', problem.object) ? beside.guest : undefined
  const name = nameCause(problem)
  const cause: RingReading = {
    kind: 'cause',
    is: 'cause',
    isBlamed: true,
    place,
    name,
    href,
    node,
    guest,
    beside: beside.beside ?? beside,
  }
  readings.splice(readings.indexOf(beside), 0, cause)
}

/** The ring and the tiles of one update get the same data, which nobody changes afterwards. */
const computed = new WeakMap<PanelData, { snapshot: ClusterSnapshot; readings: RingReading[] }>()

/** Includes the applications that their owner has hidden. */
export const listAllReadings = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
): readonly RingReading[] => {
  const known = computed.get(extra)
  if (known?.snapshot === snapshot) return known.readings
  const readings = listPlaces(snapshot, extra)
  // The most urgent outage is marked last, so that a segment leads to its incident.
  for (const problem of listUrgent(extra).filter(isOutage).reverse()) markOutage(readings, problem)
  // A passing check has refuted suspicions above, but it does not vouch for the other parts.
  for (const reading of readings) {
    const { is, application } = reading
    if (is === 'up' && application) reading.is = APPLICATION_HEALTH[application.state]
  }
  computed.set(extra, { snapshot, readings })
  return readings
}

/** An application that its owner has hidden appears only while it is down. */
export const isShown = (reading: RingReading): boolean =>
  !reading.application?.isHidden || isDown(reading)

export const listReadings = (snapshot: ClusterSnapshot, extra: PanelData): RingReading[] =>
  listAllReadings(snapshot, extra).filter(isShown)
