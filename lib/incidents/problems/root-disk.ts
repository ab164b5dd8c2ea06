/** The storages on the root disk of their node. Pure. */
import { keyOf } from '../../base/keys.ts'
import type { StorageState } from '../../cluster/state/types.ts'
import type { Scene } from './types.ts'

/** Node and storage are read up to 30 s apart, while a backup may be filling the disk. */
const SAME_USE = 0.05

/** Proxmox does not tell on which file system a directory is, but that of the root has its figures. */
export const isOnRootDisk = (
  storage: StorageState,
  { snapshot }: Pick<Scene, 'snapshot'>,
): boolean => {
  const { plugin, shared, nodes, use } = storage
  const root = snapshot.nodes.find(({ name }) => name === nodes[0])?.root
  if (plugin !== 'dir' || shared || !root || !use) return false
  // The total of a storage leaves out the 5 % that ext4 keeps for root.
  const isSameSize = use.total <= root.total && use.total >= root.total * 0.93
  return isSameSize && (storage.storage === 'local' || isNear(use.used, root.used))
}

const isNear = (a: number, b: number): boolean => Math.abs(a - b) <= b * SAME_USE

/** Its root disk has just been freed, which its own figures do not show yet. */
export const lagsBehindRootDisk = (storage: StorageState, scene: Scene): boolean => {
  const [node = ''] = storage.nodes
  if (!scene.severityOf?.(`node.disk ${keyOf('node', node)}`) || !isOnRootDisk(storage, scene))
    return false
  const { used = Infinity } = scene.snapshot.nodes.find(({ name }) => name === node)?.root ?? {}
  return used < (storage.use?.used ?? 0) * (1 - SAME_USE)
}
