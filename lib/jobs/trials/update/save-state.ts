/** Backs a guest up before the automatic rollback of its update, so that the rollback discards nothing for good. */
import { minutes } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { someOf, timeOfDay } from '../../../base/format.ts'
import { textIn } from '../../../base/sites.ts'
import { SAVED_STATE_NOTE } from '../../../cluster/proxmox/storage.ts'
import { backUp, requireNoOtherBackup } from '../../backups/back-up.ts'
import { findExcludeFiles } from '../../backups/exclude-files.ts'
import { SAVED_STATE_MS } from '../../backups/retention.ts'
import { shutDown } from '../../steps/destroy.ts'
import { type Claim, guard, requireRoom } from '../../steps/guard.ts'
import { seeGuest } from '../../steps/guest-mark.ts'
import {
  claimOf,
  hasBegunGoingBack,
  requireLittleLoss,
  type WayBack,
} from '../../steps/way-back.ts'
import { findInTheWay, requireDeletable } from '../../steps/zfs-guard.ts'
import type { TrialRun } from '../types.ts'
import { record, type UpdatePart } from './record.ts'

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
  { site, step }: TrialRun,
  { label, ref }: UpdatePart,
  storage: string,
): Promise<void> => {
  if (ref.kind !== 'lxc') return
  const config = (await site.proxmox.storages()).find((one) => one.storage === storage)
  if (config?.type !== 'pbs') return
  const files = await findExcludeFiles(site, ref, step.signal)
  if (!files) throw waitForOwner(label, 'Jarvis could not search it for .pxarexclude files.')
  if (files.length > 0)
    throw waitForOwner(label, `Its backups leave out what is listed in ${someOf(files)}.`)
}

const announceBackup = ({ services, site, step, guest }: TrialRun): void => {
  const end = timeOfDay(site.clock.now() + minutes(SAVES_MINUTES), services.timeZone)
  services.warnOfDowntime(step.job, {
    subject: textIn(site.id, `${guest.label} goes off for a backup, because its update has failed`),
    text: `Jarvis saves what it has written since the update, then rolls it back and starts it. There is nothing to do. If the backup still runs at ${end}, Jarvis starts the guest again, and asks you.`,
  })
}

/** Can be repeated. Returns what the rollback relies on from then on. */
export const saveState = async (run: TrialRun, guest: UpdatePart, way: WayBack): Promise<Claim> => {
  const { services, site, step } = run
  const { label, ref, stateBackup } = guest
  const claim = claimOf(guest, way)
  if ('whyNot' in stateBackup) {
    // A rollback that has begun is finished, because the guest may be off until its end.
    if (hasBegunGoingBack(step, ref)) return claim
    throw waitForOwner(label, stateBackup.whyNot)
  }
  const { storage, room, staysOn } = stateBackup
  const tasks = await record.once(step, 'earlier tasks', async () => {
    // If the rollback were refused after the backup, the guest would have been off in vain.
    await guard(site, step, claim)
    if ('snapshot' in way) await requireNoExcludeFiles(run, guest, storage)
    await requireLittleLoss(site, guest, way)
    if ('snapshot' in way) await findInTheWay(site, guest, way.snapshot)
    else await requireDeletable(site, guest)
    await requireRoom(site, ref.node, room).catch((thrown) => {
      throw thrown?.kind === 'conflict' ? waitForOwner(label, thrown.message) : thrown
    })
    await requireNoOtherBackup(site, ref.node)
    return (await seeGuest(site, ref)).mark.tasks
  })
  const volid = await record.once(step, 'saved state', async () => {
    const { clock } = site
    const since = await record.once(step, 'saves since', async () => {
      if (!staysOn) announceBackup(run)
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
