/**
 * Decodes `/cluster/resources`, `/cluster/status` and `/nodes`. Rows are sorted, because Proxmox
 * changes their order between calls.
 */

import type { GuestKind } from '../../base/conditions.ts'
import {
  byText,
  commas,
  filled,
  flag,
  number,
  type ProxmoxRow,
  present,
  rows,
  sorted,
  tags,
  text,
} from './decode.ts'
import type {
  ClusterStatus,
  GuestResource,
  NodeResource,
  Resources,
  StorageResource,
} from './types.ts'

/**
 * Decodes `/cluster/resources` in one pass, because every poll does it. Other kinds of rows (sdn,
 * network, pool) are dropped.
 */
export const resources = (data: unknown): Resources => {
  const nodes: NodeResource[] = []
  const guests: GuestResource[] = []
  const storages: StorageResource[] = []
  const keep = <T>(list: T[], item: T | undefined) => item !== undefined && list.push(item)
  for (const r of rows(data)) {
    if (r.type === 'qemu' || r.type === 'lxc') keep(guests, guestRow(r))
    else if (r.type === 'storage') keep(storages, storageRow(r))
    else if (r.type === 'node') keep(nodes, nodeRow(r))
  }
  return {
    nodes: nodes.sort((a, b) => byText(a.node, b.node)),
    guests: byVmid(guests),
    storages: storages.sort((a, b) => byText(a.storage, b.storage) || byText(a.node, b.node)),
  }
}

/**
 * Sorts by vmid with one array of numbers that hold vmid and index: takes half the time of a
 * comparison function with 800 rows. Exact up to 65,536 rows, because vmids are below 10^9.
 */
const byVmid = (guests: GuestResource[]): GuestResource[] => {
  if (guests.length > 65_536) return guests.sort((a, b) => a.vmid - b.vmid)
  const keys = new Float64Array(guests.length)
  guests.forEach((guest, i) => {
    keys[i] = guest.vmid * 65_536 + i
  })
  keys.sort()
  return Array.from(keys, (key) => guests[key % 65_536]!)
}

/** The rows of `/nodes`; load values are missing without Sys.Audit and for offline nodes. */
export const nodeRows = (data: unknown): NodeResource[] =>
  sorted(present(rows(data).map(nodeRow)), (n) => n.node)

const nodeRow = (r: ProxmoxRow): NodeResource | undefined => {
  const node = filled(r.node)
  if (!node) return undefined
  return {
    type: 'node',
    node,
    status: r.status === 'online' || r.status === 'offline' ? r.status : 'unknown',
    cpu: number(r.cpu),
    maxcpu: number(r.maxcpu),
    mem: number(r.mem),
    maxmem: number(r.maxmem),
    disk: number(r.disk),
    maxdisk: number(r.maxdisk),
    uptime: number(r.uptime),
  }
}

/** Also for the rows of `/nodes/{node}/lxc` and `/qemu`, which lack type and node. */
export const guestRow = (r: ProxmoxRow): GuestResource | undefined => {
  const vmid = number(r.vmid)
  const node = filled(r.node)
  if (vmid === undefined || !node) return undefined
  return {
    type: r.type === 'lxc' ? 'lxc' : 'qemu',
    vmid,
    node,
    name: filled(r.name),
    status: filled(r.status) ?? 'unknown',
    template: flag(r.template),
    tags: tags(r.tags),
    lock: filled(r.lock),
    hastate: filled(r.hastate),
    pool: filled(r.pool),
    cpu: number(r.cpu),
    maxcpu: number(r.maxcpu ?? r.cpus),
    mem: number(r.mem),
    maxmem: number(r.maxmem),
    disk: number(r.disk),
    maxdisk: number(r.maxdisk),
    uptime: number(r.uptime),
    netin: number(r.netin),
    netout: number(r.netout),
    diskread: number(r.diskread),
    diskwrite: number(r.diskwrite),
  }
}

export const guestRows = (data: unknown, node: string, kind: GuestKind): GuestResource[] =>
  sorted(present(rows(data).map((r) => guestRow({ ...r, node, type: kind }))), (g) => g.vmid)

const storageRow = (r: ProxmoxRow): StorageResource | undefined => {
  const storage = filled(r.storage)
  const node = filled(r.node)
  if (!storage || !node) return undefined
  return {
    type: 'storage',
    storage,
    node,
    status: r.status === 'available' ? 'available' : 'unknown',
    plugin: text(r.plugintype) ?? '',
    content: commas(r.content),
    shared: flag(r.shared),
    disk: number(r.disk),
    maxdisk: number(r.maxdisk),
  }
}

/** `/cluster/status`. A standalone node has no cluster row (pve-manager PVE/API2/Cluster.pm). */
export const clusterStatus = (data: unknown): ClusterStatus => {
  const all = rows(data)
  const whole = all.find((r) => r.type === 'cluster')
  return {
    cluster: whole && {
      name: text(whole.name) ?? '',
      quorate: flag(whole.quorate),
      nodes: number(whole.nodes) ?? 0,
      version: number(whole.version) ?? 0,
    },
    nodes: sorted(
      all.flatMap((r) => {
        const name = r.type === 'node' ? filled(r.name) : undefined
        if (!name) return []
        return [
          {
            name,
            nodeid: number(r.nodeid) ?? 0,
            online: flag(r.online),
            local: flag(r.local),
            ip: filled(r.ip),
          },
        ]
      }),
      (n) => n.name,
    ),
  }
}
