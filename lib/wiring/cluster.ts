import type { OnStop } from '../base/cleanup.ts'
import { createCluster } from '../cluster/cluster.ts'
import { createGuestAddresses } from '../cluster/guest-addresses.ts'
import { createInventory } from '../cluster/guest-inventory.ts'
import { createGuestUpdates } from '../cluster/guest-updates.ts'
import { createSelf } from '../cluster/own-location.ts'
import { ownProbes } from '../problems/registry.ts'
import { createMacs } from '../wake-on-lan/mac-addresses.ts'
import type { Needs } from './services.ts'

type ForCluster = Needs<'config' | 'clock' | 'log' | 'db' | 'bus' | 'buffer' | 'schedule'> &
  Needs<'machines' | 'proxmox' | 'ssh' | 'hasSshKey'>
type Readers = Needs<'cluster' | 'macs' | 'macOf' | 'inventory' | 'guestAddresses'> &
  Needs<'guestUpdates' | 'self'>

/** What reads one cluster; polling starts with `cluster.start()`. */
export const openCluster = (needs: ForCluster, onStop: OnStop): Readers => {
  const { config, clock, log, db, bus, buffer, schedule, machines, proxmox, ssh, hasSshKey } = needs
  const nodes = machines.cluster?.nodes ?? []
  const cluster = createCluster({
    proxmox,
    bus,
    clock,
    log,
    db,
    nodes,
    poll: config.poll,
    buffer,
    ownProbes,
    ...(hasSshKey ? { ssh, containerHosts: machines.containerHosts } : {}),
  })
  onStop(() => cluster.stop())
  schedule.at('history: delete old samples', '27 * * * *', () => cluster.history.sweep())
  const snapshot = () => cluster.snapshot()
  const known = { clock, log, bus, snapshot }
  const macs = createMacs({
    ...known,
    db,
    nodes,
    source: proxmox.nodes,
    neighbours: machines.neighbours,
    seen: () => snapshot().nodes,
  })
  onStop(() => macs.close())
  const inventory = createInventory({ ...known, source: proxmox.guests })
  onStop(() => inventory.close())
  const guestAddresses = createGuestAddresses({ ...known, inventory, source: proxmox.guests })
  onStop(() => guestAddresses.close())
  const guestUpdates = hasSshKey ? createGuestUpdates({ ...known, ssh }) : undefined
  const self = createSelf({
    interfaces: machines.networkCards,
    inventory,
    nodes: () => snapshot().nodes,
    told: machines.marks.self,
    bus,
  })
  const macOf = (node: string) => macs.of(node)?.mac
  return { cluster, macs, macOf, inventory, guestAddresses, guestUpdates, self }
}
