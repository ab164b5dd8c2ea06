import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { whyNot } from '../../cluster/proxmox/guest-actions.ts'
import { defineActionTool, type PreparedAction, type ToolContext } from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { type GuestTarget, guestTarget, requireOperateRole, vmidInput } from './target.ts'

/**
 * The format of Proxmox (pve-configid, 40 characters). `current` is reserved for the live state.
 */
export const snapshotName = z
  .string()
  .regex(/^(?!current$)[A-Za-z][\w-]{1,39}$/, 'expected a letter, then letters, digits, _ or -')
  .meta({ description: 'The name of the snapshot, such as before-update.' })

export const guestSnapshot = defineActionTool({
  name: 'guest_snapshot',
  title: 'Take a snapshot of a guest',
  description:
    'Saves the current state of the disks of a guest under a name. This is not a backup: it stays on the same storage. Not every storage supports it.',
  topic: 'guests',
  proof: 'the guest lists the snapshot',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'a snapshot can be deleted again' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Take a snapshot[ {name}] of {label}',
    button: 'Take snapshot',
    event: 'snapshot of',
    tag: 'snapshot',
    noun: 'Snapshot',
    doing: 'getting a snapshot',
  },
  tasks: ['vzsnapshot', 'qmsnapshot'],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      name: snapshotName,
      description: z
        .string()
        .max(500)
        .optional()
        .meta({ description: 'What it is for, in one sentence.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, name, description }): Promise<PreparedAction> {
    requireOperateRole(context)
    const { proxmox, clock } = context
    const target = await guestTarget(context, vmid)
    const { ref, label, guest } = target
    const names = (await proxmox.guests.snapshots(ref)).map((s) => s.name)
    const exists = names.includes(name) && `${label} already has a snapshot ${name}.`
    return {
      label,
      targets: target.targets,
      interruptsNothing: true,
      fingerprint: `${target.fingerprint}|${names.join()}`,
      plan: {
        before: `${label} has ${names.length === 0 ? 'no snapshots' : `the snapshots ${names.map(clean).join(', ')}`}.`,
        calls: [`POST /nodes/${ref.node}/${ref.kind}/${vmid}/snapshot snapname=${name}`],
        expected: `${label} has the snapshot ${name}.`,
        undo: `delete the snapshot ${name}`,
        goes: 'Nothing',
        stays: 'The guest, unchanged',
      },
      whyNot: whyNot('snapshot', guest) ?? (exists || undefined),
      run: ({ closing }) =>
        proxmox.guests.snapshot(
          ref,
          { name, description: description && clean(description) },
          { signal: closing },
        ),
      readBack: (_since, retry) =>
        readUntilExpected({ clock, label, retry }, async () => {
          const made = (await proxmox.guests.snapshots(ref)).find((s) => s.name === name)
          if (made?.isIncomplete)
            return { asExpected: false, text: await describeIncomplete(context, target, name) }
          return made
            ? {
                asExpected: true,
                text: `${label} has the snapshot ${name}.`,
                data: { vmid, snapshot: name, at: made.at },
              }
            : { asExpected: false, text: `${label} has no snapshot ${name}.` }
        }),
    }
  },
})

/** A failed snapshot stays in the list, and often leaves its lock (recorded on PVE 9.2.11). */
export const describeIncomplete = async (
  { proxmox }: ToolContext,
  { ref, label }: GuestTarget,
  name: string,
): Promise<string> => {
  const { lock } = await proxmox.guests.config(ref)
  const program = ref.kind === 'lxc' ? 'pct' : 'qm'
  const locked = lock ? `, and the guest is locked (${clean(lock)})` : ''
  const unlock = lock ? `${program} unlock ${ref.vmid}; ` : ''
  return `The snapshot ${name} of ${label} is incomplete${locked}. Remove it on ${ref.node}: ${unlock}${program} delsnapshot ${ref.vmid} ${name} --force`
}
