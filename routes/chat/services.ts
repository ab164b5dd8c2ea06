/** The checks, Docker containers and units that a message can name. */
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { normalise } from '../../lib/chat/intents/names.ts'
import type { Service } from '../../lib/chat/lookups/saying.ts'
import { applicationOf, byApplication, withParts } from '../../lib/checks/names.ts'
import type { Owner } from '../../lib/cluster/inside/types.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import type { RouteServices } from '../context.ts'

type App = Pick<RouteServices, 'checks' | 'sites' | 'cluster'>

export const insideOf = ({ sites }: Pick<App, 'sites'>, { site, vmid }: GuestState) =>
  sites.find(site)?.insides?.of(keyOf('guest', vmid))

const ownersIn = (app: App, guest: GuestState): Owner[] => {
  const { containers = [], units = [], stoppedUnits = [] } = insideOf(app, guest) ?? {}
  return [
    ...containers.map(({ name }): Owner => ({ kind: 'container', name })),
    ...[...units.map(({ name }) => name), ...stoppedUnits].map(
      (name): Owner => ({ kind: 'unit', name }),
    ),
  ]
}

/** Compose calls the service `grafana` of the project `monitoring` `monitoring-grafana-1`. */
const namesOf = (owner: Owner): string[] => {
  const bare = owner.name.replace(/\.service$|[-_]\d+$/, '')
  const inProject =
    bare === owner.name || owner.kind === 'unit' ? bare : bare.replace(/^[^-_]+[-_]/, '')
  return [...new Set([owner.name, bare, inProject, applicationOf(owner, bare, false)])]
}

export const servicesOf = (app: App): Service[] => {
  const guests = new Map(app.cluster.snapshot().guests.map((guest) => [guestRef(guest), guest]))
  const states = new Map(app.checks.list().map((state) => [state.check.name, state]))
  const ofChecks = (name: string, checks: string[]): Service => {
    const { check, owner } = states.get(checks[0]!)!
    return { name, names: [name], checks, guest: guests.get(check.guest ?? ''), owner }
  }
  const groups = [...byApplication([...states.keys()])].map(([name, parts]) => ({
    name,
    parts: parts.map((part) => withParts(name, [part])),
  }))
  const applications = groups.map(({ name, parts }) =>
    ofChecks(name, states.has(name) ? [name, ...parts] : parts),
  )
  const byGuest = new Map<GuestState | undefined, Service[]>()
  for (const one of applications) byGuest.set(one.guest, [...(byGuest.get(one.guest) ?? []), one])
  const unchecked = [...guests.values()].flatMap((guest) =>
    ownersIn(app, guest).flatMap((owner): Service[] => {
      const names = namesOf(owner)
      const checked = byGuest
        .get(guest)
        ?.find((one) =>
          one.owner
            ? one.owner.name === owner.name
            : names.map(normalise).includes(normalise(one.name)),
        )
      if (!checked) return [{ name: owner.name, names, checks: [], guest, owner }]
      Object.assign(checked, { owner, names: [...checked.names, ...names] })
      return []
    }),
  )
  return [
    ...applications,
    ...groups.flatMap(({ parts }) => parts.map((name) => ofChecks(name, [name]))),
    ...unchecked,
  ]
}
