/**
 * Whose a backup, a snapshot or a check is. A VMID does not tell: Proxmox gives that of a deleted guest
 * to the next new one, and two sites can write backups to one storage. Pure.
 */
import type { GuestKind } from './conditions.ts'

/** What is known of a guest, now or when a thing was made. */
export type OwnershipFacts = {
  kind?: GuestKind | undefined
  name?: string | undefined
  /** Lower case. */
  macs?: readonly string[] | undefined
  /** Proxmox VE 9.3 gives each guest one, and keeps it in its backups. */
  uid?: string | undefined
  /** A restore that has failed leaves the uid of its backup here, and Proxmox accepts that too. */
  pendingUid?: string | undefined
  /** Their times by name, in seconds. */
  snapshots?: Record<string, number> | undefined
}

/** Reads the uid from the setting `meta` (pve-guest-common, PVE::GuestIdentity). A guest has none until its first write under 9.3. */
export const uidIn = (meta: string | undefined): string | undefined =>
  /(?:^|,)uid=([a-z2-7]{20})(?:,|$)/.exec(meta ?? '')?.[1]

export type Belonging =
  /** `of`: the guest in the archive, or the one that the check last passed with. */
  | { is: 'backup' | 'check'; of: OwnershipFacts | undefined }
  /** As it was seen earlier. `at` in seconds. */
  | { is: 'snapshot'; name: string; at: number | undefined }

/** Only `own` permits a deletion, or counts as a way back. */
export type Ownership = 'own' | 'foreign' | 'unknown'

export const ownerOf = (thing: Belonging, guest: OwnershipFacts | undefined): Ownership => {
  if (thing.is === 'snapshot') {
    if (!guest?.snapshots || thing.at === undefined) return 'unknown'
    return guest.snapshots[thing.name] === thing.at ? 'own' : 'foreign'
  }
  const { of: maker } = thing
  if (!maker || !guest) return 'unknown'
  if (maker.kind && guest.kind && maker.kind !== guest.kind) return 'foreign'
  if (thing.is === 'backup' && maker.uid && guest.uid)
    return maker.uid === guest.uid || maker.uid === guest.pendingUid ? 'own' : 'foreign'
  if (maker.macs?.some((mac) => guest.macs?.includes(mac))) return 'own'
  // A guest that is rebuilt under its name offers the same service, but has other data.
  if (thing.is === 'backup' && maker.macs?.length && guest.macs?.length) return 'foreign'
  if (maker.name === guest.name) return 'own'
  // It may have been renamed, or be the empty VM that a failed restore leaves.
  return guest.macs && guest.name !== undefined ? 'foreign' : 'unknown'
}

/** Follows a backup in a list. */
export const NOT_OWN: Partial<Record<Ownership, string>> = {
  foreign: 'of another guest with this number',
  unknown: 'Jarvis cannot read whose it is',
}
