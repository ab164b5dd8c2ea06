/** Each panel as rows for the wall: a sign, a name, a few words, two figures at most. */

import { DASH, duration, percent } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { titleOf } from '../../lib/base/sentences/incidents.ts'
import { fillBesideName, nameSubject } from '../../lib/base/sentences/problem.ts'
import { guestRef } from '../../lib/base/sites.ts'
import type { WallPanelName } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { part } from '../components/labels.ts'
import type { Frame } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import { taskTypeWords } from '../components/task-types.ts'
import type { WallRow, WallSign } from '../components/wall-screen.ts'
import { type BackupRow, backups } from './backups.ts'
import { type CheckRow, checks } from './checks.ts'
import { type CostRow, costs } from './costs.ts'
import { type EventPanelRow, events } from './events.ts'
import type { GuestRow } from './guest-row.ts'
import { guests } from './guests.ts'
import { type IncidentRow, incidents } from './incidents.ts'
import { type JarvisRow, jarvis } from './jarvis.ts'
import { type NodeRow, nodes } from './nodes.ts'
import { type PowerRow, power, powerWords } from './power.ts'
import { type ProblemSigns, signFor, signsOf } from './problem-signs.ts'
import { quorum, type VoteRow } from './quorum.ts'
import { type StoragePanelRow, storage } from './storage.ts'
import { type TaskPanelRow, tasks } from './tasks.ts'
import { type TemperatureRow, temperatures } from './temperatures.ts'
import type { Model, Panel, PanelData, PanelRow } from './types.ts'

const nodeRow = ({ name, is, state, source: n }: NodeRow, signs: ProblemSigns): WallRow => ({
  sign: is !== 'online' || !n.permitted ? 'unknown' : signFor(signs, keyOf('node', n.name), 'well'),
  name,
  words: is === 'online' && n.permitted ? `up ${duration(n.uptime)}` : state,
  figures: [`CPU ${percent(n.cpu)}`, `RAM ${percent(part(n.memory))}`],
})

const guestSigns: Record<GuestRow['is'], WallSign> = {
  running: 'well',
  stopped: 'off',
  crashed: 'failed',
  unknown: 'unknown',
  paused: 'attention',
  other: 'attention',
}
const guestRow = (
  { name, is, node, state, source: g }: GuestRow,
  signs: ProblemSigns,
): WallRow => ({
  sign: is === 'unknown' ? 'unknown' : signFor(signs, keyOf('guest', guestRef(g)), guestSigns[is]),
  name,
  words: is === 'running' && !g.lock ? node : `${node}, ${state}`,
  figures: is === 'running' ? [`CPU ${percent(g.cpu)}`, `RAM ${percent(part(g.memory))}`] : [],
})

const storageRow = (
  { name, is, state, where, forecast, source: s }: StoragePanelRow,
  signs: ProblemSigns,
): WallRow => ({
  sign: signFor(signs, keyOf('storage', s.id), is === 'available' ? 'well' : 'unknown'),
  name,
  words: is !== 'available' ? state : forecast === DASH ? where : forecast,
  figures: [is === 'available' ? percent(part(s.use)) : DASH],
})

const voteRow = ({ name, is, state, votes }: VoteRow): WallRow => ({
  sign: is === 'online' ? 'well' : 'unknown',
  name,
  words: state,
  figures: [votes],
})

const taskSigns: Record<TaskPanelRow['is'], WallSign> = {
  running: 'well',
  ok: 'well',
  warnings: 'attention',
  stopped: 'off',
  failed: 'failed',
}
const taskRow = ({ type, node, is, outcome, at, source: t }: TaskPanelRow): WallRow => ({
  sign: taskSigns[is],
  name: t.object ? `${taskTypeWords(type)} ${shown(t.object)}` : taskTypeWords(type),
  words: is === 'ok' || is === 'running' ? `${is} on ${node}` : outcome,
  figures: [at],
})

