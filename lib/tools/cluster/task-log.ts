/**
 * Shows the output of a task. It may contain text written by guests or strangers, so it is quoted.
 */

import * as z from 'zod'
import { age } from '../../base/format.ts'
import { LOG_SCOPE } from '../../base/mask/log-access.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { isUpid, parseUpid } from '../../cluster/proxmox/upid.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { DEFAULT_LINES, findOnlineNode, linesInput } from '../find-target.ts'
import { renderLog } from '../text-table.ts'

export const taskLog = defineReadOnlyTool({
  name: 'task_log',
  title: 'Log of a task',
  description:
    'Last lines of the output of a Proxmox task, with its outcome. recent_tasks lists the UPIDs.',
  topic: 'tasks',
  scope: LOG_SCOPE,
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the output of a task' },
    taint: 'always',
  },
  input: () =>
    z.strictObject({
      upid: z
        .string()
        .max(300)
        .refine(isUpid, 'expected the UPID of a task: UPID:…')
        .meta({ description: 'UPID:…' }),
      lines: linesInput.optional(),
    }),
  read: async (context, { upid, lines = DEFAULT_LINES }) => {
    const now = context.clock.now()
    const { tasks } = context.proxmox
    findOnlineNode(context.snapshot(), parseUpid(upid).node, now)
    const task = await tasks.status(upid)
    const { total } = await tasks.log(upid, { start: 0, limit: 1 })
    const page = await tasks.log(upid, { start: Math.max(0, total - lines), limit: lines })
    const end = task.running ? 'running' : harmless(task.exitstatus, 160) || 'finished'
    const what = `${nameOf(task.type)} ${nameOf(task.id)}`.trim()
    const since = age(task.starttime * 1000, now)
    const data = { upid, running: task.running, end, lines: [], total }
    return renderLog(
      `Task ${what} on ${nameOf(task.node)}, started ${since} ago: ${end}. Last ${Math.min(lines, total)} of ${total} lines, newest last.`,
      page.lines.map((line) => line.t),
      data,
    )
  },
})
