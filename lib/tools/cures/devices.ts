/** USB disks that are not recognised, and shares that do not answer. */
import * as z from 'zod'
import { usbDisks } from '../../incidents/problems/subjects/disks.ts'
import { networkMounts } from '../../incidents/problems/subjects/network.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { nodeCure } from './node-cure.ts'
import { readProbe } from './reading.ts'

export const usbReset = nodeCure({
  name: 'usb_reset',
  title: 'Reset a USB disk',
  description:
    'Disconnects a USB disk that has no device, and connects it again. Refuses disks that are in use.',
  proof: 'the disk has a device',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'reconnects a disk that nothing can use' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: { action: 'Reconnect {label}', button: 'Reconnect', noun: 'Reset', doing: 'being reset' },
  input: () =>
    z.strictObject({
      node: nodeInput,
      port: z
        .string()
        .regex(/^\d{1,3}-\d{1,3}(?:\.\d{1,3}){0,5}$/, 'expected a USB port')
        .meta({ description: 'Port of the disk, such as 2-1.' }),
    }),
  part: ({ port }) => `USB ${port}`,
  expected: 'The disk has a device.',
  undo: 'none; it is connected as before',
  stays: 'All other disks',
  async look(read, { node, port }) {
    const disks = (await readProbe(read, usbDisks)).filter((disk) => disk.port === port)
    const gone = `No disk is plugged in at USB ${port} on ${node}.`
    if (disks.length === 0) return { isWell: false, says: gone, whyNot: gone }
    const isWell = !disks.some((disk) => disk.isHidden)
    return { isWell, says: `USB ${port} on ${node} has ${isWell ? 'a' : 'no'} device.` }
  },
  commands: ({ port }) =>
    ['0', '1'].map((input) => ({
      words: ['tee', `/sys/bus/usb/devices/${port}/authorized`],
      input,
    })),
})

export const shareRelease = nodeCure({
  name: 'share_release',
  title: 'Unmount a hung share',
  description: 'Lazily unmounts a hung network share. Programs that use it get errors.',
  proof: 'the share is no longer mounted',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'programs that use the share get errors' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: { action: 'Release {label}', button: 'Release', noun: 'Release', doing: 'being released' },
  input: () =>
    z.strictObject({
      node: nodeInput,
      path: z
        .string()
        .regex(/^\/(?:mnt|media|srv)(?:\/[\w.-]{1,64}){1,8}$/, 'expected a folder below /mnt')
        .meta({ description: 'Where the share is mounted, such as /mnt/share.' }),
    }),
  part: ({ path }) => path,
  expected: 'The share is no longer mounted.',
  undo: 'mount PATH',
  goes: 'Pending writes to the share are lost',
  stays: 'The files of the share',
  async look(read, { node, path }) {
    const { shares } = await readProbe(read, networkMounts)
    const mount = shares.find((m) => m.path === path)
    if (!mount) return { isWell: true, says: `${path} on ${node} is not mounted.` }
    const whyNot = mount.state === 'ok' ? `${path} on ${node} answers.` : undefined
    return { isWell: false, says: `${path} on ${node} does not answer.`, whyNot }
  },
  commands: ({ path }) => [{ words: ['umount', '-l', path] }],
})
