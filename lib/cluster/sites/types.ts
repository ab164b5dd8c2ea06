import type { SiteConfig } from '../../base/config/cluster.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import type { SiteId } from '../../base/sites.ts'
import type { BackupOwners } from '../backup-owners.ts'
import type { Changes } from '../changes/changes.ts'
import type { Cluster } from '../cluster.ts'
import type { GuestAddresses } from '../guest-addresses.ts'
import type { GuestInventory } from '../guest-inventory.ts'
import type { GuestUpdates } from '../guest-updates.ts'
import type { Insides } from '../inside/types.ts'
import type { VirtualHosts } from '../inside/virtual-hosts.ts'
import type { Self } from '../own-location.ts'
import type { Proxmox } from '../proxmox/client.ts'
import type { Macs } from '../wake-on-lan/mac-addresses.ts'

/** One cluster or standalone host. Everything in it uses the names of Proxmox, not refs. */
export type Site = {
  id: SiteId
  /** For people: the configured name, or else the id. */
  name: string
  /** Its nodes and tokens. */
  place: SiteConfig
  /** Its own events only. */
  bus: Bus<Events>
  proxmox: Proxmox
  cluster: Cluster
  owners: BackupOwners
  macs: Macs
  inventory: GuestInventory
  changes: Changes
  guestAddresses: GuestAddresses
  virtualHosts: VirtualHosts | undefined
  /** Whether its probes log in over SSH. Decided at the start. */
  hasSsh: boolean
  /** Undefined without SSH. */
  guestUpdates: GuestUpdates | undefined
  /** Undefined if Jarvis cannot look into guests. */
  insides?: Insides | undefined
  /** Whether Jarvis itself runs there. */
  self: Self
  containerHosts: readonly string[]
}

export type Sites<S = Site> = {
  /** Never empty: before the set-up it holds `home`. */
  all: readonly S[]
  /** The site without an id, where environments are built. If none is configured, it never answers. */
  home: S
  find(id: SiteId): S | undefined
  /** Throws `not-found` with the sites that exist. */
  of(id: SiteId): S
}
