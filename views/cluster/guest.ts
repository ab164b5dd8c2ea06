/** The page of a guest: power buttons and problems first, then services, load, log and settings. */

import { html } from 'hono/html'
import { age, bytes, count, duration } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import type { Ownership } from '../../lib/base/ownership.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { jobWords } from '../../lib/cluster/backups/condition.ts'
import type { CheckProposal } from '../../lib/cluster/checks/proposals.ts'
import type { GuestConfig } from '../../lib/cluster/proxmox/guest-decode.ts'
import type { NetworkAddress, Snapshot, StorageContent } from '../../lib/cluster/proxmox/types.ts'
import type {
  BackupState,
  GuestState,
  NodeState,
  StorageState,
} from '../../lib/cluster/state/types.ts'
import type { Thresholds } from '../../lib/incidents/thresholds.ts'
import { appsPanel } from '../applications/of-machine.ts'
import type { Tile } from '../applications/tiles.ts'
import { SAVED_STATE } from '../backups/model.ts'
import { deleteSnapshotForm } from '../backups/snapshots.ts'
import type { JudgedCheck } from '../checks/state.ts'
import { tag } from '../components/badge.ts'
import { linkButton } from '../components/button.ts'
import type { StateSign } from '../components/icons.ts'
import { guestWords, reachWords } from '../components/labels.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { type ChangeList, changesPanel, listChangeAssets } from '../incidents/changes.ts'
import { keptNotesPanel } from '../incidents/kept-notes.ts'
import { leaveAlone, leftAloneNotes } from '../incidents/leave-alone.ts'
import {
  monitoringPanel,
  type ObjectProblems,
  openProblemsPanel,
  worstSign,
} from '../incidents/object-problems.ts'
import type { Html } from '../layout.ts'
import { historyOf } from '../panels/history.ts'
import { isFailing } from '../panels/problem-signs.ts'
import type { EventLine } from '../panels/types.ts'
import { waitingPanel } from '../updates/list.ts'
import { type ProbationRow, probationsPanel } from '../updates/probations.ts'
import type { SiteUpdates } from '../updates/updates.ts'
import { diskPanel, type MachineUsage, memoryPanel, proxmoxFact } from '../usage/machine.ts'
import { feedOf, marksOf } from './event-list.ts'
import { type Curve, curvePanel, graphAssets, networkCurve, type Past } from './graphs.ts'
import { actionsPanel, type GuestActionsView, powerButtons, powerNote } from './guest-actions.ts'
import { compareForm } from './guest-comparison.ts'
import { configPairs } from './guest-config.ts'
import { dependenciesPanel } from './guest-dependencies.ts'
import { foldedEditForm, type GuestEdit } from './guest-edit.ts'
import { type InsideView, insidePanels } from './guest-inside.ts'
import { logPanel } from './guest-log.ts'
import { type Got, gotPanel, nothing, PAGE_LIMIT_MS, withDeferred } from './loaded.ts'
import { type HeaderFact, head, type PageBody, pairs } from './page-header.ts'
import { type Guarded, guardedFact } from './protected-badge.ts'
import { rangeSwitch, whenOf } from './time-range.ts'

export type GuestBackupRow = StorageContent & {
  storage: string
  isSavedState?: boolean | undefined
  owner?: Ownership
}

export type GuestPage = {
  now: number
  timeZone: string
  guest: GuestState
  thresholds: Thresholds
  /** All guests, to compare with. */
  guests?: readonly GuestState[]
  /** The viewer can open a terminal in it over SSH. */
  hasTerminal?: boolean | undefined
  node: NodeState | undefined
  /** Time of the last good reading; undefined = none yet. */
  at: number | undefined
  /** Those of its disks; undefined = not known. */
  storages?: readonly StorageState[] | undefined
  past: Past
  usage?: MachineUsage | undefined
  actions: GuestActionsView
  inside?: InsideView | undefined
  checks?: readonly JudgedCheck[] | undefined
  apps?: readonly Tile[] | undefined
  /** For admins only. */
  proposals?: readonly CheckProposal[] | undefined
  config: Got<GuestConfig>
  /** The keys of `config` that are not in effect yet; undefined = not known. */
  pending?: readonly string[] | undefined
  addresses: Got<NetworkAddress[]>
  snapshots: Got<Snapshot[]>
  backups: Got<GuestBackupRow[]>
  backup: BackupState | undefined
  protectedObject: Guarded
  problems: ObjectProblems
  probations?: readonly ProbationRow[]
  /** With this guest alone. */
  updates?: SiteUpdates | undefined
  mayOpenConsole?: boolean
  changes?: ChangeList | undefined
  /** Undefined if the viewer may not edit it. */
  edit?: GuestEdit | undefined
  events: EventLine[]
}

