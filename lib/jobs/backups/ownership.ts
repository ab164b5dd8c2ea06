/** Reads what `ownerOf` needs to know of a guest before a restore or a deletion. */

import { AppError } from '../../base/errors.ts'
import { type Ownership, type OwnershipFacts, ownerOf, uidIn } from '../../base/ownership.ts'
import { identityIn } from '../../cluster/guest-inventory.ts'
import { kindOf } from '../../cluster/proxmox/files/archives.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { type GuestSettings, pathOf, readSettings } from '../steps/settings.ts'
import type { JobSite } from '../steps/types.ts'

type PendingRow = { key: string; value?: string; pending?: string }

/** Only the list of pending changes tells the uid of a guest from the one that a failed restore has left. */
export const completeIdentity = async (
  { proxmox }: JobSite,
  ref: GuestRef,
  settings: GuestSettings,
): Promise<OwnershipFacts> => {
  const identity = identityIn(ref.kind, settings)
  if (!identity.uid) return identity
  const rows = await proxmox.get<PendingRow[]>(`${pathOf(ref)}/pending`)
  const meta = rows.find(({ key }) => key === 'meta')
  return { ...identity, uid: uidIn(meta?.value) ?? identity.uid, pendingUid: uidIn(meta?.pending) }
}

/** While its node is off, what Jarvis has read last. */
export const readIdentity = async (site: JobSite, ref: GuestRef): Promise<OwnershipFacts> => {
  const { nodes } = await site.proxmox.cluster.status()
  if (nodes.some(({ name, online }) => name === ref.node && online))
    return completeIdentity(site, ref, await readSettings(site, ref))
  const guest = site.cluster.guest(ref.vmid)
  return (guest && site.owners.identityOf(guest)) ?? { kind: ref.kind, name: guest?.name }
}

export const ownerOfBackup = (
  volid: string,
  archive: GuestSettings,
  guest: OwnershipFacts,
): Ownership => ownerOf({ is: 'backup', of: identityIn(kindOf(volid), archive) }, guest)

export const foreignBackup = (vmid: number): AppError =>
  new AppError(
    'conflict',
    `This backup is of another guest with the number ${vmid}: its identity in Proxmox, its MAC addresses or its name differ.`,
    {
      next: 'Give each site its own backup storage or namespace. To look at this backup, restore it beside the guest.',
    },
  )
