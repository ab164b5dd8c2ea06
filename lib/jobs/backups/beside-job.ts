/** Restores a backup as a new guest, beside the original. */
import { hours, isWithin } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { dateTime } from '../../base/format.ts'
import type { Left } from '../../base/job.ts'
import { refIn } from '../../base/sites.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { deleteOwnGuest } from '../steps/destroy.ts'
import { awaitIdle } from '../steps/guest-mark.ts'
import { guestKey, holdsIn } from '../steps/holds.ts'
import { followUpIn } from '../steps/power.ts'
import { readSettings } from '../steps/settings.ts'
import { repeatable } from '../steps/step.ts'
import type { InSite } from '../steps/types.ts'
import { defineJob, type JobKind, type WindUpContext } from '../types.ts'
import { type RestorePlan, vmidOf } from './plan.ts'
import { isolate, restoreNew } from './restore.ts'
import type { JobServices } from './services.ts'

/** `isUnique`: the original exists, so the new guest gets other MAC addresses. */
export type BesideInput = InSite & {
  label: string
  plan: RestorePlan
  vmid: Vmid
  isUnique: boolean
}

const RESTORED = 'Restored by Jarvis from the backup of'

export const restoreBesideJob = (services: JobServices): JobKind<BesideInput> => {
  /** False if the VMID is free, or that of another guest. */
  const isRestored = async ({ site, plan, vmid }: BesideInput): Promise<boolean> => {
    const settings = await readSettings(services.siteOf(site), { ...plan, vmid }).catch(
      (thrown) => {
        if (toAppError(thrown).kind !== 'not-found') throw thrown
      },
    )
    return settings?.description?.startsWith(RESTORED) === true
  }

  const windUp = async ({ input, mayAct }: WindUpContext<BesideInput>): Promise<Left> => {
    const { plan, vmid } = input
    const site = services.siteOf(input.site)
    await awaitIdle(site, { ...plan, vmid })
    if (await isRestored(input))
      return {
        text: `${vmid} is restored, but may still have the addresses and devices of the original. Check them before you start it.`,
      }
    if (mayAct()) await deleteOwnGuest(site, { ...plan, vmid })
    const again = { vmid: vmidOf(plan.backup.volid), backup: plan.backup.volid, node: plan.node }
    return {
      text: 'Nothing was restored.',
      isAsBefore: true,
      followUp: followUpIn(site.id, 'Restore it again', 'guest_restore', again),
    }
  }

  return defineJob<BesideInput>({
    kind: 'restore-beside',
    target: ({ site, vmid }) => guestKey(site, vmid),
    title: ({ site, label, vmid }) => `Restore of ${refIn(site, label)} as ${vmid}`,
    holds: ({ site, plan, vmid }) =>
      holdsIn(site, { guests: [{ ...plan, vmid }], backupsOf: [vmidOf(plan.backup.volid)] }),
    isPatient: true,
    whyNotContinued: ({ endedAt = 0 }) =>
      isWithin(endedAt, hours(1), services.clock.now())
        ? undefined
        : 'It ended over an hour ago, and the guest may be in use by now.',
    windUp,
    steps: (input) => {
      const { site, label, plan, vmid, isUnique: unique } = input
      return [
        repeatable('Restore it', async (step) => {
          // STOP may have come too late for its task.
          if (step.attempt > 1 && !step.saved && (await isRestored(input))) return
          const made = dateTime(plan.backup.at, services.timeZone)
          const description = `${RESTORED} ${label}, ${made}. Check its addresses before you connect its network cards.`
          return restoreNew(services.siteOf(site), step, plan, { vmid, description, unique })
        }),
        repeatable('Disconnect it', async () => {
          if (!(await isRestored(input)))
            throw new AppError('conflict', `${vmid} is no longer the guest that was restored.`)
          const done = await isolate(services.siteOf(site), { ...plan, vmid })
          return `${vmid} is restored and stopped; ${done}. A static address is still that of the original.`
        }),
      ]
    },
  })
}
