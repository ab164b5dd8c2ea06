/** Names the reason and the restraint for a unit or container that no check watches, from the look into its guest alone. Pure. */

import { days, minutes } from '../../base/clock.ts'
import { downUnitsOf, faultOf, hasNoSandbox, missingMountsOf } from '../../cluster/inside/faults.ts'
import { findMode } from '../../cluster/inside/home-assistant.ts'
import {
  type GuestContainer,
  type GuestUnit,
  type Inside,
  LASTS_MS,
  type ServiceOwner,
} from '../../cluster/inside/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import type { MachineState } from '../../cluster/state/machines.ts'
import { problemOfService } from './evidence/collect.ts'
import { examinedIn } from './evidence/target.ts'
import type { FoundCause } from './evidence/types.ts'
import type { Outage } from './record.ts'
import type { OutageScene } from './scene.ts'
import { isOpen } from './scene.ts'
import { diagnoseHang, diagnoseMode, diagnoseState, diagnoseSupervisorWork } from './state.ts'

/** A slow application opens its ports within this time. */
const OPENS_MS = minutes(5)
/** A service that has run this long without a port has had that port switched off. */
const FORGOTTEN_MS = days(1)

/** Returns undefined while the service works. `wasReported`: it has an open incident. `isNeeded`: a check is down for want of it. */
export const diagnoseUnchecked = (
  service: ServiceOwner,
  inside: Inside,
  { wasReported, isNeeded }: { wasReported: boolean; isNeeded: boolean },
): FoundCause | undefined => {
  const { unit, container } = findState(service, inside)
  if (unit) return diagnoseState(service, inside) ?? { reason: 'unproven' }
  if (container && (container.state !== 'running' || container.isLooping))
    return diagnoseSupervisorWork(service, inside) ?? diagnoseState(service, inside)
  const fault = isNeeded ? diagnoseState(service, inside) : undefined
  const isFrozenServer = [inside.frozen, inside.servers].every((all) =>
    all?.some(({ name }) => name === service.name),
  )
  const hang = isNeeded || wasReported || isFrozenServer ? diagnoseHang(service, inside) : undefined
  if (fault || hang) return fault ?? hang
  if (container?.health === 'unhealthy')
    return diagnoseMode(service, inside) ?? { reason: 'unhealthy' }
  if (wasReported && (findMode(service.name, inside) ?? 'normal') !== 'normal')
    return { reason: 'starting' }
  return wasReported && inside.examined ? diagnoseRecovery(service, inside) : undefined
}

/** A service works again once one process has lasted a minute with its former ports open. */
const diagnoseRecovery = (service: ServiceOwner, inside: Inside): FoundCause | undefined => {
  // A look that has run out of time proves nothing.
  const examined = examinedIn(inside, service)
  const ageMs = examined ? inside.at - (examined.startedAt ?? 0) : 0
  const [port] = examined?.closedPorts ?? []
  if (ageMs < LASTS_MS) return { reason: 'on-trial' }
  if (port === undefined || ageMs >= FORGOTTEN_MS) return undefined
  return { reason: ageMs < OPENS_MS ? 'opening' : 'port-closed', detail: String(port) }
}

/** Says what leaves the start of a service that has ended to a person, or limits it to one try. */
export const restrainUnchecked = (
  service: ServiceOwner,
  inside: Inside,
  guest: MachineState,
  scene: OutageScene,
): Pick<Outage, 'restraint' | 'lacksPolicy'> => {
  const { unit, container } = findState(service, inside)
  const fault = container && faultOf(container)
  if (!unit && !fault && container?.end?.isByHand !== false) return {}
  if (unit && hasNoSandbox(unit) && lacksNesting(guest, scene))
    return { restraint: 'lacks-nesting' }
  if (failsWithMount(problemOfService(service, guest), inside, guest, scene))
    return { restraint: 'lacks-mount' }
  const isMeantToRun = container
    ? isService(container)
    : unit?.end?.isEnabled && !unit.end.isOneShot
  if (!isMeantToRun) return { restraint: 'may-be-job' }
  return { lacksPolicy: container && fault !== 'not-back' && !container.end?.hasPolicy }
}

/** A unit is found only while it is down. */
const findState = (
  { kind, name }: ServiceOwner,
  inside: Inside,
): { unit?: GuestUnit | undefined; container?: GuestContainer | undefined } =>
  kind === 'unit'
    ? { unit: downUnitsOf(inside).find((one) => one.name === name) }
    : { container: inside.containers?.find((one) => one.name === name) }

/** `docker compose run` names its containers in this way. */
const ONE_OFF = /[-_]run[-_][0-9a-f]{12}$/

/** A container without a restart policy or a port may be a job, which must not run twice. */
const isService = ({ name, wasRunning, end, member }: GuestContainer): boolean => {
  if (end?.isByHand !== false || ONE_OFF.test(name)) return false
  // After a power cut, Jarvis has seen none of them run.
  if (!wasRunning) return end.hasPolicy && end.isWithDocker
  // `docker compose up` would run an interrupted job of its project again, too.
  const isOfProject = end.isWithDocker && member?.project !== undefined
  return end.hasPolicy || end.ports.length > 0 || isOfProject
}

/** The configuration shows the feature at once, but it only works after a reboot. */
export const lacksNesting = (guest: MachineState, scene: OutageScene): boolean =>
  guest.kind === 'lxc' &&
  (!scene.hasNesting?.(guest.vmid) || isOpen(scene, 'guest.no-nesting', machineKey(guest)))

/** A mount that is older than this when a service fails was missing while the service worked. */
const TOGETHER_MS = minutes(10)

/** A service that is started without its mount may write to the folder below it, or take that for empty. */
const failsWithMount = (
  problem: string,
  inside: Inside,
  guest: MachineState,
  scene: OutageScene,
): boolean => {
  const sinceOf = (id: string): number => scene.sinceOf?.(id) ?? scene.now
  const kind = guest.kind === 'node' ? 'mount.failed' : 'guest.mount-missing'
  return missingMountsOf(inside, guest.kind).some(
    (path) => sinceOf(`${kind} ${machineKey(guest)} ${path}`) > sinceOf(problem) - TOGETHER_MS,
  )
}
