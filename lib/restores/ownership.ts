/** Whose a backup is. Two sites can write backups with one VMID to a storage, and VMIDs are reused. */
import { AppError, toAppError } from '../base/errors.ts'
import { isSameGuest, readSettings, type Settings } from '../job-steps/settings.ts'
import type { JobSite } from '../job-steps/types.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import type { GuestKind } from '../proxmox/types.ts'
import { kindOf, readBackup } from './plan.ts'

export type Identity = { kind: GuestKind; settings: Settings }

/** Of a guest whose node is off, only the name is known. */
export const readIdentity = async (site: JobSite, ref: GuestRef): Promise<Identity> => {
  const { nodes } = await site.proxmox.cluster.status()
  if (nodes.some(({ name, online }) => name === ref.node && online))
    return { kind: ref.kind, settings: await readSettings(site, ref) }
  const name = site.cluster.snapshot().guests.find(({ vmid }) => vmid === ref.vmid)?.name
  return { kind: ref.kind, settings: name ? { name } : {} }
}

export const isBackupOf = (volid: string, archive: Settings, guest: Identity): boolean =>
  kindOf(volid) === guest.kind && isSameGuest(archive, guest.settings)

export type Owner = 'own' | 'foreign' | 'unknown'

/** A backup under another encryption key cannot be read either. Throws if the node does not answer. */
export const readOwner = async (
  site: JobSite,
  node: string,
  volid: string,
  guest: Identity,
): Promise<Owner> => {
  try {
    return isBackupOf(volid, await readBackup(site, node, volid), guest) ? 'own' : 'foreign'
  } catch (thrown) {
    if (toAppError(thrown).kind === 'unreachable') throw thrown
    return 'unknown'
  }
}

export const foreignBackup = (vmid: number): AppError =>
  new AppError(
    'conflict',
    `This backup is of another guest with the number ${vmid}: its MAC addresses or its name differ.`,
    {
      next: 'Give each site its own backup storage or namespace. To look at this backup, restore it beside the guest.',
    },
  )
