/** Tools that update the packages of guests, or rehearse that in a copy. */
import * as z from 'zod'
import { age, count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { paths } from '../../base/urls.ts'
import { UPDATE_SNAPSHOT } from '../../job-steps/destroy.ts'
import { type Room, requireRoom } from '../../job-steps/guard.ts'
import { fingerprintOf, seeGuest } from '../../job-steps/guest-mark.ts'
import { holdsIn } from '../../job-steps/holds.ts'
import { reserveOf } from '../../job-steps/room.ts'
import { whyNot } from '../../proxmox/guest-actions.ts'
import { disksIn } from '../../proxmox/guest-disks.ts'
import { filesLeftOut, whyNotOver } from '../../restores/overwrite.ts'
import { planRestore } from '../../restores/plan.ts'
import { newRunName } from '../../updates/detached.ts'
import { readWaiting } from '../../updates/manager.ts'
import { countPackages, describePackage, whyNoUpdate } from '../../updates/packages.ts'
import { isRehearsalOf, lastResults, type UpdateResult } from '../../updates/results.ts'
import { canSnapshot } from '../../updates/way-back.ts'
import { defineActionTool, type Listing, refusal, type ToolContext } from '../define-tool.ts'
import { storageInput } from '../guests/backup.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { LEAVES_GUEST_ALONE, placeInput, skipInput } from '../restores/find-backups.ts'
import { planBackup } from '../restores/plan-backup.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'

const MOST_GUESTS = 30
const AT_ONCE = 4

const vmidsInput = z
  .array(vmidInput.meta({ description: undefined }))
  .min(1)
  .max(MOST_GUESTS)
const saveToInput = storageInput.optional().meta({ description: 'Backup storage.' })

/** Throws why the guest cannot be updated. */
const readGuest = async (context: ToolContext, vmid: number) => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const target = await guestTarget(context, vmid)
  const { ref, label } = target
  // Its packages cannot be read while a job has it shut down.
  const held = clusterJobs.jobs.whyHeld(holdsIn(site.id, { guests: [ref] }))
  if (held) throw held
  const busy = whyNot('shutdown', target.guest)
  if (busy) throw refusal('state', 'conflict', busy)
  const [waiting, seen] = await Promise.all([readWaiting(site, ref, label), seeGuest(site, ref)])
  const major = whyNoUpdate(waiting.packages)
  if (major) throw refusal('state', 'conflict', `${label} is not updated: ${major}`)
  return { ...target, ...waiting, ...seen }
}
type Guest = Awaited<ReturnType<typeof readGuest>>

const inBatches = async <T>(vmids: number[], read: (vmid: number) => Promise<T>): Promise<T[]> => {
  const [unique, all] = [[...new Set(vmids)], [] as T[]]
  while (unique.length > 0) all.push(...(await Promise.all(unique.splice(0, AT_ONCE).map(read))))
  return all
}

type Places = { saveTo: string | undefined; storage?: string | undefined; isWayBack: boolean }

/** Throws unless there is room for its backup and for a copy. */
const planBackupAndCopy = async (
  context: ToolContext,
  guest: Guest,
  { saveTo, storage, isWayBack }: Places,
): Promise<{ saveTo: string; room: Room[] }> => {
  const { ref, row, settings } = guest
  const storages = await context.proxmox.nodes.storages(ref.node)
  const plan = await planBackup(context, guest, settings, { storages, storage: saveTo, isWayBack })
  if (plan.whyNot) throw refusal('storage', 'conflict', plan.whyNot)
  // Named as on a backup server, where the size is that of the data.
  const volid = `${plan.store.storage}:backup/${ref.kind === 'lxc' ? 'ct' : 'vm'}/`
  const backup = { volid, at: 0, size: row.disk || plan.size }
  await planRestore(clusterJobsOf(context).site, settings, {
    node: ref.node,
    backup,
    storages,
    storage,
  })
  return { saveTo: plan.store.storage, room: plan.room }
}

/** After a snapshot, all that the guest writes takes new room. Throws unless the reserve is free. */
const planSnapshot = async (context: ToolContext, { ref, settings }: Guest): Promise<Room[]> => {
  const disks = disksIn(settings).filter(({ isCdrom }) => !isCdrom)
  const room = (await context.proxmox.nodes.storages(ref.node))
    .filter((row) => disks.some(({ storage }) => storage === row.storage))
    .map((row) => ({ storage: row.storage, bytes: reserveOf(row) }))
  await requireRoom(clusterJobsOf(context).site, ref.node, room)
  return room
}

const labelOf = (guests: readonly Guest[]): string =>
  guests.length > 3 ? count(guests.length, 'guest') : guests.map(({ label }) => label).join(', ')

const waitingIn = (guests: readonly Guest[]): string =>
  `Waiting, by the last package lists: ${guests.map((g) => `${countPackages(g.packages)} in ${g.label}`).join(', ')}.`

type Planned = Guest & {
  saveTo: string | undefined
  room: Room[]
  leftOut: string[]
  rehearsal: UpdateResult | undefined
}

const lossesOf = ({ label, mark, leftOut }: Planned): string[] => {
  const earlier = Object.keys(mark.snapshots).filter((name) => UPDATE_SNAPSHOT.test(name))
  return [
    ...leftOut.map((files) => `In ${label} it also deletes what no backup holds: ${files}`),
    ...earlier
      .sort()
      .map((name) => `If ${label} works afterwards, its earlier snapshot ${name} is deleted`),
  ]
}

