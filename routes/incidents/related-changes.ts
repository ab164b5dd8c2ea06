/** Selects the changes that have to do with an incident. The pages of its guest and node have the others. */

import { minutes } from '../../lib/base/clock.ts'
import { isServiceOutage } from '../../lib/base/sentences/problem.ts'
import type { Changes } from '../../lib/cluster/changes/changes.ts'
import type { Change } from '../../lib/cluster/changes/types.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import { listSuspects, type Suspect } from '../../lib/incidents/diagnosis/record.ts'
import type { Finding } from '../../lib/incidents/problems/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'

/** A change that nothing else points to counts if it came within this time before the incident. */
const SHORTLY_MS = minutes(30)

/** `guest` is undefined for an incident of a node, and `problem` once it has ended. `began` in ms. */
export type IncidentFailure = {
  incident: Incident
  problem: Finding | undefined
  guest: GuestState | undefined
  began: number
}

/** A run of the package manager keeps only the packages that are meant. */
const narrow = (change: Change, suspects: readonly Suspect[]): Change => {
  if (change.kind !== 'packages') return change
  const own = suspects.filter(({ changes }) => changes.includes(change.id))
  const items = change.items.filter(({ name, before, after }) =>
    own.some(
      (one) => one.packages?.includes(name) ?? (one.before === before && one.after === after),
    ),
  )
  return items.length > 0 ? { ...change, items } : change
}

/** A suspect may be weeks old, or lie in another guest. The likeliest comes first. */
export const selectSuspects = (
  known: Changes,
  { incident, problem }: IncidentFailure,
): Change[] => {
  const suspects = problem?.outage?.suspects ?? listSuspects(incident)
  const changes = suspects.flatMap(({ machine }) => known.of(machine))
  return [...new Set(suspects.flatMap((one) => one.changes))]
    .flatMap((id) => changes.find((change) => change.id === id) ?? [])
    .map((change) => narrow(change, suspects))
}

/** The ranking of an outage has already judged all that changed inside a surveyed guest. */
export const isNearby = (
  change: Change,
  known: Changes,
  { incident, guest, began }: IncidentFailure,
): boolean => {
  if (guest && change.object !== incident.object) return false
  const isJudged =
    change.kind !== 'configuration' &&
    guest &&
    isServiceOutage(incident) &&
    known.surveyOf(machineKey(guest))
  return !isJudged && change.earliest <= began && change.latest > began - SHORTLY_MS
}
