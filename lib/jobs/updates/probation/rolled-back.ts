/** Notes a rollback by Jarvis at once. A rollback in Proxmox is found by the next review. */
import type { RollbackInput } from '../../backups/rollback-job.ts'
import type { UpdateServices } from '../services.ts'

export const noteRollback = (
  { probations, looks, siteOf }: UpdateServices,
  { site, ref, snapshot }: Pick<RollbackInput, 'site' | 'ref' | 'snapshot'>,
): void => {
  const all = probations.of(site, ref.vmid)
  const undone = all.find((one) => one.snapshot === snapshot)
  if (!undone) return
  for (const { run, job, isRolledBack } of all)
    if (job >= undone.job && !isRolledBack)
      probations.change(run, { isRolledBack: true, isHeld: true })
  siteOf(site).forgetUpdates(ref.vmid)
  looks.outdate({ site, vmid: ref.vmid })
}
