/** The temperatures of all sensors; a node without a reading shows the reason. */
import { sensorLabel } from '../../lib/base/display-names.ts'
import { count, DASH } from '../../lib/base/format.ts'
import type { ClusterSnapshot, NodeState, Sensor } from '../../lib/cluster/state/types.ts'
import { reachWords } from '../components/labels.ts'
import { isoOr, jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { frameOf, type Moment } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Model, Panel, PanelData } from './types.ts'

export type Heat = 'well' | 'warm' | 'critical' | 'unknown'

export type TemperatureRow = {
  id: string
  node: string
  sensor: string
  /** `58 °C` */
  now: string
  limits: string
  is: Heat
  state: string
  source: { node: NodeState; sensor?: Sensor | undefined; why?: string | undefined }
}

/** A sensor by its own levels; °C. */
export const heatOf = ({ celsius, warn, crit, isUnjudged }: Sensor): Heat =>
  isUnjudged ? 'unknown' : celsius >= crit ? 'critical' : celsius >= warn ? 'warm' : 'well'

const urgency: Record<Heat, number> = { critical: 2, warm: 1, well: 0, unknown: 0 }

const heatWords: Record<Heat, string> = {
  critical: 'critical',
  warm: 'warning',
  well: 'OK',
  unknown: 'unknown',
}

const degrees = (celsius: number) => `${Math.round(celsius)}\u2009°C`

const model = (snapshot: ClusterSnapshot, extra: PanelData): Model<TemperatureRow> => {
  const rows = snapshot.nodes
    .flatMap((node) => rowsOf(node, extra))
    .sort((a, b) => urgency[b.is] - urgency[a.is])
  const hot = rows.filter((r) => r.is === 'warm' || r.is === 'critical').length
  const sensors = rows.filter((r) => r.source.sensor).length
  return {
    rows,
    frame: frameOf({
      name: 'temperatures',
      title: 'Temperatures',
      part: snapshot.parts.temperatures,
      moment: extra,
      rows: rows.length,
      count: `${count(sensors, 'sensor')}${hot > 0 ? `, ${hot} over the limit` : ''}`,
      empty: 'No nodes.',
      notes: notesOf(snapshot.nodes),
    }),
  }
}

const rowsOf = (node: NodeState, m: Moment): TemperatureRow[] => {
  const sensors = node.temperatures?.sensors ?? []
  if (sensors.length === 0) return [blank(node, m)]
  return sensors.map((sensor) => {
    const is = heatOf(sensor)
    return {
      id: domId('temperature', `${node.name}/${sensor.name}`),
      node: shown(node.name),
      sensor: sensorLabel(sensor.name, shown),
      now: degrees(sensor.celsius),
      limits: sensor.isUnjudged ? DASH : `${Math.round(sensor.warn)} / ${degrees(sensor.crit)}`,
      is,
      state: sensor.isUnjudged ? 'no limits' : heatWords[is],
      source: { node, sensor },
    }
  })
}

/** A node without a reading has a row too: it is not known to be cool. */
const blank = (node: NodeState, m: Moment): TemperatureRow => {
  const why = whyNot(node, m)
  return {
    id: domId('temperature', node.name),
    node: shown(node.name),
    sensor: DASH,
    now: DASH,
    limits: DASH,
    is: 'unknown',
    state: why,
    source: { node, why },
  }
}

const whyNot = ({ reach, since, temperatures }: NodeState, m: Moment): string => {
  if (reach === 'offline') return reachWords(reach, since, m)
  if (!temperatures) return 'no reading'
  return temperatures.failure ? 'no sensor access' : 'no sensors'
}

const notesOf = (nodes: NodeState[]) =>
  nodes.flatMap(({ name, temperatures }) => {
    const failure = temperatures?.failure
    if (!failure) return []
    const words = [failure.text, failure.next]
      .filter(Boolean)
      .map((w) => shown(w))
      .join(' ')
    return [`No sensor access on ${shown(name)}: ${words}`]
  })

const table = createTable<TemperatureRow>({
  is: (r) => r.is,
  columns: [
    { key: 'node', head: 'Node', isRowHead: true, text: (r) => r.node, html: (r) => named(r.node) },
    { key: 'sensor', head: 'Sensor', text: (r) => r.sensor, html: (r) => named(r.sensor) },
    { key: 'now', head: 'Now', text: (r) => r.now, align: 'right' },
    { key: 'limits', head: 'Warning / critical', text: (r) => r.limits, align: 'right' },
    { key: 'state', head: 'State', class: 'is', text: (r) => r.state },
  ],
})

export const temperatures = {
  name: 'temperatures',
  title: 'Temperatures',
  topic: false,
  model,
  html: (m) => section(m.frame, table.html(m.rows)),
  row: table.row,
  text: (m) => textOf(m.frame, table.columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map(({ is, source: { node, sensor, why } }) => ({
        node: node.name,
        sensor: sensor?.name ?? null,
        celsius: sensor?.celsius ?? null,
        warnCelsius: sensor?.isUnjudged ? null : (sensor?.warn ?? null),
        criticalCelsius: sensor?.isUnjudged ? null : (sensor?.crit ?? null),
        state: is,
        at: isoOr(sensor && node.temperatures?.at),
        why: why ?? null,
      })),
    ),
} satisfies Panel<Model<TemperatureRow>>
