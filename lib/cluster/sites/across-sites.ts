/**
 * The readers of all sites behind those of one. A ref picks the site; a bare name means the site
 * without an id, as it does everywhere.
 */
import { parseRef, refIn, splitKey } from '../../base/sites.ts'
import type { Cluster } from '../cluster.ts'
import type { Proxmox } from '../proxmox/client.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import { createMergedSnapshot, objectIn } from './merged-snapshot.ts'
import type { Site, Sites } from './types.ts'

/** The site of a ref, and the name in it. */
export const locate = (sites: Sites, ref: string): { site: Site; name: string } => {
  const { site, name } = parseRef(ref)
  return { site: site === undefined ? sites.home : sites.of(site), name }
}

export const clusterAcross = (sites: Sites): Cluster => {
  const { all, home } = sites
  const clusters = all.map(({ cluster }) => cluster)
  const snapshot = createMergedSnapshot(all)
  return {
    ...home.cluster,
    snapshot,
    start() {
      for (const cluster of clusters) cluster.start()
    },
    stop: async () => void (await Promise.all(clusters.map((cluster) => cluster.stop()))),
    refresh: async (why) => void (await Promise.all(clusters.map((c) => c.refresh(why)))),
    node(ref) {
      const { site, name } = parseRef(ref)
      const found = sites.find(site)?.cluster.node(name)
      return found && snapshot().nodes.find((node) => node.name === refIn(site, found.name))
    },
    history: {
      ...home.cluster.history,
      series(subject, metric, span) {
        const { site, key } = splitKey(subject)
        return (sites.find(site) ?? home).cluster.history.series(key, metric, span)
      },
      load(subject, from) {
        const { site, key } = splitKey(subject)
        return sites.find(site)?.cluster.history.load(key, from)
      },
      fillCount: () => clusters.reduce((sum, { history }) => sum + history.fillCount(), 0),
    },
    probes: {
      ...home.cluster.probes,
      node(topic, ref) {
        const { site, name } = locate(sites, ref)
        return site.cluster.probes.node(topic, name)
      },
    },
    probeRuns: () =>
      all.flatMap(({ id, cluster }) =>
        cluster.probeRuns().map((run) => ({ ...run, name: refIn(id, run.name) })),
      ),
    probeAgain(ref, ...topics) {
      const { site, name } = locate(sites, ref)
      site.cluster.probeAgain(name, ...topics)
    },
  }
}

/** The reads of pages and consoles take refs. All other calls go to the site without an id. */
export const proxmoxAcross = (sites: Sites): Proxmox => {
  const { proxmox } = sites.home
  const byName =
    <Rest extends unknown[], Answer>(
      pick: (api: Proxmox) => (name: string, ...rest: Rest) => Answer,
    ) =>
    (ref: string, ...rest: Rest): Answer => {
      const { site, name } = locate(sites, ref)
      return pick(site.proxmox)(name, ...rest)
    }
  const byGuest =
    <Rest extends unknown[], Answer>(
      pick: (api: Proxmox) => (guest: GuestRef, ...rest: Rest) => Answer,
    ) =>
    (guest: GuestRef, ...rest: Rest): Answer => {
      const { site, name } = locate(sites, guest.node)
      return pick(site.proxmox)({ ...guest, node: name }, ...rest)
    }
  const tasksOf = byName((api) => api.nodes.tasks)
  const statusOf = byName((api) => api.tasks.status)
  const withRefs = <Task extends { upid: string; node: string; id: string }>(
    ref: string,
    task: Task,
  ): Task => {
    const { site } = parseRef(ref)
    return {
      ...task,
      upid: refIn(site, task.upid),
      node: refIn(site, task.node),
      id: objectIn(site, task.id),
    }
  }
  return {
    ...proxmox,
    openConsole: byGuest((api) => api.openConsole),
    nodes: {
      ...proxmox.nodes,
      status: byName((api) => api.nodes.status),
      rrd: byName((api) => api.nodes.rrd),
      services: byName((api) => api.nodes.services),
      disks: byName((api) => api.nodes.disks),
      storageContent: byName((api) => api.nodes.storageContent),
      storageRrd: byName((api) => api.nodes.storageRrd),
      tasks: async (ref, ...rest) => (await tasksOf(ref, ...rest)).map((row) => withRefs(ref, row)),
    },
    guests: {
      ...proxmox.guests,
      status: byGuest((api) => api.guests.status),
      config: byGuest((api) => api.guests.config),
      interfaces: byGuest((api) => api.guests.interfaces),
      snapshots: byGuest((api) => api.guests.snapshots),
      rrd: byGuest((api) => api.guests.rrd),
    },
    tasks: {
      ...proxmox.tasks,
      status: async (ref, ...rest) => withRefs(ref, await statusOf(ref, ...rest)),
      log: byName((api) => api.tasks.log),
    },
  }
}
