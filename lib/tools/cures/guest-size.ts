/** Gives a guest more memory or a larger disk, over SSH. */
import * as z from 'zod'
import { bytes } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import type { GuestConfig } from '../../cluster/proxmox/guest-decode.ts'
import { diskIn, GiB, growableDisks, MiB, memoryIn } from '../../cluster/proxmox/guest-sizes.ts'
import { stepFor } from '../../jobs/space/grow/plan.ts'
import { defineActionTool, type PreparedAction, type ToolContext } from '../define-tool.ts'
import { NEVER_SHRINKS, nameDisk, roomToGrow } from '../guests/disk-room.ts'
import { type GuestTarget, guestTarget, vmidInput } from '../guests/target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { requireSsh, runAll } from './node-cure.ts'
import { prepareVmGrowth } from './vm-disk.ts'

type Growth = {
  /** `Memory`, `Disk` */
  what: string
  from: number
  to: number
  words: string[]
  undo: string
  title?: string
  permanent?: string
  whyNot?: string | undefined
  checked?: string[] | undefined
  warnings?: string[] | undefined
  /** Reads the size from the configuration, in bytes. */
  read(config: GuestConfig): number
  /** Why the guest gets nothing from the new size. */
  whyUnused?: (() => Promise<string | undefined>) | undefined
}

/** Half as much again, in steps of 256 MiB. */
const moreMemory = (config: GuestConfig): number =>
  Math.ceil((memoryIn(config) * 1.5) / (256 * MiB)) * 256 * MiB

/** `pct resize` only warns if the file system does not follow (PVE/API2/LXC.pm). */
export const whyFileSystemIsSmall = async (
  { proxmox }: ToolContext,
  { state, ref, status, label }: GuestTarget,
): Promise<string | undefined> => {
  if (state !== 'running') return undefined
  const { maxdisk = 0 } = await proxmox.guests.status(ref)
  return maxdisk > (status?.maxdisk ?? 0)
    ? undefined
    : `The disk of ${label} is larger, but its file system is not.`
}

const growth = async (
  context: ToolContext,
  target: GuestTarget,
  plan: (config: GuestConfig) => Growth | Promise<Growth>,
): Promise<PreparedAction> => {
  const ssh = requireSsh(context)
  const { proxmox, clock } = context
  const { ref, label } = target
  const {
    what,
    from,
    to,
    words,
    undo,
    title,
    permanent,
    whyNot,
    checked,
    warnings,
    read,
    whyUnused,
  } = await plan(await proxmox.guests.config(ref))
  const host = ssh.host(ref.node).name
  const says = (size: number) => `${what} of ${label}: ${bytes(size)}.`
  return {
    label,
    targets: target.targets,
    interruptsNothing: true,
    fingerprint: `${target.fingerprint}|${from}|${to}`,
    plan: {
      before: says(from),
      calls: [`ssh ${ref.node} ${words.join(' ')}`],
      expected: says(to),
      undo,
      title,
      permanent,
      checked: checked && [`${what} of ${label}: ${bytes(from)}`, ...checked],
      warnings,
      keepsData: true,
      isHarmless: !warnings,
      stays: 'The guest keeps running, with all of its data',
    },
    whyNot: whyNot ?? (from > 0 ? undefined : `${what} of ${label}: the size cannot be read.`),
    run: async (signals) => ({ outcome: runAll(ssh, host, [{ words }], signals) }),
    readBack: (_since, retry) =>
      readUntilExpected({ clock, label, retry }, async () => {
        const now = read(await proxmox.guests.config(ref))
        const unused = now >= to ? await whyUnused?.() : undefined
        return { asExpected: now >= to && !unused, text: unused ?? says(now) }
      }),
  }
}

export const guestMemoryRaise = defineActionTool({
  name: 'guest_memory_raise',
  title: 'Increase the memory of a guest',
  description:
    'Increases the memory of a guest by 50 %. A virtual machine uses it after its next restart. Needs approval.',
  topic: 'guests',
  hidden: true,
  proof: 'the configuration of the guest has the new size',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'the memory can be set back',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    asksMachines: true,
  },
  words: {
    action: 'Give more memory to {label}',
    button: 'Increase memory',
    noun: 'More memory',
    doing: 'being given more memory',
  },
  tasks: [],
  input: () => z.strictObject({ vmid: vmidInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid }) {
    requireSsh(context)
    const target = await guestTarget(context, vmid)
    const { ref, label } = target
    return growth(context, target, (config) => {
      const node = context.snapshot().nodes.find((n) => n.name === ref.node)
      const [from, to] = [memoryIn(config), moreMemory(config)]
      const free = (node?.memory?.total ?? 0) - (node?.memory?.used ?? 0)
      const size = String(to / MiB)
      return {
        what: 'Memory',
        from,
        to,
        words: [ref.kind === 'lxc' ? 'pct' : 'qm', 'set', String(vmid), '--memory', size],
        undo: `set the memory back to ${bytes(from)}`,
        whyNot:
          free < to - from
            ? `${ref.node} has ${bytes(free)} free; ${label} needs ${bytes(to - from)} more.`
            : undefined,
        read: memoryIn,
      }
    })
  },
})

export const guestDiskGrow = defineActionTool({
  name: 'guest_disk_grow',
  title: 'Resize the disk of a guest',
  description:
    'Grows a file system of a guest with its disk by 25 %, at least 2 GiB. It cannot be shrunk again. Needs approval.',
  topic: 'guests',
  proof:
    'the disk has the new size, and the root file system of a running container has grown with it; so has the file system in a VM, unless the confirmation leaves that to you',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'a disk cannot be shrunk again' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Enlarge the disk of {label}',
    button: 'Enlarge',
    noun: 'Larger disk',
    doing: 'being given a larger disk',
  },
  tasks: ['resize'],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      mount: z
        .string()
        .max(1024)
        .optional()
        .meta({ description: 'Path of a mount point, such as /srv. Default: the root disk.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, mount = '/' }) {
    requireSsh(context)
    const target = await guestTarget(context, vmid)
    const { ref, label } = target
    if (ref.kind === 'qemu') return prepareVmGrowth(context, target, mount)
    return growth(context, target, async (config) => {
      const isRoot = mount === '/'
      const found = growableDisks(config).find((one) =>
        isRoot ? one.disk === 'rootfs' : one.mount === mount,
      )
      const disk = found?.disk ?? 'rootfs'
      const from = found?.size ?? 0
      const more = stepFor(from)
      const room = found && (await roomToGrow(context, target, found, more))
      const missing = `${label} has no volume at ${harmless(mount)} that Proxmox can enlarge.`
      return {
        what: isRoot ? 'Disk' : `Volume ${harmless(mount)}`,
        from,
        to: from + more,
        words: ['pct', 'resize', String(vmid), disk, `+${more / GiB}G`],
        undo: 'none; a disk cannot be made smaller',
        title: `Enlarge the ${nameDisk({ disk, mount })} of ${label}`,
        permanent: NEVER_SHRINKS,
        checked: room?.checked,
        warnings: room?.warnings,
        whyNot: found ? room?.whyNot : missing,
        read: (now) => diskIn(now, disk),
        whyUnused: isRoot ? () => whyFileSystemIsSmall(context, target) : undefined,
      }
    })
  },
})
