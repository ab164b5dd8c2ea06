/** Names what a job holds by the keys that actions have. */

import { keyOf } from '../../base/keys.ts'
import { keyIn, type SiteId } from '../../base/sites.ts'
import type { Machine } from '../../cluster/machine.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { Holds } from '../holds.ts'

export const guestKey = (site: SiteId, vmid: Vmid): string => keyIn(site, keyOf('guest', vmid))
export const backupsKey = (site: SiteId, vmid: Vmid): string => keyIn(site, keyOf('backup', vmid))
export const nodeKey = (site: SiteId, node: string): string => keyIn(site, keyOf('node', node))
/** Every job that holds backups needs it, so that what prunes a whole datastore has to wait. */
export const ALL_BACKUPS = keyOf('backup', 'all')

type Held = {
  /** Their nodes must stay up. */
  guests?: readonly Pick<GuestRef, 'node' | 'vmid'>[]
  backupsOf?: readonly Vmid[]
  /** They may go down. */
  nodes?: readonly string[]
  /** Further nodes that must stay up. */
  onNodes?: readonly string[]
}

export const holdsIn = (
  site: SiteId,
  { guests = [], backupsOf = [], nodes = [], onNodes = [] }: Held,
): Holds => ({
  changes: [
    ...guests.map(({ vmid }) => guestKey(site, vmid)),
    ...backupsOf.map((vmid) => backupsKey(site, vmid)),
    ...nodes.map((node) => nodeKey(site, node)),
  ],
  needs: [
    ...[...guests.map(({ node }) => node), ...onNodes].map((node) => nodeKey(site, node)),
    ...(backupsOf.length > 0 ? [ALL_BACKUPS] : []),
  ],
})

/** Work on the applications of a node keeps that node up, and leaves its guests free. */
export const holdInside = (site: SiteId, machine: Machine): Holds =>
  machine.kind === 'node'
    ? {
        changes: [keyIn(site, keyOf('service', machine.node))],
        needs: [nodeKey(site, machine.node)],
      }
    : holdsIn(site, { guests: [machine] })
