/** What lies on a mount of a node. While that mount is missing, their problems belong to its incident. Pure. */

import { keyOf } from '../../../base/keys.ts'
import { isBelow } from '../../../base/sanitize.ts'
import type { FstabMount } from '../../../cluster/probes/commands/fstab-mounts.ts'
import type { StorageConfig } from '../../../cluster/proxmox/storage.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import type { GuestState, StorageState } from '../../../cluster/state/types.ts'
import { nodeOf } from '../../repairs/repair.ts'
import type { Problem } from '../problems.ts'
import { realGuestsOn, storageConfigOf, storageKey } from '../scene.ts'
import type { Scene } from '../types.ts'
import type { FindLinks } from './graph.ts'

export const listStoragesOn = (path: string, node: string, scene: Scene): StorageState[] =>
  scene.snapshot.storages.filter(
    (storage) =>
      storage.nodes.includes(node) &&
      storage.why !== 'disabled' &&
      isBelow(storageConfigOf(storage, scene)?.folder ?? '', path),
  )

const hasFolderOn = (vmid: Vmid, path: string, scene: Scene): boolean =>
  scene.hardwareOf?.(vmid)?.bindMounts?.some((folder) => isBelow(folder, path)) === true

export const needsMount = (vmid: Vmid, path: string, node: string, scene: Scene): boolean =>
  hasFolderOn(vmid, path, scene) ||
  listStoragesOn(path, node, scene).some(({ storage }) =>
    scene.hardwareOf?.(vmid)?.storages.includes(storage),
  )

/** A guest that runs has its disks open, so it can only lack a folder. */
export const listGuestsOn = (path: string, node: string, scene: Scene): GuestState[] =>
  realGuestsOn(scene, node).filter(({ vmid, condition }) =>
    condition === 'running' ? hasFolderOn(vmid, path, scene) : needsMount(vmid, path, node, scene),
  )

/** The option holds for all nodes of a storage, so it is proposed only for the storage of one node. */
export const findMountToRequire = (
  config: StorageConfig,
  mounts: readonly FstabMount[],
  node: string,
  allNodes: readonly string[],
): string | undefined => {
  const nodes = config.nodes.length > 0 ? config.nodes : allNodes
  if (config.needsMount || config.disabled || nodes.join() !== node) return undefined
  const [deepest] = mounts
    .filter(({ path }) => isBelow(config.folder ?? '', path))
    .sort((a, b) => b.path.length - a.path.length)
  return deepest?.state === 'mounted' ? deepest.path : undefined
}

const OF_STORAGE = ['storage.disk-lost', 'storage.away', 'storage.full', 'storage.filling']

const explains = (mount: Problem, { kind, object }: Problem, scene: Scene): boolean => {
  if (kind === 'guest.stopped' || kind === 'guest.crashed')
    return mount.waitingGuests?.some((vmid) => keyOf('guest', vmid) === object) === true
  if (!OF_STORAGE.includes(kind) || mount.cause === 'bare') return false
  return listStoragesOn(mount.detail ?? '', nodeOf(mount)!, scene)
    .map(storageKey)
    .includes(object)
}

export const linkMounts: FindLinks = (problems, scene) =>
  problems
    .filter(({ kind }) => kind === 'mount.failed')
    .map((mount) => ({
      causes: [mount],
      effects: problems.filter((one) => explains(mount, one, scene)),
    }))
