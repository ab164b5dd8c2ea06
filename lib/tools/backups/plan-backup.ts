/** Plans the backup that a job makes of a guest. Only reads. */
import { identityIn } from '../../cluster/guest-inventory.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import { isUsableBackup } from '../../cluster/proxmox/storage.ts'
import type { StorageRow } from '../../cluster/proxmox/types.ts'
import { needsProtection } from '../../jobs/backups/back-up.ts'
import { declaredSize } from '../../jobs/backups/plan.ts'
import type { Room } from '../../jobs/steps/guard.ts'
import type { GuestSettings } from '../../jobs/steps/settings.ts'
import type { ToolContext } from '../define-tool.ts'
import { chooseStorage, readSurroundings } from '../guests/backup.ts'
import { listOnNode } from '../guests/impact.ts'
import type { GuestTarget } from '../guests/target.ts'
import { clusterJobsOf } from '../start-job.ts'

/** `size` is an estimate in bytes. `whyNot`: there is no room. */
export type BackupPlan = {
  store: StorageRow
  size: number
  room: Room[]
  whyNot: string | undefined
}

/** `storages`: those of the guest's node. */
type Wanted = { storages: StorageRow[]; storage: string | undefined; isWayBack: boolean }

/** Throws if the storage does not exist, or takes no further backup of the guest. */
export const planBackup = async (
  context: ToolContext,
  target: GuestTarget,
  settings: GuestSettings,
  { storages, storage, isWayBack }: Wanted,
): Promise<BackupPlan> => {
  const { ref, row } = target
  const { found } = await listOnNode(context, { ...ref, storages })
  const { site } = clusterJobsOf(context)
  const guest = identityIn(ref.kind, settings)
  const last = found.find((one) => isUsableBackup(one) && site.owners.of(one, guest) !== 'foreign')
  const disks = disksIn(settings).filter(({ isBackedUp }) => isBackedUp)
  // Proxmox reports no use of a VM's disks (qemu-server, `vmstatus`), nor of a stopped container's.
  const size = last?.size || row.disk || declaredSize(disks)
  const around = storage ? {} : await readSurroundings(context, target, settings)
  const { store, whyNot } = chooseStorage(storages, storage, size, ref.node, around)
  await needsProtection(site, ref, store.storage, { isWayBack })
  return { store, size, room: [{ storage: store.storage, bytes: size }], whyNot }
}
