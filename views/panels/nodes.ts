/** The nodes with their load; a node without figures shows the reason. */

import { html } from 'hono/html'
import {
  bytesParts,
  count,
  DASH,
  duration,
  type Figure,
  percent,
  rate,
} from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { type Encoded, encode } from '../../lib/base/output/encode.ts'
import { siteField } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot, NodeState } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { Thresholds } from '../../lib/incidents/thresholds.ts'
import * as schemas from '../cluster/schemas.ts'
import { linkButton } from '../components/button.ts'
import type { PanelState } from '../components/freshness-edge.ts'
import type { StateSign } from '../components/icons.ts'
import {
  moment,
  reachWords,
  upFor,
  use,
  usedOf,
  wholePart,
  wholePercent,
} from '../components/labels.ts'
import {
  cpuRing,
  lastHour,
  meterList,
  type NodeMeter,
  nodeInstrument,
} from '../components/node-instrument.ts'
import type { Says } from '../components/panel.ts'
import { jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { type Frame, frameOf, type Moment } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import type { TextColumn } from '../components/text-table.ts'
import type { Html } from '../layout.ts'
import { worstOf } from './problem-signs.ts'
import type { Drawn, LoadCurve, Model, Panel, PanelData } from './types.ts'

export type NodeRow = Instrument & {
  id: string
  name: string
  is: 'online' | 'lost' | 'unknown'
  state: string
  source: NodeState
}

/** The figures of the instrument, rounded as they are drawn. */
type Instrument = {
  /** The name as URLs have it. */
  node: string
  role: string
  look: PanelState
  sign: StateSign
  signLabel: string
  says: Says | undefined
  uptime: string | undefined
  software: Software | undefined
  cpu: { value: number | undefined; peak: number | undefined } | undefined
  cpuLimit: number
  meters: NodeMeter[] | undefined
  hour: LoadCurve | undefined
  net: { down: Figure; up: Figure } | undefined
}

type Software = { version: string; updates: number; href: string | undefined }

const model = (snapshot: ClusterSnapshot, extra: PanelData): Model<NodeRow> => {
  const frame = frameOf({
    name: 'nodes',
    title: 'Nodes',
    part: snapshot.parts.resources,
    moment: extra,
    rows: snapshot.nodes.length,
    count: `${count(snapshot.nodes.length, 'node')}, ${snapshot.nodes.filter((n) => n.reach === 'online').length} online`,
    empty: 'No nodes. I look after very little, and I do it well.',
    notes: notesOf(snapshot.nodes),
  })
  return { rows: snapshot.nodes.map((n) => rowOf(n, extra, frame)), frame }
}

const rowOf = (n: NodeState, m: PanelData, frame: Frame): NodeRow => {
  const on = n.reach === 'online'
  return {
    id: domId('node', n.name),
    name: shown(n.name),
    is: on ? 'online' : n.reach === 'offline' ? 'lost' : 'unknown',
    state: on && !n.permitted ? 'online, figures not permitted' : reachWords(n.reach, n.since, m),
    ...instrumentOf(n, m, frame),
    source: { ...n, mac: n.mac ?? m.wakes?.get(n.name)?.mac },
  }
}

const instrumentOf = (n: NodeState, m: PanelData, frame: Frame): Instrument => {
  const look = lookOf(n, frame)
  const hasFigures = look === 'fresh' || look === 'stale'
  const hour = hasFigures ? m.past?.nodes.get(n.name) : undefined
  const thresholds = m.thresholds(keyOf('node', n.name))
  const meters = hasFigures ? metersOf(n, thresholds, m) : undefined
  return {
    node: n.name,
    role: roleOf(n),
    look,
    ...signOf(n, look, meters, worstOf(m.problems).get(keyOf('node', n.name))),
    says: hasFigures ? undefined : saysOf(n, m),
    uptime: hasFigures && n.uptime !== undefined ? `up ${upFor(n.uptime)}` : undefined,
    software: hasFigures ? softwareOf(n, m) : undefined,
    cpu: hasFigures ? { value: wholePercent(n.cpu), peak: wholePercent(peakOf(hour)) } : undefined,
    cpuLimit: thresholds.cpu,
    meters,
    hour,
    net: hasFigures ? n.net && { down: rateParts(n.net.in), up: rateParts(n.net.out) } : undefined,
  }
}

const softwareOf = ({ name, address }: NodeState, m: PanelData): Software => {
  const { version, updates = 0 } = m.softwareOf?.(name) ?? {}
  return { version: cut(shown(version ?? '', ''), 16), updates, href: webInterfaceAt(address) }
}

/** The address comes from the cluster, so only an IP address becomes a link. */
export const webInterfaceAt = (address = ''): string | undefined => {
  if (/^\d+(\.\d+){3}$/.test(address)) return `https://${address}:8006/`
  return /^[\da-f]*(:[\da-f]*){2,7}$/i.test(address) ? `https://[${address}]:8006/` : undefined
}

const softwareLine = ({ version, updates, href }: Software, node: string): Html => {
  const name = version ? `PVE ${version}` : 'Proxmox'
  const link = html`<a href="${href}" target="_blank" rel="noreferrer" title="Open ${node} in Proxmox">${name}</a>`
  return html`<p class="software">${href ? link : version && name}${updates > 0 ? html` <span>${count(updates, 'update')}</span>` : ''}</p>`
}

/** A lost node is "unknown", not "off": it may run and have lost its network. */
const lookOf = (n: NodeState, { state }: Frame): PanelState => {
  if (state === 'stale') return 'stale'
  if (n.reach !== 'online') return 'unknown'
  return n.permitted ? 'fresh' : 'forbidden'
}

const saysOf = (n: NodeState, m: Moment): Says | undefined => {
  const closer = linkButton({ text: 'Details', href: paths.node(n.name) })
  if (n.reach === 'offline')
    return {
      first: `Offline since ${moment(n.since, m)}.`,
      rest: n.planned
        ? `It ${n.planned === 'reboot' ? 'is restarting' : 'was shut down'}, as requested.`
        : 'It is not responding and does not count for the quorum.',
      step: closer,
    }
  if (n.reach === 'unknown')
    return {
      first: 'No data.',
      rest: `No answer since ${moment(n.since, m)}.`,
      step: closer,
    }
  if (n.permitted) return undefined
  return {
    first: 'Permission denied.',
    rest: lackOf(n),
    step: html`<details class="shows"><summary class="btn">Show the command</summary><code>${shown(n.grant ?? '')}</code></details>`,
  }
}

const lackOf = (n: NodeState) => `The token lacks Sys.Audit on /nodes/${shown(n.name)}.`

const notesOf = (nodes: NodeState[]) =>
  nodes
    .filter((n) => n.reach === 'online' && !n.permitted)
    .map((n) => `Permission denied: ${lackOf(n)} ${shown(n.grant ?? '')}`.trimEnd())

/** The whole instrument. It has no age of its own: the panel around it is dated. */
const nodeRow = (row: Drawn<NodeRow>): Html => {
  const { id, role, sign, signLabel, says, uptime, cpu, meters, hour, net } = row
  return nodeInstrument({
    id,
    role,
    sign,
    signLabel,
    says,
    uptime,
    software: row.software && softwareLine(row.software, row.name),
    cpu,
    cpuLimit: row.cpuLimit,
    meters,
    hour,
    net,
    name: html`<a href="${paths.node(row.node)}">${named(row.name)}</a>`,
    state: row.look,
    at: undefined,
    now: 0,
    limit: 0,
  })
}

/** `master · .50` */
const roleOf = ({ aliases, address }: NodeState) => {
  const octet = /^\d+\.\d+\.\d+(\.\d+)(?::\d+)?$/.exec(address ?? '')?.[1]
  return [aliases.map((a) => shown(a)).join(', '), octet].filter(Boolean).join(' · ')
}

const signOf = (
  n: NodeState,
  look: PanelState,
  meters: NodeMeter[] = [],
  problem?: PresentProblem,
): { sign: StateSign; signLabel: string } => {
  if (look === 'stale') return { sign: 'old', signLabel: 'an old reading' }
  if (n.reach === 'offline') return { sign: n.planned ? 'off' : 'failed', signLabel: 'offline' }
  if (look !== 'fresh') return { sign: 'unknown', signLabel: 'unknown' }
  if (problem) return { sign: 'attention', signLabel: shown(problem.says) }
  return meters.some((m) => m.over)
    ? { sign: 'attention', signLabel: 'needs attention' }
    : { sign: 'well', signLabel: 'up' }
}

const peakOf = (hour: LoadCurve | undefined) => {
  const seen = hour?.filter((v): v is number => v !== null) ?? []
  return seen.length > 0 ? Math.max(...seen) : undefined
}

const rateParts = (n: number): Figure => {
  const { figure, unit } = bytesParts(n)
  return { figure, unit: `${unit}/s` }
}

const metersOf = (
  n: NodeState,
  thresholds: Thresholds,
  { hasSshKey = true }: PanelData,
): NodeMeter[] => [
  space('RAM', n.memory, thresholds.memory),
  space('Root', n.root, thresholds.diskWarn),
  // Without SSH there are no temperatures.
  ...(hasSshKey ? [warmth(n)] : swapOf(n)),
]

const swapOf = ({ swap }: NodeState): NodeMeter[] => (swap ? [space('Swap', swap)] : [])

const space = (label: string, of: NodeState['memory'], limit?: number): NodeMeter => {
  const { used, rest } = usedOf(of)
  const value = wholePart(of)
  return {
    label,
    figure: used,
    rest,
    value,
    limit,
    brief: percentFigure(value),
    over: value !== undefined && limit !== undefined && value >= limit,
  }
}

const percentFigure = (value: number | undefined): Figure =>
  value === undefined
    ? { figure: DASH, unit: '' }
    : { figure: String(Math.round(value * 100)), unit: '%' }

/** The end of the scale, °C: chips of servers switch themselves off about here. */
const HOTTEST = 100

const warmth = ({ temperatures }: NodeState): NodeMeter => {
  // A disk over its limit can be cooler than a processor within its own.
  const top =
    temperatures?.sensors.find((s) => s.celsius >= s.warn && !s.isUnjudged) ?? temperatures?.hottest
  if (!top) {
    const none = { figure: DASH, unit: '' }
    const rest = temperatures && !temperatures.failure ? 'no sensor' : 'not read'
    return { label: 'Temp', figure: none, rest, value: undefined, brief: none }
  }
  const figure = { figure: String(Math.round(top.celsius)), unit: '°C' }
  const over = top.celsius >= top.warn
  return {
    label: 'Temp',
    figure,
    rest: over ? `of ${Math.round(top.warn)}` : '',
    value: wholePercent(top.celsius / HOTTEST),
    limit: Math.min(1, top.warn / HOTTEST),
    brief: figure,
    over,
  }
}

/** Stable keys; what is not known, or was known of a node that is off, is null. */
export const nodeJson = (n: NodeState): Encoded<typeof schemas.node> => {
  const unseen = n.reach === 'offline' && {
    cpu: null,
    memory: null,
    root: null,
    uptimeS: null,
    net: null,
  }
  return encode(schemas.node, { ...n, ...siteField(n), uptimeS: n.uptime, ...unseen })
}

/** Figures of a node that does not answer now are those of the last reading, which the panel dates. */
const figure =
  (text: (n: NodeState) => string) =>
  ({ is, source }: NodeRow): string =>
    is === 'lost' ? DASH : text(source)

const columns: TextColumn<NodeRow>[] = [
  { head: 'Node', text: (r) => r.name },
  { head: 'State', text: (r) => r.state },
  { head: 'CPU', text: figure((n) => percent(n.cpu)), align: 'right' },
  { head: 'Cores', text: ({ source: n }) => String(n.cores ?? DASH), align: 'right' },
  { head: 'Memory', text: figure((n) => use(n.memory)), align: 'right' },
  { head: 'Root', text: figure((n) => use(n.root)), align: 'right' },
  { head: 'Network', text: figure(netWords), align: 'right' },
  { head: 'Up', text: figure((n) => duration(n.uptime)), align: 'right' },
]

function netWords({ net }: NodeState): string {
  return net ? `↓ ${rate(net.in)} ↑ ${rate(net.out)}` : DASH
}

export const nodes = {
  name: 'nodes',
  title: 'Nodes',
  topic: false,
  model,
  // Missing permissions are shown in the node's own instrument.
  html: (m) => {
    const known = new Set(notesOf(m.rows.map((r) => r.source)))
    const notes = m.frame.notes.filter((n) => !known.has(n))
    return section({ ...m.frame, notes }, html`${m.rows.map(nodeRow)}`, { bare: true })
  },
  row: nodeRow,
  parts: [
    { selector: '.ring', fields: ['cpu', 'cpuLimit'], html: cpuRing },
    { selector: '.meters', fields: ['meters'], html: meterList },
    { selector: '.hour', fields: ['hour', 'net', 'cpuLimit'], html: lastHour },
  ],
  text: (m) => textOf(m.frame, columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map((r) => nodeJson(r.source)),
    ),
} satisfies Panel<Model<NodeRow>>
