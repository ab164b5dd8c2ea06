/** Chooses the services that a look examines. */
import { type Machine, machineKey } from '../../machine.ts'
import { failedUnits, isMissed } from '../faults.ts'
import type { InsideMemory } from '../memory.ts'
import { listDoubtful } from '../quiet-failures.ts'
import type { Inside, ServiceOwner } from '../types.ts'

/** Those that are reported with their last log lines. What ended long ago is left in peace. */
export const failingContainersIn = (inside: Inside | undefined): ServiceOwner[] =>
  (inside?.containers ?? [])
    .filter((one) => one.isLooping || one.health === 'unhealthy' || isMissed(one))
    .map(({ name }) => ({ kind: 'container', name }))

const MOST_FAILED_UNITS = 3

const listFailing = (inside: Inside | undefined, kind: Machine['kind']): ServiceOwner[] => [
  ...failingContainersIn(inside),
  ...(inside ? failedUnits(inside, kind) : [])
    .slice(0, MOST_FAILED_UNITS)
    .map(({ name }): ServiceOwner => ({ kind: 'unit', name })),
]

/** Lists the services that have failed in this look, or may have. */
export const listAiling = (
  machine: Machine,
  inside: Inside | undefined,
  memory: Pick<InsideMemory, 'serversOf' | 'unrecoveredOf'>,
): ServiceOwner[] => {
  const key = machineKey(machine)
  return [
    ...listFailing(inside, machine.kind),
    ...(inside?.frozen ?? []),
    ...(inside ? listDoubtful(inside, memory.serversOf(key), memory.unrecoveredOf(key)) : []),
  ]
}

/** A look examines only its first few suspects, and the last ones that were requested are mere neighbours. */
export const orderSuspects = (
  requested: readonly ServiceOwner[],
  ailing: readonly ServiceOwner[],
): ServiceOwner[] => [
  ...requested.slice(0, MOST_FAILED_UNITS),
  ...ailing.slice(0, MOST_FAILED_UNITS),
  ...requested,
  ...ailing,
]
