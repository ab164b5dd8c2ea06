/** Plans the backup that saves the present state of a guest before its rollback. */
import { AppError } from '../../base/errors.ts'
import { fingerprintOf, seeGuest } from '../../job-steps/guest-mark.ts'
import { disksIn } from '../../proxmox/guest-disks.ts'
import { filesLeftOut } from '../../restores/overwrite.ts'
import type { RollbackInput } from '../../restores/rollback-job.ts'
import type { ToolContext } from '../define-tool.ts'
import { planBackup } from '../restores/plan-backup.ts'
import { clusterJobsOf } from '../start-job.ts'
import type { GuestTarget } from './target.ts'

export type SavePlan = {
  input: Pick<RollbackInput, 'mark' | 'saveTo' | 'saveRoom'>
  /** The files that no backup takes, and that the rollback therefore loses for good. */
  leftOut: string[]
  fingerprint: string
}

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
