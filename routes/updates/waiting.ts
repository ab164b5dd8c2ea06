/** What waits in the guests and on the nodes of each site, for `/updates` and the chat. */

import { seconds } from '../../lib/base/clock.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { needsReboot } from '../../lib/cluster/probes/commands/kernel.ts'
import { factOn } from '../../lib/problems/fact-rules.ts'
import { kernelOn, securityUpdates } from '../../lib/problems/subjects/updates.ts'
import { updatesTarget } from '../../lib/updates/results.ts'
import type { SiteUpdates } from '../../views/updates/updates.ts'
import type { AppContext } from '../context.ts'
import { lastRuns } from './last-runs.ts'
import { scheduleIn } from './schedule.ts'

export type UpdatesContext = Pick<
  AppContext,
  'checks' | 'sites' | 'jobs' | 'clusterJobs' | 'clock' | 'records' | 'stop'
>

export const updatesIn = (app: UpdatesContext): SiteUpdates[] => {
  const checks = new Map<string | undefined, number>()
  for (const { check } of app.checks.list())
    checks.set(check.guest, (checks.get(check.guest) ?? 0) + 1)
  return app.sites.all.map(({ id: site, hasSsh, cluster, guestUpdates }) => {
    const { guests, nodes } = cluster.snapshot()
    const runs = lastRuns(app.jobs, site)
    const { looks, isVital } = app.clusterJobs
    /** Until it has been started anew. */
    const needsRebootOf = (vmid: number, uptime = 0) => {
      const look = looks.of({ site, vmid }, 'reboot')
      return look && look.at > app.clock.now() - seconds(uptime) ? look.found : undefined
    }
    const known = (topic: 'updates' | typeof securityUpdates, node: string) => {
      const read = factOn(cluster.probes, topic, node)
      return read.isKnown ? read.value : undefined
    }
    return {
      site,
      hasSsh,
      running: app.jobs.openOn(updatesTarget({ site })),
      schedule: scheduleIn(app, site),
      guests: guests
        .filter(
          ({ vmid, condition }) => condition === 'running' && !app.records.copies.has(site, vmid),
        )
        .map(({ vmid, name, kind, uptime }) => ({
          vmid,
          name,
          waiting: guestUpdates?.of(vmid),
          last: runs.guests.get(vmid),
          isContainer: kind === 'lxc',
          isVital: isVital(site, vmid),
          images: looks.of({ site, vmid }, 'images'),
          needsReboot: needsRebootOf(vmid, uptime),
          checks: checks.get(guestRef({ site, vmid })) ?? 0,
        })),
      nodes: nodes
        .filter(({ reach }) => reach === 'online')
        .map((node) => {
          const kernel = kernelOn(cluster.probes, node, app.clock.now())
          return {
            name: node.name,
            waiting: known('updates', node.name),
            security: known(securityUpdates, node.name),
            kernel: kernel && { ...kernel, needsReboot: needsReboot(kernel) },
            last: runs.nodes.get(node.name),
          }
        }),
    }
  })
}
