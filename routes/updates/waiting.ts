/** What waits in the guests and on the nodes of each site, for `/updates` and the chat. */

import { days, isWithin, seconds, sleep } from '../../lib/base/clock.ts'
import { keyOf } from '../../lib/base/keys.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { needsReboot } from '../../lib/cluster/probes/commands/kernel.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import { factOn } from '../../lib/incidents/problems/fact-rules.ts'
import { kernelOn, securityUpdates } from '../../lib/incidents/problems/subjects/updates.ts'
import { warnOfNextRelease } from '../../lib/jobs/updates/application/obstacles.ts'
import {
  describeLeftovers,
  hasLeftovers,
  type UpdateLeftovers,
} from '../../lib/jobs/updates/leftovers.ts'
import type { Package } from '../../lib/jobs/updates/packages.ts'
import { UPGRADABLE_SYSTEM } from '../../lib/jobs/updates/release/survey.ts'
import { describeBroken } from '../../lib/jobs/updates/repositories.ts'
import { updatesTarget } from '../../lib/jobs/updates/results.ts'
import { covers } from '../../lib/jobs/updates/schedule/bounds.ts'
import { keptUnder } from '../../lib/jobs/updates/schedule/selection.ts'
import type { LastRun } from '../../views/updates/last-run.ts'
import type { LeftOut } from '../../views/updates/leftovers.ts'
import type { SiteUpdates } from '../../views/updates/updates.ts'
import type { AppContext } from '../context.ts'
import { listHoldRows } from './holds.ts'
import { lastRuns } from './last-runs.ts'
import { probationsIn } from './probations.ts'
import { scheduleIn } from './schedule.ts'

export type UpdatesContext = Pick<
  AppContext,
  'checks' | 'sites' | 'jobs' | 'clusterJobs' | 'safety' | 'clock' | 'records' | 'stop'
>

const leftOutOf = (left: UpdateLeftovers & { at: number }): LeftOut | undefined => {
  if (!hasLeftovers(left)) return undefined
  const { at, kept = [], broken = [] } = left
  return {
    at,
    lines: describeLeftovers(left, Infinity),
    packages: kept.map((one) => ({
      name: one.name,
      from: one.from ?? '',
      to: one.to ?? '',
      security: one.isSecurity === true,
      reason: one.reason,
      text: describeLeftovers({ kept: [one] }).join(),
    })),
    repositories: broken.map((one) => ({
      name: one.name,
      reason: one.cause,
      text: describeBroken(one),
    })),
  }
}

const COUNT_MS = seconds(5)

/** Waits briefly for the counts that are due. Counting runs a program of a guest as root, so a viewer starts none. */
export const countUpdates = async (
  { sites, stop, clock }: UpdatesContext,
  { scope }: Pick<Requester, 'scope'>,
): Promise<void> => {
  if (scope === 'view' || stop.state().pressed) return
  const rounds = sites.all.map((site) => site.guestUpdates?.readDue(Infinity))
  await Promise.race([Promise.all(rounds), sleep(clock, COUNT_MS)])
}

