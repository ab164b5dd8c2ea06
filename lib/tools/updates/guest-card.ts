import { age, count, someOf } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import { UPDATE_SNAPSHOT } from '../../jobs/steps/destroy.ts'
import { describeUnseen, foreignOf, isOnZfs, lossesOfVolumes } from '../../jobs/steps/zfs-losses.ts'
import { countUpdates, flagsOf, type StateBackup } from '../../jobs/updates/guest-input.ts'
import { howToRollBack } from '../../jobs/updates/images/own-guest.ts'
import type { PendingImage } from '../../jobs/updates/images/types.ts'
import type { UpdateKind } from '../../jobs/updates/looks.ts'
import { describePackage, type Package } from '../../jobs/updates/packages.ts'
import { holderOf } from '../../jobs/updates/probation/store.ts'
import { summariseUpdate } from '../../jobs/updates/summary.ts'
import { listWitnesses } from '../../jobs/updates/witnesses.ts'
import { isHeld } from '../../jobs/versions/packages/holds.ts'
import type { Listing, Plan, ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import {
  describeApplication,
  FOR_APPLICATION,
  findApplication,
  UPDATERS_REACH,
} from './guest-application.ts'
import { describeImage, FOR_IMAGES, findImages } from './guest-images.ts'
import { FOR_PACKAGES, findPackages } from './guest-packages.ts'
import type { GuestToUpdate, PreparedGuestUpdate, WayPlan } from './guest-plan.ts'
import { FOR_RELEASE, findRelease } from './guest-release.ts'
import {
  AND_ON_ZFS,
  describeNeeds,
  describeProbation,
  OLD_IMAGES_FIRST,
  ROLLBACK_LIMITS,
  ROLLBACK_LOSES,
  warnOfOwnGuest,
} from './probation-card.ts'

export const labelOf = (guests: readonly GuestToUpdate[]): string =>
  guests.length > 3 ? count(guests.length, 'guest') : guests.map(({ label }) => label).join(', ')

export const waitingIn = (
  guests: readonly (GuestToUpdate & { packages: Package[] })[],
  kind: UpdateKind = 'packages',
): string =>
  `Waiting${kind === 'packages' ? ', by the last package lists' : ''}: ${guests.map((g) => `${countUpdates(flagsOf(kind), g.packages)} in ${g.label}`).join(', ')}.`

export const KINDS = {
  packages: {
    find: findPackages,
    describe: describePackage,
    calls: FOR_PACKAGES,
    which: 'exactly these versions, as rehearsed',
  },
  images: {
    find: findImages,
    describe: describeImage,
    calls: FOR_IMAGES,
    which: 'exactly these images',
  },
  application: {
    find: findApplication,
    describe: describeApplication,
    calls: FOR_APPLICATION,
    which: 'its application',
  },
  release: {
    find: findRelease,
    describe: describePackage,
    calls: FOR_RELEASE,
    which: 'its release',
  },
}

type Kind = keyof typeof KINDS

export type PlannedGuestUpdate = PreparedGuestUpdate & WayPlan & { stateBackup: StateBackup }

const keepsItsTags = ({ packages }: PlannedGuestUpdate): boolean =>
  packages.every(({ replaces }: PendingImage) => !replaces)

const risksOf = ({ label, ref, updater, hasJarvis }: PlannedGuestUpdate): string[] => {
  if (updater)
    return [`This runs a script from the internet as root in ${label}: ${updater}`, UPDATERS_REACH]
  if (!hasJarvis) return []
  return [
    `Jarvis runs in ${label}, so after a failure it only goes back to the old images. That does not bring back data which a new version has changed`,
    howToRollBack(ref.vmid, 'the snapshot of this update'),
  ]
}

const lossesOf = ({
  label,
  leftOut,
  outside,
  saveTo,
  settings,
  mark,
}: PlannedGuestUpdate): string[] => {
  const losses = [
    ...outside.map((sentence) => `In ${label}: ${sentence.replace(/\.$/, '')}`),
    ...leftOut.map((files) => `In ${label} it also deletes what no backup holds: ${files}`),
  ]
  if (!saveTo) return losses
  losses.push(
    `A good update deletes the backups of earlier updates of ${label}, unless on probation`,
  )
  const unsaved = disksIn(settings).filter((disk) => !disk.isCdrom && !disk.isBackedUp)
  if (unsaved.length > 0)
    losses.push(
      `A rollback of ${label} does not restore ${unsaved.map(({ key }) => key).join(', ')}`,
    )
  if (Object.keys(mark.snapshots).length > 0)
    losses.push(`A rollback of ${label} deletes any snapshots that it has`)
  return losses
}

/** Without the losses on ZFS volumes, which change with each snapshot of another tool. */
export const lossesIn = (planned: readonly PlannedGuestUpdate[]): string[] => {
  const rolledBack = planned.filter(({ hasJarvis }) => !hasJarvis)
  const hasZfs = rolledBack.some(({ zfs, saveTo }) => isOnZfs(zfs) && !saveTo)
  const earlier = planned
    .flatMap(({ mark }) => Object.keys(mark.snapshots))
    .filter((name) => UPDATE_SNAPSHOT.test(name))
  const losses = planned.flatMap(risksOf)
  if (rolledBack.length > 0) losses.push(`${ROLLBACK_LOSES}${hasZfs ? AND_ON_ZFS : ''}`)
  losses.push(...planned.flatMap(lossesOf))
  if (earlier.length > 0)
    losses.push(
      `A good update deletes the earlier ${earlier.length === 1 ? 'snapshot' : 'snapshots'} ${someOf(earlier.sort(), Infinity)}, unless on probation`,
    )
  return losses
}

export const foreignIn = ({ zfs, mark }: PlannedGuestUpdate) =>
  foreignOf(zfs, Object.keys(mark.snapshots))

const lossesOnZfs = (planned: readonly PlannedGuestUpdate[], timeZone: string): string[] => {
  const losses: string[] = []
  for (const { label, zfs, mark, saveTo } of planned) {
    const sentences = saveTo ? lossesOfVolumes(zfs, Object.keys(mark.snapshots), timeZone) : []
    if (sentences.length > 0)
      losses.push(`A rollback of ${label} replaces its ZFS volumes with new ones`, ...sentences)
  }
  return losses
}

const listingOf = (
  { label, packages, wanted, leftAlone }: PlannedGuestUpdate,
  kind: Kind,
): Listing[] => {
  const lines = (wanted ?? packages).map(KINDS[kind].describe)
  const which = wanted ? KINDS[kind].which : 'these, and what new package lists add'
  const listings = [
    {
      title: `${label}: ${which}`,
      lines,
      isDetail: !packages.some(({ edit }: PendingImage) => edit),
    },
    { title: `${label}: left alone`, lines: leftAlone, isDetail: true },
  ]
  return listings.filter((one) => one.lines.length > 0)
}

const checksOf = (context: ToolContext, { ref }: PlannedGuestUpdate) =>
  listWitnesses(clusterJobsOf(context).site, ref.vmid).filter(
    ({ last }) => last?.code !== 'cannot-run',
  )

const warningsOf = (context: ToolContext, guest: PlannedGuestUpdate): string[] => {
  const { label, ref, rehearsal, packages } = guest
  const { clusterJobs, site } = clusterJobsOf(context)
  const warnings = [...(guest.warnings ?? [])]
  if (rehearsal?.outcome === 'broke') warnings.push(`The rehearsal failed: ${rehearsal.text}`)
  if ('whyNot' in guest.stateBackup && !guest.hasJarvis)
    warnings.push(
      `Jarvis could not back ${label} up before a rollback, so it would ask you first. ${guest.stateBackup.whyNot.replace(/\.$/, '')}`,
    )
  const needs = describeNeeds(site, ref.vmid)
  if (needs) warnings.push(`${label} ${needs}`)
  for (const one of packages)
    if (isHeld(clusterJobs.looks, { site: site.id, vmid: ref.vmid }, one))
      warnings.push(`This version of ${harmless(one.name)} was reverted in ${label}`)
  const holders = new Set(packages.flatMap((one) => holderOf(clusterJobs.probations, one) ?? []))
  for (const holder of holders)
    warnings.push(
      holder.vmid === ref.vmid && holder.isRolledBack
        ? `This version was rolled back in ${label} before`
        : `${label} would get a version that may have broken ${holder.label}`,
    )
  return warnings
}

const factsOf = (context: ToolContext, guest: PlannedGuestUpdate): string[] => {
  const { label, saveTo, rehearsal, zfs } = guest
  const checks = checksOf(context, guest)
  const facts: string[] = []
  if (rehearsal)
    facts.push(`Rehearsed ${age(rehearsal.at, context.clock.now())} ago: ${rehearsal.text}`)
  for (const { check, isFlapping } of checks)
    if (isFlapping)
      facts.push(`The check ${harmless(check.name)} is flapping, so it does not count`)
  if (checks.length === 0)
    facts.push(
      `${label} has no service check, so only a unit or container that fails undoes its update`,
    )
  if (zfs.whyUnseen && !saveTo) facts.push(`${label}: ${describeUnseen(zfs.whyUnseen)}`)
  if (foreignIn(guest).length > 0) facts.push(`another tool takes ZFS snapshots of ${label}`)
  if (saveTo)
    facts.push(
      `${label} can take no snapshot. It is backed up to ${saveTo}; a rollback restores over it`,
    )
  return facts
}

type Update = {
  kind: Kind
  label: string
  /** A sentence for each guest that is left out. */
  omitted: string[]
  keepSnapshot: boolean
  probationHours: number
}

/** `Update zigbee2mqtt in 303 homeassistant to 2.7.0` */
const nameUpdateOf = (planned: readonly PlannedGuestUpdate[], kind: Kind): string => {
  const where = labelOf(planned)
  if (kind === 'release') return `Upgrade ${where} to Debian 13`
  const updates = planned.flatMap((guest) => guest.wanted ?? guest.packages)
  const { what, to } = summariseUpdate(flagsOf(kind), updates)
  if (kind === 'packages')
    return `Update ${what}${planned.some(({ wanted }) => !wanted) ? ' or more' : ''} in ${where}`
  if (kind === 'application' && planned.length > 1) return `Update the applications in ${where}`
  return `Update ${what} in ${where}${to ? ` to ${harmless(to)}` : ''}`
}

const describeWayBack = (planned: readonly PlannedGuestUpdate[]): string => {
  // The losses say what takes the place of a rollback there.
  if (planned.every(({ hasJarvis }) => hasJarvis)) return 'Jarvis takes a snapshot first.'
  const saved = planned.filter(({ saveTo }) => saveTo).length
  const copy =
    saved === 0 ? 'snapshot' : saved === planned.length ? 'backup' : 'snapshot or a backup'
  return `Jarvis takes a ${copy} first, and goes back to it if the update breaks something.`
}

export const cardOf = (
  context: ToolContext,
  planned: readonly PlannedGuestUpdate[],
  { kind, label, omitted, keepSnapshot, probationHours }: Update,
): Plan => {
  const { timeZone } = clusterJobsOf(context).clusterJobs
  const rolledBack = planned.filter(({ hasJarvis }) => !hasJarvis)
  const unchecked = planned.filter((guest) => checksOf(context, guest).length === 0)
  const warnings = planned.flatMap((guest) => warningsOf(context, guest))
  if (unchecked.length > 0) warnings.push(`No service check watches ${labelOf(unchecked)}`)
  if (omitted.length > 0) warnings.push(`${count(omitted.length, 'guest')} cannot take part`)
  return {
    before: kind === 'release' ? `${label} has Debian 12.` : waitingIn(planned, kind),
    calls: [
      ...KINDS[kind].calls,
      ...(planned.length > 1 ? ['go on to the next guest; stop at the first failure'] : []),
    ],
    expected: `${label}: updated and working, or rolled back.`,
    title: nameUpdateOf(planned, kind),
    summary: `${kind === 'release' ? 'The guest will reboot' : 'What is updated will restart'}. ${describeWayBack(planned)}`,
    keepsData: true,
    undo: `roll it back ${rolledBack.length > 0 ? 'on the page Updates' : 'in Proxmox'}, while the snapshot exists`,
    goes: [...lossesIn(planned), ...lossesOnZfs(rolledBack, timeZone)].join('. '),
    warnings: [...warnings, ...warnOfOwnGuest(context)],
    stays: keepSnapshot
      ? 'The snapshot, until the next update of its guest; your backups'
      : `Your backups. ${describeProbation(probationHours)}. Without a check it stays until the next update`,
    checked: [
      ...omitted,
      ...planned.flatMap((guest) => factsOf(context, guest)),
      ...(rolledBack.length > 0 ? [ROLLBACK_LIMITS] : []),
      ...(kind === 'images' && rolledBack.some(keepsItsTags) ? [OLD_IMAGES_FIRST] : []),
    ],
    listings: planned.flatMap((guest) => listingOf(guest, kind)),
  }
}
