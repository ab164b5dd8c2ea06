/** The whole cluster snapshot as JSON, with the keys that the panels use. */

import { isFresh } from '../../lib/base/clock.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import type { ClusterSnapshot, SourceStatus } from '../../lib/cluster/state/types.ts'
import { iso, isoOr } from '../components/panel-frame.ts'
import { backupJson } from '../panels/backups.ts'
import { guestJson } from '../panels/guests.ts'
import { nodeJson } from '../panels/nodes.ts'
import { clusterJson } from '../panels/quorum.ts'
import { storageJson } from '../panels/storage.ts'
import { taskJson } from '../panels/tasks.ts'

/** Bytes, fractions 0-1, seconds, ISO 8601; what is not known is null. */
export const stateJson = (snapshot: ClusterSnapshot, now: number) => ({
  version: snapshot.version,
  now: iso(now),
  parts: {
    resources: partJson(snapshot.parts.resources, now),
    guests: partJson(snapshot.parts.guests, now),
    storages: partJson(snapshot.parts.storages, now),
    status: partJson(snapshot.parts.status, now),
    tasks: partJson(snapshot.parts.tasks, now),
    storage: partJson(snapshot.parts.storage, now),
    backups: partJson(snapshot.parts.backups, now),
    temperatures: partJson(snapshot.parts.temperatures, now),
  },
  cluster: clusterJson(snapshot.cluster),
  ...(snapshot.sites && {
    sites: snapshot.sites.map(({ id, name, cluster, parts }) => ({
      id: id ?? DEFAULT_SITE,
      name,
      cluster: clusterJson(cluster),
      reading: partJson(parts.resources, now),
    })),
  }),
  nodes: snapshot.nodes.map(nodeJson),
  guests: snapshot.guests.map(guestJson),
  storages: snapshot.storages.map(storageJson),
  tasks: snapshot.tasks.map(taskJson),
  backups: snapshot.backups.map(backupJson),
})

const partJson = ({ at, limit, failure }: SourceStatus, now: number) => ({
  at: isoOr(at),
  ageS: at === undefined ? null : Math.max(0, (now - at) / 1000),
  limitS: limit / 1000,
  stale: !isFresh({ at, limit }, now),
  failure: failure
    ? {
        kind: failure.kind,
        text: failure.text,
        next: failure.next ?? null,
        since: iso(failure.since),
      }
    : null,
})