export const guestCurves = ({ guest: g, thresholds }: GuestPage): Curve[] => [
  {
    id: 'cpu',
    title: 'CPU',
    kind: 'percent',
    series: [{ key: 'cpu', words: g.cores ? `of ${count(g.cores, 'core')}` : 'used' }],
  },
  {
    id: 'memory',
    title: 'Memory',
    kind: 'bytes',
    series: [{ key: 'memory', words: g.memory ? `of ${bytes(g.memory.total)}` : 'used' }],
    top: g.memory?.total,
    limit: g.memory && g.memory.total * thresholds.memory,
  },
  {
    id: 'disk',
    title: 'Disk',
    kind: 'rate',
    series: [
      { key: 'diskread', words: 'read' },
      { key: 'diskwrite', words: 'written' },
    ],
  },
  networkCurve,
]

export const guestPage = (m: GuestPage): PageBody => {
  const { guest: g } = m
  const name = shown(g.name, guestRef(g))
  const page = {
    title: `${guestRef(g)} ${name}`,
    assets: [
      ...graphAssets,
      'guest.css',
      'machine-usage.css',
      'app-icons.css',
      'changes.css',
      'updates.css',
      ...listChangeAssets(m.changes),
    ],
    body: html`${head(
      [
        { text: 'Guests', href: paths.guests() },
        { text: shown(g.node), href: paths.node(g.node) },
        { text: guestRef(g) },
      ],
      {
        sign: worstSign(m.problems) ?? signOf(m),
        number: guestRef(g),
        title: name,
        facts: factsOf(m),
        right: html`${powerButtons(m.actions)}${terminalLink(m)}${consoleLink(m)}${m.guest.template ? '' : leaveAlone(m.problems.leaveAlone)}`,
      },
    )}
${powerNote(m.actions)}${leftAloneNotes(m.problems.leaveAlone)}${openProblemsPanel(m.problems, m)}${probationsPanel(m.probations ?? [], m.now, m.problems.mayAct)}${keptNotesPanel(m.problems.notes, m)}
<div class="guest-columns"><div>${stateColumn(m)}</div><div>${settingsColumn(m)}</div></div>`,
  }
  return withDeferred(page, {
    backups: m.backups,
    configuration: m.addresses,
    addresses: m.addresses,
  })
}

const stateColumn = (m: GuestPage): (Html | '')[] => [
  appsPanel(m.apps, m.proposals && { guest: guestRef(m.guest), proposals: m.proposals }),
  html`<div class="halves">${insidePanels(m.inside, m.thresholds, m.now)}</div>`,
  waitingPanel(m.updates, m.problems.mayAct, m.now),
  graphsOf(m),
  html`<div class="halves">${memoryPanel(m.usage, m.now)}${diskPanel(m.usage, m.now)}</div>`,
  m.inside?.mayAct && !m.guest.template ? logPanel(m.guest, m.now) : '',
  m.events.length > 0 ? eventsPanel(m) : '',
  m.changes?.changes.length || m.changes?.files ? changesPanel(m.changes, m) : '',
]

const settingsColumn = (m: GuestPage): (Html | '')[] => [
  backupsPanel(m),
  m.snapshots.value?.length === 0 ? '' : snapshotsPanel(m),
  actionsPanel(m.actions, m),
  settingsPanel(m),
  monitoringPanel(m.problems, m),
  dependenciesPanel(m),
]

