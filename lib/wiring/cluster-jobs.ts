import type { OnStop } from '../base/cleanup.ts'
import { days } from '../base/clock.ts'
import { guestRef, type SiteId } from '../base/sites.ts'
import { tokenFor } from '../config/cluster.ts'
import type { JobSite } from '../job-steps/types.ts'
import { sshOfSite } from '../sites/site-ssh.ts'
import { type ClusterJobs, createClusterJobs } from '../tools/cluster-jobs.ts'
import { runDueTests } from '../tools/restores/scheduled.ts'
import type { Needs } from './services.ts'

type ForClusterJobs = Needs<'config' | 'clock' | 'log' | 'bus' | 'sites' | 'ssh' | 'hasSshKey'> &
  Needs<'checks' | 'records' | 'jobs' | 'stop' | 'incidents' | 'auditLog'>

const siteOf = ({ sites, ssh, hasSshKey, checks, clock }: ForClusterJobs, id: SiteId): JobSite => {
  const { proxmox, cluster, place, guestAddresses } = sites.of(id)
  const checksOf: JobSite['checksOf'] = (vmid) =>
    checks.list().filter((one) => one.check.guest === guestRef({ site: id, vmid }) && !one.isPaused)
  return {
    ...{ id, clock, proxmox, cluster, checksOf },
    ssh: hasSshKey ? sshOfSite(ssh, id) : undefined,
    hasRole: (role) => tokenFor(place, role) !== undefined,
    forgetUpdates: (vmid) => sites.of(id).guestUpdates?.forget(vmid),
    addressOf: guestAddresses.of,
    async runChecks(vmid) {
      await Promise.all(checksOf(vmid).map(({ check }) => checks.runNow(check.name)))
      return checksOf(vmid)
    },
  }
}

export const openClusterJobs = (needs: ForClusterJobs, onStop: OnStop): ClusterJobs => {
  const { config, clock, log, bus, records, jobs, stop, incidents } = needs
  const clusterJobs = createClusterJobs(
    { ...records, clock, timeZone: config.timeZone, siteOf: (id) => siteOf(needs, id) },
    { jobs, stop, log, auditLog: needs.auditLog, saveChecks: needs.checks.save },
  )
  onStop(bus.on('stop.released', () => void clusterJobs.removeLeftovers()))
  onStop(bus.on('guest.vanished', ({ site, vmid }) => records.tests.forget(site, vmid)))
  incidents.watchOwn(() => clusterJobs.stuck().map((text) => ({ part: 'copy', text })))
  return clusterJobs
}

export const scheduleClusterJobs = (
  needs: Needs<'schedule' | 'clock' | 'sites' | 'clusterJobs' | 'tools'>,
): void => {
  const { schedule, clock, sites, clusterJobs, tools } = needs
  schedule.every('restores: run due tests, delete copies', { seconds: 120 }, async () => {
    await clusterJobs.removeLeftovers()
    for (const { id } of sites.all) await runDueTests(clusterJobs, tools, id)
  })
  schedule.at('restores: forget old copies', '56 3 * * *', () =>
    clusterJobs.copies.sweep(clock.now() - days(30)),
  )
}
