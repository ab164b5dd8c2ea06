/** Brings back virtual machines that stand still: frozen on an I/O error, or after a kernel panic. */
import * as z from 'zod'
import { messageOf } from '../../base/errors.ts'
import { bytes } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import {
  defineActionTool,
  type PreparedAction,
  type Signals,
  type ToolContext,
} from '../define-tool.ts'
import {
  type GuestTarget,
  guestTarget,
  readGuestBack,
  requireOperateRole,
  vmidInput,
} from '../guests/target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'

/** A storage with less free space freezes its machines again at once. */
const ROOM = 256 * 1024 ** 2

export const guestResume = defineActionTool({
  name: 'guest_resume',
  title: 'Resume a virtual machine',
  description:
    'Resumes a virtual machine that is paused, asleep or stopped on an I/O error. Refuses while its storage is full.',
  topic: 'guests',
  proof: 'the guest is running',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'the guest continues where it was paused',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: { action: 'Resume {label}', button: 'Resume', noun: 'Resume', doing: 'being resumed' },
  tasks: ['qmresume'],
  input: () => z.strictObject({ vmid: vmidInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid }): Promise<PreparedAction> {
    requireOperateRole(context)
    const target = await guestTarget(context, vmid)
    const { ref, label, guest, state } = target
    // With a lock, `prelaunch` is a stopped machine during its backup.
    const wasReset = guest.qmp === 'prelaunch' && !guest.lock
    const isHeld =
      state === 'paused' || guest.qmp === 'io-error' || guest.qmp === 'suspended' || wasReset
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
      interruptsNothing: isHeld,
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
    'Hard-resets a virtual machine after a kernel panic or a QEMU error. For any other, a person must approve it.',
  topic: 'guests',
  hidden: true,
  proof: 'the guest is running',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'unless a kernel panic or an error of QEMU has halted the machine',
      reason: 'nothing in a halted machine runs or can be saved',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: { action: 'Reset {label}', button: 'Reset', noun: 'Reset', doing: 'being reset' },
  tasks: ['qmreset'],
  input: () => z.strictObject({ vmid: vmidInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid }): Promise<PreparedAction> {
    requireOperateRole(context)
    const target = await guestTarget(context, vmid)
    const { ref, label, guest, state } = target
    const isKind = ref.kind === 'qemu'
    // QEMU refuses to resume from either state without a reset (runstate_needs_reset in system/runstate.c).
    const isHalted = guest.qmp === 'guest-panicked' || guest.qmp === 'internal-error'
    return {
      label,
      targets: target.targets,
      minimum: isHalted ? undefined : { tier: 'RED', reason: 'unsaved data is lost' },
      interruptsNothing: isHalted,
      fingerprint: target.fingerprint,
      plan: {
        before: `${label} is ${clean(guest.qmp ?? guest.status)} on ${ref.node}.`,
        calls: (state === 'running' ? ['reset'] : ['reset', 'resume']).map(
          (verb) => `POST /nodes/${ref.node}/${ref.kind}/${vmid}/status/${verb}`,
        ),
        expected: `${label} is running.`,
        undo: 'none; unsaved data stays lost',
        goes: 'Unsaved data in memory is lost',
        stays: 'Its disks',
      },
      whyNot:
        isKind && state !== 'stopped' && state !== 'unknown'
          ? undefined
          : `${label} is ${isKind ? state : 'a container'}.`,
      async run(signals) {
        const { upid, outcome } = await context.proxmox.guests.reset(ref, {
          signal: signals.closing,
        })
        if (state === 'running') return { upid, outcome }
        return {
          upid,
          outcome: outcome.then((reset) => resumeAfter(reset, context, target, signals)),
        }
      },
      readBack: (since, retry) =>
        readGuestBack(context, target, { state: 'running' }, since, retry),
    }
  },
})

/** A machine that stood still waits in the state `prelaunch` after its reset (QEMU system/runstate.c). */
const resumeAfter = async (
  reset: WriteOutcome,
  { proxmox }: ToolContext,
  { ref }: GuestTarget,
  { stopped, closing }: Signals,
): Promise<WriteOutcome> => {
  if (reset.result === 'failed') return reset
  if (stopped.aborted) return { result: 'failed', text: 'STOP was pressed' }
  return proxmox.guests.resume(ref, { signal: closing }).then(
    ({ outcome }) => outcome,
    (error) => ({ result: 'failed', text: messageOf(error) }),
  )
}