const graphsOf = (m: GuestPage): Html => {
  const ref = guestRef(m.guest)
  const { range } = m.past
  const marks = marksOf(m.events, m.timeZone)
  return html`<div class="graph-tools">${rangeSwitch(range, (span) => paths.guest(ref, span))}${compareForm(ref, m.guests ?? [], range)}</div>
<div class="halves">${guestCurves(m).map((curve) => curvePanel(m.past, curve, marks, m))}</div>`
}

const consoleLink = ({ guest, mayOpenConsole }: GuestPage) =>
  mayOpenConsole
    ? linkButton({ text: 'Console', icon: 'terminal', href: paths.console(guestRef(guest)) })
    : ''

const signOf = ({ guest: g, checks }: GuestPage): { state: StateSign; label: string } => {
  if (g.condition === 'running' && checks?.some(isFailing))
    return { state: 'failed', label: 'running, but a service is down' }
  if (g.condition === 'running') return { state: 'well', label: 'running' }
  if (g.condition === 'unknown') return { state: 'unknown', label: 'unknown' }
  return { state: g.condition === 'stopped' ? 'off' : 'attention', label: guestWords(g) }
}

/** Safe to show; the same in the head of the page and on a terminal. */
export const factWords = ({ guest: g, node, ...m }: GuestPage): string[] => {
  const kind = `${g.kind === 'lxc' ? 'container' : 'virtual machine'} on ${shown(g.node)}`
  const off = node && node.reach !== 'online' ? ` (${reachWords(node.reach, node.since, m)})` : ''
  const state =
    g.condition === 'running'
      ? `up ${duration(g.uptime)}${g.lock ? `, locked (${shown(g.lock)})` : ''}`
      : `${guestWords(g)} since ${whenOf(g.since, m)}${g.atLeast ? ' or earlier' : ''}`
  const heard =
    m.at === undefined
      ? ['no data yet']
      : m.now - m.at > 30_000
        ? [`updated ${age(m.at, m.now)} ago`]
        : []
  return [kind + off, state, ...heard]
}

const terminalLink = ({ guest, hasTerminal }: GuestPage) =>
  hasTerminal
    ? linkButton({
        text: 'Terminal',
        icon: 'terminal',
        href: paths.terminals(keyOf('guest', guestRef(guest))),
      })
    : ''

const factsOf = (m: GuestPage): (Html | string)[] => [
  ...factWords(m),
  html`<span id="addresses">${addressWords(m.addresses).join(', ')}</span>`,
  ...proxmoxFact(m.usage),
  ...guardedFact(m.protectedObject),
  ...m.guest.tags.slice(0, 6).map((t) => tag({ text: shown(t) })),
]

/** Docker, Podman, libvirt and Home Assistant make these for their own containers. */
const INNER_CARD = /^(?:docker\d|br-[0-9a-f]{12}$|veth|podman\d|cni|virbr\d|hassio$)/

/** Addresses that others can reach: neither loopback nor link-local. */
export const addressWords = (got: Got<NetworkAddress[]>): string[] =>
  (got.value ?? [])
    .filter((n) => !INNER_CARD.test(n.name))
    .flatMap((n) => n.addresses)
    .map((a) => shown(a.replace(/\/\d+$/, '')))
    .filter((a) => !/^(127\.|::1$|fe80:|–$)/i.test(a))
    .slice(0, 3)

export const eventsPanel = (m: { now: number; timeZone: string; events: EventLine[] }): Html =>
  panel({
    id: 'guest-events',
    title: 'Events',
    state: m.events.length === 0 ? 'empty' : 'fresh',
    at: m.now,
    now: m.now,
    limit: PAGE_LIMIT_MS,
    body: historyOf(m.events).length === 0 ? nothing('No events.') : feedOf(m.events, m),
  })

