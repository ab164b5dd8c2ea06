/** The page of a node: graphs, guests, actions, hardware, storage, services and disks. */

import { html } from 'hono/html'
import { sensorLabel } from '../../lib/base/display-names.ts'
import { age, bytes, count, duration, percent } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { PhysicalDisk } from '../../lib/cluster/proxmox/nodes.ts'
import type { NodeService, NodeStatus } from '../../lib/cluster/proxmox/types.ts'
import type { Load } from '../../lib/cluster/state/load.ts'
import type { GuestState, NodeState, StorageState } from '../../lib/cluster/state/types.ts'
import type { Thresholds } from '../../lib/incidents/thresholds.ts'
import { appsPanel } from '../applications/of-machine.ts'
import type { Tile } from '../applications/tiles.ts'
import { tierBadge } from '../components/badge.ts'
import { button, linkButton } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { guestWords, part, reachWords, use } from '../components/labels.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { type ChangeList, changesPanel, listChangeAssets } from '../incidents/changes.ts'
import { keptNotesPanel } from '../incidents/kept-notes.ts'
import { type ObjectProblems, problemsPanel, worstSign } from '../incidents/object-problems.ts'
import type { Html } from '../layout.ts'
import type { ProblemSigns } from '../panels/problem-signs.ts'
import type { EventLine } from '../panels/types.ts'
import { loadPanel } from '../usage/load.ts'
import { diskPanel, type MachineUsage, memoryPanel, proxmoxFact } from '../usage/machine.ts'
import { marksOf } from './event-list.ts'
import { type Curve, curvePanel, graphAssets, networkCurve, type Past } from './graphs.ts'
import { eventsPanel } from './guest.ts'
import { type Got, gotPanel, nothing, PAGE_LIMIT_MS, withDeferred } from './loaded.ts'
import { type HeaderFact, head, type PageBody, pairs } from './page-header.ts'
import { type Guarded, guardedFact } from './protected-badge.ts'
import { rangeSwitch } from './time-range.ts'

export type NodePage = {
  now: number
  timeZone: string
  node: NodeState
  signs: ProblemSigns
  thresholds: Thresholds
  /** Time of the last good reading; undefined = none yet. */
  at: number | undefined
  guests: GuestState[]
  /** These run on the node itself. */
  apps?: readonly Tile[] | undefined
  storages: StorageState[]
  past: Past
  usage?: MachineUsage | undefined
  /** Only while it is online. */
  load?: Load | undefined
  status: Got<NodeStatus>
  services: Got<NodeService[]>
  disks: Got<PhysicalDisk[]>
  protectedObject: Guarded
  problems: ObjectProblems
  events: EventLine[]
  changes?: ChangeList | undefined
  /** `whyNot`: why the actions are disabled; undefined = they are not. */
  actions?: { whyNot: string | undefined } | undefined
}

const temperature: Curve = {
  id: 'temperature',
  title: 'Temperature',
  kind: 'number',
  series: [{ key: 'temperature', words: '°C' }],
}

export const nodeCurves = ({ node: n, past, thresholds }: NodePage): Curve[] => [
  {
    id: 'cpu',
    title: 'CPU',
    kind: 'percent',
    series: [{ key: 'cpu', words: n.cores ? `of ${count(n.cores, 'core')}` : 'used' }],
    limit: thresholds.cpu,
  },
  {
    id: 'memory',
    title: 'Memory',
    kind: 'bytes',
    series: [{ key: 'memory', words: n.memory ? `of ${bytes(n.memory.total)}` : 'used' }],
    top: n.memory?.total,
    limit: n.memory && n.memory.total * thresholds.memory,
  },
  { id: 'load', title: 'Load', kind: 'number', series: [{ key: 'load', words: 'processes' }] },
  networkCurve,
  ...(n.temperatures?.hottest || past.series.temperature?.some(Boolean) ? [temperature] : []),
]

export const nodePage = (m: NodePage): PageBody => {
  const { node: n, past } = m
  const marks = marksOf(m.events, m.timeZone)
  const [cpu, memory, load, network, heat] = nodeCurves(m).map((c) => curvePanel(past, c, marks, m))
  const page: PageBody = {
    title: shown(n.name),
    assets: [
      ...graphAssets,
      'app-icons.css',
      'changes.css',
      'machine-usage.css',
      ...listChangeAssets(m.changes),
    ],
    body: html`${head([{ text: 'Nodes', href: paths.nodes() }, { text: shown(n.name) }], {
      sign: worstSign(m.problems) ?? signOf(n),
      title: shown(n.name),
      facts: [...factWords(m), ...proxmoxFact(m.usage), ...guardedFact(m.protectedObject)],
      right: html`${linkButton({ text: 'Terminal', icon: 'terminal', href: paths.terminals(keyOf('node', n.name)) })}${rangeSwitch(
        past.range,
        (range) => paths.node(n.name, range),
      )}`,
    })}
<div class="columns three">
<div>${cpu}${loadPanel(m.load, m.at, m.now)}${load}${heat}${eventsPanel(m)}</div>
<div>${memory}${network}${appsPanel(m.apps)}${guestsPanel(m)}${m.changes?.changes.length ? changesPanel(m.changes, m) : ''}</div>
<div>${problemsPanel(m.problems, m)}${keptNotesPanel(m.problems.notes, m)}${m.actions ? nodeActionsPanel(m, m.actions) : ''}${memoryPanel(m.usage, m.now)}${machinePanel(m)}${storagesPanel(m)}${diskPanel(m.usage, m.now)}${servicesPanel(m)}${disksPanel(m)}</div>
</div>`,
  }
  return withDeferred(page, { services: m.services, disks: m.disks })
}

