/** Reads what `ownerOf` needs to know of a guest before a restore or a deletion. */
import { AppError } from '../base/errors.ts'
import { type Identity, ownerOf } from '../base/ownership.ts'
import { identityIn } from '../cluster/guest-inventory.ts'
import { readSettings, type Settings } from '../job-steps/settings.ts'
import type { JobSite } from '../job-steps/types.ts'
import { kindOf } from '../proxmox/files/archives.ts'
import type { GuestRef } from '../proxmox/guests.ts'

/** While its node is off, what Jarvis has read last. */
export const readIdentity = async (site: JobSite, ref: GuestRef): Promise<Identity> => {
  const { nodes } = await site.proxmox.cluster.status()
  if (nodes.some(({ name, online }) => name === ref.node && online))
    return identityIn(ref.kind, await readSettings(site, ref))
  const guest = site.cluster.guest(ref.vmid)
  return (guest && site.owners.identityOf(guest)) ?? { kind: ref.kind, name: guest?.name }
}

export const isBackupOf = (volid: string, archive: Settings, guest: Identity): boolean =>
  ownerOf({ is: 'backup', of: identityIn(kindOf(volid), archive) }, guest) === 'own'

export const foreignBackup = (vmid: number): AppError =>
  new AppError(
    'conflict',
    `This backup is of another guest with the number ${vmid}: its MAC addresses or its name differ.`,
    {
      next: 'Give each site its own backup storage or namespace. To look at this backup, restore it beside the guest.',
    },
  )
