/** Compares a probation with Proxmox, where the owner may have deleted its snapshot or rolled back. */
import { minutes } from '../../../base/clock.ts'
import { ownerOf } from '../../../base/ownership.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { storageOf } from '../../../cluster/proxmox/storage.ts'
import { listBackups } from '../../steps/guard.ts'
import { isWorking, seeGuest } from '../../steps/guest-mark.ts'
import type { JobSite } from '../../steps/types.ts'
import { ageOnNode } from '../../steps/way-back.ts'
import type { Probation } from './store.ts'

/** A smaller difference is no change of a clock, and not worth a write. */
const DRIFT_MS = minutes(1)

/** What has changed. `busy`: a task works on the guest. `replaced`: another guest has its VMID. */
export const review = async (
  site: JobSite,
  ref: GuestRef,
  probation: Probation,
  hasNewer: boolean,
): Promise<Partial<Probation> | 'busy' | 'replaced'> => {
  const { snapshot, backup, nodeAt } = probation
  const { mark, settings, tasks } = await seeGuest(site, ref)
  if (tasks.some(isWorking)) return 'busy'
  const verbs = tasks
    .filter(
      ({ starttime, status = '' }) => starttime * 1000 > nodeAt && /^(?:OK$|WARN)/.test(status),
    )
    .map(({ type }) => type.replace(/^(?:qm|vz)/, ''))
  if (verbs.includes('create')) return 'replaced'
  const changes: Partial<Probation> = {}

  // The parent tells where a rollback went only until the next snapshot is taken or deleted.
  const isLast = verbs.find((verb) => /^(?:rollback|(?:del)?snapshot)$/.test(verb)) === 'rollback'
  const parentAt = mark.snapshots[settings.parent ?? ''] ?? Infinity
  // With a newer update, the restore was most likely the rollback of that one.
  const isRestored = verbs.includes('restore') && !(backup && hasNewer)
  const isBack = (isLast && parentAt * 1000 <= nodeAt) || (isRestored && backup !== undefined)
  if (isBack && !probation.isRolledBack) {
    changes.isRolledBack = true
    changes.isHeld = true
  }
  // Nothing tells whether a backup of the owner's was made before the update or after it.
  if (isRestored && !isBack && !probation.isRolledBack) changes.isOver = true
  const owner = snapshot && ownerOf({ is: 'snapshot', name: snapshot, at: nodeAt / 1000 }, mark)
  if (owner === 'foreign') changes.snapshot = undefined
  // The list of backups wakes their disks, so it is read only when the way back matters.
  if (backup && probation.isHeld && !probation.isRolledBack) {
    const rows = await listBackups(site, ref, storageOf(backup))
    if (!rows.some(({ volid }) => volid === backup)) changes.backup = undefined
  }
  const ageMs = await ageOnNode(site, ref.node, nodeAt)
  const at = site.clock.now() - ageMs
  if (Math.abs(at - probation.at) > DRIFT_MS) changes.at = at
  return changes
}
