/** Plans the backup that saves a guest before the automatic rollback of its update. */
import { toAppError } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { StateBackup } from '../../jobs/updates/guest-input.ts'
import { planBackup } from '../backups/plan-backup.ts'
import type { ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import type { GuestToUpdate, WayPlan } from './guest-plan.ts'

/** Never throws, because the update itself does not need that backup. */
export const planStateBackup = async (
  context: ToolContext,
  guest: GuestToUpdate,
  { saveTo }: Pick<WayPlan, 'saveTo'>,
): Promise<StateBackup> => {
  const { clusterJobs, site } = clusterJobsOf(context)
  const { ref, settings } = guest
  // A snapshot takes these volumes back too, while a restore leaves them as they are.
  const unsaved = disksIn(settings).filter((one) => one.storage && !one.isCdrom && !one.isBackedUp)
  if (unsaved.length > 0 && !saveTo)
    return { whyNot: `Its backups leave out ${unsaved.map(({ key }) => key).join(', ')}.` }
  try {
    const storages = await context.proxmox.nodes.storages(ref.node)
    const wanted = { storages, storage: saveTo, isWayBack: true }
    const { store, room, whyNot } = await planBackup(context, guest, settings, wanted)
    if (whyNot) return { whyNot }
    if (ref.kind === 'lxc' && !saveTo) {
      const { excluded } = await context.proxmox.nodes.backupDefaults(ref.node, store.storage)
      if (excluded)
        return {
          whyNot: `Its backups leave out ${harmless(excluded, 500)} (exclude-path of vzdump.conf).`,
        }
    }
    const staysOn = site.mayRunIn(ref.vmid) || clusterJobs.isVital(site.id, ref.vmid)
    return { storage: store.storage, room, staysOn }
  } catch (thrown) {
    return { whyNot: toAppError(thrown).message }
  }
}
