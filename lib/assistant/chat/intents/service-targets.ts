/** Finds the services that an order names. As with guests, only exact names count. */

import { guestRef, refIn } from '../../../base/sites.ts'
import type { ClusterSnapshot } from '../../../cluster/state/types.ts'
import type { NamedService } from '../lookups/saying.ts'
import type { Verb } from './languages/language.ts'
import { normalise } from './names.ts'
import { uniqueName } from './site-names.ts'
import { findTarget } from './targets.ts'

const KIND =
  /^(docker container|docker|container|service|unit) | (docker container|docker|container|service|unit)$/

/** `said`: `grafana`, `nginx service in 302`, or a guest, which stands for its checked services. */
export const findServices = (
  snapshot: ClusterSnapshot,
  services: readonly NamedService[],
  said: string,
): NamedService[] => {
  const called = (name: string) =>
    services.filter(({ names }) =>
      names.some((one) => [name, name.replace(KIND, '')].map(normalise).includes(normalise(one))),
    )
  const isIn = (where: string) => {
    const refs = findTarget(snapshot, where, 'guest').exact.map(
      (one) => one.kind === 'guest' && guestRef(one.guest),
    )
    return ({ guest }: NamedService) => guest !== undefined && refs.includes(guestRef(guest))
  }
  const [, name, where] = /^(.+) (?:in|on|inside) (.+)$/.exec(said) ?? []
  const found = called(said)
  if (found.length > 0) return found
  const isOn = (where: string, { node }: NamedService): boolean =>
    node !== undefined &&
    findTarget(snapshot, where, 'node').exact.some(
      (one) => one.kind === 'node' && one.node.name === refIn(node.site, node.name),
    )
  if (name && where) return called(name).filter((one) => isIn(where)(one) || isOn(where, one))
  return services.filter(({ checks }) => checks.length > 0).filter(isIn(said))
}

/** For a button. `isInGuest`: the order needs its machine too. Starts, stops, restarts and mutes act on a whole application. */
export const serviceName = (
  snapshot: ClusterSnapshot,
  { name, guest, node, owner, application }: NamedService,
  isInGuest: boolean,
  verb: Verb,
): string => {
  const machine = guest ?? node
  if (!isInGuest || !machine || !owner) return name
  const place = uniqueName(
    snapshot,
    machine.site,
    refIn(machine.site, machine.vmid ?? machine.name),
  )
  return `${(/^(start|shutdown|force|reboot)$|mute$/.test(verb) && application) || owner.name} ${node ? 'on' : 'in'} ${place}`
}
