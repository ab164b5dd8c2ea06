/** The applications, checks, Docker containers and units that a message can name. */

import { normalise } from '../../lib/assistant/chat/intents/names.ts'
import type { NamedService } from '../../lib/assistant/chat/lookups/saying.ts'
import { guestRef } from '../../lib/base/sites.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { applicationOf, byApplication, withParts } from '../../lib/cluster/checks/names.ts'
import type { ServiceOwner } from '../../lib/cluster/inside/types.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import { listMachines, type MachineState } from '../../lib/cluster/state/machines.ts'
import type { RouteServices } from '../context.ts'

type App = Pick<RouteServices, 'applications' | 'checks' | 'sites' | 'cluster'>

export const insideOf = ({ sites }: Pick<App, 'sites'>, machine: MachineState) =>
  sites.find(machine.site)?.insides?.of(machineKey(machine))

const locate = (machine: MachineState): Pick<NamedService, 'guest' | 'node'> =>
  machine.kind === 'node' ? { node: machine } : { guest: machine }

const ownersIn = (app: App, guest: MachineState): ServiceOwner[] => {
  const { containers = [], units = [], stoppedUnits = [] } = insideOf(app, guest) ?? {}
  return [
    ...containers.map(({ name }): ServiceOwner => ({ kind: 'container', name })),
    ...[...units.map(({ name }) => name), ...stoppedUnits].map(
      (name): ServiceOwner => ({ kind: 'unit', name }),
    ),
  ]
}

/** Compose calls the service `grafana` of the project `monitoring` `monitoring-grafana-1`. */
const namesOf = (owner: ServiceOwner): string[] => {
  const bare = owner.name.replace(/\.service$|[-_]\d+$/, '')
  const inProject =
    bare === owner.name || owner.kind === 'unit' ? bare : bare.replace(/^[^-_]+[-_]/, '')
  return [...new Set([owner.name, bare, inProject, applicationOf(owner, bare, false)])]
}

/** A name that the main service shares with another part, such as that of their project, means them all. */
const listInheritedNames = ([main, ...others]: readonly ServiceOwner[]): string[] => {
  const ofOthers = others.flatMap(namesOf)
  return main ? namesOf(main).filter((name) => others.length === 0 || ofOthers.includes(name)) : []
}

/** A part that is still starting has the state `unknown`. With a stopped part, the restart asks first. */
const wouldBeInterrupted = (parts: JudgedApplication['parts']): boolean => {
  const states = parts.flatMap(({ kind, state }) => (kind === 'check' ? [] : state))
  return !states.includes('stopped') && states.some((one) => one === 'up' || one === 'unknown')
}

const describeApplication = (
  application: JudgedApplication,
  all: readonly JudgedApplication[],
  guest: MachineState,
): NamedService => {
  const { id, name, checks, services, parts } = application
  const [owner] = services
  const hasNamesake = all.some((one) => one.id !== id && normalise(one.name) === normalise(name))
  const names = [name, ...(hasNamesake ? [id] : []), ...listInheritedNames(services)]
  return {
    name,
    names,
    checks: [...checks],
    ...locate(guest),
    owner,
    application: hasNamesake ? id : name,
    applicationId: id,
    isRunning: owner && guest?.condition !== 'stopped' && wouldBeInterrupted(parts),
  }
}

const isCalled = ({ names }: NamedService, name: string): boolean =>
  names.some((one) => normalise(one) === normalise(name))

const listServicesIn = (app: App, guest: MachineState): NamedService[] => {
  const all = app.applications.listOn(guest.site, machineKey(guest))
  const applications = all.map((one) => describeApplication(one, all, guest))
  const parts = ownersIn(app, guest).flatMap((owner): NamedService[] => {
    const names = namesOf(owner).filter((name) => !applications.some((one) => isCalled(one, name)))
    return names.length > 0
      ? [{ name: owner.name, names, checks: [], ...locate(guest), owner }]
      : []
  })
  return [...applications, ...parts]
}

export const servicesOf = (app: App): NamedService[] => {
  const guests = new Map(app.cluster.snapshot().guests.map((guest) => [guestRef(guest), guest]))
  const inGuests = listMachines(app.cluster.snapshot()).flatMap((guest) =>
    listServicesIn(app, guest),
  )
  const byCheck = new Map(inGuests.flatMap((one) => one.checks.map((check) => [check, one])))
  const states = new Map(app.checks.list().map((state) => [state.check.name, state]))
  const ofChecks = (name: string, checks: string[]): NamedService[] => {
    const { check, owner } = states.get(checks[0]!)!
    const isListed = checks.some((one) => byCheck.has(one) && isCalled(byCheck.get(one)!, name))
    return isListed
      ? []
      : [{ name, names: [name], checks, guest: guests.get(check.guest ?? ''), owner }]
  }
  const named = [...byApplication([...states.keys()])].flatMap(([name, words]) => {
    const parts = words.map((part) => withParts(name, [part]))
    const whole = ofChecks(name, states.has(name) ? [name, ...parts] : parts)
    return [...whole, ...parts.flatMap((part) => ofChecks(part, [part]))]
  })
  return [...inGuests, ...named]
}
