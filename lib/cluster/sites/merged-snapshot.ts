/** One snapshot of all sites, for screens and look-ups. Its names are refs; rules and tools never see it. */
import { refIn, type SiteId } from '../../base/sites.ts'
import type { ClusterSnapshot, SourceStatus, TaskState } from '../state/types.ts'
import type { Site } from './types.ts'

type Rows = Pick<ClusterSnapshot, 'nodes' | 'guests' | 'storages' | 'tasks' | 'backups'>

/** What a task is about: a guest by its ref, anything else unchanged. */
export const objectIn = (site: SiteId, object: string): string =>
  /^[1-9]\d{2,8}$/.test(object) ? refIn(site, object) : object

const taskIn = (site: SiteId, task: TaskState): TaskState => ({
  site,
  ...task,
  upid: refIn(site, task.upid),
  node: refIn(site, task.node),
  object: objectIn(site, task.object),
})

const withRefs = (site: SiteId, rows: Rows): Rows => {
  const ref = (name: string): string => refIn(site, name)
  return {
    nodes: rows.nodes.map((n) => ({ site, ...n, name: ref(n.name), aliases: n.aliases.map(ref) })),
    guests: rows.guests.map((g) => ({ site, ...g, node: ref(g.node) })),
    storages: rows.storages.map((s) => ({ site, ...s, id: ref(s.id), nodes: s.nodes.map(ref) })),
    tasks: rows.tasks.map((task) => taskIn(site, task)),
    backups: rows.backups.map((b) => ({ site, ...b, node: ref(b.node) })),
  }
}

/** A list is current while any site answers; the rows of a silent site say so themselves. */
const newest = (parts: SourceStatus[]): SourceStatus =>
  parts.toSorted(
    (a, b) =>
      Number(a.failure !== undefined) - Number(b.failure !== undefined) ||
      (b.at ?? 0) - (a.at ?? 0),
  )[0]!

/** Merges on demand, and copies the rows of a site again only after it has changed. */
export const createMergedSnapshot = (
  sites: readonly Pick<Site, 'id' | 'name' | 'cluster'>[],
): (() => ClusterSnapshot) => {
  const copies = new WeakMap<object, Rows>()
  let last: { sources: object[]; merged: ClusterSnapshot } | undefined

  const merge = (snapshots: ClusterSnapshot[]): ClusterSnapshot => {
    const first = snapshots[0]!
    const rows = snapshots.map((snapshot, i) => {
      const copy = copies.get(snapshot.parts) ?? withRefs(sites[i]!.id, snapshot)
      copies.set(snapshot.parts, copy)
      return copy
    })
    const parts = { ...first.parts }
    for (const name of Object.keys(parts) as (keyof typeof parts)[])
      parts[name] = newest(snapshots.map((snapshot) => snapshot.parts[name]))
    return {
      version: snapshots.reduce((sum, { version }) => sum + version, 0),
      now: first.now,
      parts,
      cluster: first.cluster,
      sites: snapshots.map(({ cluster, parts }, i) => {
        const { id, name } = sites[i]!
        return { id, name, cluster, parts }
      }),
      nodes: rows.flatMap(({ nodes }) => nodes),
      guests: rows.flatMap(({ guests }) => guests),
      storages: rows.flatMap(({ storages }) => storages),
      tasks: rows.flatMap(({ tasks }) => tasks).sort((a, b) => b.start - a.start),
      backups: rows.flatMap(({ backups }) => backups),
    }
  }

  return () => {
    const snapshots = sites.map(({ cluster }) => cluster.snapshot())
    // Each reading makes new `parts`, while `snapshot()` only renews the time.
    const sources = snapshots.map(({ parts }) => parts)
    if (!last?.sources.every((source, i) => source === sources[i]))
      last = { sources, merged: merge(snapshots) }
    return { ...last.merged, now: snapshots[0]!.now }
  }
}
