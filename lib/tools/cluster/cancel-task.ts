/** Cancels a Proxmox task. Tasks that Jarvis did not start require an approval. */

import * as z from 'zod'
import type { TokenRole } from '../../base/config/connections.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import type { TaskStatus } from '../../cluster/proxmox/types.ts'
import { isUpid, parseUpid } from '../../cluster/proxmox/upid.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  type ToolContext,
} from '../define-tool.ts'
import { requireOperateRole } from '../guests/target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'

export const cancelTask = defineActionTool({
  name: 'cancel_task',
  title: 'Cancel a task',
  description:
    'Cancels a running Proxmox task. What it has done so far is not undone. Tasks started by others require approval by a person.',
  topic: 'tasks',
  proof: 'the task has ended',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'RED',
      when: 'if someone else started the task',
      by: 'task',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Stop {label}',
    button: 'Stop task',
    event: 'end of',
    noun: 'Cancellation',
    doing: 'being cancelled',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      upid: z
        .string()
        .max(300)
        .refine(isUpid, 'expected the UPID of a task: UPID:…')
        .meta({ description: 'UPID of the task, UPID:…' }),
    }),
  key: ({ upid }) => keyOf('task', upid),
  prepare: async (context, { upid }): Promise<PreparedAction> => {
    requireOperateRole(context)
    const own = ownerOf(upid) === context.ownToken()
    // A token sees its own tasks; those of others only with Sys.Audit.
    const role = own ? 'operate' : 'audit'
    const task = await context.proxmox.tasks.status(upid, { role })
    const label = labelOf(task)
    return {
      label,
      targets: [{ kind: 'task', id: upid, node: task.node, own }],
      fingerprint: task.running ? 'running' : 'finished',
      plan: {
        before: `${label} is ${task.running ? 'running' : 'finished'}.`,
        calls: [`DELETE /nodes/${task.node}/tasks/${upid}`],
        expected: `${label} has ended.`,
        undo: 'none; start the task again',
        goes: `This breaks off the task${own ? '' : `, which ${clean(ownerOf(upid))} started`}`,
        stays: 'Work already completed',
      },
      whyNot: task.running ? undefined : `${label} has already ended.`,
      async run({ closing }) {
        await context.proxmox.tasks.stop(upid, { signal: closing })
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      readBack: (_since, retry) => readBack(context, { upid, label, role }, retry),
    }
  },
})

const labelOf = ({ type, id, node }: TaskStatus) =>
  `the task ${clean(`${type} ${id}`).trim()} on ${node}`

const ownerOf = (upid: string): string => {
  const { user, token } = parseUpid(upid)
  return token === undefined ? user : `${user}!${token}`
}

const readBack = (
  { proxmox, clock }: ToolContext,
  { upid, label, role }: { upid: string; label: string; role: TokenRole },
  retry: boolean,
): Promise<ReadBack> =>
  readUntilExpected({ clock, label, retry }, async () => {
    const { running, exitstatus } = await proxmox.tasks.status(upid, { role })
    if (running) return { asExpected: false, text: `${label} is still running.`, data: { upid } }
    const end = clean(exitstatus ?? '')
    return { asExpected: true, text: `${label} has ended (${end}).`, data: { upid, end } }
  })