const snapshotsPanel = (m: GuestPage) =>
  gotPanel(m.snapshots, {
    id: 'snapshots',
    title: 'Snapshots',
    now: m.now,
    count: (list) => String(list.length),
    body: (
      list,
    ) => html`<table class="plain"><thead class="unseen"><tr><th scope="col">Name</th><th scope="col">Taken</th>
<th scope="col">With memory</th><th scope="col">Action</th></tr></thead><tbody>
${list.toReversed().map(
  (s) => html`<tr><th scope="row" title="${shown(s.description, s.name)}">${shown(s.name)}</th>
<td>${s.at === undefined ? '–' : html`<time datetime="${iso(s.at * 1000)}">${whenOf(s.at * 1000, m)}</time>`}</td>
<td class="right">${s.vmstate ? 'with memory' : ''}</td><td class="right">${m.problems.mayAct ? deleteSnapshotForm(m.actions.vmid, s.name) : ''}</td></tr>\n`,
)}</tbody></table>`,
  })

const pointToProxmox = ({ usage }: GuestPage): Html =>
  html`<p class="note">You add mounts and USB devices ${usage?.proxmox ? html`<a href="${usage.proxmox}" target="_blank" rel="noreferrer">in Proxmox</a>` : 'in Proxmox'}.</p>`

/** Configuration and addresses; if the addresses cannot be read, their line says why. */
const settingsPanel = (m: GuestPage) =>
  gotPanel(m.config, {
    id: 'settings',
    title: 'Settings',
    now: m.now,
    body: (config) => {
      const rows: HeaderFact[] = configPairs(m.guest.kind, config, m.pending)
      // The addresses arrive later, and must not replace what is being typed into the form.
      return html`<div id="configuration">${pairs([...rows, ...addressPair(m)])}</div>${m.edit ? html`${foldedEditForm(m.edit)}${pointToProxmox(m)}` : ''}`
    },
  })

const whyNoAddress = (message: string) =>
  /No QEMU guest agent|guest agent is not running/.test(message)
    ? 'Unknown. Run qemu-guest-agent in the VM and turn it on in its options in Proxmox.'
    : shown(message)

const addressPair = ({ addresses, guest }: GuestPage): HeaderFact[] => {
  if (addresses.error)
    return guest.condition === 'running'
      ? [['Addresses', whyNoAddress(addresses.error.message)]]
      : []
  const all = addresses.value.flatMap((n) =>
    n.name === 'lo' ? [] : n.addresses.map((a) => `${shown(n.name)} ${shown(a)}`),
  )
  return all.length ? [['Addresses', all.join(', ')]] : []
}

const backupsPanel = (m: GuestPage) =>
  gotPanel(m.backups, {
    id: 'backups',
    title: 'Backups',
    now: m.now,
    action: html`<a href="${paths.guestBackups(guestRef(m.guest))}">Restore and test</a>`,
    count: (files) => (files.length ? String(files.length) : undefined),
    body: (files) =>
      files.length === 0
        ? nothing(neverWords(m))
        : html`<table class="plain"><thead class="unseen"><tr><th scope="col">Taken</th><th scope="col">Storage</th>
<th scope="col">Size</th></tr></thead><tbody>
${files.slice(0, 12).map(
  (f) => html`<tr><th scope="row" title="${shown(f.volid)}">${
    f.ctime === undefined
      ? '–'
      : html`<time datetime="${iso(f.ctime * 1000)}">${whenOf(f.ctime * 1000, m)}</time>`
  }</th><td>${shown(f.storage)}${f.isSavedState ? `, ${SAVED_STATE}` : ''}${f.protected ? ', protected' : ''}${f.verified === 'failed' ? ', corrupt' : ''}</td>
<td class="n">${bytes(f.size)}</td></tr>\n`,
)}</tbody></table>${files.length > 12 ? html`<p class="note">and ${files.length - 12} older</p>` : ''}`,
  })

export const neverWords = ({ guest, backup }: Pick<GuestPage, 'guest' | 'backup'>): string =>
  `${guestRef(guest)} has no backup on the storages that could be read${backup?.uncovered ? ', and is in no backup job' : ''}${backup?.job?.isOff ? `, and ${jobWords(backup)}` : ''}.`