const listingOf = ({ label, packages, rehearsal }: Planned): Listing[] => {
  const isPinned = rehearsal?.outcome === 'passed'
  const lines = (isPinned ? rehearsal.packages : packages).map(describePackage)
  const title = `${label}: ${isPinned ? 'exactly these versions, as rehearsed' : 'these, and what new package lists add'}`
  return lines.length > 0 ? [{ title, lines }] : []
}

const factsOf = (context: ToolContext, guest: Planned): string[] => {
  const { label, ref, saveTo, rehearsal, settings } = guest
  const checks = clusterJobsOf(context)
    .site.checksOf(ref.vmid)
    .filter(({ last }) => last?.code !== 'cannot-run')
  const unsaved = disksIn(settings).filter((disk) => !disk.isCdrom && !disk.isBackedUp)
  return [
    rehearsal
      ? `${rehearsal.outcome === 'broke' ? 'CAREFUL, its rehearsal failed' : 'Rehearsed'} ${age(rehearsal.at, context.clock.now())} ago (${paths.job(rehearsal.job)}): ${rehearsal.text}`
      : `${label} was not rehearsed`,
    ...(checks.length > 0
      ? []
      : [
          `${label} has no service check, so only a failed unit or container or a closed port undoes its update`,
        ]),
    ...(guest.manager === 'apk'
      ? [
          `${label} has apk, which restarts no services. The checks cannot test their new versions, so its snapshot or backup stays`,
        ]
      : []),
    ...(saveTo
      ? [
          `${label} can take no snapshot. It is backed up to ${saveTo}; a rollback restores over it${unsaved.length > 0 ? `, except ${unsaved.map(({ key }) => key).join(', ')}` : ''}, and deletes any snapshots that it has`,
        ]
      : []),
  ]
}

export const guestUpdate = defineActionTool({
  name: 'guest_update',
  title: 'Update the packages of guests',
  description:
    'Updates running guests with apt or apk, in turn: snapshot or backup, update, rollback if services fail. Requires approval by a person. Returns a job.',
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
      keepSnapshot: z.boolean().optional(),
      saveTo: saveToInput,
    }),
  key: ({ vmids }) => keyOf('guest', vmids[0]!),
  async prepare(context, { vmids, keepSnapshot = false, saveTo }, onBehalfOf) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    const results = lastResults(clusterJobs.jobs, site.id)
    const planned = await inBatches(vmids, async (vmid): Promise<Planned> => {
      const guest = await readGuest(context, vmid)
      const last = results.get(vmid)
      const isRehearsed = last && isRehearsalOf(last, guest.packages, context.clock.now())
      const known = { ...guest, rehearsal: isRehearsed ? last : undefined }
      if (await canSnapshot(site, guest.ref))
        return {
          ...known,
          saveTo: undefined,
          room: await planSnapshot(context, guest),
          leftOut: [],
        }
      const why = whyNotOver(guest.settings, guest.settings, guest.ref)
      const text = `${guest.label} can take no snapshot, and a restore could not undo its update: ${why}`
      if (why) throw refusal('state', 'conflict', text)
      const backup = await planBackupAndCopy(context, guest, { saveTo, isWayBack: true })
      return { ...known, ...backup, leftOut: await filesLeftOut(site, guest.ref, backup.saveTo) }
    })
    const label = labelOf(planned)
    const guests = planned.map((guest) => ({
      label: guest.label,
      ref: guest.ref,
      mark: guest.mark,
      saveTo: guest.saveTo,
      room: guest.room,
      leftOut: guest.leftOut,
      run: newRunName(),
      isApk: guest.manager === 'apk',
      wanted: guest.rehearsal?.outcome === 'passed' ? guest.rehearsal.packages : undefined,
    }))
    const goes = [
      'Updated services restart. A rollback loses what the guest has written since the snapshot or backup',
      ...planned.flatMap(lossesOf),
    ].join('. ')
    const broke = planned.find(({ rehearsal }) => rehearsal?.outcome === 'broke')
    return {
      ...startsJob(context, 'guestUpdate', { label, guests, keepSnapshot }, onBehalfOf),
      label,
      targets: planned.flatMap(({ targets }) => targets),
      fingerprint: [
        goes,
        ...planned.map((g) => [g.fingerprint, fingerprintOf(g), g.saveTo, g.rehearsal?.job]),
      ].join('|'),
      notForMachines: broke?.rehearsal?.text,
      plan: {
        before: waitingIn(planned),
        calls: [
          'download the packages, and note which checks, units, ports and containers work',
          'take a snapshot, or else make a backup and prove it in a copy',
          'install them without questions, keeping changed configuration files',
          'check again, and roll back if something that worked now fails',
          ...(planned.length > 1 ? ['go on to the next guest; stop at the first failure'] : []),
        ],
        expected: `${label}: updated and working, or rolled back.`,
        undo: 'guest_rollback, while the snapshot exists',
        goes,
        stays: keepSnapshot
          ? 'The snapshot, until the next update of its guest; backups'
          : 'Backups. The snapshot is deleted once the checks pass; without a check it stays until the next update',
        checked: planned.flatMap((guest) => factsOf(context, guest)),
        listings: planned.flatMap(listingOf),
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
      const guest = await readGuest(context, vmid)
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
        stays: `The installed packages of ${label}; the new backup on ${stores}`,
      },
    }
  },
})