const signOf = (n: NodeState): { state: StateSign; label: string } =>
  n.reach === 'online'
    ? { state: 'well', label: 'online' }
    : n.reach === 'offline'
      ? { state: 'failed', label: 'offline' }
      : { state: 'unknown', label: 'unknown' }

/** Safe to show; the same in the head of the page and on a terminal. */
export const factWords = ({ node: n, ...m }: NodePage): string[] => [
  n.reach === 'online' ? `up ${duration(n.uptime)}` : reachWords(n.reach, n.since, m),
  ...(n.aliases.length ? [`also called ${n.aliases.map((a) => shown(a)).join(', ')}`] : []),
  ...(n.address ? [shown(n.address)] : []),
  ...(n.votes === undefined ? [] : [count(n.votes, 'vote')]),
  ...(m.at === undefined
    ? ['no data yet']
    : m.now - m.at > 30_000
      ? [`updated ${age(m.at, m.now)} ago`]
      : []),
]

/** Version, hardware and load as the node reports them. */
export const machinePairs = (s: NodeStatus): [string, string][] => [
  ['Proxmox VE', shown(s.pveversion.replace(/^pve-manager\//, '').split('/')[0] ?? '')],
  ['Kernel', shown(s.kernel)],
  ['Processor', `${shown(s.cpuinfo.model)}`],
  [
    'Cores',
    `${s.cpuinfo.cores} in ${count(s.cpuinfo.sockets, 'socket')}, ${s.cpuinfo.cpus} threads`,
  ],
  ['Load over 1, 5, 15 min', s.loadavg.map((l) => l.toFixed(2)).join(', ')],
  ['Memory', use(s.memory)],
  ['Swap', s.swap ? use(s.swap) : 'none'],
  ['Root', `${use(s.rootfs)}, ${percent(part(s.rootfs))}`],
]

/** Each sensor, the hottest first; or why there are none. */
export const warmthPairs = ({ temperatures: t }: NodeState): [string, string][] => {
  if (!t) return []
  if (t.sensors.length === 0) return [['Temperature', shown(t.failure?.text, 'not known')]]
  return t.sensors
    .slice(0, 6)
    .map((s) => [
      `Temperature of ${sensorLabel(s.name, shown)}`,
      `${Math.round(s.celsius)}\u2009°C`,
    ])
}

const machinePanel = (m: NodePage) =>
  gotPanel(m.status, {
    id: 'machine',
    title: 'Machine',
    now: m.now,
    body: (s) => {
      const rows: HeaderFact[] = [...machinePairs(s), ...warmthPairs(m.node)]
      return pairs(m.node.mac ? [...rows, ['Wake-on-LAN', shown(m.node.mac)]] : rows)
    },
  })

const nodeActions = [
  [
    'reboot',
    'Restart',
    'restart',
    'Its guests are shut down first. Those that start at boot come back.',
  ],
  [
    'shutdown',
    'Shut down',
    'power',
    'Its guests are shut down first. It stays off until it is woken.',
  ],
] as const

const nodeActionsPanel = (m: NodePage, { whyNot }: { whyNot: string | undefined }): Html =>
  panel({
    id: 'actions',
    title: 'Actions',
    state: 'fresh',
    at: m.now,
    now: m.now,
    limit: PAGE_LIMIT_MS,
    body: html`<ul class="actions">${nodeActions.map(([verb, text, icon, words]) =>
      whyNot === undefined
        ? html`<li><form method="post" action="${paths.nodeAction(m.node.name, verb)}"><input type="hidden" name="next"
  value="${paths.node(m.node.name)}">${button({ text, icon, kind: 'danger', asks: true })}</form>${tierBadge('RED')}<span>${words}</span></li>`
        : html`<li><button class="btn" disabled aria-describedby="action-${verb}-why">${text}</button>${tierBadge('RED')}<span
  id="action-${verb}-why">${shown(whyNot)}</span></li>`,
    )}</ul>`,
  })

const listPanel = (
  m: NodePage,
  p: { id: string; title: string; count: number; empty: string; body: () => Html },
): Html =>
  panel({
    id: p.id,
    title: p.title,
    state: m.at === undefined ? 'loading' : p.count === 0 ? 'empty' : 'fresh',
    at: m.at,
    now: m.now,
    limit: PAGE_LIMIT_MS,
    count: p.count === 0 ? undefined : String(p.count),
    body: p.count === 0 ? nothing(p.empty) : p.body(),
  })

const guestsPanel = (m: NodePage) =>
  listPanel(m, {
    id: 'node-guests',
    title: 'Guests',
    count: m.guests.length,
    empty: 'No guests on this node.',
    body: () =>
      html`<table class="plain"><thead><tr><th scope="col">Name</th><th scope="col" class="n">CPU</th>
<th scope="col" class="n">Memory</th><th scope="col" class="right">State</th></tr></thead><tbody>
${m.guests.map((g) => {
  const on = g.condition === 'running' || g.condition === 'paused'
  return html`<tr data-is="${g.condition}"><th scope="row">${glyph(m.signs.get(keyOf('guest', guestRef(g))) ?? guestSign(g))} <a href="${paths.guest(guestRef(g))}"><span
  class="fig">${guestRef(g)}</span> ${shown(g.name, '')}</a></th><td class="n">${on ? percent(g.cpu) : '–'}</td>
<td class="n">${on ? bytes(g.memory?.used) : '–'}</td><td class="right">${guestWords(g)}</td></tr>
`
})}</tbody></table>`,
  })

const guestSign = (g: GuestState): StateSign =>
  g.condition === 'running' ? 'well' : g.condition === 'stopped' ? 'off' : 'unknown'

const storagesPanel = (m: NodePage) =>
  listPanel(m, {
    id: 'node-storages',
    title: 'Storage',
    count: m.storages.length,
    empty: 'No storage on this node.',
    body: () =>
      html`<table class="plain"><thead class="unseen"><tr><th scope="col">Storage</th><th scope="col">State</th><th scope="col">Used</th></tr></thead><tbody>
${m.storages.map(
  (s) =>
    html`<tr><th scope="row"><a href="${paths.storage(s.id)}">${shown(s.storage)}</a></th>
<td>${s.condition === 'available' ? (s.shared ? 'shared' : '') : s.condition}</td>
<td class="n">${s.condition === 'available' ? `${use(s.use)}, ${percent(part(s.use))}` : '–'}</td></tr>
`,
)}</tbody></table>`,
  })

const ALWAYS_NEEDED = ['pve-cluster', 'pvedaemon', 'pveproxy', 'pvestatd']

/** A service that should run and does not. */
export const isFailing = (s: NodeService): boolean =>
  s.state !== 'running' &&
  s.active !== 'active' &&
  (s.active !== 'inactive' || ALWAYS_NEEDED.includes(s.service))

const servicesPanel = (m: NodePage) =>
  gotPanel(m.services, {
    id: 'services',
    title: 'Services',
    now: m.now,
    count: (list) =>
      `${list.filter((s) => s.state === 'running').length} of ${list.length} running`,
    body: (list) =>
      list.length === 0
        ? nothing('No services reported.')
        : html`<details${list.some(isFailing) ? html` open` : ''}><summary>${summaryOf(list)}</summary><table
  class="plain"><thead class="unseen"><tr><th scope="col">Service</th><th scope="col">State</th></tr></thead><tbody>
${[...list]
  .sort((a, b) => Number(isFailing(b)) - Number(isFailing(a)))
  .map(
    (s) =>
      html`<tr><th scope="row" title="${shown(s.desc, s.service)}">${shown(s.service)}</th>
<td class="right">${isFailing(s) ? glyph('attention', 'needs attention') : ''} ${shown(s.state)}${
        s.active && s.active !== 'active' ? `, ${shown(s.active)}` : ''
      }</td></tr>
`,
  )}</tbody></table></details>`,
  })

const summaryOf = (list: NodeService[]): string => {
  const bad = list.filter(isFailing)
  return bad.length === 0
    ? 'No service has failed.'
    : `${bad.map((s) => shown(s.service)).join(', ')} ${bad.length === 1 ? 'is' : 'are'} not running.`
}

const disksPanel = (m: NodePage) =>
  gotPanel(m.disks, {
    id: 'disks',
    title: 'Disks',
    now: m.now,
    count: (list) => (list.length ? String(list.length) : undefined),
    body: (list) =>
      list.length === 0
        ? nothing('No disks reported.')
        : html`<table class="plain"><thead class="unseen"><tr><th scope="col">Disk</th><th scope="col">Health</th><th scope="col">Size</th></tr></thead><tbody>
${list.map(
  (d) =>
    html`<tr><th scope="row" title="${shown(d.model, d.path)}">${shown(d.path)} <span class="where">${shown(d.model, '')}</span></th>
<td>${isHealthy(d) ? '' : glyph('attention', 'needs attention')} ${diskWords(d)}</td><td class="n">${bytes(d.size)}</td></tr>
`,
)}</tbody></table>`,
  })

const isHealthy = (d: PhysicalDisk) => /^(PASSED|OK|UNKNOWN)$/i.test(d.health)

export const diskWords = (d: PhysicalDisk): string =>
  [shown(d.health), d.lifeLeft === undefined ? '' : `${percent(d.lifeLeft)} life left`]
    .filter(Boolean)
    .join(', ')
