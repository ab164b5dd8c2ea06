/** Tools that update the packages of guests, or rehearse that in a copy. */
import * as z from 'zod'
import { toAppError } from '../../base/errors.ts'
import { age, count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { MOST_UPDATED } from '../../base/tools/limits.ts'
import { paths } from '../../base/urls.ts'
import { UPDATE_SNAPSHOT } from '../../job-steps/destroy.ts'
import { fingerprintOf } from '../../job-steps/guest-mark.ts'
import {
  describeUnseen,
  foreignOf,
  isOnZfs,
  lossesOfVolumes,
  zfsFingerprint,
} from '../../job-steps/zfs-losses.ts'
import { disksIn } from '../../proxmox/guest-disks.ts'
import { newRunName } from '../../updates/detached.ts'
import { countUpdates, flagsOf, kindIn, labelFor } from '../../updates/guest-notes.ts'
import { howToRollBack } from '../../updates/images/own-guest.ts'
import type { UpdateKind } from '../../updates/looks.ts'
import { describePackage, type Package } from '../../updates/packages.ts'
import { holderOf, USUAL_HOURS } from '../../updates/probation/store.ts'
import { lastResults } from '../../updates/results.ts'
import { defineActionTool, type Listing, refusal, type ToolContext } from '../define-tool.ts'
import { storageInput } from '../guests/backup.ts'
import { requireOperateRole, vmidInput } from '../guests/target.ts'
import { LEAVES_GUEST_ALONE, placeInput, skipInput } from '../restores/find-backups.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import {
  describeApplication,
  FOR_APPLICATION,
  findApplication,
  UPDATERS_REACH,
} from './guest-application.ts'
import { describeImage, FOR_IMAGES, findImages } from './guest-images.ts'
import { FOR_PACKAGES, findPackages, readPackages } from './guest-packages.ts'
import {
  type Found,
  type Guest,
  inBatches,
  NEWER_ZFS_SNAPSHOTS_GO,
  planBackupAndCopy,
  planWayBack,
  updateOf,
  type WayPlan,
} from './guest-plan.ts'
import {
  describeNeeds,
  describeProbation,
  probationInput,
  ROLLBACK_LOSES,
  warnOfOwnGuest,
} from './probation-card.ts'

const vmidsInput = z
  .array(vmidInput.meta({ description: undefined }))
  .min(1)
  .max(MOST_UPDATED)
const saveToInput = storageInput.optional().meta({ description: 'Backup storage.' })

const labelOf = (guests: readonly Guest[]): string =>
  guests.length > 3 ? count(guests.length, 'guest') : guests.map(({ label }) => label).join(', ')

const waitingIn = (
  guests: readonly (Guest & { packages: Package[] })[],
  kind: UpdateKind = 'packages',
): string =>
  `Waiting${kind === 'packages' ? ', by the last package lists' : ''}: ${guests.map((g) => `${countUpdates(flagsOf(kind), g.packages)} in ${g.label}`).join(', ')}.`

const KINDS = {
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
}

type Planned = Found & WayPlan

/** With `leaveOut`, a guest that cannot be updated does not hold up the others. Throws if none can. */
const planEach = async (
  vmids: number[],
  leaveOut: boolean,
  plan: (vmid: number) => Promise<Planned>,
) => {
  const all = await inBatches(vmids, (vmid) => plan(vmid).catch(toAppError))
  const planned = all.filter((one): one is Planned => !(one instanceof Error))
  const errors = all.filter((one) => one instanceof Error)
  const fatal =
    errors.find(({ kind }) => !leaveOut || kind !== 'conflict') ??
    (planned.length === 0 && errors[0])
  if (fatal) throw fatal
  return { planned, omitted: errors.map(({ message }) => `Left out: ${message}`) }
}

const risksOf = ({ label, ref, updater, hasJarvis }: Planned): string[] => {
  if (updater)
    return [`This runs a script from the internet as root in ${label}: ${updater}`, UPDATERS_REACH]
  if (!hasJarvis) return []
  return [
    `Jarvis runs in ${label}, so after a failure it only goes back to the old images. That does not bring back data which a new version has changed`,
    howToRollBack(ref.vmid, 'the snapshot of this update'),
  ]
}

const lossesOf = ({ label, mark, leftOut, outside }: Planned): string[] => {
  const earlier = Object.keys(mark.snapshots).filter((name) => UPDATE_SNAPSHOT.test(name))
  return [
    ...outside.map((sentence) => `In ${label}: ${sentence.replace(/\.$/, '')}`),
    ...leftOut.map((files) => `In ${label} it also deletes what no backup holds: ${files}`),
    ...earlier
      .sort()
      .map(
        (name) =>
          `If ${label} works afterwards, its earlier snapshot ${name} is deleted, but not during its probation`,
      ),
  ]
}

const foreignIn = ({ zfs, mark }: Planned) => foreignOf(zfs, Object.keys(mark.snapshots))

