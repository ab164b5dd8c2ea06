/** The part of the card of an update that is about the next release of Debian. */

import { readApplication } from '../../jobs/updates/application/look.ts'
import { warnOfNextRelease } from '../../jobs/updates/application/obstacles.ts'
import { NEXT_RELEASE, surveyRelease } from '../../jobs/updates/release/survey.ts'
import type { ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import { type PreparedGuestUpdate, readGuest } from './guest-plan.ts'

export const findRelease = async (
  context: ToolContext,
  vmid: number,
): Promise<PreparedGuestUpdate> => {
  const guest = await readGuest(context, vmid)
  const { clusterJobs, site } = clusterJobsOf(context)
  const warnings = await surveyRelease(site, guest.ref, guest.label)
  const { application } =
    clusterJobs.looks.of({ site: site.id, vmid }, 'application')?.found ??
    (await readApplication(site, guest.ref, undefined, site.imageHours > 0 ? 0 : undefined))
  const ofUpdater = warnOfNextRelease(application)
  if (ofUpdater) warnings.unshift(ofUpdater)
  const packages = [NEXT_RELEASE]
  return { ...guest, packages, wanted: packages, warnings, outside: [], leftAlone: [] }
}

export const FOR_RELEASE = [
  'download Debian 13, and note which checks, units, ports and containers work',
  'take a snapshot, or else make a backup and prove it in a copy',
  'update Debian 12, change bookworm to trixie in all sources, and upgrade without questions, keeping changed configuration files',
  'reboot the guest',
  'check again, and roll back if the upgrade fails, or something that worked now fails',
  'refresh the package lists, and report a repository that Debian 13 rejects',
]
