/** Backs a guest up before the automatic rollback of its update, so that the rollback discards nothing for good. */
import { AppError } from '../base/errors.ts'
import { shutDown } from '../job-steps/destroy.ts'
import { type Claim, guard, type Room, requireRoom } from '../job-steps/guard.ts'
import { seeGuest } from '../job-steps/guest-mark.ts'
import type { JobSite, Step } from '../job-steps/types.ts'
import { findInTheWay, requireDeletable } from '../job-steps/zfs-guard.ts'
import { SAVED_STATE_NOTE } from '../proxmox/storage.ts'
import { backUp, requireNoOtherBackup } from '../restores/back-up.ts'
import { SAVED_STATE_MS } from '../restores/retention.ts'
import type { JobServices } from '../restores/services.ts'
import { type GuestUpdate, record } from './guest-notes.ts'
import { claimOf, hasBegunGoingBack, requireLittleLoss, type WayBack } from './way-back.ts'

const UNPLANNED = 'An earlier version of Jarvis began this update, and has planned no such backup.'

const waitForOwner = (label: string, why: string): AppError =>
  new AppError(
    'conflict',
    `Jarvis cannot back ${label} up first, so its rollback waits for you. ${why}`,
  )

/** Throws if the rollback would be refused after the backup, for which the guest would have been off in vain. */
const requirePossible = async (
  site: JobSite,
  step: Step,
  guest: GuestUpdate,
  way: WayBack,
  room: readonly Room[],
): Promise<void> => {
  await guard(site, step, claimOf(guest, way))
  await requireLittleLoss(site, guest, way)
  if ('snapshot' in way) await findInTheWay(site, guest, way.snapshot)
  else await requireDeletable(site, guest)
  await requireRoom(site, guest.ref.node, room).catch((thrown) => {
    throw thrown?.kind === 'conflict' ? waitForOwner(guest.label, thrown.message) : thrown
  })
  await requireNoOtherBackup(site, guest.ref.node)
}

/** Can be repeated. Returns what the rollback relies on from then on. */
export const saveState = async (
  services: JobServices,
  site: JobSite,
  step: Step,
  guest: GuestUpdate,
  way: WayBack,
): Promise<Claim> => {
  const { label, ref, stateBackup = { whyNot: UNPLANNED } } = guest
  if ('whyNot' in stateBackup) throw waitForOwner(label, stateBackup.whyNot)
  const { storage, room, staysOn } = stateBackup
  const claim = claimOf(guest, way)
  const tasks = await record.once(step, 'earlier tasks', async () => {
    await requirePossible(site, step, guest, way, room)
    return (await seeGuest(site, ref)).mark.tasks
  })
  const volid = await record.once(step, 'saved state', async () => {
    if (!staysOn)
      await record.once(step, 'off', async () => {
        await shutDown(site, step, claim, { thenStop: true })
        return true
      })
    const request = { storage, purpose: SAVED_STATE_NOTE, protectMs: SAVED_STATE_MS }
    return (await backUp(services, site, step, ref, request)).volid
  })
  const wayBack = { ...claim.wayBack, backups: [...claim.wayBack.backups, volid] }
  if (staysOn) {
    // The backup lacks what a running guest has written since it began, so that time is limited too.
    if (!hasBegunGoingBack(step, ref)) await requireLittleLoss(site, guest, way)
    return { ...claim, wayBack }
  }
  // A guest that somebody has started since its shutdown has written what the backup lacks.
  return { ...claim, wayBack, notSince: { mark: { tasks }, events: ['started'] } }
}
