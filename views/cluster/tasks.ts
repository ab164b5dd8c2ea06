/** The tasks of the cluster, filtered by node, type and outcome; each links to its log. */

import { html } from 'hono/html'
import { count, duration } from '../../lib/base/format.ts'
import { paths, type Query } from '../../lib/base/urls.ts'
import type { TaskState } from '../../lib/cluster/state/types.ts'
import { withFormer } from '../../lib/compat/former-names.ts'
import { glyph, type State } from '../components/icons.ts'
import { panel, says } from '../components/panel.ts'
import { iso, named } from '../components/panel-frame.ts'
import { domId, shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import { taskTypeName, taskTypeWords } from '../components/task-types.ts'
import type { Html } from '../layout.ts'
import { taskJson } from '../panels/tasks.ts'
import { filterForm, formLinks } from './filters.ts'
import { listLayout, tally } from './list-layout.ts'
import { PAGE_LIMIT_MS } from './loaded.ts'
import { head, type PageBody } from './page-header.ts'
import { whenOf } from './time-range.ts'

export type Outcome = TaskState['outcome']
export const outcomes: Outcome[] = ['running', 'ok', 'warnings', 'stopped', 'failed']

export type TaskRequest = {
  node?: string | undefined
  type?: string | undefined
  outcome?: Outcome | undefined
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

const query = (w: TaskRequest): Query => ({ ...w })
const isFiltered = (w: TaskRequest) => Object.values(w).some((v) => v !== undefined)

export const tasksPage = (m: TasksPage): PageBody => ({
  title: 'Tasks',
  assets: ['lists.css'],
  body: html`${head([], { title: 'Activity', facts: [countWords(m)] })}
${listLayout({ filters: filtersOf(m), isFiltered: isFiltered(m.request), list: listPanel(m), aside: talliesOf(m) })}
${formLinks(
  (['text', 'json'] as const).map((as) => ({
    text: as === 'text' ? 'text' : 'JSON',
    href: paths.tasks({ ...query(m.request), as }),
  })),
)}`,
})

const filtersOf = (m: TasksPage) =>
  filterForm(
    paths.tasks(),
    [
      { name: 'node', label: 'Node', choices: m.nodes, chosen: m.request.node },
      {
        name: 'type',
        label: 'Type',
        choices: m.types,
        chosen: m.request.type,
        words: taskTypeWords,
      },
      { name: 'outcome', label: 'Outcome', choices: outcomes, chosen: m.request.outcome },
      { name: 'object', label: 'About', text: m.request.object, example: '303' },
    ],
    isFiltered(m.request),
  )

const talliesOf = ({ tasks, request }: TasksPage): Html => {
  const by = (key: 'type' | 'node' | 'outcome', words: (value: string) => string) =>
    tally(
      `By ${key}`,
      tasks.map((task) => task[key]),
      (value) => ({ text: words(value), href: paths.tasks({ ...request, [key]: value }) }),
    )
  return html`${by('outcome', shown)}${by('type', taskTypeWords)}${by('node', shown)}`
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

const listPanel = (m: TasksPage): Html =>
  panel({
    id: 'task-list',
    title: 'Newest first',
    state: m.at === undefined ? 'loading' : m.tasks.length === 0 ? 'empty' : 'fresh',
    at: m.at,
    now: m.now,
    limit: PAGE_LIMIT_MS,
    body: html`${m.failure ? html`<p class="note">${shown(m.failure)}</p>` : ''}${
      m.tasks.length === 0
        ? says({
            first: isFiltered(m.request) ? 'No task matches.' : 'No tasks.',
            rest: isFiltered(m.request)
              ? 'Proxmox lists only the newest 25 or so of each node. Choose a node to see older ones.'
              : undefined,
          })
        : tableOf(m).html(m.tasks)
    }`,
  })

export const taskSign: Record<Outcome, { state: State; label: string }> = {
  running: { state: 'working', label: 'running' },
  ok: { state: 'proven', label: 'ok' },
  warnings: { state: 'attention', label: 'warnings' },
  stopped: { state: 'off', label: 'stopped' },
  failed: { state: 'failed', label: 'failed' },
}

const signOf = ({ outcome }: TaskState): Html => {
  const { state, label } = taskSign[outcome]
  return glyph(state, label)
}

const endWords = ({ text, outcome }: TaskState) => (text ? shown(text) : outcome)

const tableOf = (m: TasksPage) =>
  createTable<TaskState>({
    class: 'tasks long',
    id: (t) => domId('task', t.upid),
    is: (t) => t.outcome,
    columns: [
      { key: 'start', head: 'Start', text: (t) => whenOf(t.start, m), html: false },
      {
        key: 'task',
        head: 'Task',
        isRowHead: true,
        text: (t) => shown(t.type),
        html: (t) => html`${signOf(t)} <a href="${paths.task(t.upid)}">${taskTypeName(t.type)}</a>`,
      },
      {
        key: 'about',
        head: 'About',
        text: (t) => (t.object ? shown(t.object) : ''),
        html: (t) => objectOf(t, m),
      },
      {
        key: 'node',
        head: 'Node',
        class: 'node',
        text: (t) => shown(t.node),
        html: (t) => named(shown(t.node)),
      },
      {
        key: 'who',
        head: 'Who',
        class: 'who',
        text: (t) => shown(t.user),
        html: (t) => named(shown(t.user)),
      },
      {
        key: 'begun',
        head: 'Start',
        class: 'begun',
        html: (t) => html`<time datetime="${iso(t.start)}">${whenOf(t.start, m)}</time>`,
      },
      {
        key: 'took',
        head: 'Took',
        text: (t) => duration(((t.end ?? m.now) - t.start) / 1000),
        align: 'right',
      },
      {
        key: 'outcome',
        head: 'Outcome',
        class: 'cut',
        text: endWords,
        html: (t) => html`<span title="${endWords(t)}">${endWords(t)}</span>`,
        most: 60,
      },
      { key: 'upid', head: 'UPID', text: (t) => shown(t.upid), most: 200, html: false },
    ],
  })

/** A guest that is gone has no page. */
const objectOf = ({ object }: TaskState, { guestNames, isCopy }: TasksPage): Html | string => {
  if (isCopy(object)) return html`<span title="${shown(object)}">test copy</span>`
  const name = guestNames.get(object)
  if (name === undefined) return object && named(shown(object))
  return html`<a href="${paths.guest(object)}">${named(shown(`${object} ${name}`))}</a>`
}

export const tasksText = (m: TasksPage): string =>
  [
    `TASKS  ${countWords(m)}`,
    ...(m.failure ? [shown(m.failure)] : []),
    ...tableOf(m).text(m.tasks),
  ].join('\n')

export const tasksJson = (m: TasksPage) =>
  withFormer('reading', {
    at: m.at === undefined ? null : iso(m.at),
    failure: m.failure ?? null,
    tasks: m.tasks.map(taskJson),
  })
