/** What Jarvis is doing: its level, its actions and its costs. */

import { html } from 'hono/html'
import type { Events } from '../../lib/base/events/types.ts'
import { count, dollars, percent } from '../../lib/base/format.ts'
import { describeRecord, recordOfAction } from '../../lib/base/sentences/record.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { levelWords, type SafetyBadge } from '../components/automation-badge.ts'
import { moment } from '../components/labels.ts'
import { jsonOf, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import type { TextColumn } from '../components/text-table.ts'
import { findWork, STATE_WORDS } from '../jarvis/state.ts'
import type { Html } from '../layout.ts'
import { recordIn } from './history.ts'
import type { LoadCurve, Model, Panel, PanelData, Today } from './types.ts'

export type JarvisRow = { id: string; what: string; is: string }
export type JarvisModel = Model<JarvisRow> & {
  now: string
  day: LoadCurve
  stopped: boolean
  safety: SafetyBadge | undefined
}

const model = (_: ClusterSnapshot, extra: PanelData): JarvisModel => {
  const { underWay = [], stopped, past } = extra
  const day = past?.day ?? []
  const rows = rowsOf(extra, day)
  return {
    rows,
    now: nameActivity(extra),
    day,
    stopped: stopped !== undefined,
    safety: extra.safety,
    frame: frameOf({
      name: 'jarvis',
      title: 'Jarvis',
      // Known at any time, without the cluster.
      part: { at: extra.now, limit: Number.POSITIVE_INFINITY },
      moment: extra,
      rows: rows.length,
      count: underWay.length > 0 ? `${count(underWay.length, 'action')} running` : '',
      empty: '',
    }),
  }
}

const nameActivity = (extra: PanelData): string => {
  if (extra.stopped) return 'stopped'
  const { is } = findWork(extra)
  if (extra.underWay?.length || is === 'repairing' || is === 'working') return 'acting'
  return is === 'watching' ? 'watching, no action running' : STATE_WORDS[is].toLowerCase()
}

const rowsOf = (extra: PanelData, day: LoadCurve): JarvisRow[] => {
  const { today, stopped, safety, costs } = extra
  const row = (id: string, what: string, is: string | undefined): JarvisRow[] =>
    is === undefined ? [] : [{ id: `jarvis-${id}`, what, is }]
  return [
    ...row('stop', 'STOP', stopped && `pressed by ${shown(stopped.by)}`),
    ...row('breaker', 'Circuit breaker', safety?.breaker && 'tripped'),
    ...row('level', 'Level', safety && levelTitle(safety)),
    ...row(
      'waiting',
      'Waiting',
      safety?.waiting ? `${count(safety.waiting, 'approval')}` : undefined,
    ),
    ...row('actions', 'Actions', today && `${today.actions || 'none'} today`),
    ...row('last', 'Last action', lastAction(extra)),
    ...row('loud', 'Warnings', today && notedOf(today)),
    ...row('load', 'Load', loadOf(day)),
    ...row('spent', 'Models', costs?.month.calls ? `${dollars(costs.today.usd)} today` : undefined),
  ]
}

/** In the words of the settings: `4 (repairs)`. */
const levelTitle = (safety: SafetyBadge): string =>
  levelWords(safety.title ? { ...safety, name: `(${safety.title.toLowerCase()})` } : safety)

const lastAction = (extra: PanelData): string | undefined => {
  const last = extra.events.find(({ kind }) => kind === 'action.finished')
  if (!last) return undefined
  const action = last.payload as Events['action.finished']
  const record = recordIn(last.episode) ?? recordOfAction({ ...action, who: action.by }, undefined)
  return `${moment(last.episode?.job?.endedAt ?? last.at, extra)} ${shown(describeRecord(record))}`
}

const notedOf = ({ warnings }: Today): string =>
  warnings === 0 ? 'no warnings today' : `${count(warnings, 'warning')} today`

/** Mean and peak of the day, as far as there are readings. */
const loadOf = (day: LoadCurve): string | undefined => {
  const seen = day.filter((v): v is number => v !== null)
  if (seen.length === 0) return undefined
  const mean = seen.reduce((sum, v) => sum + v, 0) / seen.length
  return `mean ${percent(mean)}, peak ${percent(Math.max(...seen))}`
}

const jarvisRow = (r: JarvisRow): Html =>
  html`<div id="${r.id}"><dt>${r.what}</dt><dd>${r.is}</dd></div>
`

const columns: TextColumn<JarvisRow>[] = [
  { head: 'What', text: (r) => r.what },
  { head: 'Is', text: (r) => r.is, most: 100 },
]

export const jarvis = {
  name: 'jarvis',
  title: 'Jarvis',
  topic: false,
  model,
  html: (m) =>
    section(m.frame, html`<dl class="pairs">${m.rows.map(jarvisRow)}</dl>`, {
      action: html`${m.now}`,
    }),
  row: jarvisRow,
  // The curve is in the JSON alone.
  compared: (m) => ({ ...m, day: [] }),
  text: (m) => textOf(m.frame, columns, m.rows),
  json: (m) => ({
    ...jsonOf(
      m.frame,
      m.rows.map(({ what, is }) => ({ what, is: is.replace(/\u2009/g, ' ') })),
    ),
    doing: m.now,
    level: m.safety?.level ?? null,
    waiting: m.safety?.waiting ?? null,
    breaker: m.safety?.breaker?.reason ?? null,
    day: m.day,
  }),
} satisfies Panel<JarvisModel>
