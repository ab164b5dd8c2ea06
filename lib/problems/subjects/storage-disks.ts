/** Directory storages whose disk is not mounted. Without `is_mountpoint`, Proxmox uses the empty folder. */
import { seconds } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { compareWithRoot } from '../../cluster/state/own-disks.ts'
import { failure, lasting, subject } from '../define.ts'
import { type Reasoned, sh } from '../manual.ts'
import { seesStorage, storageKey, usage } from '../scene.ts'
import type { Finding, Rule } from '../types.ts'
import { usedLine } from '../words.ts'

const lostDisk: Rule = {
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
  why: 'Only you know which disk belongs there. Mounting it hides the files that were written to the folder meanwhile, so move them first.',
  commands: [
    ['See the disks and where they are mounted', 'lsblk -o NAME,SIZE,FSTYPE,LABEL,MOUNTPOINT'],
    ['See what was written meanwhile', sh`pvesm list ${storage}`],
    ['Mount its disk', 'mount MOUNT_POINT'],
    ['Let Proxmox check the mount', sh`pvesm set ${storage} --is_mountpoint MOUNT_POINT`],
  ],
  tab: 'node/storage',
})

export const storageDiskProblems = subject({
  'storage.disk-lost': failure(
    'Storage lost its disk',
    lostDisk,
    lasting(seconds(30), seconds(20)),
    {
      recovery: 'The disk of {name} is no longer missing',
      manual: mountByHand,
      worsensTo: ['storage.away'],
    },
  ),
})
