/** The state of an application and of its parts, by the last look and the last results of its checks. Pure. */

import type { SiteId } from '../../base/sites.ts'
import { NOT_FOUND, passesWithoutApplication } from '../checks/not-found.ts'
import type { CheckState } from '../checks/types.ts'
import { downUnitsOf, faultOf } from '../inside/faults.ts'
import type { Inside, ServiceOwner } from '../inside/types.ts'
import type { MachineState } from '../state/machines.ts'
import type {
  Application,
  ApplicationMember,
  ApplicationPart,
  ApplicationState,
  JudgedApplication,
  PartState,
} from './types.ts'

const judgeUnit = (name: string, inside: Inside): PartState => {
  if (downUnitsOf(inside).some((one) => one.name === name)) return 'down'
  const unit = inside.units?.find((one) => one.name === name)
  if (unit) return unit.state === 'active' ? 'up' : 'unknown'
  return inside.units && !inside.incomplete?.includes('units') ? 'stopped' : 'unknown'
}

const judgeContainer = (name: string, { containers, incomplete }: Inside): PartState => {
  const container = containers?.find((one) => one.name === name)
  if (!container && incomplete?.includes('containers')) return 'unknown'
  if (!container) return containers ? 'missing' : 'down'
  if (container.isLooping || faultOf(container)) return 'down'
  if (container.state !== 'running') return 'stopped'
  if (container.health === 'starting') return 'unknown'
  return container.health === 'unhealthy' ? 'down' : 'up'
}

/** A look cannot tell an uninstalled unit from a stopped one. A service that is starting is `unknown`. */
export const judgeService = (
  { kind, name }: ServiceOwner,
  inside: Inside | undefined,
): PartState => {
  if (!inside || inside.isFromAgent) return 'unknown'
  if (inside.frozen?.some((one) => one.name === name)) return 'down'
  return kind === 'unit' ? judgeUnit(name, inside) : judgeContainer(name, inside)
}

export const judgeCheck = ({ status, isPaused }: CheckState): PartState => {
  if (isPaused) return 'stopped'
  return status === 'pending' ? 'unknown' : status
}

export const showsOnlyProxy = (state: CheckState): boolean =>
  state.status === 'up' && state.last?.status === NOT_FOUND && passesWithoutApplication(state)

/** The checks speak for the services that Jarvis cannot see. */
const judgeWhole = (
  services: readonly PartState[],
  checks: readonly PartState[],
): ApplicationState => {
  const off = services.filter((state) => state === 'stopped' || state === 'missing')
  if (checks.includes('down')) return 'down'
  if (off.length > 0 && off.length === services.length) return 'stopped'
  if (off.length > 0 || services.includes('down'))
    return services[0] === 'up' && (checks.includes('up') || !services.includes('down'))
      ? 'degraded'
      : 'down'
  const running = checks.filter((state) => state !== 'stopped')
  const witnesses = running.length > 0 ? running : services
  return witnesses.length > 0 && witnesses.every((state) => state === 'up') ? 'up' : 'unknown'
}

type MachineFacts = {
  site: SiteId
  guest: MachineState | undefined
  inside: Inside | undefined
  checks: readonly CheckState[]
  members: readonly ApplicationMember[]
}

export const judgeApplication = (
  application: Application,
  facts: MachineFacts,
): JudgedApplication => {
  const { site, guest, inside, members } = facts
  const isOff = guest?.condition === 'stopped' || guest?.condition === 'paused'
  const services = application.services.map((service): ApplicationPart => {
    const isMissing = members.some((one) => one.name === service.name && one.missingSince)
    if (isMissing) return { ...service, state: 'missing' }
    return { ...service, state: isOff ? 'stopped' : judgeService(service, inside) }
  })
  const own = facts.checks.filter(({ check }) => application.checks.includes(check.name))
  const checks = own.map(
    (one): ApplicationPart => ({ kind: 'check', name: one.check.name, state: judgeCheck(one) }),
  )
  const witnesses = own.filter((one) => !showsOnlyProxy(one)).map(judgeCheck)
  const state = application.isRemoved
    ? 'removed'
    : judgeWhole(
        services.map((part) => part.state),
        witnesses,
      )
  return { ...application, site, machineName: guest?.name, state, parts: [...services, ...checks] }
}
