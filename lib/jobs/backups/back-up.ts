/** Jarvis' own backups of a guest. They delete no older ones, and work where the retention is reached. */
import { AppError } from '../../base/errors.ts'
import { count, dateTime } from '../../base/format.ts'
import { kindOf } from '../../cluster/proxmox/files/archives.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { isUsableBackup } from '../../cluster/proxmox/storage.ts'
import type { Write, WriteOptions } from '../../cluster/proxmox/types.ts'
import { listBackups } from '../steps/guard.ts'
import { isWorking } from '../steps/guest-mark.ts'
import { memoryOf, once } from '../steps/step.ts'
import { runTask } from '../steps/task.ts'
import type { JobSite, Step } from '../steps/types.ts'
import type { Backup } from './plan.ts'
import type { JobServices } from './services.ts'

/** For a user without Datastore.Allocate (pve-storage, `get_max_protected_backups`). */
const MOST_PROTECTED = 5

/**
 * Whether the backup has to be protected. vzdump refuses one that deletes nothing once the guest has as
 * many as the retention adds up to, unless it is protected (pve-manager, `exec_backup_task`).
 * Throws `conflict` if no further backup can be protected.
 */
export const needsProtection = async (
  site: JobSite,
  ref: GuestRef,
  storage: string,
  { isWayBack }: { isWayBack: boolean },
): Promise<boolean> => {
  const { proxmox } = site
  const [all, { retention }] = await Promise.all([
    listBackups(site, ref, storage),
    proxmox.nodes.backupDefaults(ref.node, storage),
  ])
  const rows = all.filter(({ volid }) => kindOf(volid) === ref.kind)
  const protectedOnes = rows.filter((row) => row.protected).length
  const limit = Object.values(retention).reduce((sum, keep) => sum + keep, 0)
  if (!isWayBack && (limit === 0 || rows.length - protectedOnes < limit)) return false
  const config = (await proxmox.storages()).find((one) => one.storage === storage)
  const most = config?.mostProtected ?? MOST_PROTECTED
  if (most < 0 || protectedOnes < most) return true
  throw new AppError(
    'conflict',
    `Jarvis must protect its backup of ${ref.vmid} on ${storage}, and Proxmox allows only ${count(most, 'protected backup')} there.`,
    { next: 'Lift the protection of one of them in Proxmox, or choose another storage.' },
  )
}

/** vzdump waits up to three hours for another backup of its node (`lockwait`), and no guest should be off for that. */
export const requireNoOtherBackup = async ({ proxmox }: JobSite, node: string): Promise<void> => {
  const tasks = await proxmox.nodes.tasks(node, { source: 'active', type: 'vzdump' })
  if (tasks.some(isWorking))
    throw new AppError(
      'busy',
      `Another backup is running on ${node}, so the backup before the rollback cannot begin.`,
    )
}

export type BackupRequest = {
  storage: string
  /** Follows the name of the guest in the notes: `by Jarvis`. */
  purpose: string
  /** How long it stays protected. 0: until no job needs it. Undefined: it is not protected. */
  protectMs: number | undefined
}

export const beginBackup = (
  { protections, clock, timeZone }: JobServices,
  site: JobSite,
  ref: GuestRef,
  { storage, purpose, protectMs }: BackupRequest,
  options?: WriteOptions,
): Promise<Write> => {
  const { guests } = site.proxmox
  const notes = `{{guestname}}, ${purpose}`
  if (protectMs === undefined) return guests.backup(ref, { storage, notes }, options)
  const until = clock.now() + protectMs
  const note =
    protectMs > 0 ? `(protected until ${dateTime(until, timeZone)})` : '(protected for a moment)'
  protections.add({ site: site.id, node: ref.node, vmid: ref.vmid, storage, note, until })
  return guests.backup(ref, { storage, notes: `${notes} ${note}`, protected: true }, options)
}

/** Within a step, and can be repeated. The step keeps the name of the backup as `volid`. */
export const backUp = async (
  services: JobServices,
  site: JobSite,
  step: Step,
  ref: GuestRef,
  request: BackupRequest,
  limit?: AbortSignal,
): Promise<Backup> => {
  const { storage, purpose } = request
  const list = () => listBackups(site, ref, storage)
  const before = await once(step, 'backups before', async () =>
    (await list()).map(({ volid }) => volid),
  )
  const task = { ...ref, name: 'backup', type: 'vzdump' }
  await runTask(site, step, task, { begin: () => beginBackup(services, site, ref, request), limit })
  // A nightly job may have made one too.
  const made = (await list()).find(
    (row) => isUsableBackup(row) && row.notes?.includes(purpose) && !before.includes(row.volid),
  )
  if (!made) throw new AppError('failed', `${storage} lists no new backup of ${ref.vmid}.`)
  memoryOf<string>(step, 'volid').set(made.volid)
  return { volid: made.volid, at: (made.ctime ?? 0) * 1000, size: made.size ?? 0 }
}
