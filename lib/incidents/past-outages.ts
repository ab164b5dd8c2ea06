/** Finds the times in which a service of an object was down, from the timelines of its incidents. */
import type { TimeSpan } from '../cluster/changes/types.ts'
import { kindInfo } from './problems/registry.ts'
import type { Incident, IncidentStore } from './store.ts'

/** Lists the outages that are over. Those that ended before `since` (ms) may be left out. */
export const listPastOutages = (
  { active, ended, entries }: Pick<IncidentStore, 'active' | 'ended' | 'entries'>,
  object: string,
  since: number,
  counts: (incident: Incident) => boolean = () => true,
): TimeSpan[] => {
  const spans: TimeSpan[] = []
  for (const incident of [...active(), ...ended({ object, endedSince: since })]) {
    if (incident.object !== object || !incident.outage || !counts(incident)) continue
    let earliest = Math.min(incident.seenSince, incident.openedAt)
    for (const { what, at } of entries(incident.id)) {
      if (what === 'returned') earliest = at
      // An incident ends only when its problem has been gone for a while.
      if (what === 'ended')
        spans.push({ earliest, latest: at - kindInfo(incident.kind).closesAfter })
    }
  }
  return spans
}
