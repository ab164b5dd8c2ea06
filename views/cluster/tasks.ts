/** The tasks of the cluster as text and JSON, filtered by node, type and outcome. */

import { count, duration } from '../../lib/base/format.ts'
import type { TaskState } from '../../lib/cluster/state/types.ts'
import type { StateSign } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import { taskJson } from '../panels/tasks.ts'
import { whenOf } from './time-range.ts'

export type TaskOutcome = TaskState['outcome']
export const outcomes: TaskOutcome[] = ['running', 'ok', 'warnings', 'stopped', 'failed']

export type TaskRequest = {
  node?: string | undefined
  type?: string | undefined
  outcome?: TaskOutcome | undefined
  /** A guest's number, a storage. */
  object?: string | undefined
}

export type TasksPage = {
  now: number
  timeZone: string
  at: number | undefined
  request: TaskRequest
  tasks: TaskState[]
  /** By ref. */
  guestNames: ReadonlyMap<string, string>
  isCopy(ref: string): boolean
  /** The choices of the filters. */
  nodes: string[]
  types: string[]
  /** Why the list may be incomplete. */
  failure?: string | undefined
}

const countWords = ({ tasks }: TasksPage): string => {
  const failed = tasks.filter((t) => t.outcome === 'failed').length
  const running = tasks.filter((t) => t.outcome === 'running').length
  return [
    count(tasks.length, 'task'),
    ...(running ? [`${running} running`] : []),
    ...(failed ? [`${failed} failed`] : []),
  ].join(', ')
}

export const taskSign: Record<TaskOutcome, { state: StateSign; label: string }> = {
  running: { state: 'working', label: 'running' },
  ok: { state: 'proven', label: 'ok' },
  warnings: { state: 'attention', label: 'warnings' },
  stopped: { state: 'off', label: 'stopped' },
  failed: { state: 'failed', label: 'failed' },
}

const endWords = ({ text, outcome }: TaskState) => (text ? shown(text) : outcome)

const tableOf = (m: TasksPage) =>
  createTable<TaskState>({
    columns: [
      { key: 'start', head: 'Start', text: (t) => whenOf(t.start, m) },
      { key: 'task', head: 'Task', text: (t) => shown(t.type) },
      { key: 'about', head: 'About', text: (t) => (t.object ? shown(t.object) : '') },
      { key: 'node', head: 'Node', text: (t) => shown(t.node) },
      { key: 'who', head: 'Who', text: (t) => shown(t.user) },
      {
        key: 'took',
        head: 'Took',
        text: (t) => duration(((t.end ?? m.now) - t.start) / 1000),
        align: 'right',
      },
      { key: 'outcome', head: 'Outcome', text: endWords, most: 60 },
      { key: 'upid', head: 'UPID', text: (t) => shown(t.upid), most: 200 },
    ],
  })

export const describeObject = ({ object }: TaskState, { guestNames, isCopy }: TasksPage): string =>
  isCopy(object) ? 'test copy' : shown(`${object} ${guestNames.get(object) ?? ''}`.trim(), '')

export const tasksText = (m: TasksPage): string =>
  [
    `TASKS  ${countWords(m)}`,
    ...(m.failure ? [shown(m.failure)] : []),
    ...tableOf(m).text(m.tasks),
  ].join('\n')

export const tasksJson = (m: TasksPage) => ({
  at: m.at === undefined ? null : iso(m.at),
  failure: m.failure ?? null,
  tasks: m.tasks.map(taskJson),
})
