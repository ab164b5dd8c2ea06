/** The snapshot or backup that undoes the update of a guest. Each function can be repeated. */

import { minutes } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { duration } from '../../base/format.ts'
import type { FollowUp } from '../../base/job.ts'
import { harmless } from '../../base/sanitize.ts'
import type { SiteId } from '../../base/sites.ts'
import type { Machine } from '../../cluster/machine.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { BEFORE_UPDATE } from '../../cluster/proxmox/storage.ts'
import { backUp } from '../backups/back-up.ts'
import { makeCopy, removeCopyOf } from '../backups/copies/copies.ts'
import { restoreOver } from '../backups/overwrite.ts'
import { planRestore, type RestorePlan, readBackup } from '../backups/plan.ts'
import type { JobServices } from '../backups/services.ts'
import { deleteUpdateSnapshot, deletionOf, rollBack, shutDown } from './destroy.ts'
import type { Claim, Room } from './guard.ts'
import { type ApprovedGuest, awaitIdle } from './guest-mark.ts'
import { followUpIn, startGuest, taskType } from './power.ts'
import { defineRecord } from './record.ts'
import { pathOf } from './settings.ts'
import { memoryOf } from './step.ts'
import { runTask } from './task.ts'
import type { JobSite, Step } from './types.ts'
import { requireDeletable, seeZfs } from './zfs-guard.ts'
import { obstacleIn, snapshotsNamed } from './zfs-losses.ts'

/** `at`: from when on writes are lost (ms). */
export type WayBack = { at: number } & ({ snapshot: string } | { restore: RestorePlan })

/** The guest was shut down, is in its state from before, and was started. */
export type GoingBack = Record<'off' | 'back' | 'is started', boolean>

const record = defineRecord<
  GoingBack & { 'is free': boolean } & Record<'proven' | 'over' | 'trial', RestorePlan>
>()

export const snapshotOf = (run: string): string => `jarvis-update-${run}`

export const nameOfWay = (way: WayBack): string =>
  'snapshot' in way
    ? `the snapshot ${way.snapshot}`
    : `the backup ${harmless(way.restore.backup.volid, 200)}`

export const offerRollback = (site: SiteId, vmid: number, way: WayBack): FollowUp =>
  'snapshot' in way
    ? followUpIn(site, 'Roll it back', 'guest_rollback', {
        vmid,
        snapshot: way.snapshot,
        backUp: true,
      })
    : followUpIn(site, 'Roll it back', 'guest_restore_over', {
        vmid,
        backup: way.restore.backup.volid,
      })

/** An owner who has shut the guest down in Proxmox wants it neither updated nor started by a rollback. */
export const claimOf = (guest: ApprovedGuest, way: WayBack, room: readonly Room[] = []): Claim => {
  const notSince = { mark: guest.mark, events: ['stopped'] } as const
  if ('snapshot' in way)
    return { guest, notSince, wayBack: { snapshot: way.snapshot, backups: [] }, room }
  const { backup, room: forRestore } = way.restore
  return { guest, notSince, wayBack: { backups: [backup.volid] }, room: forRestore }
}

export const canSnapshot = async (
  { proxmox }: { proxmox: Pick<JobSite['proxmox'], 'get'> },
  ref: GuestRef,
): Promise<boolean> => {
  const params = { feature: 'snapshot' }
  const answer = await proxmox.get<{ hasFeature?: unknown }>(`${pathOf(ref)}/feature`, params)
  return Boolean(answer.hasFeature)
}

export const takeSnapshot = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  name: string,
): Promise<WayBack> => {
  const { guests } = site.proxmox
  const find = async () => (await guests.snapshots(ref)).find((one) => one.name === name)
  await record.once(step, 'is free', async () => {
    // An attempt that was stopped may have left one, which is out of date.
    if (await find()) await deleteUpdateSnapshot(site, step, ref, name)
    return true
  })
  const description = `Before the change by Jarvis, job ${step.job}`
  const task = { ...ref, name: 'snapshot', type: taskType(ref, 'snapshot') }
  await runTask(site, step, task, { begin: () => guests.snapshot(ref, { name, description }) })
  const made = await find()
  if (!made || made.isIncomplete)
    throw new AppError('failed', `${ref.vmid} is not updated: its snapshot is missing.`)
  return { snapshot: name, at: made.at ? made.at * 1000 : site.clock.now() }
}

