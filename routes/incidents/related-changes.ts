/** Selects the changes that have to do with an incident. The pages of its guest and node have the others. */
import { minutes } from '../../lib/base/clock.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { splitKey } from '../../lib/base/sites.ts'
import type { Changes } from '../../lib/changes/changes.ts'
import { nodeIn } from '../../lib/changes/package-reader.ts'
import type { Change } from '../../lib/changes/types.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { isStrong, type Suspect } from '../../lib/outages/record.ts'
import { listNodeSuspects } from '../../lib/outages/suspects/node.ts'
import type { Finding } from '../../lib/problems/types.ts'

/** A change that nothing else points to counts if it came within this time before the incident. */
const SHORTLY_MS = minutes(30)

/** `guest` is undefined for an incident of a node, and `problem` once it has ended. `began` in ms. */
export type Failure = {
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

const selectBlamed = (changes: readonly Change[], suspects: readonly Suspect[]): Change[] =>
  [...new Set(suspects.flatMap((one) => one.changes))]
    .flatMap((id) => changes.find((change) => change.id === id) ?? [])
    .map((change) => narrow(change, suspects))

const selectOfNode = (known: Changes, { incident, guest, began }: Failure): Change[] => {
  const { outage, words, object } = incident
  const node = nodeIn(splitKey(guest ? keyOf('node', guest.node) : object).key)
  if (!node || !words?.changed || outage?.suspects?.some(isStrong)) return []
  const workedAt = outage?.passedAt ?? began - SHORTLY_MS
  const starts = guest ? known.startsOf(guest.vmid).toSorted((a, b) => a - b) : []
  const changes = known.of(keyOf('node', node))
  const suspects = listNodeSuspects({ node, guest, changes }, incident, {
    workedAt,
    failedAt: Math.max(began, incident.seenSince),
    goodStartAt: starts.findLast((at) => at < workedAt),
    isFirstStart: guest !== undefined && (!outage || starts.some((at) => at >= workedAt)),
  })
  return selectBlamed(changes, suspects)
}

/** A suspect may be weeks old, or lie in another guest. The likeliest comes first. */
export const selectSuspects = (known: Changes, failure: Failure): Change[] => {
  const { incident, problem } = failure
  const suspects = [...(problem?.suspectSettings ?? []), ...(incident.outage?.suspects ?? [])]
  const changes = suspects.flatMap(({ vmid }) => known.of(keyOf('guest', vmid)))
  return [...selectBlamed(changes, suspects), ...selectOfNode(known, failure)]
}

/** The ranking of an outage has already judged all that changed inside a surveyed guest. */
export const isNearby = (
  change: Change,
  known: Changes,
  { incident, guest, began }: Failure,
): boolean => {
  if (guest && change.object !== incident.object) return false
  const isJudged =
    change.kind !== 'configuration' && guest && incident.outage && known.surveyOf(machineKey(guest))
  return !isJudged && change.latest > began - SHORTLY_MS
}
