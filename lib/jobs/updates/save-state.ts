/** Backs a guest up before the automatic rollback of its update, so that the rollback discards nothing for good. */
import { minutes } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { someOf, timeOfDay } from '../../base/format.ts'
import { textIn } from '../../base/sites.ts'
import { SAVED_STATE_NOTE } from '../../cluster/proxmox/storage.ts'
import { backUp, requireNoOtherBackup } from '../backups/back-up.ts'
import { findExcludeFiles } from '../backups/exclude-files.ts'
import { SAVED_STATE_MS } from '../backups/retention.ts'
import { shutDown } from '../steps/destroy.ts'
import { type Claim, guard, type Room, requireRoom } from '../steps/guard.ts'
import { seeGuest } from '../steps/guest-mark.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { claimOf, hasBegunGoingBack, requireLittleLoss, type WayBack } from '../steps/way-back.ts'
import { findInTheWay, requireDeletable } from '../steps/zfs-guard.ts'
import { type GuestUpdate, record } from './guest-notes.ts'
import type { UpdateServices } from './services.ts'

const UNPLANNED = 'An earlier version of Jarvis began this update, and has planned no such backup.'

/** The other services of the guest are down for this backup, so a longer one is for the owner to choose. */
const SAVES_MINUTES = 30
const TOO_SLOW = `The backup had not ended after ${SAVES_MINUTES} minutes, and was cancelled.`
/** A backup that has ended while Jarvis was off needs only a look. */
const AFTER_RESTART_MS = minutes(1)

const waitForOwner = (label: string, why: string): AppError =>
  new AppError(
    'conflict',
    `Jarvis cannot back ${label} up first, so its rollback waits for you. ${why}`,
  )

/** A snapshot takes back what these files keep out of a backup to a Proxmox Backup Server. */
const requireNoExcludeFiles = async (
  site: JobSite,
  { signal }: Step,
  { label, ref }: GuestUpdate,
  storage: string,
): Promise<void> => {
  if (ref.kind !== 'lxc') return
  const config = (await site.proxmox.storages()).find((one) => one.storage === storage)
  if (config?.type !== 'pbs') return
  const files = await findExcludeFiles(site, ref, signal)
  if (!files) throw waitForOwner(label, 'Jarvis could not search it for .pxarexclude files.')
  if (files.length > 0)
    throw waitForOwner(label, `Its backups leave out what is listed in ${someOf(files)}.`)
}

/** Throws if the rollback would be refused after the backup, for which the guest would have been off in vain. */
const requirePossible = async (
  site: JobSite,
  step: Step,
  guest: GuestUpdate,
  way: WayBack,
  { storage, room }: { storage: string; room: readonly Room[] },
): Promise<void> => {
  await guard(site, step, claimOf(guest, way))
  if ('snapshot' in way) await requireNoExcludeFiles(site, step, guest, storage)
  await requireLittleLoss(site, guest, way)
  if ('snapshot' in way) await findInTheWay(site, guest, way.snapshot)
  else await requireDeletable(site, guest)
  await requireRoom(site, guest.ref.node, room).catch((thrown) => {
    throw thrown?.kind === 'conflict' ? waitForOwner(guest.label, thrown.message) : thrown
  })
  await requireNoOtherBackup(site, guest.ref.node)
}

const announceBackup = (
  { warnOfDowntime, clock, timeZone }: UpdateServices,
  site: JobSite,
  { job }: Step,
  { label }: GuestUpdate,
): void => {
  const end = timeOfDay(clock.now() + minutes(SAVES_MINUTES), timeZone)
  warnOfDowntime(job, {
    subject: textIn(site.id, `${label} goes off for a backup, because its update has failed`),
    text: `Jarvis saves what it has written since the update, then rolls it back and starts it. There is nothing to do. If the backup still runs at ${end}, Jarvis starts the guest again, and asks you.`,
  })
}

/** Can be repeated. Returns what the rollback relies on from then on. */
export const saveState = async (
  services: UpdateServices,
  site: JobSite,
  step: Step,
  guest: GuestUpdate,
  way: WayBack,
): Promise<Claim> => {
  const { label, ref, stateBackup = { whyNot: UNPLANNED } } = guest
  if ('whyNot' in stateBackup) throw waitForOwner(label, stateBackup.whyNot)
  const { storage, staysOn } = stateBackup
  const claim = claimOf(guest, way)
  const tasks = await record.once(step, 'earlier tasks', async () => {
    await requirePossible(site, step, guest, way, stateBackup)
    return (await seeGuest(site, ref)).mark.tasks
  })
  const volid = await record.once(step, 'saved state', async () => {
    const { clock } = site
    const since = await record.once(step, 'saves since', async () => {
      if (!staysOn) announceBackup(services, site, step, guest)
      return clock.now()
    })
    if (!staysOn)
      await record.once(step, 'off', async () => {
        await shutDown(site, step, claim, { thenStop: true })
        return true
      })
    const request = { storage, purpose: SAVED_STATE_NOTE, protectMs: SAVED_STATE_MS }
    const leftMs = minutes(SAVES_MINUTES) - Math.max(clock.now() - since, 0)
    const limit = new AbortController()
    const stopTimer = clock.after(Math.max(leftMs, AFTER_RESTART_MS), () =>
      limit.abort(waitForOwner(label, TOO_SLOW)),
    )
    return (await backUp(services, site, step, ref, request, limit.signal).finally(stopTimer)).volid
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
