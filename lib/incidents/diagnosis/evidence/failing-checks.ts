/** Which checks fail, whose outage that is, and how they are named together. Pure. */

import { isIP } from 'node:net'
import { minutes, seconds } from '../../../base/clock.ts'
import { list } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { Evidence } from '../../../base/sentences/problem.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import { byApplication, withParts } from '../../../cluster/checks/names.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { findMachine, type MachineState } from '../../../cluster/state/machines.ts'
import type { OutageScene } from '../scene.ts'

/** Proxmox needs up to 40 s to tell of a lost node or storage, which would be the cause. */
export const WAIT_FOR_CAUSE_MS = seconds(45)
const MOST_NAMED = 12

/** A problem that is older than this when a check fails was reported without it, and may be acknowledged. */
export const SAME_OUTAGE_MS = minutes(10)

/** Whether a problem may have begun with the failure of a check, or after it. */
export const isOfSameOutage = (id: string, { since }: CheckState, scene: OutageScene): boolean =>
  (scene.sinceOf?.(id) ?? scene.now) > since - SAME_OUTAGE_MS

export const isTroubled = ({ status, isFlapping }: CheckState): boolean =>
  status === 'down' || isFlapping

export const guestOf = (
  { check }: CheckState,
  { snapshot }: OutageScene,
): MachineState | undefined => findMachine(snapshot, machineOf(check))

export const ownObjectOf = ({ check }: CheckState): string =>
  (check.type === 'push' ? undefined : machineOf(check)) ??
  keyOf('check', (check.host ?? check.name).toLowerCase().replace(/\s/g, '_'))

/** One name can fail at its own DNS server. If several fail and none works, it is the resolver of Jarvis. */
const hasNoResolver = (checks: readonly CheckState[]): boolean => {
  const byName = checks.filter(
    ({ check, last }) => last && check.host && !isIP(check.host) && check.host !== 'localhost',
  )
  const failing = byName.filter(({ last }) => last?.code === 'no-resolver')
  return (
    new Set(failing.map(({ check }) => check.host)).size > 1 && failing.length === byName.length
  )
}

/** Groups the checks that are down or flapping by the object of their problem. */
export const groupByObject = ({ checks = [] }: OutageScene): Map<string, CheckState[]> => {
  const outages = new Map<string, CheckState[]>()
  const troubled = checks.filter(isTroubled)
  const isOurs = troubled.length > 1 && hasNoResolver(checks)
  for (const state of troubled) {
    const object = isOurs && state.last?.code === 'no-resolver' ? 'jarvis' : ownObjectOf(state)
    outages.set(object, [...(outages.get(object) ?? []), state])
  }
  return outages
}

export const applicationsIn = (states: readonly CheckState[]): [string, string[]][] => [
  ...byApplication(states.map(({ check }) => harmless(check.name))),
]

/** `AdGuard Home (DNS, web) and photos` */
export const namesOf = (states: readonly CheckState[], most = MOST_NAMED): string => {
  const names = applicationsIn(states).map(([name, parts]) => withParts(name, parts))
  const more = names.length - most
  return more > 0 ? `${names.slice(0, most).join(', ')} and ${more} more` : list(names)
}

export const resultsOf = (states: readonly CheckState[]): Evidence[] =>
  states.slice(0, MOST_NAMED).map(({ check, last }) => ({
    label: harmless(check.name),
    value: harmless(last?.text),
  }))
