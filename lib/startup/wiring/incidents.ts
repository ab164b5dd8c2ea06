import type { OnStop } from '../../base/cleanup.ts'
import { seconds } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import { keyIn, splitKey } from '../../base/sites.ts'
import type { TaskFilter } from '../../cluster/proxmox/tasks/tasks.ts'
import { sshOfSite } from '../../cluster/sites/site-ssh.ts'
import type { Site } from '../../cluster/sites/types.ts'
import { isMachineKey } from '../../cluster/state/machines.ts'
import { taskState } from '../../cluster/state/tasks.ts'
import { failingChannels } from '../../incidents/alerts/channel-store.ts'
import { createConsumers } from '../../incidents/consumers.ts'
import { createSignReader } from '../../incidents/end-sign.ts'
import { createGuestEnds } from '../../incidents/guest-ends.ts'
import { createIncidents } from '../../incidents/incidents.ts'
import { createNodeBoots, watchForReboots } from '../../incidents/node-boots.ts'
import { auditFailures, keepForMinute, memoryFailures } from '../../incidents/own-health.ts'
import type { WatchedSite } from '../../incidents/site-watch.ts'
import { createStorageReasons } from '../../incidents/storage-reasons.ts'
import { createTaskReports } from '../../incidents/task-reports.ts'
import { isOpen } from '../../jobs/updates/probation/store.ts'
import { checksIn } from './checks.ts'
import { openDiagnosis } from './diagnosis.ts'
import { listOpenEnvironments } from './environments.ts'
import type { Needs } from './services.ts'

type Watched = Needs<
  'config' | 'db' | 'clock' | 'log' | 'bus' | 'schedule' | 'failure' | 'hasSshKey' | 'applications'
> &
  Needs<'auditLog' | 'ssh' | 'sites' | 'checks' | 'backupServers' | 'records' | 'probations'>

/** A node is busy when its guests start and stop, and goes on with a read that Jarvis has given up. */
const PATIENT = { timeout: seconds(30) }

const watchSite = (watched: Watched, site: Site, onStop: OnStop): WatchedSite => {
  const { db, clock, log, records } = watched
  const { id, bus, cluster, inventory, proxmox } = site
  const shared = { db, clock, log, bus, site: id, snapshot: () => cluster.snapshot() }
  const offsetOf = (node: string): number => cluster.node(node)?.clockOffset ?? 0
  const onNodeClock = (node: string, ms: number): number => Math.floor((ms + offsetOf(node)) / 1000)
  const tasksOn = async (node: string, filter: TaskFilter) =>
    (await proxmox.nodes.tasks(node, { source: 'all', ...filter }, PATIENT)).map((row) =>
      taskState(row, offsetOf(node)),
    )
  const journal = (node: string, { since, until }: { since: number; until?: number }) =>
    proxmox.nodes.journal(
      node,
      {
        since: onNodeClock(node, since * 1000),
        ...(until && { until: onNodeClock(node, until * 1000) }),
      },
      PATIENT,
    )

  const boots = createNodeBoots({
    ...shared,
    readTasks: (node, { type, until }) =>
      tasksOn(node, { ...(type && { type }), ...(until && { until: onNodeClock(node, until) }) }),
  })
  onStop(() => boots.close())
  onStop(watchForReboots({ ...shared, journal, expectDown: cluster.expectDown }))
  const ends = createGuestEnds({
    ...shared,
    shouldRun: (vmid) =>
      inventory.of(vmid)?.startsAtBoot === true || cluster.guest(vmid)?.ha === 'started',
    readSign: createSignReader({ ...shared, journal }),
    readTasks: ({ node, vmid }) => tasksOn(node, vmid ? { vmid, limit: 500 } : { limit: 2000 }),
    isRunning: async (guest) => (await proxmox.guests.status(guest)).status === 'running',
    boots: boots.all,
    onExplained: cluster.lookSoon,
  })
  onStop(() => ends.close())
  const reports = createTaskReports({
    clock,
    log,
    readLog: async (upid) =>
      (await proxmox.tasks.log(upid, { limit: 0 }, PATIENT)).lines.map((l) => l.t),
    journal,
    onRead: cluster.lookSoon,
  })
  onStop(() => reports.close())
  const { probes, probeAgain } = cluster
  const { recordDisks } = cluster.history
  const ssh = watched.hasSshKey ? sshOfSite(watched.ssh, id) : undefined
  const reads = {
    reportOf: reports.of,
    storageReasonOf: createStorageReasons({ clock, log, journal }),
    consumerOf: createConsumers({
      clock,
      log,
      find: async (query) =>
        (await import('../../jobs/space/largest.ts')).findLargest({ ssh, proxmox, cluster }, query),
      onRead: cluster.lookSoon,
    }),
    inside: site.insides?.of,
    examine: site.insides?.examine,
    diagnosis: openDiagnosis(watched, site, onStop),
    checks: () => checksIn(watched, site),
    excuseOutage: watched.checks.excuseOutage,
    setOffSince: watched.checks.setOffSince,
    keepNodeOff(node: string) {
      cluster.expectDown(node, 'shutdown')
      cluster.lookSoon()
    },
    checkNames: () => new Set(watched.checks.list().map(({ check }) => check.name.toLowerCase())),
    restoreTests: () => records.tests.latest(id),
    openEnvironments: () => (site === watched.sites.home ? listOpenEnvironments(db, site) : []),
    recentUpdates: () => watched.probations.all().filter((one) => one.site === id && isOpen(one)),
    isWorkedOn: (machine: number | string) => records.work.isOn(id, machine),
    isCopy: (vmid: number) => records.copies.has(id, vmid),
    storagesOf: (vmid: number) => inventory.of(vmid)?.storages,
    hardwareOf: inventory.of,
    hasNesting: (vmid: number) => inventory.of(vmid)?.hasNesting === true,
  }
  return { id, snapshot: shared.snapshot, probes, probeAgain, recordDisks, ends, boots, ...reads }
}

/** Looks for problems after every poll, and as soon as a read has explained one. */
export const watchForIncidents = (connected: Watched, onStop: OnStop) => {
  const { db, clock, log, bus, schedule, sites, failure } = connected
  const slowFailures = keepForMinute(clock, () => [
    ...failingChannels(db, clock.now()),
    ...memoryFailures(),
  ])
  const incidents = createIncidents({
    ...{ db, clock, log, bus },
    sites: sites.all.map((site) => watchSite(connected, site, onStop)),
    timeZone: connected.config.timeZone,
    backupServers: connected.backupServers.list,
    applicationsOn(object) {
      const { site, key } = splitKey(object)
      // A check that names no guest may still be traced to one by its address.
      const outside = connected.applications.of(undefined, undefined)
      return isMachineKey(key) ? [...connected.applications.of(site, key), ...outside] : outside
    },
    own: () => {
      const text = failure()
      // A person who has the audit log checked expects the result at once.
      const others = [...slowFailures(), ...auditFailures(connected.auditLog.lastCheck())]
      return text === undefined ? others : [{ part: 'disk', text }, ...others]
    },
  })
  onStop(() => incidents.close())
  connected.checks.followMutes(incidents.mutes)
  for (const { id, cluster } of sites.all)
    cluster.reportStoragesFrom(
      (storage) => incidents.thresholds.of(keyIn(id, keyOf('storage', storage))).storageWarn,
    )
  // The poll checks too; this one also sees that polls have stopped.
  schedule.every('incidents: look for problems', { seconds: 300 }, () => incidents.check())
  schedule.at('incidents: delete old ones', '47 4 * * *', () => incidents.sweep())
  return incidents
}
