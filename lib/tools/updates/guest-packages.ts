/** The part of the card of an update that is about packages. */

import { describeLeftovers, keptFor, withLastRefresh } from '../../jobs/updates/leftovers.ts'
import { readWaiting } from '../../jobs/updates/manager.ts'
import { requireSystem } from '../../jobs/updates/oci.ts'
import { isSamePlan } from '../../jobs/updates/packages.ts'
import { isRehearsalOf, type UpdateResult } from '../../jobs/updates/results.ts'
import type { ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import { type PreparedGuestUpdate, readGuest, requireNoMajor } from './guest-plan.ts'

/** Throws why its packages cannot be updated. */
export const readPackages = async (context: ToolContext, vmid: number) => {
  const guest = await readGuest(context, vmid)
  requireSystem(guest.label, guest.settings)
  const { clusterJobs, site } = clusterJobsOf(context)
  const waiting = await readWaiting(site, guest.ref, guest.label)
  requireNoMajor(guest, waiting.packages)
  const lastRefresh = clusterJobs.looks.of({ site: site.id, vmid }, 'packages')?.found
  const leftAlone = describeLeftovers(withLastRefresh(waiting, lastRefresh), Infinity)
  return { ...guest, ...waiting, leftAlone }
}

export const findPackages = async (
  context: ToolContext,
  vmid: number,
  last?: UpdateResult,
): Promise<PreparedGuestUpdate> => {
  const guest = await readPackages(context, vmid)
  const rehearsal =
    last && isRehearsalOf(last, guest.packages, context.clock.now()) ? last : undefined
  const wanted = rehearsal?.outcome === 'passed' ? rehearsal.packages : undefined
  const others = guest.packages.filter((one) => wanted?.every((p) => !isSamePlan([p], [one])))
  const unrehearsed = describeLeftovers({ kept: keptFor('not-chosen', others) }, Infinity)
  const leftAlone = [...guest.leftAlone, ...unrehearsed]
  return { ...guest, rehearsal, wanted, outside: [], leftAlone }
}

export const FOR_PACKAGES = [
  'download the packages, and note which checks, units, ports and containers work',
  'take a snapshot, or else make a backup and prove it in a copy',
  'install them without questions, keeping changed configuration files',
  'restart the services that still run old code',
  'check again, and roll back if something that worked now fails',
]
