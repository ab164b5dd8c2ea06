/** Backs up a guest within a step, before a job changes it. */
import { minutes } from '../base/clock.ts'
import { AppError } from '../base/errors.ts'
import { memoryOf, runTask } from '../job-steps/task.ts'
import type { JobSite, Step } from '../job-steps/types.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import { isUsableBackup } from '../proxmox/storage.ts'
import type { Backup } from './plan.ts'

/** Can be repeated. The step keeps the name of the backup as `volid`. Older backups stay. */
export const saveState = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  what: { storage: string; notes: string },
): Promise<Backup> => {
  const { guests, nodes } = site.proxmox
  const list = async () => {
    const options = { role: 'operate', timeout: minutes(2), vmid: ref.vmid } as const
    return nodes.storageContent(ref.node, what.storage, 'backup', options)
  }
  const before = memoryOf<string[]>(step, 'backups before')
  if (!before.get()) before.set((await list()).map(({ volid }) => volid))
  await runTask(site, step, { ...ref, name: 'backup', type: 'vzdump' }, () =>
    guests.backup(ref, what),
  )
  const made = (await list()).find(
    (row) => isUsableBackup(row) && !before.get()!.includes(row.volid),
  )
  if (!made) throw new AppError('failed', `${what.storage} lists no new backup of ${ref.vmid}.`)
  memoryOf<string>(step, 'volid').set(made.volid)
  return { volid: made.volid, at: (made.ctime ?? 0) * 1000, size: made.size ?? 0 }
}
