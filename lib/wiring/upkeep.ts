import type { OnStop } from '../base/cleanup.ts'
import { days } from '../base/clock.ts'
import { guestRef, type SiteId } from '../base/sites.ts'
import { tokenFor } from '../config/cluster.ts'
import { sshOfSite } from '../sites/site-ssh.ts'
import { runDueTests } from '../tools/restores/scheduled.ts'
import type { UpkeepSite } from '../upkeep/types.ts'
import { createUpkeep, type Upkeep } from '../upkeep/upkeep.ts'
import type { Needs } from './services.ts'

type ForUpkeep = Needs<'config' | 'clock' | 'log' | 'bus' | 'sites' | 'ssh' | 'hasSshKey'> &
  Needs<'checks' | 'records' | 'jobs' | 'stop' | 'incidents'>

const siteOf = ({ sites, ssh, hasSshKey, checks, clock }: ForUpkeep, id: SiteId): UpkeepSite => {
  const { proxmox, cluster, place, guestAddresses } = sites.of(id)
  const checksOf: UpkeepSite['checksOf'] = (vmid) =>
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

export const openUpkeep = (needs: ForUpkeep, onStop: OnStop): Upkeep => {
  const { config, clock, log, bus, records, jobs, stop, incidents } = needs
  const upkeep = createUpkeep({
    ...{ ...records, clock, log, jobs, stop, timeZone: config.timeZone },
    saveChecks: needs.checks.save,
    siteOf: (id) => siteOf(needs, id),
  })
  onStop(bus.on('stop.released', () => void upkeep.removeLeftovers()))
  onStop(bus.on('guest.vanished', ({ site, vmid }) => records.tests.forget(site, vmid)))
  incidents.watchOwn(() => upkeep.stuck().map((text) => ({ part: 'copy', text })))
  return upkeep
}

export const scheduleUpkeep = (
  needs: Needs<'schedule' | 'clock' | 'sites' | 'upkeep' | 'tools'>,
): void => {
  const { schedule, clock, sites, upkeep, tools } = needs
  schedule.every('restores: run due tests, delete copies', { seconds: 120 }, async () => {
    await upkeep.removeLeftovers()
    for (const { id } of sites.all) await runDueTests(upkeep, tools, id)
  })
  schedule.at('restores: forget old copies', '56 3 * * *', () =>
    upkeep.copies.sweep(clock.now() - days(30)),
  )
}
