/** Reads a snapshot that may hold several sites. */

import { parseRef, type SiteId } from '../../base/sites.ts'
import type { ClusterSnapshot, ClusterState, GuestState } from '../state/types.ts'

/** Whether screens have to say which site something is in. */
export const hasSeveralSites = ({ sites }: Pick<ClusterSnapshot, 'sites'>): boolean =>
  sites !== undefined && sites.length > 1

/** Quorum and name of the cluster that a row belongs to. */
export const clusterOf = (
  { sites, cluster }: Pick<ClusterSnapshot, 'sites' | 'cluster'>,
  site: SiteId,
): ClusterState =>
  sites ? (sites.find(({ id }) => id === site)?.cluster ?? { standalone: false }) : cluster

/** The part of one site, with its own quorum and ages. Its names stay refs. */
export const onlySite = (snapshot: ClusterSnapshot, site: SiteId): ClusterSnapshot => {
  const own = snapshot.sites?.find(({ id }) => id === site)
  if (!own) return snapshot
  const isOwn = (row: { site?: SiteId }): boolean => row.site === site
  return {
    ...snapshot,
    sites: [own],
    cluster: own.cluster,
    parts: own.parts,
    nodes: snapshot.nodes.filter(isOwn),
    guests: snapshot.guests.filter(isOwn),
    storages: snapshot.storages.filter(isOwn),
    tasks: snapshot.tasks.filter(isOwn),
    backups: snapshot.backups.filter(isOwn),
  }
}

/** By `303` or `berlin:303`. */
export const guestByRef = (
  { guests }: Pick<ClusterSnapshot, 'guests'>,
  ref: string,
): GuestState | undefined => {
  const { site, name } = parseRef(ref)
  return guests.find((guest) => guest.site === site && String(guest.vmid) === name)
}

/** The snapshot of each site; without sites, the snapshot itself. */
export const eachSite = (snapshot: ClusterSnapshot): ClusterSnapshot[] =>
  snapshot.sites?.map(({ id }) => onlySite(snapshot, id)) ?? [snapshot]

/** How old the readings are that a row comes from. */
export const partsOf = (
  { sites, parts }: Pick<ClusterSnapshot, 'sites' | 'parts'>,
  site: SiteId,
): ClusterSnapshot['parts'] => sites?.find(({ id }) => id === site)?.parts ?? parts
