/**
 * Removes the lock that a dead job has left on a guest. A lock of a living job protects its disks, so
 * tasks and processes are read when the request is planned and again right before it runs.
 */

import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { isConsoleTask } from '../../cluster/proxmox/tasks/task-types.ts'
import { defineActionTool, type PreparedAction, type ToolContext } from '../define-tool.ts'
import { type GuestTarget, guestTarget, vmidInput } from '../guests/target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { requireSsh, runAll } from './node-cure.ts'

export const guestUnlock = defineActionTool({
  name: 'guest_unlock',
  title: 'Unlock a guest',
  description:
    'Removes a stale lock from a guest, such as that of a killed backup. Refuses while any task or process works on the guest.',
  topic: 'guests',
  proof: 'the guest has no lock',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if the lock is not that of a backup',
      reason: 'no job needs the lock any more',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: { action: 'Unlock {label}', button: 'Unlock', noun: 'Unlocking', doing: 'being unlocked' },
  tasks: [],
  input: () => z.strictObject({ vmid: vmidInput }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid }): Promise<PreparedAction> {
    const ssh = requireSsh(context)
    const target = await guestTarget(context, vmid)
    const { label, ref, guest } = target
    const lock = guest.lock && clean(guest.lock).slice(0, 40)
    const host = ssh.host(ref.node).name
    const words = [ref.kind === 'lxc' ? 'pct' : 'qm', 'unlock', String(vmid)]
    return {
      label,
      targets: target.targets,
      // A backup only reads. Other jobs may have changed half of something.
      minimum:
        lock === 'backup'
          ? undefined
          : { tier: 'RED', reason: `its lock (${lock ?? 'none'}) is not that of a backup` },
      interruptsNothing: lock === 'backup',
      fingerprint: target.fingerprint,
      plan: {
        before: lock ? `${label} is locked (${lock}).` : `${label} is not locked.`,
        calls: [`ssh ${ref.node} ${words.join(' ')}`],
        expected: `${label} has no lock.`,
        undo: 'none; nothing needs the lock',
        stays: 'The guest and its disks',
      },
      whyNot: lock ? await whyStillLocked(context, target) : `${label} is not locked.`,
      async run(signals) {
        const why = await whyStillLocked(context, target)
        if (why) return { outcome: Promise.resolve({ result: 'failed', text: why }) }
        return { outcome: runAll(ssh, host, [{ words }], signals) }
      },
      readBack: (_since, retry) =>
        readUntilExpected({ clock: context.clock, label, retry }, async () => {
          const now = await guestTarget(context, vmid)
          return now.guest.lock
            ? { asExpected: false, text: `${label} is still locked.` }
            : { asExpected: true, text: `${label} has no lock.` }
        }),
    }
  },
})

/**
 * The programs that lock guests. `-f`: also those that a task of Proxmox runs. The pattern must not match
 * itself, because it is in the command line of the `timeout` that runs it.
 */
const WORKERS = [
  'pgrep',
  '-fc',
  'vz(dump|migrate|restore)|qm(igrate|restore)|(qm|pct) (clone|fstrim)',
]

const whyStillLocked = async (
  context: ToolContext,
  { ref, label }: GuestTarget,
): Promise<string | undefined> => {
  const tasks = await context.proxmox.cluster.tasks()
  const isAtWork = tasks.some(
    (t) => t.id === String(ref.vmid) && t.endtime === undefined && !isConsoleTask(t),
  )
  if (isAtWork) return `A task still works on ${label}.`
  const ssh = requireSsh(context)
  const found = await ssh.exec(ssh.host(ref.node).name, WORKERS, { timeoutMs: seconds(20) })
  const count = /^\d+/.exec(found.stdout)?.[0]
  if (count === undefined) return `It cannot be read whether a process still works on ${label}.`
  return count === '0' ? undefined : `A process on ${ref.node} may still work on ${label}.`
}
