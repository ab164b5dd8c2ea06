import { parseKey } from '../../lib/base/keys.ts'
import { guestByRef } from '../../lib/base/site-rows.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { type RangeName, ranges } from '../../views/cluster/time-range.ts'
import type { Readings } from '../../views/incidents/curves.ts'
import { pastOf } from '../cluster/graph-data.ts'
import type { AppContext } from '../context.ts'

/** The least share of a graph that shows the time before the incident. */
const LEAD = 1 / 6

/** The shortest first. A storage fills over weeks. */
const RANGES: Partial<Record<string, RangeName[]>> = {
  guest: ['hour', 'day', 'week', 'month'],
  node: ['hour', 'day', 'week', 'month'],
  storage: ['month'],
}

/** What Jarvis keeps of the object from before the incident until now; undefined if that is over a month. */
export const readingsFor = (
  app: AppContext,
  { object, seenSince }: Incident,
): Readings | undefined => {
  const age = app.clock.now() - seenSince
  const range = RANGES[parseKey(object).kind]?.find((name) => age < ranges[name].ms * (1 - LEAD))
  if (!range) return undefined
  const capacity = capacityOf(object, app.cluster.snapshot())
  const past = pastOf(app, {
    subject: object,
    range,
    own: ['cpu', 'memory', 'used', 'temperature'],
    isNow: capacity !== undefined,
  })
  return { past, capacity }
}

const capacityOf = (object: string, { guests, nodes, storages }: ClusterSnapshot) => {
  const { kind, ref } = parseKey(object)
  if (kind === 'guest') return guestByRef({ guests }, ref)?.memory?.total
  if (kind === 'node') return nodes.find(({ name }) => name === ref)?.memory?.total
  return storages.find(({ id }) => id === ref)?.use?.total
}
