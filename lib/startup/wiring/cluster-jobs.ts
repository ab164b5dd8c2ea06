import type { OnStop } from '../../base/cleanup.ts'
import { days, seconds } from '../../base/clock.ts'
import { tokenFor } from '../../base/config/cluster.ts'
import { isKeyOf, keyOf, parseKey } from '../../base/keys.ts'
import { ownerOf } from '../../base/ownership.ts'
import { keyIn, type SiteId, textIn } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import { machineOf } from '../../cluster/checks/define.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import { toMachineKey } from '../../cluster/machine.ts'
import { mayHoldJarvis } from '../../cluster/own-location.ts'
import { isDeletionTask } from '../../cluster/proxmox/tasks/task-types.ts'
import { sshOfSite } from '../../cluster/sites/site-ssh.ts'
import type { OwnFailure } from '../../incidents/problems/types.ts'
import { createWhyPaused, whyApprovalEnded } from '../../jobs/schedules/approval.ts'
import { createSpaceLooks } from '../../jobs/space/looks.ts'
import { guestKey, nodeKey } from '../../jobs/steps/holds.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import { createLookStore } from '../../jobs/updates/looks.ts'
import { createScheduleStore } from '../../jobs/updates/schedule/store.ts'
import { createConsent } from '../../jobs/versions/consent.ts'
import { reportSkippedTests, runDueTests } from '../../tools/backups/scheduled.ts'
import { type ClusterJobs, createClusterJobs } from '../../tools/cluster-jobs.ts'
import { countFailures, watchProbations } from '../../tools/updates/probation-watch.ts'
import { createScheduledUpdates } from '../../tools/updates/scheduled-run.ts'
import type { Needs } from './services.ts'

type ForClusterJobs = Needs<
  | 'self'
  | 'machines'
  | 'config'
  | 'clock'
  | 'log'
  | 'bus'
  | 'sites'
  | 'ssh'
  | 'hasSshKey'
  | 'probations'
  | 'presence'
  | 'applications'
  | 'alerts'
> &
  Needs<
    'checks' | 'records' | 'jobs' | 'stop' | 'incidents' | 'auditLog' | 'db' | 'safety' | 'rights'
  >

