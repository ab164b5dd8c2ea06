import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { askAgent, isFrozen } from '../../cluster/inside/agent.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import { isWorking } from '../../jobs/steps/guest-mark.ts'
import { defineActionTool, type PreparedAction } from '../define-tool.ts'
import { guestTarget, vmidInput } from '../guests/target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { requireSsh } from './node-cure.ts'

export const guestThaw = defineActionTool({
  name: 'guest_thaw',
  title: 'Thaw the file systems of a virtual machine',
  description:
    'Thaws file systems that a failed backup or snapshot has left frozen. Refuses while a task works on the machine.',
  topic: 'guests',
  hidden: true,
  proof: 'its guest agent reports that they are thawed',
  idempotent: true,
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the writes that wait are carried out' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: { action: 'Thaw {label}', button: 'Thaw', noun: 'Thaw', doing: 'being thawed' },
  tasks: [],
  input: () => z.strictObject({ vmid: vmidInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid }): Promise<PreparedAction> {
    const ssh = requireSsh(context)
    const { ref, label, guest, targets, fingerprint } = await guestTarget(context, vmid)
    const readState = () => askAgent(ssh, ref, 'fsfreeze-status')
    const findObstacle = async (): Promise<string | undefined> => {
      if (ref.kind !== 'qemu') return `${label} is a container.`
      const tasks = await context.proxmox.nodes.tasks(ref.node, { source: 'active', vmid })
      if (guest.lock || tasks.some(isWorking))
        return `A task works on ${label}, and may need the freeze.`
      return isFrozen(await readState())
        ? undefined
        : `The file systems of ${label} are not frozen.`
    }
    const thaw = async (): Promise<WriteOutcome> => {
      const reply = await askAgent(ssh, ref, 'fsfreeze-thaw')
      if (reply.is === 'answer') return { result: 'ok' }
      const text = reply.is === 'error' ? harmless(reply.text) : 'its guest agent does not answer'
      return { result: 'failed', text }
    }
    return {
      label,
      targets,
      fingerprint,
      plan: {
        before: `The file systems of ${label} are frozen.`,
        calls: [`ssh ${ref.node}: send guest-fsfreeze-thaw to the guest agent of ${vmid}`],
        expected: `${label} can write again.`,
        undo: 'not needed',
      },
      whyNot: await findObstacle(),
      interruptsNothing: true,
      run: async () => ({ outcome: thaw() }),
      readBack: (_since, retry) =>
        readUntilExpected({ clock: context.clock, label, retry }, async () => {
          const reply = await readState()
          const asExpected = reply.is === 'answer' && reply.value === 'thawed'
          const state = asExpected ? 'are thawed' : 'may still be frozen'
          return { asExpected, text: `The file systems of ${label} ${state}.` }
        }),
    }
  },
})
