/** Brings back virtual machines that stand still: frozen on an I/O error, or after a kernel panic. */
import * as z from 'zod'
import { bytes } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { defineActionTool, type PreparedAction, type ToolContext } from '../define-tool.ts'
import { type GuestTarget, guestTarget, readGuestBack, vmidInput } from '../guests/target.ts'

/** A storage with less free space freezes its machines again at once. */
const ROOM = 256 * 1024 ** 2

export const guestResume = defineActionTool({
  name: 'guest_resume',
  title: 'Resume a virtual machine',
  description:
    'Lets a virtual machine run on that is paused, or frozen because its disk could not be written. Refuses while its storage has no room.',
  topic: 'guests',
  hidden: true,
  proof: 'the guest is running',
  idempotent: true,
  words: { noun: 'Resume', doing: 'being resumed' },
  tasks: ['qmresume'],
  input: () => z.strictObject({ vmid: vmidInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid }): Promise<PreparedAction> {
    const target = await guestTarget(context, vmid)
    const { ref, label, guest, state } = target
    const isHeld = state === 'paused' || guest.qmp === 'io-error'
    return {
      label,
      targets: target.targets,
      fingerprint: target.fingerprint,
      plan: {
        before: `${label} is ${clean(guest.qmp ?? guest.status)} on ${ref.node}.`,
        calls: [`POST /nodes/${ref.node}/${ref.kind}/${vmid}/status/resume`],
        expected: `${label} is running.`,
        undo: 'none; it runs on where it stood still',
      },
      whyNot: isHeld ? await whyNoRoom(context, target) : `${label} is not paused.`,
      run: ({ closing }) => context.proxmox.guests.resume(ref, { signal: closing }),
      readBack: (since, retry) =>
        readGuestBack(context, target, { state: 'running' }, since, retry),
    }
  },
})

const whyNoRoom = async ({ proxmox }: ToolContext, { ref, label }: GuestTarget) => {
  const config = await proxmox.guests.config(ref)
  const disks = Object.entries(config.all).filter(([key]) =>
    /^(?:scsi|virtio|sata|ide)\d/.test(key),
  )
  const used = new Set(disks.map(([, disk]) => disk.split(':')[0]))
  const storages = await proxmox.nodes.storages(ref.node)
  const full = storages.find((s) => used.has(s.storage) && (s.avail ?? ROOM) < ROOM)
  return (
    full && `${clean(full.storage)} has ${bytes(full.avail)} free; ${label} would freeze again.`
  )
}

export const guestReset = defineActionTool({
  name: 'guest_reset',
  title: 'Reset a virtual machine',
  description:
    'Restarts a virtual machine at once, as with its reset button, after a kernel panic. Unsaved data is lost. Requires approval by a person.',
  topic: 'guests',
  hidden: true,
  proof: 'the guest is running',
  words: { noun: 'Reset', doing: 'being reset' },
  tasks: ['qmreset'],
  input: () => z.strictObject({ vmid: vmidInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid }): Promise<PreparedAction> {
    const target = await guestTarget(context, vmid)
    const { ref, label, guest, state } = target
    const isKind = ref.kind === 'qemu'
    return {
      label,
      targets: target.targets,
      fingerprint: target.fingerprint,
      plan: {
        before: `${label} is ${clean(guest.qmp ?? guest.status)} on ${ref.node}.`,
        calls: [`POST /nodes/${ref.node}/${ref.kind}/${vmid}/status/reset`],
        expected: `${label} is running.`,
        undo: 'none; unsaved data stays lost',
        goes: 'Data in memory that was not saved',
        stays: 'Its disks',
      },
      whyNot:
        isKind && state !== 'stopped' && state !== 'unknown'
          ? undefined
          : `${label} is ${isKind ? state : 'a container'}.`,
      run: ({ closing }) => context.proxmox.guests.reset(ref, { signal: closing }),
      readBack: (since, retry) =>
        readGuestBack(context, target, { state: 'running' }, since, retry),
    }
  },
})
