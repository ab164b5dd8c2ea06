/** Backs a guest up before the automatic rollback of its update, so that the rollback discards nothing for good. */
import { AppError } from '../base/errors.ts'
import { shutDown } from '../job-steps/destroy.ts'
import { type Claim, guard, type Room, requireRoom } from '../job-steps/guard.ts'
import { seeGuest } from '../job-steps/guest-mark.ts'
import type { JobSite, Step } from '../job-steps/types.ts'
import { findInTheWay, requireDeletable } from '../job-steps/zfs-guard.ts'
import { SAVED_STATE_NOTE } from '../proxmox/storage.ts'
import { backUp } from '../restores/back-up.ts'
import { SAVED_STATE_MS } from '../restores/retention.ts'
import type { JobServices } from '../restores/services.ts'
import { type GuestUpdate, record } from './guest-notes.ts'
import { claimOf, requireLittleLoss, type WayBack } from './way-back.ts'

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
  const volid = await record.once(step, 'saved state', async () => {
    await record.once(step, 'is proven', async () => {
      await requirePossible(site, step, guest, way, room)
      return true
    })
    if (!staysOn)
      await record.once(step, 'tasks until off', async () => {
        await shutDown(site, step, claim)
        return (await seeGuest(site, ref)).mark.tasks
      })
    const request = { storage, purpose: SAVED_STATE_NOTE, protectMs: SAVED_STATE_MS }
    return (await backUp(services, site, step, ref, request)).volid
  })
  const wayBack = { ...claim.wayBack, backups: [...claim.wayBack.backups, volid] }
  const tasks = record.get(step, 'tasks until off')
  if (!tasks) return { ...claim, wayBack }
  // A guest that somebody has started since its shutdown has written what the backup lacks.
  return { ...claim, wayBack, notSince: { mark: { tasks }, events: ['started'] } }
}