const lossesOnZfs = (planned: readonly Planned[], timeZone: string): string[] => {
  const losses = planned.some(({ zfs, saveTo }) => isOnZfs(zfs) && !saveTo)
    ? [NEWER_ZFS_SNAPSHOTS_GO]
    : []
  for (const { label, zfs, mark, saveTo } of planned) {
    const sentences = saveTo ? lossesOfVolumes(zfs, Object.keys(mark.snapshots), timeZone) : []
    if (sentences.length > 0)
      losses.push(`A rollback of ${label} replaces its ZFS volumes with new ones`, ...sentences)
  }
  return losses
}

const listingOf = (
  { label, packages, wanted, leftAlone }: Planned,
  kind: UpdateKind,
): Listing[] => {
  const lines = (wanted ?? packages).map(KINDS[kind].describe)
  const which = wanted ? KINDS[kind].which : 'these, and what new package lists add'
  const listings = [
    { title: `${label}: ${which}`, lines },
    { title: `${label}: left alone`, lines: leftAlone },
  ]
  return listings.filter((one) => one.lines.length > 0)
}

const factsOf = (context: ToolContext, guest: Planned): string[] => {
  const { label, ref, saveTo, rehearsal, settings, zfs } = guest
  const { clusterJobs, site } = clusterJobsOf(context)
  const checks = site.checksOf(ref.vmid).filter(({ last }) => last?.code !== 'cannot-run')
  const needs = describeNeeds(site, ref.vmid)
  const holders = new Set(
    guest.packages.flatMap((one) => holderOf(clusterJobs.probations, one) ?? []),
  )
  const unsaved = disksIn(settings).filter((disk) => !disk.isCdrom && !disk.isBackedUp)
  return [
    rehearsal
      ? `${rehearsal.outcome === 'broke' ? 'CAREFUL, its rehearsal failed' : 'Rehearsed'} ${age(rehearsal.at, context.clock.now())} ago (${paths.job(rehearsal.job)}): ${rehearsal.text}`
      : `${label} was not rehearsed`,
    ...(needs ? [`CAREFUL, ${label} ${needs}`] : []),
    ...[...holders].map(
      (one) =>
        `CAREFUL, ${label} would get a version that may have broken ${one.label} (${paths.job(one.job)})`,
    ),
    ...checks
      .filter(({ isFlapping }) => isFlapping)
      .map(({ check }) => `The check ${harmless(check.name)} is flapping, so it does not count`),
    ...(checks.length > 0
      ? []
      : [
          `${label} has no service check, so only a unit or container that fails undoes its update`,
        ]),
    ...(zfs.whyUnseen && !saveTo ? [`${label}: ${describeUnseen(zfs.whyUnseen)}`] : []),
    ...(foreignIn(guest).length > 0 ? [`another tool takes ZFS snapshots of ${label}`] : []),
    ...(saveTo
      ? [
          `${label} can take no snapshot. It is backed up to ${saveTo}; a rollback restores over it${unsaved.length > 0 ? `, except ${unsaved.map(({ key }) => key).join(', ')}` : ''}, and deletes any snapshots that it has`,
        ]
      : []),
  ]
}