/** A restore deletes the disks first, so the backup is proven in a copy before it is relied on. */
export const takeBackup = async (
  services: JobServices,
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { storage, protectMs }: { storage: string; protectMs: number },
): Promise<WayBack> => {
  const slot = `${ref.vmid}`
  const restore = await record.once(step, 'proven', async () => {
    const request = { storage, purpose: BEFORE_UPDATE, protectMs }
    const backup = await backUp(services, site, step, ref, request)
    const wanted = { node: ref.node, backup }
    const settings = await readBackup(site, ref.node, backup.volid)
    // Both are planned before the copy takes up room.
    const over = await record.once(step, 'over', () =>
      planRestore(site, settings, { ...wanted, over: settings }),
    )
    const trial = await record.once(step, 'trial', () => planRestore(site, settings, wanted))
    step.report('proves that the backup restores')
    await makeCopy(services, site, step, trial, slot)
    return over
  })
  await removeCopyOf(services, step.job, slot)
  return { restore, at: restore.backup.at }
}

/** By the clock of its node, which has dated it, so that the clock of Jarvis may be wrong (ms). */
export const ageOnNode = async (site: JobSite, node: string, at: number): Promise<number> =>
  site.clock.now() + (await site.proxmox.health.node.clockAhead(node)) - at

/** Up to this age of its way back, an update is rolled back without a click. */
export const UNATTENDED_MINUTES = 10

export const requireLittleLoss = async (
  site: JobSite,
  { label, ref }: ApprovedGuest,
  way: WayBack,
) => {
  const ageMs = await ageOnNode(site, ref.node, way.at)
  if (ageMs <= minutes(UNATTENDED_MINUTES)) return
  throw new AppError(
    'conflict',
    `A rollback would lose what ${label} has written in ${duration(ageMs / 1000)}, so it waits for you.`,
  )
}

/** A step stores the tasks that switch its guest off under these names. */
export const listStoppingTasks = ({ vmid }: Pick<Machine, 'vmid'>): string[] => [
  'rollback',
  `shutdown ${vmid}`,
]

export const hasBegunGoingBack = (step: Step, guest: Pick<Machine, 'vmid'>): boolean =>
  listStoppingTasks(guest).some((task) => memoryOf(step, task).get())

/** Leaves the guest running. `claim` names the backup of its present state. */
export const goBack = async (
  site: JobSite,
  step: Step,
  guest: ApprovedGuest,
  way: WayBack,
  claim: Claim = claimOf(guest, way),
): Promise<void> => {
  const isBack = record.get(step, 'back')
  if (!isBack && 'snapshot' in way)
    await rollBack(site, step, claim, { snapshot: way.snapshot, start: true })
  if (!isBack && 'restore' in way) {
    await record.once(step, 'off', async () => {
      await requireDeletable(site, guest)
      await shutDown(site, step, claim)
      return true
    })
    const events = claim.notSince.events.filter((event) => event !== 'stopped')
    const isOff = { ...claim, notSince: { ...claim.notSince, events } }
    await restoreOver(site, step, isOff, way.restore)
  }
  record.set(step, 'back', true)
  await record.once(step, 'is started', async () => {
    await awaitIdle(site, guest.ref)
    await startGuest(site, step, guest.ref)
    return true
  })
}

/** Those of them that exist. Returns a sentence for each that cannot be deleted yet. */
export const deleteSnapshots = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  names: readonly string[],
): Promise<string[]> => {
  const going = (await site.proxmox.guests.snapshots(ref)).filter(({ name }) =>
    names.includes(name),
  )
  if (going.length === 0) return []
  const zfs = await seeZfs(site, ref)
  const staying: string[] = []
  for (const { name } of going) {
    // A task that has begun is followed to its end, because it may have left a lock.
    const hasBegun = memoryOf(step, deletionOf(name)).get() !== undefined
    const obstacle = hasBegun ? undefined : obstacleIn(snapshotsNamed(zfs, name))
    const failure =
      obstacle ?? (await deleteUpdateSnapshot(site, step, ref, name).catch(toAppError))
    if (!failure) continue
    if (!obstacle && !failure.details?.task) throw failure
    const why = harmless(failure.message, 300).replace(/\.$/, '')
    staying.push(`The snapshot ${name} cannot be deleted yet. ${why}.`)
  }
  return staying
}
