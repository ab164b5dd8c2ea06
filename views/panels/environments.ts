/** The environments: what each does, where it is, how long it stays and what it has cost. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { nameState } from '../../lib/workspaces/environments/state.ts'
import { usd } from '../claude/state.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { jsonOf, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import type { TextColumn } from '../components/text-table.ts'
import {
  describePlace,
  describeState,
  type EnvironmentRow,
  environmentJson,
  environmentSign,
} from '../environments/state.ts'
import type { Html } from '../layout.ts'
import type { Drawn, Model, Panel, PanelData } from './types.ts'

type Row = {
  id: string
  name: string
  sign: StateSign
  state: string
  file: string
  place: string
  lease: string
  cost: string
  /** Its page is the one that shows the list. */
  isCurrent?: boolean
  source: EnvironmentRow
}

export type EnvironmentList = Model<Row>

const model = ({ parts }: ClusterSnapshot, extra: PanelData): Model<Row> => {
  const rows = (extra.environments?.() ?? []).map(rowOf)
  return {
    rows,
    frame: frameOf({
      name: 'environments',
      title: 'Environments',
      // The list is stored by Jarvis; the states are as old as the last reading of the cluster.
      part: { at: parts.resources.at ?? extra.now, limit: parts.resources.limit },
      moment: extra,
      rows: rows.length,
      count: countByState(rows.map(({ source }) => nameState(source))),
      empty: 'No environments yet. Open a file, review its plan, and build it.',
    }),
  }
}

export const markCurrent = (list: EnvironmentList, name: string): EnvironmentList => ({
  ...list,
  rows: list.rows.map((row) => ({ ...row, isCurrent: row.source.environment.name === name })),
})

/** `2 running, 1 stopped` */
const countByState = (states: string[]): string =>
  [...new Set(states)]
    .map((state) => `${states.filter((one) => one === state).length} ${state}`)
    .join(', ')

const rowOf = (source: EnvironmentRow): Row => ({
  id: domId('environment', source.environment.id),
  name: shown(source.environment.name),
  sign: source.attention ? 'attention' : environmentSign(source)[0],
  state: source.attention ?? describeState(source),
  file: source.file ? `${source.file}.yaml` : '',
  place: describePlace(source.environment),
  lease: source.lease ?? '',
  cost: source.usd > 0 ? usd(source.usd) : '',
  source,
})

const row = (r: Drawn<Row>): Html =>
  html`<li id="${r.id}" data-is="${r.sign}">${glyph(r.sign)}<a href="${paths.environment(r.name)}"${r.isCurrent ? html` aria-current="page"` : ''}><strong>${r.name}</strong></a><span class="fig">${r.cost}</span><p class="note">${[r.file, r.place].filter(Boolean).join(', ')}</p><p><span>${r.state}</span> <span class="note">${r.lease}</span></p></li>
`

const columns: TextColumn<Row>[] = [
  { head: 'Environment', text: (r) => r.name, most: 40 },
  { head: 'State', text: (r) => r.state, most: 50 },
  { head: 'File', text: (r) => r.file, most: 45 },
  { head: 'Container', text: (r) => r.place, most: 60 },
  { head: 'Lease', text: (r) => r.lease },
  { head: 'Cost', text: (r) => r.cost, align: 'right' },
]

export const environments = {
  name: 'environments',
  title: 'Environments',
  topic: {
    words: 'environment env sandbox devbox',
    weak: 'yaml lease',
    beside: 'container build built failed running up expire which_node',
    tainted: true,
  },
  model,
  html: (m) => section(m.frame, html`<ul class="environment-list">${m.rows.map(row)}</ul>`),
  row,
  text: (m) => textOf(m.frame, columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map((r) => environmentJson(r.source)),
    ),
} satisfies Panel<Model<Row>>
