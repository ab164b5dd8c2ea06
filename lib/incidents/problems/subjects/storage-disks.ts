/** Directory storages whose disk is not mounted. Without `is_mountpoint`, Proxmox uses the empty folder. */
import { minutes, seconds } from '../../../base/clock.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import { compareWithRoot } from '../../../cluster/state/own-disks.ts'
import { onNode, type Repair } from '../../repairs/repair.ts'
import { findMountToRequire } from '../causes/mounts.ts'
import { advice, FACT, failure, lasting, subject } from '../define.ts'
import { partRule } from '../fact-rules.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import { seesStorage, storageKey, usage } from '../scene.ts'
import type { Assessment, Finding, ProblemRule, Scene } from '../types.ts'
import { usedLine } from '../words.ts'

const SHUTDOWN_MS = minutes(10)

/** A shutdown unmounts the disks while the API still answers. By then, the probe of the mounts fails. */
const mayBeShuttingDown = (node: string, { snapshot, probes, now }: Scene): boolean => {
  const { at, failure } = probes.node('fstabMounts', node)
  if (at !== undefined && failure && now - failure.since < SHUTDOWN_MS) return true
  return snapshot.nodes.some(({ name, isGoingDown }) => name === node && isGoingDown)
}

const lostDisk: ProblemRule = {
  reads: 'storageStates',
  find: (scene) =>
    scene.snapshot.storages.flatMap((storage): Finding | [] => {
      const like = compareWithRoot(storage, scene.snapshot)
      if (!like?.hasItsSize || !scene.hadOwnDisk?.(storage.id)) return []
      const object = storageKey(storage)
      // While a backup is written to the root disk, the two readings of its use differ.
      const isOpen = scene.sinceOf?.(`storage.disk-lost ${object}`) !== undefined
      if (!like.hasItsUse && !isOpen) return []
      return {
        object,
        name: `Storage ${nameOf(storage.id)}`,
        says: 'seems to have lost its disk: it now has the size of the root disk',
        severity: 'crit',
        isWaiting: mayBeShuttingDown(storage.nodes[0]!, scene),
        evidence: [usedLine(usage('Used', storage.use!))],
        nextStep:
          'Mount its disk again, or new backups and files will fill the root disk. Then set is_mountpoint, so that Proxmox takes the storage offline when its disk is missing.',
      }
    }),
  sees: (scene, object) =>
    seesStorage(scene, object) &&
    scene.snapshot.storages.some(
      (one) => storageKey(one) === object && compareWithRoot(one, scene.snapshot) !== undefined,
    ),
}

const mountByHand: Reasoned = ({ storage }) => ({
  why: 'Jarvis has found no line in fstab that says which disk belongs there. Mounting it hides the files that were written to the folder meanwhile, so move them first.',
  commands: [
    ['See the disks and where they are mounted', 'lsblk -o NAME,SIZE,FSTYPE,LABEL,MOUNTPOINT'],
    ['See what was written meanwhile', sh`pvesm list ${storage}`],
    ['Mount its disk', 'mount MOUNT_POINT'],
    ['Let Proxmox check the mount', sh`pvesm set ${storage} --is_mountpoint MOUNT_POINT`],
  ],
  tab: 'node/storage',
})

const unguarded = partRule(
  'fstabMounts',
  (mounts, node, { probes, snapshot }) => {
    const configs = probes.cluster('storageConfigs')
    const nodes = snapshot.nodes.map(({ name }) => name)
    return (configs.isKnown ? configs.value : []).flatMap((config): Assessment | [] => {
      const mount = findMountToRequire(config, mounts, node.name, nodes)
      if (!mount) return []
      return {
        says: `would write the storage ${nameOf(config.storage)} to its root disk if ${harmless(mount)} were not mounted`,
        severity: 'info',
        evidence: [],
        nextStep: 'Set is_mountpoint, so that Proxmox takes the storage offline instead.',
        detail: config.storage,
      }
    })
  },
  (_mounts, _storage, _node, { probes }) => probes.cluster('storageConfigs').isKnown,
)

const requireMount: Repair = {
  name: 'require-mount',
  title: 'Set is_mountpoint',
  when: 'A directory storage of one node lies on a disk that the node mounts at boot, and lacks is_mountpoint.',
  tools: ['storage_require_mount'],
  steps: onNode('storage_require_mount', (storage) => ({ storage })),
  needsClick: true,
  onRealNode: 'no',
}

const requireByHand: ManualFor = ({ detail }) => ({
  commands: [['Let Proxmox check the mount', sh`pvesm set ${detail} --is_mountpoint MOUNT_POINT`]],
  tab: 'node/storage',
})

export const storageDiskProblems = subject({
  'mount.unchecked': advice('Storage does not check its mount', unguarded, FACT, {
    repair: requireMount,
    manual: requireByHand,
  }),
  'storage.disk-lost': failure(
    'Storage lost its disk',
    lostDisk,
    { ...lasting(seconds(30), seconds(20)), isRechecked: true },
    {
      recovery: 'The disk of {name} is no longer missing',
      manual: mountByHand,
      worsensTo: ['storage.away'],
    },
  ),
})
