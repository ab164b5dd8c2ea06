/** The filter by site: `?site=berlin`, or `?site=default` for the one without an id. */

import { type SiteId, siteNamed, siteOfKey } from '../../lib/base/sites.ts'
import { onlySite } from '../../lib/cluster/sites/rows.ts'
import type { AppContext } from '../context.ts'

type Filtered = Pick<AppContext, 'sites' | 'cluster' | 'incidents' | 'events'>

/** The id that a parameter names. Undefined without one; throws `not-found` for an unknown site. */
export const chosenSite = (
  { sites }: Pick<AppContext, 'sites'>,
  word: string | undefined,
): { site: SiteId } | undefined =>
  word ? { site: sites.of(siteNamed(word.toLowerCase())).id } : undefined

/** The same services, showing one site. STOP, approvals and the problems of Jarvis concern all sites. */
export const atSite = <App extends Filtered>(app: App, site: SiteId): App => {
  const { cluster, incidents, events } = app
  const isShown = ({ object }: { object: string }): boolean =>
    object === 'jarvis' || siteOfKey(object) === site
  const narrowed: Omit<Filtered, 'sites'> = {
    cluster: { ...cluster, snapshot: () => onlySite(cluster.snapshot(), site) },
    incidents: {
      ...incidents,
      problems: () => incidents.problems().filter(isShown),
      active: () => incidents.active().filter(isShown),
      clearing: () => incidents.clearing().filter(isShown),
      ended: (query) => incidents.ended(query).filter(isShown),
      endedCounts: (since) => incidents.endedCounts(since).filter(isShown),
    },
    events: {
      ...events,
      query: (wanted) => events.query({ ...wanted, of: { site } }),
      count: (wanted) => events.count({ ...wanted, of: { site } }),
      latest: (n, options) => events.latest(n, { ...options, of: { site } }),
    },
  }
  return { ...app, ...narrowed }
}
