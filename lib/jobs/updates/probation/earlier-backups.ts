/** Deletes the backups that earlier updates of a guest have made in place of a snapshot. */
import { toAppError } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { BEFORE_UPDATE, storageOf } from '../../../cluster/proxmox/storage.ts'
import { ownerOfBackup, readIdentity } from '../../backups/ownership.ts'
import { type Backup, readBackup } from '../../backups/plan.ts'
import { deleteBackup } from '../../steps/destroy.ts'
import { listBackups } from '../../steps/guard.ts'
import type { JobSite, Step } from '../../steps/types.ts'

/**
 * `newest` is the backup of this update, which a copy has proved. It stays, as do the protected backups
 * and those that are `needed` by a probation. Returns a sentence for each backup that could not be deleted.
 */
export const deleteEarlierBackups = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { newest, needed }: { newest: Backup; needed: readonly string[] },
): Promise<string[]> => {
  const earlier = (await listBackups(site, ref, storageOf(newest.volid)))
    .filter(
      ({ notes, ctime }) => notes?.includes(BEFORE_UPDATE) && ctime && ctime * 1000 < newest.at,
    )
    .filter((row) => !row.protected && !needed.includes(row.volid))
  if (earlier.length === 0) return []
  const identity = await readIdentity(site, ref)
  const staying: string[] = []
  for (const { volid } of earlier) {
    try {
      const archive = await readBackup(site, ref.node, volid)
      if (ownerOfBackup(volid, archive, identity) !== 'own') continue
      await deleteBackup(site, step, ref, { volid, staying: [newest.volid] })
      step.log(`The earlier backup ${harmless(volid, 200)} is deleted.`)
    } catch (thrown) {
      step.signal.throwIfAborted()
      const why = harmless(toAppError(thrown).message, 300).replace(/\.$/, '')
      staying.push(`The earlier backup ${harmless(volid, 200)} is not deleted yet. ${why}.`)
    }
  }
  return staying
}
