/** The part of the card of an update that is about an application with an updater of its own. */
import { minutes } from '../../base/clock.ts'
import { unlessFull } from '../../base/db/disk-full.ts'
import { count } from '../../base/format.ts'
import { describeAdvisory } from '../../jobs/updates/application/advisories.ts'
import { asPackage, readApplication } from '../../jobs/updates/application/look.ts'
import { isDowngrade, isNewMajor } from '../../jobs/updates/application/updater.ts'
import { keepWaiting } from '../../jobs/updates/looks.ts'
import type { Package } from '../../jobs/updates/packages.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import { type PreparedGuestUpdate, readGuest } from './guest-plan.ts'

/** A card is prepared several times, and GitHub answers an address 60 times an hour. */
const FRESH_MS = minutes(10)

export const findApplication = async (
  context: ToolContext,
  vmid: number,
): Promise<PreparedGuestUpdate> => {
  const guest = await readGuest(context, vmid)
  const { ref, label, settings } = guest
  const { clusterJobs, site } = clusterJobsOf(context)
  const where = { site: site.id, vmid }
  const last = clusterJobs.looks.of(where, 'application')?.found?.application
  const earlier = clusterJobs.looks.of(where, 'advisories')?.found
  const found = await readApplication(site, ref, last, last?.fault ? 0 : FRESH_MS, earlier)
  unlessFull(
    () => keepWaiting(clusterJobs.looks, where, 'application', { at: context.clock.now(), found }),
    () => undefined,
  )
  const refuse = (text: string, next?: string) => refusal('state', 'conflict', text, next)
  if (!found.application) throw refuse(`${label} has no updater of the community scripts.`)
  const { name, url, version, latest, needs, fault, obstacle, helper } = found.application
  if (obstacle) throw refuse(`${name} in ${label} cannot be updated by Jarvis. ${obstacle}`)
  if (fault) throw refuse(`${name} in ${label} cannot be updated now. ${fault}`)
  if (version && version === latest)
    throw refuse(
      `${name} in ${label} has version ${version}, the newest that its updater installs.`,
    )
  if (needs && (Number(settings.memory) < needs.memoryMib || Number(settings.cores) < needs.cores))
    throw refuse(
      `The updater of ${name} needs ${needs.memoryMib} MiB of memory and ${count(needs.cores, 'core')}, and ${label} has less.`,
      'Raise that on the page of the guest for the update.',
    )
  const packages = [asPackage(found.application)]
  const warnings = packages
    .filter(isDowngrade)
    .map(({ from, to }) => `${name} ${to} is older than the installed ${from}`)
  const { advisories = [], hasAllAdvisories } = found.application
  if (packages.some(isNewMajor))
    warnings.push(`${name} ${latest} is a new major version, so read its release notes first`)
  warnings.push(...advisories.map(describeAdvisory))
  if (!hasAllAdvisories)
    warnings.push(`Jarvis could not ask community-scripts.org for breaking changes of ${name}`)
  if (helper) warnings.push(`/usr/bin/update first runs a second script as root: ${helper}`)
  return {
    ...guest,
    packages,
    warnings,
    wanted: packages,
    updater: url,
    advisories: advisories.map(({ id }) => id),
    outside: [],
    leftAlone: [],
  }
}

export const describeApplication = ({ name, from, to }: Package): string =>
  `${name} ${from ?? '(version unknown)'} -> ${to ?? 'what its updater finds'}`

export const UPDATERS_REACH =
  'An updater may also upgrade all packages, and recreate Docker containers'

export const FOR_APPLICATION = [
  'note which checks, units, ports and containers work',
  'take a snapshot, or else make a backup and prove it in a copy',
  'run /usr/bin/update without questions, and restart the services that still run old code',
  'check again, and roll back if the updater fails after it has changed a program, or something that worked now fails',
]