const siteOf = (needs: ForClusterJobs, id: SiteId): JobSite => {
  const { sites, ssh, hasSshKey, checks, clock, config } = needs
  const { proxmox, cluster, place, guestAddresses, insides, owners, inventory } = sites.of(id)
  const checksOf: JobSite['checksOf'] = (machine) => {
    const key = toMachineKey(machine)
    const vmid = Number(parseKey(key).ref)
    const guest = { name: cluster.guest(vmid)?.name, macs: inventory.of(vmid)?.macs }
    // A job that goes on before the first poll must not lose its checks.
    const isOwn = ({ guestIdentity: of }: CheckState): boolean =>
      !of || !guest.name || ownerOf({ is: 'check', of }, guest) === 'own'
    return checks
      .list()
      .filter((one) => machineOf(one.check) === keyIn(id, key) && !one.isPaused)
      .filter(isOwn)
  }
  return {
    id,
    clock,
    proxmox,
    cluster,
    changes: sites.of(id).changes,
    owners,
    checksOf,
    applicationsOf: (machine) => needs.applications.of(id, machine),
    ssh: hasSshKey ? sshOfSite(ssh, id) : undefined,
    hasRole: (role) => tokenFor(place, role) !== undefined,
    forgetUpdates: (vmid) => sites.of(id).guestUpdates?.forget(vmid),
    imageHours: place.poll?.imageHours ?? config.poll.imageHours,
    lookAgain: async (key) => insides?.look(key),
    insideOf: (key) => insides?.of(key),
    async readVirtualHosts(vmid) {
      const { cluster, virtualHosts } = sites.of(id)
      const guest = cluster.guest(vmid)
      if (guest) await virtualHosts?.read(guest)
      return virtualHosts?.of(keyOf('guest', vmid)) ?? []
    },
    isOci: (vmid) => inventory.of(vmid)?.isOci === true,
    hasDocker(vmid) {
      const inside = insides?.of(keyOf('guest', vmid))
      if (!inside || inside.isFromAgent || inside.incomplete?.includes('containers'))
        return undefined
      return inside.containers !== undefined
    },
    connectionsOf: (key) => insides?.connectionsOf(key) ?? [],
    fileSystemsOf: (vmid) => insides?.of(keyOf('guest', vmid))?.fileSystems,
    storagesOf: (vmid) => inventory.of(vmid)?.storages,
    bindTargetsOf: (vmid) => inventory.of(vmid)?.binds?.map(({ target }) => target) ?? [],
    bindsOf: (vmid) => inventory.of(vmid)?.binds ?? [],
    runsIn: (machine) =>
      needs.safety.protectionIn(id)?.runsIn.includes(toMachineKey(machine)) === true,
    mayRunIn(vmid) {
      const { self, machines } = needs
      const isPlaced = Boolean(self.found() || self.told() || config.safety.runsOutside)
      return mayHoldJarvis(insides?.of(keyOf('guest', vmid)), machines.ownContainer, isPlaced)
    },
    addressOf: guestAddresses.of,
    allChecks: () => checks.list().filter((one) => !one.isPaused && !one.isOfEarlierGuest),
    runCheck: checks.runNow,
    diagnose: (check) => needs.incidents.diagnose(id, check),
    isMuted({ node, vmid }) {
      const ofChecks = checksOf(vmid).map(({ check }) => keyOf('check', check.name))
      const ofApplications = needs.applications
        .of(id, keyOf('guest', vmid))
        .map((one) => keyOf('application', one.id))
      const keys = [guestKey(id, vmid), nodeKey(id, node), ...ofChecks, ...ofApplications].map(
        (key) => key.toLowerCase(),
      )
      return needs.incidents.mutes
        .list()
        .filter(({ repeats, kind = 'check.down' }) => !repeats && kind === 'check.down')
        .some(({ object }) => keys.includes(object.toLowerCase()))
    },
  }
}

export const openClusterJobs = (needs: ForClusterJobs, onStop: OnStop): ClusterJobs => {
  const { config, clock, log, bus, records, jobs, stop, incidents, db, safety } = needs
  const clusterJobs = createClusterJobs(
    {
      ...records,
      clock,
      timeZone: config.timeZone,
      siteOf: (id) => siteOf(needs, id),
      probations: needs.probations,
      presence: needs.presence,
      isSuspected: ({ job, vmid }) =>
        incidents.blamedUpdates().some((one) => one.job === job && one.vmid === vmid),
      failsSince: ({ job, vmid }) =>
        Math.min(
          ...incidents
            .blamedUpdates()
            .filter((one) => one.job === job && one.vmid === vmid)
            .map((one) => one.failsSince),
        ),
      warnOfDowntime(job, message) {
        const url = needs.alerts.link(paths.job(job))
        needs.alerts.tell({ ...message, topic: 'critical', severity: 'crit', url })
      },
      spaceLooks: createSpaceLooks(db, clock),
      versionConsent: createConsent(config.data),
      looks: createLookStore(db),
      schedules: createScheduleStore(db),
      isVital: (site, vmid) =>
        safety.protectionIn(site)?.of({ kind: 'guest', id: String(vmid) })?.vital === true,
      whyPaused: createWhyPaused(needs.rights, safety),
    },
    { jobs, stop, log, auditLog: needs.auditLog, saveChecks: needs.checks.save },
  )
  onStop(bus.on('stop.released', () => void clusterJobs.removeLeftovers()))
  onStop(bus.on('guest.vanished', ({ site, vmid }) => records.tests.forget(site, vmid)))
  onStop(bus.on('guest.vanished', clusterJobs.looks.forget))
  // A guest that is deleted and made anew between two polls never vanishes.
  onStop(
    bus.on('task.finished', (task) => {
      if (isDeletionTask(task) && task.outcome === 'ok')
        clusterJobs.looks.forget({ site: task.site, vmid: Number(task.object) })
    }),
  )
  onStop(
    bus.on('guest.vanished', ({ site, vmid }) => {
      for (const { run } of needs.probations.of(site, vmid)) needs.probations.remove(run)
    }),
  )
  incidents.watchOwn(() => clusterJobs.stuck().map((text) => ({ part: 'copy', text })))
  return clusterJobs
}

