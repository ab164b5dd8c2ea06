/** Splits the failing checks of a guest into outages: one for each application, unless they share a cause. Pure. */

import { harmless, nameOf } from '../../../base/sanitize.ts'
import { findByCheck } from '../../../cluster/applications/find.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { isMachineKey } from '../../../cluster/state/machines.ts'
import { meaningOf } from '../reasons.ts'
import type { WithOutage } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { checksOf, diagnosisOf } from './collect.ts'
import { isExcused } from './excuses.ts'
import { groupByObject, guestOf, ownObjectOf } from './failing-checks.ts'
import { isSameService, serviceOf } from './target.ts'

/** `id` is that of its problem, and ends with `detail`. */
export type CheckGroup = {
  id: string
  object: string
  detail: string | undefined
  states: CheckState[]
}

export const isListedIn = ({ outage }: WithOutage, { check }: CheckState): boolean =>
  outage?.checks.includes(harmless(check.name)) === true

const hasCauseInGuest = (state: CheckState, scene: OutageScene): boolean => {
  const diagnosis = diagnosisOf(state, scene)
  return (
    !serviceOf(state) || (diagnosis !== undefined && meaningOf(diagnosis.reason).lies !== undefined)
  )
}

const isWaitingFor = (state: CheckState, other: CheckState, scene: OutageScene): boolean => {
  const { cause, detail } = diagnosisOf(state, scene) ?? {}
  return cause === 'dependency' && detail === nameOf(serviceOf(other)?.name)
}

const belongTogether = (a: CheckState, b: CheckState, scene: OutageScene): boolean => {
  if (isSameService(serviceOf(a), serviceOf(b))) return true
  const applications = scene.applicationsOf?.(ownObjectOf(a))
  const isOneApplication = findByCheck(applications, a.check.name)?.checks.includes(b.check.name)
  if (isOneApplication && a.hasPassed && b.hasPassed) return true
  // While a guest is off or boots, all its services are down, and none for the cause of another.
  const guest = guestOf(a, scene)
  if (guest && isExcused(guest, scene)) return false
  if (hasCauseInGuest(a, scene) && hasCauseInGuest(b, scene)) return true
  return isWaitingFor(a, b, scene) || isWaitingFor(b, a, scene)
}

/** Names a service after the first of its checks. The first service of a guest needs no such name. */
const nameService = (state: CheckState, scene: OutageScene): string | undefined => {
  const guest = guestOf(state, scene)
  const all = (guest ? checksOf(guest, scene) : [state])
    .filter(({ check }) => check.type !== 'push')
    .sort((a, b) => (a.check.name < b.check.name ? -1 : 1))
  const first = all.find((one) => one === state || isSameService(serviceOf(one), serviceOf(state)))
  return first === all[0] ? undefined : harmless((first ?? state).check.name).replace(/\s/g, '_')
}

const createGroup = (object: string, detail: string | undefined): CheckGroup => ({
  id: `check.down ${object}${detail ? ` ${detail}` : ''}`,
  object,
  detail,
  states: [],
})

/** A check stays in the open incident that lists it, whatever is learnt about it later. */
const splitByService = (object: string, states: CheckState[], scene: OutageScene): CheckGroup[] => {
  const outages: CheckGroup[] = []
  const add = (state: CheckState, detail: string | undefined): void => {
    if (!outages.some((one) => one.detail === detail)) outages.push(createGroup(object, detail))
    outages.find((one) => one.detail === detail)!.states.push(state)
  }
  const open = scene.openOn?.('check.down', object) ?? []
  const unlisted: CheckState[] = []
  for (const state of states) {
    const incident = open.find((one) => isListedIn(one, state))
    if (incident) add(state, incident.id.split(' ')[2])
    else unlisted.push(state)
  }
  for (const state of unlisted.sort((a, b) => a.since - b.since)) {
    const shared = outages.find((one) =>
      one.states.some((other) => belongTogether(state, other, scene)),
    )
    add(state, shared ? shared.detail : nameService(state, scene))
  }
  // An outage names its checks in the order of the list of checks.
  for (const outage of outages) outage.states = states.filter((one) => outage.states.includes(one))
  return outages
}

const known = new WeakMap<OutageScene, CheckGroup[]>()

export const groupFailingChecks = (scene: OutageScene): CheckGroup[] => {
  if (!known.has(scene)) {
    const outages = [...groupByObject(scene)].flatMap(([object, states]) =>
      isMachineKey(object)
        ? splitByService(object, states, scene)
        : { ...createGroup(object, undefined), states },
    )
    known.set(scene, outages)
  }
  return known.get(scene)!
}
