/** Which hosts are scanned, how each is reached, and what its backups hold. */

import type { SshHost } from '../../../base/config/connections.ts'
import { isNeverBackedUp } from '../../../cluster/backups/condition.ts'
import type { ClusterSnapshot, GuestState } from '../../../cluster/state/types.ts'
import { isInFolder } from '../paths.ts'
import type { ProjectFacts, ProjectHost } from '../types.ts'
import type { ScanSettings } from './script.ts'

/** `changedAt` is the time of its newest source file or commit. */
type Location = { path: string; isShared: boolean; isOnRootDisk: boolean; changedAt: number }

export type ScanTarget = {
  host: ProjectHost
  /** The SSH host; for a container, its node. */
  via: string
  roots: readonly string[]
  /** Why it cannot be scanned now, as a sentence. */
  obstacle?: string | undefined
  backupOf(location: Location): ProjectFacts['backup']
}

export type ScanInventory = {
  snapshot: Pick<ClusterSnapshot, 'nodes' | 'guests' | 'backups' | 'storages' | 'parts'>
  sshHosts: readonly SshHost[]
  environments: readonly { name: string; vmid: number | undefined }[]
}

/** Nodes, containers and other SSH hosts, without those whose list of roots is empty. */
export const targetsOf = (inventory: ScanInventory, settings: ScanSettings): ScanTarget[] => {
  const roots = new Map(
    Object.entries(settings.hosts).map(([name, list]) => [name.toLowerCase(), list]),
  )
  return hostsOf(inventory)
    .map(({ obstacle, ...host }) => ({
      host,
      obstacle,
      via: host.kind === 'host' ? host.name : host.node!,
      roots: roots.get(String(host.vmid)) ?? roots.get(host.name.toLowerCase()) ?? settings.roots,
      backupOf: (location: Location) =>
        settings.backedUp.some((folder) => isInFolder(`${host.name}:${location.path}`, folder))
          ? ('yes' as const)
          : backupInProxmox(inventory, host, location),
    }))
    .filter((target) => target.roots.length > 0)
}

type Candidate = ProjectHost & Pick<ScanTarget, 'obstacle'>

const hostsOf = ({ snapshot, sshHosts, environments }: ScanInventory): Candidate[] => {
  const nodes = snapshot.nodes.map(({ name, reach }): Candidate => {
    const obstacle = reach === 'online' ? undefined : 'The node is not online.'
    return { id: `node/${name}`, kind: 'node', name, node: name, obstacle }
  })
  const containers = snapshot.guests
    .filter(({ kind, template }) => kind === 'lxc' && !template)
    .map((guest): Candidate => {
      const { vmid, node } = guest
      const environment = environments.find((one) => one.vmid === vmid)
      const kind = environment ? 'environment' : 'container'
      const { name } = environment ?? guest
      return { id: `guest/${vmid}`, kind, name, node, vmid, obstacle: obstacleOf(guest) }
    })
  const taken = new Set([...nodes, ...containers].map(({ name }) => name))
  const others = sshHosts
    .filter(({ name, isGuest }) => !isGuest && !taken.has(name))
    .map(({ name, aliases }): Candidate => {
      const guest = snapshot.guests.find((g) => g.name === name || aliases.includes(String(g.vmid)))
      return { id: `host/${name}`, kind: 'host', name, node: guest?.node, vmid: guest?.vmid }
    })
  return [...nodes, ...containers, ...others]
}

const obstacleOf = ({ condition, lock }: GuestState) => {
  if (condition === 'unknown') return 'Its node does not answer.'
  if (condition !== 'running') return 'The container is not running.'
  return lock ? 'The container is locked.' : undefined
}

/** Proxmox backs up guests, not nodes; and of a guest, only the root disk for certain. */
const backupInProxmox = ({ snapshot }: ScanInventory, host: ProjectHost, location: Location) => {
  if (location.isShared) return 'unknown'
  if (host.kind === 'node') return 'no'
  const backups = snapshot.backups.find(({ vmid }) => vmid === host.vmid)
  if (backups?.last) {
    if (!location.isOnRootDisk || backups.isOwnerUnknown) return 'unknown'
    return backups.last.at >= location.changedAt ? 'yes' : 'outdated'
  }
  const isStorageAway = snapshot.storages.some(
    ({ content, condition }) => content.includes('backup') && condition !== 'available',
  )
  const isNever = backups && isNeverBackedUp(snapshot.parts.backups, backups)
  return isNever && !isStorageAway ? 'no' : 'unknown'
}
