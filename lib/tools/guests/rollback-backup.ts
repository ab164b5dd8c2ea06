/** Plans the backup that saves the present state of a guest before its rollback, and says so on the card. */
import * as z from 'zod'
import { AppError } from '../../base/errors.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import { filesLeftOut } from '../../jobs/backups/overwrite.ts'
import type { RollbackInput } from '../../jobs/backups/rollback-job.ts'
import { fingerprintOf, seeGuest } from '../../jobs/steps/guest-mark.ts'
import { planBackup } from '../backups/plan-backup.ts'
import type { Plan, PreparedAction, ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import type { GuestTarget } from './target.ts'

export type SavePlan = {
  input: Pick<RollbackInput, 'mark' | 'saveTo' | 'saveRoom'>
  /** The files that no backup takes, and that the rollback therefore loses for good. */
  leftOut: string[]
  fingerprint: string
}

export const backUpInput = (): z.ZodOptional<z.ZodBoolean> =>
  z.boolean().optional().meta({ description: 'Default: true, as a job.' })

export const offerBackUp = (isOn: boolean): Plan['option'] => ({
  argument: 'backUp',
  text: 'Back it up first',
  isOn,
})

/** Returns the reason as a sentence if no storage can take the backup. */
export const planSave = async (
  context: ToolContext,
  target: GuestTarget,
): Promise<SavePlan | { whyNot: string }> => {
  const { site } = clusterJobsOf(context)
  const seen = await seeGuest(site, target.ref)
  const storages = await site.proxmox.nodes.storages(target.ref.node)
  const wanted = { storages, storage: undefined, isWayBack: true }
  // The rollback needs no backup storage, so one that does not answer must not prevent its request.
  const backup = await planBackup(context, target, seen.settings, wanted).catch((thrown) => {
    if (thrown instanceof AppError) return thrown
    throw thrown
  })
  if (backup instanceof AppError) return { whyNot: backup.message }
  if (backup.whyNot) return { whyNot: backup.whyNot }
  const saveTo = backup.store.storage
  const leftOut = await filesLeftOut(site, target.ref, saveTo)
  for (const { key, storage, isCdrom, isBackedUp } of disksIn(seen.settings))
    if (storage && !isCdrom && !isBackedUp) leftOut.push(`all that is on ${key}`)
  return {
    input: { mark: seen.mark, saveTo, saveRoom: backup.room },
    leftOut,
    fingerprint: [fingerprintOf(seen), saveTo, leftOut].join('|'),
  }
}

/** A full backup storage must not keep the owner from the rollback, so the card says what is missing. */
export const withoutBackup = (prepared: PreparedAction, whyNot: string): PreparedAction => {
  const { plan, fingerprint } = prepared
  const warning = `Jarvis cannot back it up first, so that loss is final. ${whyNot}`
  return {
    ...prepared,
    fingerprint: `${fingerprint}|no backup`,
    plan: { ...plan, option: undefined, warnings: [...(plan.warnings ?? []), warning] },
  }
}

export const withBackup = (
  prepared: PreparedAction,
  { input: { saveTo }, leftOut, fingerprint }: SavePlan,
): PreparedAction => {
  const { plan } = prepared
  const lost = leftOut.map(
    (files) => `No backup holds these files, so they are lost for good: ${files}`,
  )
  return {
    ...prepared,
    fingerprint: `${prepared.fingerprint}|${fingerprint}`,
    plan: {
      ...plan,
      summary: `Jarvis first backs the guest up to ${saveTo}. ${plan.summary}`,
      calls: [`shut it down, and back it up to ${saveTo}`, ...plan.calls],
      undo: 'Restore the present state, which is backed up first',
      stays: `The present state, as a backup on ${saveTo} that is protected for 7 days. ${plan.stays}`,
      warnings: [...(plan.warnings ?? []), ...lost],
    },
  }
}
