/** Joins the needs of a failing service with what the looks into their guests show. Pure. */

import { nameOf } from '../../../base/sanitize.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { isWhollyFrozen } from '../../../cluster/inside/quiet-failures.ts'
import type { ServiceOwner } from '../../../cluster/inside/types.ts'
import { findMachine, namePlace } from '../../../cluster/state/machines.ts'
import { isStore } from '../needs.ts'
import type { OutageScene } from '../scene.ts'
import { isSameNeed, listNeeds, type OutageSite, type Placed } from './needed.ts'
import { findProxySite, type ProxySite } from './proxy-site.ts'
import { examinedIn, isSameService, serviceOf } from './target.ts'
import type { NeedState } from './types.ts'

const toSite = ({
  inside,
  connectionsOf,
  addressOf,
  lastAddressOf,
  virtualHostsOf,
  checks = [],
  snapshot,
}: OutageScene): OutageSite => ({
  insideOf: (key) => inside?.(key),
  connectionsOf,
  addressOf,
  lastAddressOf,
  virtualHostsOf,
  checks,
  snapshot,
})

export const proxySiteOf = (state: CheckState, scene: OutageScene): ProxySite | undefined =>
  findProxySite(state, toSite(scene))

/** The function that it returns tells whether a service beside a proxy has nothing to do with the site of a check. */
export const createIsUnrelated = (
  state: CheckState,
  scene: OutageScene,
): ((service: ServiceOwner) => boolean) => {
  const proxied = proxySiteOf(state, scene)
  if (!proxied?.isShared) return () => false
  const machine = machineOf(state.check)!
  const needs = listNeeds(state, toSite(scene))
  return (service) => {
    const isAmong = (all: readonly Placed[]): boolean =>
      all.some((one) => isSameNeed(one, { machine, service }))
    if (isSameService(service, serviceOf(state)) || isAmong(needs)) return false
    return proxied.upstream !== undefined || isAmong(proxied.listOthers())
  }
}

export const listChecksOf = (
  machine: string,
  service: ServiceOwner,
  { checks = [] }: OutageScene,
): CheckState[] =>
  checks.filter((one) => machineOf(one.check) === machine && isSameService(serviceOf(one), service))

/** Only a look after the failure of the check counts. */
export const listNeedStates = (state: CheckState, scene: OutageScene): NeedState[] =>
  listNeeds(state, toSite(scene)).flatMap(({ machine, service, tie }) => {
    const guest = findMachine(scene.snapshot, machine)
    const inside = scene.inside?.(machine)
    if (!guest || !inside || inside.isFromAgent || inside.at < state.since) return []
    const place = machine === machineOf(state.check) ? '' : ` ${namePlace(guest)}`
    const need = { machine, service, name: `${nameOf(service.name)}${place}` }
    return { need, tie, inside, checks: listChecksOf(machine, service, scene) }
  })

/** True if a restart of this database would interrupt an application that works. One that is frozen serves nobody. */
export const hasWorkingClients = (
  machine: string,
  service: ServiceOwner,
  scene: OutageScene,
): boolean => {
  const examined = examinedIn(scene.inside?.(machine), service)
  if (!isStore(service) || (examined && isWhollyFrozen(examined))) return false
  return (scene.checks ?? [])
    .filter(({ status }) => status === 'up')
    .some((state) =>
      listNeeds(state, toSite(scene)).some((one) => isSameNeed(one, { machine, service })),
    )
}