/** `only`: leaves out the other guests, their sites and all nodes. */
export const updatesIn = (app: UpdatesContext, only?: GuestState): SiteUpdates[] => {
  const checks = new Map<string | undefined, number>()
  for (const { check } of app.checks.list().filter((one) => !one.isOfEarlierGuest))
    checks.set(check.guest, (checks.get(check.guest) ?? 0) + 1)
  const sites = only ? [app.sites.of(only.site)] : app.sites.all
  return sites.map(({ id: site, hasSsh, cluster, guestUpdates, changes, inventory }) => {
    const { guests, nodes } = only ? { guests: [only], nodes: [] } : cluster.snapshot()
    const runs = lastRuns(app.jobs, site)
    const runsIn = app.safety.protectionIn(site)?.runsIn ?? []
    const { looks, isVital } = app.clusterJobs
    /** Until it has been started anew. */
    const needsRebootOf = (vmid: number, uptime = 0) => {
      const look = looks.of({ site, vmid }, 'reboot')
      return look && look.at > app.clock.now() - seconds(uptime) ? look.found : undefined
    }
    const schedule = app.clusterJobs.schedules.of(site)
    /** Without what the owner has installed by hand since. */
    const leftIn = (guest: GuestState): LeftOut | undefined => {
      const { at = 0, found } = looks.of({ site, vmid: guest.vmid }, 'packages') ?? {}
      if (!found) return undefined
      const all = keptUnder(found, schedule && covers(schedule, guest) ? schedule : undefined)
      const kept = all.filter(({ name }) => !guestUpdates?.isCurrent(guest.vmid, name, at))
      return leftOutOf({ at, kept, broken: found.broken ?? [] })
    }
    const listRefreshed = (vmid: number): readonly Package[] | undefined => {
      const { at = 0, found } = looks.of({ site, vmid }, 'packages') ?? {}
      return isWithin(at, days(1), app.clock.now()) ? found?.packages : undefined
    }
    /** A guest with apk is asked only by a schedule or an update. */
    const packagesOf = (vmid: number): readonly Package[] | undefined =>
      guestUpdates?.packagesOf(vmid) ?? listRefreshed(vmid)
    const listVersions = (vmid: number, since: number): Package[] => {
      const installed = changes
        .of(keyOf('guest', vmid))
        .flatMap((change) =>
          change.kind === 'packages' && change.earliest > since ? change.items : [],
        )
        .map(({ name, after }) => ({ name, to: after }))
      return [...installed, ...(packagesOf(vmid) ?? [])]
    }
    const applicationOf = (vmid: number) =>
      looks.of({ site, vmid }, 'application')?.found?.application
    const lastOf = (vmid: number): LastRun | undefined => {
      const last = runs.guests.get(vmid)
      if (last?.outcome === 'current' && applicationOf(vmid))
        return { ...last, outcome: 'unchanged' }
      const its = app.clusterJobs.probations.of(site, vmid).find(({ job }) => job === last?.job)
      return last?.outcome === 'updated' && its?.isRolledBack
        ? { ...last, outcome: 'rolled-back', text: '' }
        : last
    }
    const known = (topic: 'updates' | typeof securityUpdates, node: string) => {
      const read = factOn(cluster.probes, topic, node)
      return read.isKnown ? read.value : undefined
    }
    const own = guests.filter(
      ({ vmid, template }) => !template && !app.records.copies.has(site, vmid),
    )
    return {
      site,
      hasSsh,
      running: app.jobs.openOn(updatesTarget({ site })),
      probations: probationsIn(app.clusterJobs, site),
      holds: own.flatMap((one) =>
        listHoldRows(looks, one, (since) => listVersions(one.vmid, since)),
      ),
      schedule: scheduleIn(app, site),
      unseen: [
        ...nodes.flatMap(({ name, reach }) => (reach === 'online' ? [] : `node ${name}`)),
        ...own.flatMap((one) => (one.condition === 'running' ? [] : `${one.vmid} ${one.name}`)),
      ],
      guests: own
        .filter(({ condition }) => condition === 'running')
        .map((guest) => {
          const { vmid, name, kind, uptime } = guest
          return {
            vmid,
            name,
            waiting: guestUpdates?.of(vmid),
            packages: packagesOf(vmid),
            hasStaleLists: guestUpdates?.hasStaleLists(vmid) && !listRefreshed(vmid),
            last: lastOf(vmid),
            isContainer: kind === 'lxc',
            isOci: inventory.of(vmid)?.isOci === true,
            isVital: isVital(site, vmid),
            hasJarvis: runsIn.includes(keyOf('guest', vmid)),
            images: looks.of({ site, vmid }, 'images'),
            tags: looks.of({ site, vmid }, 'tags')?.found,
            application: applicationOf(vmid),
            hasNextRelease:
              looks.of({ site, vmid }, 'application')?.found?.system === UPGRADABLE_SYSTEM,
            releaseWarning: warnOfNextRelease(applicationOf(vmid)),
            needsReboot: needsRebootOf(vmid, uptime),
            checks: checks.get(guestRef({ site, vmid })) ?? 0,
            left: leftIn(guest),
          }
        }),
      nodes: nodes
        .filter(({ reach }) => reach === 'online')
        .map((node) => {
          const kernel = kernelOn(cluster.probes, node, app.clock.now())
          const [waiting, left] = [known('updates', node.name), runs.leftOnNodes.get(node.name)]
          const hasStaleLists = guestUpdates?.hasStaleLists(node.name)
          const security = known(securityUpdates, node.name)
          return {
            name: node.name,
            waiting: hasStaleLists && !waiting ? undefined : waiting,
            hasStaleLists,
            left: waiting !== 0 && left ? leftOutOf(left) : undefined,
            security: hasStaleLists && !security ? undefined : security,
            kernel: kernel && { ...kernel, needsReboot: needsReboot(kernel) },
            last: runs.nodes.get(node.name),
          }
        }),
    }
  })
}
