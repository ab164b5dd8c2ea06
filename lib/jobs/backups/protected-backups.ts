/** The backups that Jarvis has protected in Proxmox for a while, and their release. */
import { minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import type { SiteId } from '../../base/sites.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { listBackups } from '../steps/guard.ts'
import type { JobSite } from '../steps/types.ts'

/**
 * It is stored before the backup exists, so the sentence `note` in the notes of the backup identifies it.
 * An owner who removes that sentence keeps the protection. `until` in ms.
 */
export type BackupProtection = {
  site: SiteId
  node: string
  storage: string
  vmid: Vmid
  note: string
  until: number
}

export type ProtectionStore = {
  add(protection: BackupProtection): void
  due(now: number): BackupProtection[]
  remove(protection: BackupProtection): void
}

export const createProtectionStore = (db: Db): ProtectionStore => ({
  add: ({ site = '', node, storage, vmid, note, until }) =>
    void db.run(
      'insert or replace into protected_backups (site, node, storage, vmid, note, until) values (?, ?, ?, ?, ?, ?)',
      [site, node, storage, vmid, note, until],
    ),
  due: (now) =>
    db
      .all<BackupProtection>('select * from protected_backups where until <= ?', [now])
      .map((row) => ({ ...row, site: row.site || undefined })),
  remove: ({ site = '', storage, vmid, note }) =>
    void db.run(
      'delete from protected_backups where site = ? and storage = ? and vmid = ? and note = ?',
      [site, storage, vmid, note],
    ),
})

/** A backup that was requested may not have its task yet. */
const BEGINS_MS = minutes(10)

/** Returns the backups that it has released; undefined if the backup may still be in the making. */
export const release = async (
  site: JobSite,
  due: BackupProtection,
): Promise<string[] | undefined> => {
  const { node, storage, vmid, note, until } = due
  const { nodes } = site.proxmox
  if ((await nodes.tasks(node, { source: 'active', vmid, type: 'vzdump' })).some((t) => !t.endtime))
    return undefined
  const own = (await listBackups(site, due, storage)).filter(({ notes }) => notes?.includes(note))
  for (const { volid, notes = '' } of own) {
    const released = { protected: false, notes: notes.replace(note, '').trim() }
    await nodes.describeVolume(node, storage, volid, released)
  }
  const mayCome = own.length === 0 && site.clock.now() - until < BEGINS_MS
  return mayCome ? undefined : own.map(({ volid }) => volid)
}