/** A schedule pauses when its approver loses the role, which nobody may have meant. */
const findOrphanedSchedules = (needs: Needs<'sites' | 'clusterJobs' | 'rights'>): OwnFailure[] => {
  const { sites, clusterJobs, rights } = needs
  const failures: OwnFailure[] = []
  for (const { id } of sites.all) {
    const [updates, tests] = [clusterJobs.schedules.of(id), clusterJobs.tests.planOf(id)]
    const ofUpdates = updates && whyApprovalEnded(rights, updates, 'admin')
    const ofTests = tests && whyApprovalEnded(rights, tests, 'operate')
    if (ofUpdates) failures.push({ part: 'update-schedule', text: textIn(id, ofUpdates) })
    if (ofTests) failures.push({ part: 'test-schedule', text: textIn(id, ofTests) })
  }
  return failures
}

export const scheduleClusterJobs = (
  needs: Needs<
    | 'schedule'
    | 'clock'
    | 'log'
    | 'bus'
    | 'sites'
    | 'clusterJobs'
    | 'tools'
    | 'stop'
    | 'alerts'
    | 'incidents'
    | 'rights'
  >,
  onStop: OnStop,
): void => {
  const { schedule, clock, bus, sites, clusterJobs, tools, alerts } = needs
  const updates = sites.all.map(({ id }) => createScheduledUpdates(needs, id))
  let orphaned = findOrphanedSchedules(needs)
  needs.incidents.watchOwn(() => orphaned)
  const advance = () => {
    orphaned = findOrphanedSchedules(needs)
    for (const one of updates) one.advance()
  }
  schedule.every('updates: look for new ones, run the schedule', { seconds: 60 }, advance)
  onStop(bus.on('job.ended', advance))
  // The last poll may still show the lock of a job that has ended, and at the start there is none.
  let cancelSoon = clock.after(seconds(15), advance)
  const advanceSoon = () => {
    cancelSoon()
    cancelSoon = clock.after(seconds(15), advance)
  }
  onStop(() => cancelSoon())
  onStop(bus.on('job.ended', advanceSoon))
  onStop(bus.on('action.finished', ({ target }) => isKeyOf('updates', target) && advance()))
  needs.incidents.watchOwn(() =>
    updates.flatMap((one) => one.whyStuck() ?? []).map((text) => ({ part: 'updates', text })),
  )
  for (const one of updates) onStop(one.close)
  schedule.every('restores: run due tests, delete copies', { seconds: 120 }, async () => {
    await clusterJobs.removeLeftovers()
    for (const { id } of sites.all) {
      reportSkippedTests(clusterJobs, id, (text) => {
        const subject = textIn(id, 'Scheduled restore tests have not run')
        const url = alerts.link(paths.backups())
        alerts.tell({ topic: 'warning', severity: 'warn', subject, text, url }, [
          'report',
          'failure',
        ])
      })
      await runDueTests(clusterJobs, tools, id)
    }
  })
  const closing = new AbortController()
  onStop(() => closing.abort())
  const watches = sites.all.map(({ id }) => watchProbations(needs, id, closing.signal))
  const followProbations = (): void => {
    for (const follow of watches) void follow()
  }
  schedule.every('updates: follow probations', { seconds: 60 }, followProbations)
  onStop(bus.on('action.finished', followProbations))
  for (const event of ['incident.opened', 'incident.changed', 'cluster.polled'] as const)
    onStop(bus.on(event, () => countFailures(needs)))
  schedule.at('restores: forget old copies', '56 3 * * *', () =>
    clusterJobs.copies.sweep(clock.now() - days(30)),
  )
}
