/** Lists the faults of the disks of a machine, each with the problem that reports it. Pure. */
import { keyOf } from '../../../base/keys.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { isFull, listMountFaults, type MountFault } from '../../../cluster/inside/faults.ts'
import type { Inside } from '../../../cluster/inside/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import type { MachineState } from '../../../cluster/state/machines.ts'
import type { OutageScene } from '../scene.ts'
import { shareOf } from '../scene.ts'
import { isOfSameOutage } from './failing-checks.ts'
import type { DiskFault } from './types.ts'

/** Below this share of its space, a full root disk has run out of inodes. */
const FULL_FOR_PROXMOX = 0.9

/** A full disk of a node has the problem of its root disk, of a storage, or of its own. */
const MOUNT_FAULTS: Record<MountFault['is'], { inGuest: string; onNode?: string; says: string }> = {
  'read-only': {
    inGuest: 'guest.read-only',
    onNode: 'node.read-only',
    says: 'has turned read-only',
  },
  silent: { inGuest: 'guest.mount-missing', onNode: 'share.silent', says: 'does not answer' },
  missing: { inGuest: 'guest.mount-missing', onNode: 'mount.failed', says: 'is not mounted' },
  full: { inGuest: 'guest.filesystem', says: 'is full' },
}

/** Proxmox tells the size of a storage, but not the mount point of its disk. */
const findFullOnNode = (
  path: string,
  inside: Inside,
  machine: MachineState,
  { snapshot }: OutageScene,
): string | undefined => {
  if (path === '/') {
    const { root } = snapshot.nodes.find(({ name }) => name === machine.node) ?? {}
    return (shareOf(root) ?? 0) >= FULL_FOR_PROXMOX ? `node.disk ${machineKey(machine)}` : undefined
  }
  const size = inside.fileSystems?.find(({ mount }) => mount === path)?.bytes?.total ?? 0
  const storage = snapshot.storages.find(
    ({ nodes, use }) =>
      nodes.includes(machine.node) &&
      (shareOf(use) ?? 0) >= FULL_FOR_PROXMOX &&
      Math.abs(use!.total - size) <= size * (1 - FULL_FOR_PROXMOX),
  )
  return storage
    ? `storage.full ${keyOf('storage', storage.id)}`
    : `node.filesystem ${machineKey(machine)} ${path}`
}

export const listDiskFaults = (
  inside: Inside,
  guest: MachineState,
  state: CheckState,
  scene: OutageScene,
): DiskFault[] => {
  const key = machineKey(guest)
  const faults = listMountFaults(inside, guest.kind)
  const isRootOfContainer = ({ path, is }: MountFault): boolean =>
    guest.kind === 'lxc' && path === '/' && is === 'full'
  if (guest.kind === 'lxc' && isFull(guest.disk) && !faults.some(isRootOfContainer))
    faults.push({ path: '/', is: 'full' })
  return faults.map((fault) => {
    const { inGuest, onNode, says } = MOUNT_FAULTS[fault.is]
    const text = `${fault.is === 'silent' ? 'the share at ' : ''}${fault.path} ${says}`
    // Those incidents begin long before the disk is full, so their age tells nothing.
    if (guest.kind === 'node' && !onNode)
      return { problem: findFullOnNode(fault.path, inside, guest, scene), text, isNew: true }
    const kind = guest.kind === 'node' ? onNode : inGuest
    // Proxmox counts the reserve of ext4 as free, so it reports a full root disk as 95 % full.
    const isRootDisk = isRootOfContainer(fault) && (shareOf(guest.disk) ?? 0) >= FULL_FOR_PROXMOX
    const problem = isRootDisk ? `guest.disk ${key}` : `${kind} ${key} ${fault.path}`
    return { problem, text, isNew: isOfSameOutage(problem, state, scene) }
  })
}
