/** Which nodes are on, how many guests they run, and which can be woken. */

import { html } from 'hono/html'
import { count, DASH, duration } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot, NodeState } from '../../lib/cluster/state/types.ts'
import { button, reasoned } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { moment } from '../components/labels.ts'
import { further, iso, jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { frameOf, type Moment } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import type { ActiveAction, Drawn, Model, Panel, PanelData, Wake } from './types.ts'

export type PowerRow = {
  id: string
  name: string
  is: 'on' | 'off' | 'unknown'
  since: string
  uptime: string
  guests: string
  /** The MAC address, the running attempt, or why it cannot be woken. */
  wake: string
  /** The node's name as URLs have it. */
  node: string
  source: NodeState
  /** Undefined where it cannot be known. */
  running: number | undefined
  mac: string | undefined
  waking: ActiveAction | undefined
  /** When the waking began that is under way. */
  asked: string
  /** The last attempt that failed since the node went off. */
  lastTry: { at: number; tookS: number; words: string } | undefined
  whyNot: string | undefined
}

type PowerModel = Model<PowerRow> & {
  /** The only site that is shown, if there are sites. */
  site: string | undefined
  wakeable: number
}

/** lib/tools/nodes/wake.ts waits that long. */
const WAKE_LIMIT_S = 180

const model = (snapshot: ClusterSnapshot, extra: PanelData): PowerModel => {
  const running = new Map<string, number>()
  for (const { node, condition } of snapshot.guests)
    if (condition === 'running') running.set(node, (running.get(node) ?? 0) + 1)
  const rows = snapshot.nodes.map((n) => rowOf(n, running.get(n.name) ?? 0, extra))
  const on = rows.filter((r) => r.is === 'on').length
  const waking = rows.filter((r) => r.waking).length
  return {
    rows,
    site: snapshot.sites?.length === 1 ? (snapshot.sites[0]!.id ?? DEFAULT_SITE) : undefined,
    wakeable: rows.filter((r) => r.whyNot === undefined).length,
    frame: frameOf({
      name: 'power',
      title: 'Power',
      part: snapshot.parts.status,
      moment: extra,
      rows: rows.length,
      count: `${on} of ${count(rows.length, 'node')} on${waking > 0 ? `, ${waking} waking` : ''}`,
      empty: 'No nodes.',
    }),
  }
}

const rowOf = (n: NodeState, runningGuests: number, extra: PanelData): PowerRow => {
  const is = n.reach === 'online' ? 'on' : n.reach === 'offline' ? 'off' : 'unknown'
  const wake: Wake = extra.wakes?.get(n.name) ?? { mac: n.mac }
  const waking = extra.underWay?.find(
    ({ tool, target }) => tool === 'wake_node' && target === keyOf('node', n.name),
  )
  const lastTry = is === 'on' || waking ? undefined : failureOf(wake, n)
  const running = is === 'on' ? runningGuests : undefined
  const row = { is, waking, lastTry, mac: wake.mac } as const
  return {
    ...row,
    id: domId('power', n.name),
    name: shown(n.name),
    since: moment(n.since, extra),
    uptime: is === 'on' ? duration(n.uptime) : DASH,
    guests: running === undefined ? DASH : `${running} running`,
    wake: wakeWords(row, extra),
    asked: waking ? moment(waking.since, extra) : DASH,
    whyNot: whyNot(row, extra),
    node: n.name,
    source: n,
    running,
  }
}

const failureOf = ({ last }: Wake, { since }: NodeState): PowerRow['lastTry'] => {
  if (!last || last.woken || last.at < since) return undefined
  const { at, tookS } = last
  return { at, tookS, words: tookS >= WAKE_LIMIT_S ? 'no answer after 3 min' : 'it was not woken' }
}

type Waking = Pick<PowerRow, 'is' | 'waking' | 'lastTry' | 'mac'>

const wakeWords = ({ waking, lastTry, mac }: Waking, m: Moment): string => {
  if (waking) return `waking since ${moment(waking.since, m)}, by ${shown(waking.who)}`
  if (lastTry) return `${lastTry.words} (${moment(lastTry.at, m)})`
  return mac ? `by ${shown(mac)}` : 'no MAC address'
}

/** Why waking would be refused, so that no button is offered that must fail. */
const whyNot = ({ is, waking, mac }: Waking, extra: PanelData): string | undefined => {
  if (is === 'on') return 'It is on.'
  if (waking) return 'It is being woken.'
  if (!mac) return 'No MAC address is known. Add it to the configuration.'
  return extra.stopped ? 'STOP is pressed.' : undefined
}

const signs: Record<PowerRow['is'], [StateSign, string]> = {
  on: ['well', 'on'],
  off: ['unknown', 'offline'],
  unknown: ['unknown', 'not known'],
}

/** Whether a node is off or only unreachable is not known: every panel calls it "offline". */
export const powerWords: Record<PowerRow['is'], string> = {
  on: 'on',
  off: 'offline',
  unknown: 'unknown',
}

const signOf = (r: Drawn<PowerRow>): Html =>
  r.waking ? glyph('working', 'waking') : glyph(...signs[r.is])

const wakeCell = (r: Drawn<PowerRow>): Html | string => {
  if (r.is === 'on') return r.wake
  if (r.waking)
    return html`<span role="status">waking since ${r.asked}<span class="who">, by ${shown(r.waking.who)}</span></span>`
  const request = { text: 'Wake', icon: 'power', label: `Wake ${r.name}` } as const
  const told = r.lastTry ? html`<span class="reason">${r.wake}</span> ` : ''
  return r.whyNot === undefined
    ? html`${told}<form method="post" action="${paths.wakeNode(r.node)}">${button(request)}</form>`
    : html`${told}${reasoned({ ...request, id: `wake-${r.id}`, reason: r.whyNot })}`
}

const table = createTable<PowerRow>({
  class: 'plain power',
  isHeadHidden: true,
  is: (r) => (r.is === 'on' ? 'on' : 'unknown'),
  columns: [
    { key: 'sign', head: 'Sign', class: 'sign', html: signOf },
    {
      key: 'node',
      head: 'Node',
      isRowHead: true,
      text: (r) => r.name,
      html: (r) => html`<a href="${paths.node(r.node)}">${named(r.name)}</a>`,
    },
    {
      key: 'power',
      head: 'Power',
      class: 'is',
      text: (r) => (r.waking ? 'waking' : powerWords[r.is]),
      html: (r) =>
        r.is === 'on'
          ? html`on, up <span class="fig">${r.uptime}</span>`
          : `${powerWords[r.is]} since ${r.since}`,
    },
    { key: 'since', head: 'Since', text: (r) => r.since, html: false },
    { key: 'up', head: 'Up', text: (r) => r.uptime, align: 'right', html: false },
    { key: 'guests', head: 'Guests', class: 'carries', text: (r) => r.guests },
    { key: 'wake', head: 'Wake', class: 'right wake', text: (r) => r.wake, html: wakeCell },
  ],
})

/** The row of the table. */
export const powerRow = table.row

/** From two nodes on; a single one is woken in its row. */
const wakeAll = ({ wakeable, site }: PowerModel): Html | undefined =>
  wakeable < 2
    ? undefined
    : html`<form method="post" action="${paths.wakeAll(site)}">${button({ text: `Wake all ${wakeable}`, icon: 'power' })}</form>`

export const power = {
  name: 'power',
  title: 'Power',
  topic: {
    words: 'wol wake-on-lan wake_on_lan woken wakeable',
    weak: 'power_status',
    beside: 'wake remotely',
    listsNodes: true,
  },
  model,
  html: (m) =>
    section(m.frame, table.html(m.rows), {
      tools: html`${wakeAll(m) ?? ''}${further(m.rows.length, paths.nodesAt('power'), 'nodes') ?? ''}`,
    }),
  row: table.row,
  text: (m) => textOf(m.frame, table.columns, m.rows),
  json: (m) => jsonOf(m.frame, m.rows.map(powerJson)),
} satisfies Panel<PowerModel>

const powerJson = (r: PowerRow) => ({
  node: r.source.name,
  aliases: r.source.aliases,
  power: r.is,
  since: iso(r.source.since),
  uptimeS: r.is === 'on' ? (r.source.uptime ?? null) : null,
  guestsRunning: r.running ?? null,
  mac: r.mac ?? null,
  waking: r.waking ? { since: iso(r.waking.since), by: r.waking.who } : null,
  lastTry: r.lastTry ? { ...r.lastTry, at: iso(r.lastTry.at) } : null,
  wakeable: r.whyNot === undefined,
  whyNot: r.whyNot ?? null,
})
