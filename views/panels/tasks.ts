/** Running and recent tasks of the cluster; a failure shows the message of Proxmox. */

import { html } from 'hono/html'
import { duration } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { type Encoded, encode } from '../../lib/base/output/encode.ts'
import { guestRef, siteField } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot, TaskState } from '../../lib/cluster/state/types.ts'
import * as schemas from '../cluster/schemas.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { moment } from '../components/labels.ts'
import { further, iso, jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import { taskTypeName } from '../components/task-types.ts'
import type { Html } from '../layout.ts'
import type { Drawn, Model, Panel, PanelData } from './types.ts'

export type TaskPanelRow = {
  id: string
  at: string
  iso: string
  type: string
  object: string
  node: string
  user: string
  is: TaskState['outcome']
  outcome: string
  took: string
  /** The exit status from Proxmox. */
  said: string | undefined
  source: TaskState
  /** `302 adguard`, or the node where there is no object. */
  subject: string
  /** The user without the realm. */
  who: string
}

const model = (snapshot: ClusterSnapshot, extra: PanelData): Model<TaskPanelRow> => {
  const names = new Map(snapshot.guests.map((g) => [guestRef(g), g.name]))
  const rows = snapshot.tasks.map((t) => rowOf(t, extra, names))
  const running = rows.filter((r) => r.is === 'running').length
  const failed = rows.filter((r) => r.is === 'failed').length
  return {
    rows,
    frame: frameOf({
      name: 'tasks',
      title: 'Tasks',
      part: snapshot.parts.tasks,
      moment: extra,
      rows: rows.length,
      count: [`${running} running`, ...(failed ? [`${failed} failed`] : [])].join(', '),
      empty: 'No tasks.',
    }),
  }
}

const rowOf = (t: TaskState, m: PanelData, names: ReadonlyMap<string, string>): TaskPanelRow => ({
  id: domId('task', t.upid),
  at: moment(t.start, m),
  iso: iso(t.start),
  type: shown(t.type),
  object: shown(t.object),
  node: shown(t.node),
  user: shown(t.user),
  is: t.outcome,
  outcome: t.text ? `${t.outcome}: ${shown(t.text)}` : t.outcome,
  took: duration(((t.end ?? m.now) - t.start) / 1000),
  said: t.text && shown(t.text),
  source: t,
  subject: m.isCopy?.(t.object) ? 'test copy' : subjectOf(t, names),
  who: shown(t.user.replace(/@[^!]*/, '')),
})

const subjectOf = ({ object, node }: TaskState, names: ReadonlyMap<string, string>) => {
  const name = names.get(object)
  if (!object) return shown(node)
  return name === undefined ? shown(object) : `${shown(object)} ${shown(name, '')}`.trim()
}

const signs: Record<TaskState['outcome'], [StateSign, string]> = {
  running: ['working', 'runs'],
  ok: ['proven', 'done'],
  warnings: ['attention', 'done with warnings'],
  stopped: ['off', 'stopped'],
  failed: ['failed', 'failed'],
}

const tones: { [is in TaskState['outcome']]?: string } = { failed: 'crit', warnings: 'warn' }

const subjectCell = ({ subject, said, is }: Drawn<TaskPanelRow>): Html =>
  said
    ? html`${named(subject)} <span class="${tones[is] ?? 'note'}" title="${said}">${cut(said, 60)}</span>`
    : html`${named(subject)}`

const table = createTable<TaskPanelRow>({
  class: 'plain tasks',
  isHeadHidden: true,
  is: (r) => r.is,
  columns: [
    { key: 'sign', head: 'Outcome', class: 'sign', html: (r) => glyph(...signs[r.is]) },
    { key: 'start', head: 'Start', text: (r) => r.at, html: false },
    {
      key: 'task',
      head: 'Task',
      class: 'type',
      text: (r) => r.type,
      html: (r) => taskTypeName(r.type),
    },
    { key: 'about', head: 'Object', isRowHead: true, text: (r) => r.object, html: subjectCell },
    { key: 'node', head: 'Node', text: (r) => r.node, html: false },
    { key: 'who', head: 'Who', class: 'who', text: (r) => r.user, html: (r) => named(r.who) },
    {
      key: 'took',
      head: 'Took',
      class: 'right',
      text: (r) => r.took,
      align: 'right',
      html: (r) =>
        html`<time class="fig" datetime="${r.iso}" title="since ${r.at} on ${r.node}">${r.took}</time>`,
    },
    { key: 'when', head: 'When', class: 'right note', html: (r) => html`${r.at}` },
    { key: 'outcome', head: 'Outcome', text: (r) => r.outcome, most: 100, html: false },
  ],
})

export const taskJson = (t: TaskState): Encoded<typeof schemas.task> =>
  encode(schemas.task, { ...t, ...siteField(t) })

export const tasks = {
  name: 'tasks',
  title: 'Tasks',
  topic: false,
  model,
  html: (m) =>
    section(m.frame, table.html(m.rows), {
      tools: further(m.rows.length, paths.activity({ show: 'tasks' }), 'tasks'),
    }),
  row: table.row,
  text: (m) => textOf(m.frame, table.columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map((r) => taskJson(r.source)),
    ),
} satisfies Panel<Model<TaskPanelRow>>
