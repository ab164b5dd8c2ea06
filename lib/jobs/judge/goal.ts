/** What a repair is meant to cure, and how that changes the weight of each fault. */

import { nameOf } from '../../base/sanitize.ts'
import type { Application } from '../../cluster/applications/types.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import { downUnitsOf, isMissed } from '../../cluster/inside/faults.ts'
import { findMode } from '../../cluster/inside/home-assistant.ts'
import type { Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import { type Machine, machineKey } from '../../cluster/machine.ts'
import { serviceOf } from '../../incidents/diagnosis/evidence/target.ts'
import type { JobSite } from '../steps/types.ts'
import { describeSymptom, type Fault, type FaultKind } from './faults.ts'
import { FIRST_RANDOM_PORT, type Health, leaveOut } from './health.ts'
import { relatedChecks } from './related-checks.ts'

/** Jobs store their goal. Only `planGoal` knows its optional fields. */
export type Goal = {
  /** These services must run. `ports` is set for a service without a check. */
  services: (ServiceOwner & { ports?: readonly number[] | undefined })[]
  checks: string[]
  /** These checks of other services have failed for want of the repaired services. */
  dependants: string[]
  /** The other parts of the application must work too, but may have faults of their own. */
  rest?: { services: ServiceOwner[]; checks: string[] }
  /** One of the services, or the guest, did not run before the repair. */
  wasDown: boolean
  /** The change belongs to these services alone, unlike a package or a setting of the guest. */
  isLocal?: boolean
  /** How each check failed before the repair. */
  symptoms?: Record<string, string>
  /** The repair was planned at this time (ms), and only restarts, so an early verdict undoes nothing. */
  restartsAt?: number | undefined
}

export const runsIn = ({ units = [], containers = [] }: Inside, { name }: ServiceOwner): boolean =>
  units.some((one) => one.name === name && one.state !== 'failed' && !one.end) ||
  containers.some((one) => one.name === name && one.state === 'running' && !one.isLooping)

/** A service that somebody has stopped, or that has finished its work, has not failed. */
export const hasFailedIn = (inside: Inside, { name }: ServiceOwner): boolean =>
  downUnitsOf(inside).some((one) => one.name === name && one.end?.result !== 'stopped') ||
  (inside.containers ?? []).some((one) => one.name === name && (one.isLooping || isMissed(one)))

/** A check that flaps cannot blame a neighbour, but its own application does not work while it fails. */
const runsOnRequest = ({ check }: CheckState): boolean => check.type !== 'push'

const nameCheck = ({ check }: CheckState): string => check.name
const hasName = (all: readonly ServiceOwner[], name?: string): boolean =>
  all.some((one) => one.name === name)

/** `meant` defaults to all `services`. `failing` names the checks of the outages that the repair is to end. */
type Repaired = {
  services: readonly ServiceOwner[]
  meant?: readonly ServiceOwner[] | undefined
  failing: readonly string[]
  wasDown: boolean
  onlyRestarts?: boolean
}

/** Plans by what Jarvis has last seen. Without services, the goal is that of the failing checks. */
export const planGoal = (
  site: JobSite,
  ref: Machine,
  repaired: Repaired,
): Goal & Required<Pick<Goal, 'rest'>> => {
  const { services, meant = services, failing, wasDown, onlyRestarts } = repaired
  const inside = site.insideOf(machineKey(ref))
  const all = site.allChecks().filter(runsOnRequest)
  const ofGuest = site.checksOf(machineKey(ref)).filter(runsOnRequest)
  const proved = ofGuest.filter(({ hasPassed }) => hasPassed)
  const own =
    meant.length > 0
      ? proved.filter((one) => hasName(meant, serviceOf(one)?.name))
      : ofGuest.filter(({ check }) => failing.includes(check.name))
  const checks = own.map(nameCheck)
  const blamed = [...failing, ...relatedChecks(all, own).dependants.map(nameCheck)]
  const dependants = all
    .filter(({ status }) => status === 'down')
    .map(nameCheck)
    .filter((name) => blamed.includes(name) && !checks.includes(name))

  const isMeant = (application: Application): boolean =>
    application.services.some(({ name }) => hasName(meant, name)) ||
    application.checks.some((name) => checks.includes(name))
  const applications = site.applicationsOf(machineKey(ref)).filter(isMeant)
  const rest = {
    services: applications
      .flatMap((application) => application.services)
      .filter(({ name }) => !hasName(services, name))
      .filter((one) => inside && (runsIn(inside, one) || hasFailedIn(inside, one))),
    checks: all
      .filter(({ hasPassed }) => hasPassed)
      .map(nameCheck)
      .filter((name) => applications.some((application) => application.checks.includes(name)))
      .filter((name) => !checks.includes(name) && !dependants.includes(name)),
  }

  const listPorts = (name: string): number[] | undefined => {
    if (proved.some((one) => serviceOf(one)?.name === name)) return undefined
    const { ports = [] } = inside?.servers?.find((one) => one.name === name) ?? {}
    return ports.filter((port) => port < FIRST_RANDOM_PORT)
  }
  const failed = own.filter(({ last }) => last?.code !== 'ok')
  return {
    services: services.map(({ kind, name }) => ({ kind, name, ports: listPorts(name) })),
    checks,
    dependants,
    rest,
    wasDown,
    isLocal: false,
    restartsAt: onlyRestarts ? site.clock.now() : undefined,
    symptoms: Object.fromEntries(failed.map((one) => [nameCheck(one), describeSymptom(one)])),
  }
}

/** Returns all that has to work. What a repaired service showed before, such as a mistyped port, does not count. */
export const addGoal = (before: Health, goal: Goal): Health => {
  const { services, checks, dependants, rest = { services: [], checks: [] } } = goal
  const all = [...services, ...rest.services]
  const wanted = leaveOut(
    before,
    (goal.wasDown ? all : services).map(({ name }) => name),
  )
  const listNames = (kind: ServiceOwner['kind'], others: readonly string[]): string[] => [
    ...new Set([...others, ...all.filter((one) => one.kind === kind).map(({ name }) => name)]),
  ]
  // Many images have a health check that never passes, so it decides only where no other check does.
  const healthy = services.filter(({ kind, name, ports }) => {
    const health = before.inspected?.find((one) => one.name === name)?.health
    if (health === 'unhealthy' && services.length > 1) return false
    return kind === 'container' && (health === 'healthy' || ports !== undefined)
  })
  return {
    ...wanted,
    checks: [...new Set([...before.checks, ...checks, ...dependants, ...rest.checks])],
    units: listNames('unit', wanted.units),
    containers: listNames('container', wanted.containers),
    inspected: [
      ...healthy.map(({ name }) => ({ name, state: 'running', health: 'healthy' as const })),
      ...(before.inspected ?? []).filter(({ name }) => !hasName(services, name)),
    ],
  }
}

const MODE_FAULTS = {
  starting: { kind: 'starting', text: 'Home Assistant is still starting' },
  silent: { kind: 'unready', text: 'Home Assistant does not answer its Supervisor' },
  recovery: { kind: 'broken', text: 'Home Assistant runs in recovery mode' },
  safe: { kind: 'broken', text: 'Home Assistant runs in safe mode' },
} as const

/** Any other service may be idle or finished, but a repaired service must run and listen. */
export const faultsOfGoal = (inside: Inside, { services }: Goal): Fault[] =>
  services.flatMap((service): Fault | [] => {
    const { name: of, ports = [] } = service
    if (service.kind === 'container' && !inside.containers) return []
    if (!runsIn(inside, service)) return { of, kind: 'stopped', text: `${nameOf(of)} does not run` }
    const mode = findMode(of, inside) ?? 'normal'
    if (mode !== 'normal') return { of, ...MODE_FAULTS[mode] }
    const closed = ports.find((port) => !inside.ports.some((one) => one.port === port))
    if (!closed) return []
    return { of, kind: 'unready', text: `${nameOf(of)} does not listen on port ${closed}` }
  })

/** A unit that runs and listens nowhere may be starting without any sign of work. Docker's ports count for its containers. */
export const isAnySilent = (inside: Inside, { services }: Goal): boolean => {
  const listeners = [...inside.ports, ...(inside.sockets ?? [])].flatMap(({ owner }) => owner ?? [])
  return services
    .filter(({ kind, name }) => kind === 'unit' && name !== 'docker.service')
    .some((one) => runsIn(inside, one) && !hasName(listeners, one.name))
}

/**
 * An undo would bring the first fault back, so a repair that has got further is never called broken for a wrong
 * answer. Where it has got no further, only signs of a start are worth a long wait.
 */
export const weighFault = (fault: Fault, before: Health, goal: Goal): FaultKind => {
  const { kind, of = '', symptom } = fault
  if ((fault.repeatsSince ?? 0) > (goal.restartsAt ?? Infinity) && goal.checks.includes(of))
    return 'final'
  if (kind === 'starting' || kind === 'unchecked' || kind === 'unseen') return kind
  const isCheck = symptom !== undefined
  const hasWorked = isCheck
    ? before.checks.includes(of)
    : !goal.wasDown && [...before.units, ...before.containers].includes(of)
  const isRepaired = isCheck ? goal.checks.includes(of) : hasName(goal.services, of)
  const isOfRest = isCheck ? goal.rest?.checks.includes(of) : hasName(goal.rest?.services ?? [], of)
  const isDependant = isCheck && goal.dependants.includes(of)
  const hasGotFurther =
    goal.wasDown || fault.mayBeStarting || (isCheck && (goal.symptoms?.[of] ?? symptom) !== symptom)
  const hadFailed = goal.wasDown || Object.keys(goal.symptoms ?? {}).length > 0
  const isNeighbour = !isRepaired && !isOfRest && !isDependant && kind !== 'elsewhere'
  // The undo would certainly bring the outage back, for a fault that the change has hardly caused.
  if (isNeighbour && goal.isLocal && hadFailed) return 'further'
  if (!hasWorked) {
    if (isOfRest || (isDependant && goal.wasDown)) return 'further'
    const answersWrongly = fault.hasAnswered || (isCheck && kind === 'broken')
    if (isRepaired && hasGotFurther) return answersWrongly ? 'further' : kind
    if ((isRepaired || isDependant) && kind === 'elsewhere') return 'lasting'
  }
  return kind === 'unready' || kind === 'outside' || kind === 'retrying' ? 'lasting' : kind
}
