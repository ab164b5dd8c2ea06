import * as z from 'zod'
import { harmless } from '../../base/sanitize.ts'
import { fstabMounts } from '../../cluster/probes/commands/fstab-mounts.ts'
import type { StorageConfig } from '../../cluster/proxmox/storage.ts'
import { findMountToRequire } from '../../incidents/problems/causes/mounts.ts'
import { nodeInput, unknownName } from '../find-target.ts'
import { storageInput } from '../guests/backup.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type CureReading, nodeCure } from './node-cure.ts'
import { readProbe } from './reading.ts'

export const storageRequireMount = nodeCure<
  { node: string; storage: string },
  CureReading & { mount?: string | undefined },
  { readConfig(): Promise<StorageConfig>; nodes: string[] }
>({
  name: 'storage_require_mount',
  title: 'Take a storage offline whenever its disk is not mounted',
  description:
    'Sets is_mountpoint of a directory storage to the mount point that it lies on, so that Proxmox never writes to the root disk in its place.',
  proof: 'the storage has the option',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the option can be removed again' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Set is_mountpoint of {label}',
    button: 'Set',
    noun: 'Setting',
    doing: 'being set',
  },
  input: () => z.strictObject({ node: nodeInput, storage: storageInput }),
  part: ({ storage }) => storage,
  expected: 'Proxmox uses the storage only while its disk is mounted.',
  undo: 'pvesm set STORAGE --delete is_mountpoint',
  stays: 'All files of the storage',
  learn: async ({ proxmox, snapshot }, { storage }) => ({
    nodes: snapshot().nodes.map(({ name }) => name),
    async readConfig() {
      const all = await proxmox.storages()
      const found = all.find((one) => one.storage === storage)
      if (found) return found
      throw unknownName(
        'storage',
        storage,
        all.map((one) => one.storage),
        'See its name in Proxmox.',
      )
    },
  }),
  async look(read, { node, storage, nodes, readConfig }) {
    const config = await readConfig()
    if (config.needsMount) return { isWell: true, says: `${storage} has is_mountpoint.` }
    const mount = findMountToRequire(config, await readProbe(read, fstabMounts), node, nodes)
    const says = mount
      ? `${storage} lies on ${harmless(mount)}, and lacks is_mountpoint.`
      : `${storage} is not a directory of ${node} alone, on a disk that it has mounted and mounts at boot.`
    return { isWell: false, says, mount, whyNot: mount ? undefined : says, interruptsNothing: true }
  },
  commands: ({ storage }, { mount }) =>
    mount ? [{ words: ['pvesm', 'set', storage, '--is_mountpoint', mount] }] : [],
})