export const guestUpdate = defineActionTool({
  name: 'guest_update',
  title: 'Update the packages or images of guests',
  description:
    'Updates running guests with apt or apk, or their Compose images, in turn: snapshot or backup, update, rollback if services fail. Requires approval by a person. Returns a job.',
  topic: 'guests',
  proof: 'the job runs; it ends when all that worked before works again',
  rules: {
    ...LEAVES_GUEST_ALONE,
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'services restart, and a rollback loses what was written since the snapshot',
    },
    approver: 'admin',
    destroysGuest: true,
  },
  words: {
    action: 'Update {label}',
    button: 'Update',
    event: 'update of',
    tag: 'updating',
    noun: 'Update',
    doing: 'being updated',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmids: vmidsInput,
      images: z.boolean().optional().meta({ description: 'Docker images instead of packages.' }),
      application: z.boolean().optional().meta({ description: 'Its community script instead.' }),
      leaveOut: z.boolean().optional().meta({ description: 'Skip guests that cannot be updated.' }),
      keepSnapshot: z.boolean().optional(),
      probationHours: probationInput(),
      saveTo: saveToInput,
    }),
  key: ({ vmids }) => keyOf('guest', vmids[0]!),
  async prepare(
    context,
    {
      vmids,
      images = false,
      application = false,
      leaveOut = images,
      keepSnapshot = false,
      saveTo,
      probationHours: asked,
    },
    onBehalfOf,
  ) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    if (images && application)
      throw refusal('arguments', 'invalid', 'Choose either images or application.')
    const kind = kindIn({ images, application })
    const probationHours = asked ?? clusterJobs.schedules.of(site.id)?.probationHours ?? USUAL_HOURS
    const results = lastResults(clusterJobs.jobs, site.id)
    const { planned, omitted } = await planEach(vmids, leaveOut, async (vmid) => {
      const found = await KINDS[kind].find(context, vmid, results.get(vmid))
      return { ...found, ...(await planWayBack(context, found, saveTo)) }
    })
    const label = labelFor(kind, labelOf(planned))
    const guests = planned.map((guest) => updateOf(guest, guest.wanted, true))
    const rolledBack = planned.filter(({ hasJarvis }) => !hasJarvis)
    const goes = [
      ...planned.flatMap(risksOf),
      rolledBack.length > 0
        ? `Updated services restart. ${ROLLBACK_LOSES}`
        : 'Updated services restart',
      ...planned.flatMap(lossesOf),
    ].join('. ')
    const broke = planned.find(({ rehearsal }) => rehearsal?.outcome === 'broke')
    return {
      ...startsJob(
        context,
        'guestUpdate',
        { label, guests, keepSnapshot, images, application, probationHours },
        onBehalfOf,
      ),
      label,
      targets: planned.flatMap(({ targets, hasJarvis }) =>
        hasJarvis ? targets.map((target) => ({ ...target, keepsRunning: true })) : targets,
      ),
      fingerprint: [
        goes,
        probationHours,
        ...planned.map((g) => [
          g.fingerprint,
          fingerprintOf(g),
          g.saveTo,
          g.saveTo && zfsFingerprint(g.zfs, foreignIn(g)),
          g.rehearsal?.job,
          g.wanted?.map(describePackage),
          images && g.wanted?.map(describeImage),
        ]),
      ].join('|'),
      notForMachines: broke?.rehearsal?.text,

      plan: {
        before: waitingIn(planned, kind),
        calls: [
          ...KINDS[kind].calls,
          ...(planned.length > 1 ? ['go on to the next guest; stop at the first failure'] : []),
        ],
        expected: `${label}: updated and working, or rolled back.`,
        undo: `roll it back ${rolledBack.length > 0 ? 'on the page Updates' : 'in Proxmox'}, while the snapshot exists`,
        goes: [goes, ...lossesOnZfs(rolledBack, clusterJobs.timeZone)].join('. '),
        stays: keepSnapshot
          ? 'The snapshot, until the next update of its guest; backups'
          : `Backups. ${describeProbation(probationHours)}. Without a check it stays until the next update`,
        checked: [
          ...omitted,
          ...planned.flatMap((guest) => factsOf(context, guest)),
          ...warnOfOwnGuest(context),
        ],
        listings: planned.flatMap((guest) => listingOf(guest, kind)),
      },
    }
  },
})

export const guestUpdateRehearse = defineActionTool({
  name: 'guest_update_rehearse',
  title: 'Rehearse the update of containers',
  description:
    'Tries the apt update of containers in copies without network. guest_update then installs the same versions. Returns a job.',
  topic: 'guests',
  proof: 'the job runs; it starts the copy only after reading back that no card is connected',
  rules: {
    ...LEAVES_GUEST_ALONE,
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'the container only downloads packages; they are installed in a copy',
    },
  },
  words: {
    action: 'Rehearse the update of {label}',
    button: 'Rehearse',
    event: 'rehearsal of the update of',
    noun: 'Rehearsal',
    doing: 'being rehearsed',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmids: vmidsInput,
      saveTo: saveToInput,
      storage: placeInput.storage,
      skip: skipInput,
    }),
  key: ({ vmids }) => keyOf('backup', vmids[0]!),
  async prepare(context, { vmids, saveTo, storage, skip = [] }, onBehalfOf) {
    requireOperateRole(context)
    const planned = await inBatches(vmids, async (vmid) => {
      const guest = await readPackages(context, vmid)
      if (guest.ref.kind !== 'lxc' || guest.manager !== 'apt')
        throw refusal(
          'state',
          'conflict',
          `${guest.label} is no container with apt, so its update cannot be rehearsed.`,
          'An update without a rehearsal is rolled back if it fails.',
        )
      const places = { saveTo, storage, isWayBack: false }
      return { ...guest, ...(await planBackupAndCopy(context, guest, places)) }
    })
    const label = labelOf(planned)
    const guests = planned.map(({ label, ref, saveTo }) => ({
      label,
      ref,
      saveTo,
      run: newRunName(),
    }))
    const stores = [...new Set(guests.map((guest) => guest.saveTo))].join(', ')
    return {
      ...startsJob(context, 'updateRehearsal', { label, guests, storage, skip }, onBehalfOf),
      label,
      targets: planned.flatMap(({ targets }) => targets),
      fingerprint: planned.map((g) => [g.fingerprint, g.saveTo]).join('|'),
      plan: {
        before: waitingIn(planned),
        calls: [
          'refresh the package lists of the container, and download its updates',
          `back it up to ${stores}, and restore a copy without network`,
          'check the copy, install the packages in it, check it, reboot it and check it again',
          'delete the copy',
        ],
        expected: `It is known whether the update breaks ${label}.`,
        undo: 'nothing to undo',
        goes: 'Nothing',
        listings: planned
          .filter(({ leftAlone }) => leftAlone.length > 0)
          .map((guest) => ({ title: `${guest.label}: left alone`, lines: guest.leftAlone })),
        stays: `The installed packages of ${label}; the new backup on ${stores}`,
      },
    }
  },
})
