/** Reads events with the job, incident or action that each belongs to. */

import type { EventQuery } from '../../lib/base/events/events.ts'
import { parseRef } from '../../lib/base/sites.ts'
import { withEpisodes } from '../../lib/tools/episodes.ts'
import type { EventLine } from '../../views/panels/types.ts'
import type { AppContext } from '../context.ts'

type Sources = Pick<AppContext, 'events' | 'incidents' | 'jobs' | 'tools'>

/** One repair or update makes about ten events. */
const FEED_EVENTS = 150

export const readHistory = (
  { events, incidents, jobs, tools }: Sources,
  query: EventQuery,
): EventLine[] =>
  withEpisodes(events.query(query), {
    incident: incidents.find,
    actionsIn: (id) => incidents.entries(id).flatMap(({ action }) => action ?? []),
    job: jobs.find,
    objectsOf: jobs.objectsOf,
    action: tools.action,
  })

const feeds = new WeakMap<Sources['events'], { version: string; events: EventLine[] }>()

/** Live pages ask with every poll, so it is read again only after an event or a change of an incident. */
export const readFeed = (app: Sources, openOnly: boolean): EventLine[] => {
  const { events, incidents } = app
  const open = incidents.active().filter(({ severity }) => severity !== 'info')
  const version = [
    events.latest(1)[0]?.id,
    openOnly,
    ...open.map((i) => i.name + i.says + i.severity),
  ].join()
  if (feeds.get(events)?.version !== version)
    feeds.set(events, {
      version,
      events: readHistory(app, { openOnly, newsOnly: true, limit: FEED_EVENTS }),
    })
  return feeds.get(events)!.events
}

/** Whether a ref is that of the temporary guest of a restore test or a rehearsal. */
export const copiesIn =
  ({ records }: Pick<AppContext, 'records'>) =>
  (ref: string): boolean => {
    const { site, name } = parseRef(ref)
    return records.copies.has(site, Number(name))
  }
