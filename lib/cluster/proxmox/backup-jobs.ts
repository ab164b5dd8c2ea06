/** Which guests a backup job takes (pve-manager, PVE/VZDump.pm, `get_included_guests`). Pure. */
import type { BackupJob, Vmid } from './types.ts'

type Member = { vmid: Vmid; node: string; pool?: string | undefined }

export const includes = (job: BackupJob, { vmid, node, pool }: Member): boolean => {
  if (job.node && job.node !== node) return false
  if (job.pool) return job.pool === pool
  return job.all ? !job.exclude?.includes(vmid) : job.vmids.includes(vmid)
}

/** A job for a pool, or for another node, cannot name the guest. */
export const canTake = (job: BackupJob, guest: Member): boolean =>
  !job.pool && (job.node ?? guest.node) === guest.node && !includes(job, guest)

/** The parameters that add a guest to a job. */
export const adding = (
  { all, vmids, exclude = [] }: BackupJob,
  vmid: Vmid,
): Record<string, string> => {
  if (!all) return { vmid: [...vmids, vmid].join(',') }
  const rest = exclude.filter((one) => one !== vmid).join(',')
  return rest ? { exclude: rest } : { delete: 'exclude' }
}
