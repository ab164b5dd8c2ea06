/**
 * Lists recent tasks. Shows only the outcome of a failed task, not its error text: others may have
 * written that, and reading it with task_log taints the caller.
 */
import * as z from 'zod'
import { age, count, duration } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { TaskState } from '../../cluster/state/types.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { findNode, nodeInput } from '../find-target.ts'
import { vmidInput } from '../guests/target.ts'
import { dataAge, renderTable } from '../text-table.ts'

export const recentTasks = defineReadOnlyTool({
  name: 'recent_tasks',
  title: 'Recent tasks',
  description:
    'Lists recent Proxmox tasks with outcome, age and UPID; task_log shows the output of one.',
  topic: 'tasks',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the list of tasks' },
    taint: 'if suspicious',
  },
  input: () =>
    z.strictObject({
      limit: z.int().min(1).max(50).optional().meta({ description: 'Default: 15.' }),
      outcome: z.enum(['failed', 'running', 'warnings', 'stopped', 'ok']).optional(),
      node: nodeInput.optional(),
      vmid: vmidInput.optional(),
    }),
  read: async (context, { limit = 15, outcome, node: wanted, vmid }) => {
    const now = context.clock.now()
    const snapshot = context.snapshot()
    const node = wanted === undefined ? undefined : findNode(snapshot, wanted).name
    const found = snapshot.tasks
      .filter((t) => outcome === undefined || t.outcome === outcome)
      .filter((t) => node === undefined || t.node === node)
      .filter((t) => vmid === undefined || t.object === String(vmid))
    const head = `${count(found.length, 'task')}, ${dataAge(snapshot.parts.tasks, now)}.`
    const { text, shown } = renderTable([head], {
      titles: ['TASK', 'OBJECT', 'NODE', 'OUTCOME', 'BEGAN', 'TOOK#', 'BY'],
      rows: found,
      maxRows: limit,
      cells: (t) => [
        nameOf(t.type, 20),
        nameOf(t.object, 24) || '–',
        nameOf(t.node),
        t.outcome,
        `${age(t.start, now)} ago`,
        duration(((t.end ?? now) - t.start) / 1000),
        nameOf(t.user, 32),
      ],
    })
    // UPIDs are long, so list only those that need a follow-up.
    const upids = shown.filter((t) => t.outcome !== 'ok').slice(0, 6)
    return {
      text: [text, ...upids.map((t) => `${t.outcome}: ${upidOf(t)}`)].join('\n'),
      data: { total: found.length, tasks: shown.map((t) => summaryOf(t)) },
    }
  },
})

const upidOf = ({ upid }: TaskState) => upid.replace(/[^\w.:@%+/!\\-]/g, '_').slice(0, 300)

const summaryOf = (t: TaskState) => ({
  upid: upidOf(t),
  node: nameOf(t.node),
  type: nameOf(t.type),
  object: nameOf(t.object),
  outcome: t.outcome,
  start: new Date(t.start).toISOString(),
  end: t.end === undefined ? null : new Date(t.end).toISOString(),
})