const heatSigns: Record<TemperatureRow['is'], WallSign> = {
  well: 'well',
  warm: 'attention',
  critical: 'failed',
  unknown: 'unknown',
}
const temperatureRow = ({ node, sensor, is, now, state }: TemperatureRow): WallRow => ({
  sign: heatSigns[is],
  name: node,
  words: is === 'unknown' ? state : sensor,
  figures: [now],
})

const backupRow = ({ name, is, last, storage }: BackupRow): WallRow => ({
  sign: is === 'kept' ? 'well' : is === 'never' ? 'attention' : 'unknown',
  name,
  words: is === 'kept' ? storage : last,
  figures: is === 'kept' ? [last] : [DASH],
})

const powerRow = ({ name, is, guests: carried, since, uptime }: PowerRow): WallRow => ({
  sign: is === 'on' ? 'well' : 'unknown',
  name,
  words: is === 'on' ? carried : `${powerWords[is]} since ${since}`,
  figures: [uptime],
})

const eventSigns: Record<EventPanelRow['severity'], WallSign> = {
  info: 'off',
  good: 'well',
  warn: 'attention',
  crit: 'failed',
}
const eventRow = ({ at, severity, words }: EventPanelRow): WallRow => ({
  sign: eventSigns[severity],
  name: at,
  words,
  figures: [],
})

const incidentSigns: { [sign in IncidentRow['sign']]?: WallSign } = {
  failed: 'failed',
  attention: 'attention',
  unknown: 'unknown',
  proven: 'well',
}
const incidentRow = ({ sign, source, at }: IncidentRow): WallRow => ({
  sign: incidentSigns[sign] ?? 'off',
  name: shown(nameSubject(source)),
  words: shown(titleOf(source, fillBesideName)),
  figures: [at],
})

const jarvisRow = ({ id, what, is }: JarvisRow): WallRow => ({
  sign: id === 'jarvis-stop' ? 'attention' : 'well',
  name: what,
  words: is,
  figures: [],
})

const costRow = ({ what, figure, words, isWarn }: CostRow): WallRow => ({
  sign: isWarn ? 'attention' : 'well',
  name: what,
  words,
  figures: [figure],
})

export const checkSigns: Record<CheckRow['is'], WallSign> = {
  up: 'well',
  down: 'failed',
  flapping: 'attention',
  retrying: 'attention',
  pending: 'unknown',
  maintenance: 'off',
  paused: 'off',
}
const checkRow = ({ is, name, status, uptime, response }: CheckRow): WallRow => ({
  sign: checkSigns[is],
  name,
  words: status,
  figures: [uptime, response],
})

/** Log-ins and tokens are private: a wall hangs where visitors read it. */
const isForHalls = ({ kind }: EventPanelRow) => !/^(session|token)\./.test(kind)

export type WallPanel = { frame: Frame; rows: WallRow[] }
type Draw = (snapshot: ClusterSnapshot, extra: PanelData) => WallPanel

const bind =
  <R extends PanelRow, M extends Model<R>>(
    panel: Panel<M>,
    row: (row: R, signs: ProblemSigns) => WallRow,
    isShown: (row: R) => boolean = () => true,
  ): Draw =>
  (snapshot, extra) => {
    const { frame, rows } = panel.model(snapshot, extra)
    const signs = signsOf(snapshot, extra)
    return { frame, rows: rows.filter(isShown).map((r) => row(r, signs)) }
  }

export const wallPanels: Record<WallPanelName, Draw> = {
  nodes: bind(nodes, nodeRow),
  guests: bind(guests, guestRow),
  storage: bind(storage, storageRow),
  quorum: bind(quorum, voteRow),
  tasks: bind(tasks, taskRow),
  temperatures: bind(temperatures, temperatureRow),
  backups: bind(backups, backupRow),
  power: bind(power, powerRow),
  events: bind(events, eventRow, isForHalls),
  incidents: bind(incidents, incidentRow),
  jarvis: bind(jarvis, jarvisRow),
  costs: bind(costs, costRow),
  checks: bind(checks, checkRow),
}
