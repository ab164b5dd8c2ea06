/** Guests on the overview: the ones that matter most as rows, and a mark for each of all others. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot, GuestState } from '../../lib/cluster/state/types.ts'
import { glyph, type State } from '../components/icons.ts'
import { named, section } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { conditionOf, createRows, type GuestCondition, type GuestRow } from './guest-row.ts'
import { guestHead, guestParts, guestRow } from './guest-table.ts'
import { countWords, guests, guestsFrame } from './guests.ts'
import { worstOf } from './problem-signs.ts'
import type { Curve, Model, Panel, PanelData } from './types.ts'

/** The rows of a page of 1080 px; lower ones show fewer. */
const MOST_ROWS = 7
/** More guests than this are counted by node. */
const MOST_MARKS = 60

type MarkGroup = { node: string; marks: readonly State[]; running: number; off: number }
export type HudGuestsModel = Model<GuestRow> & {
  total: number
  /** All guests by node; empty if every one has a row. */
  marks: readonly MarkGroup[]
}

const model = (snapshot: ClusterSnapshot, extra: PanelData): HudGuestsModel => {
  const worst = worstOf(extra.problems)
  const isOf = (g: GuestState) => conditionOf(g, worst.get(keyOf('guest', guestRef(g))))
  const total = snapshot.guests.length
  return {
    rows: mostUrgent(snapshot.guests, extra).map(createRows(snapshot, extra, false)),
    total,
    marks: total > MOST_ROWS ? marksOf(snapshot, isOf) : [],
    frame: guestsFrame(snapshot, extra, countWords(snapshot.guests.map(isOf))),
  }
}

/** What needs somebody first, then what works most. */
const mostUrgent = (all: readonly GuestState[], extra: PanelData): GuestState[] => {
  const worst = worstOf(extra.problems)
  const waiting = new Set(extra.waiting?.map((w) => w.target))
  const busy = new Set(extra.underWay?.map((u) => u.target))
  const rank = (g: GuestState): number => {
    const key = keyOf('guest', guestRef(g))
    if (worst.get(key)?.severity === 'crit') return 0
    if (waiting.has(key)) return 1
    if (busy.has(key)) return 2
    if (worst.has(key)) return 3
    return g.condition === 'running' ? 4 - loadOf(extra.past?.guests.get(guestRef(g))) : 5
  }
  return all
    .map((guest) => ({ guest, at: rank(guest) }))
    .sort((a, b) => a.at - b.at || a.guest.vmid - b.guest.vmid)
    .slice(0, MOST_ROWS)
    .map(({ guest }) => guest)
}

/** The mean of the last hour in steps of 10 %, so that rows seldom change places; below 1. */
const loadOf = (hour: Curve | undefined): number => {
  if (!hour) return 0
  const seen = hour.filter((value): value is number => value !== null)
  const mean = seen.reduce((sum, value) => sum + value, 0) / (seen.length || 1)
  return Math.min(9, Math.round(mean * 10)) / 10
}

const marks: Record<GuestCondition, State> = {
  running: 'well',
  paused: 'attention',
  other: 'attention',
  stopped: 'off',
  crashed: 'failed',
  unknown: 'unknown',
}

const marksOf = (
  { nodes, guests: all }: ClusterSnapshot,
  isOf: (g: GuestState) => GuestCondition,
): MarkGroup[] => {
  const byNode = new Map<string, State[]>(nodes.map(({ name }) => [name, []]))
  for (const guest of all) {
    if (!byNode.has(guest.node)) byNode.set(guest.node, [])
    byNode.get(guest.node)!.push(marks[isOf(guest)])
  }
  return [...byNode].flatMap(([node, theirs]) => {
    const running = theirs.filter((mark) => mark === 'well').length
    const off = theirs.length - running
    const drawn = all.length > MOST_MARKS ? [] : theirs
    return theirs.length > 0 ? [{ node: shown(node), marks: drawn, running, off }] : []
  })
}

/** One look tells that no guest is left out. Readers get the sentence of the head instead. */
const markLine = ({ marks: groups, total }: HudGuestsModel): Html | '' =>
  groups.length === 0
    ? ''
    : html`<p class="guest-marks" aria-hidden="true">${groups.map(groupOf)}<span class="rest">${count(total, 'guest')}</span></p>`

const groupOf = ({ node, marks: drawn, running, off }: MarkGroup): Html =>
  html`<span class="group"><b>${named(node)}</b>${
    drawn.length > 0
      ? drawn.map((mark) => glyph(mark))
      : html`${glyph('well')}${running}${off > 0 ? html` ${glyph('off')}${off}` : ''}`
  }</span> `

export const hudGuests: Panel<HudGuestsModel> = {
  name: guests.name,
  title: guests.title,
  topic: false,
  row: guestRow,
  parts: guestParts,
  model,
  html: (m) =>
    section(
      m.frame,
      html`<table class="guests"><thead>${guestHead()}</thead><tbody>
${m.rows.map(guestRow)}</tbody></table>${markLine(m)}`,
      m.marks.length === 0 ? {} : { tools: allOf(m) },
    ),
  text: (m) => guests.text({ ...m, ...plain }),
  json: (m) => guests.json({ ...m, ...plain }),
}

const plain = { asked: { q: '', sort: '' }, groups: undefined }

const allOf = ({ total }: HudGuestsModel): Html =>
  html`<a class="further quiet" href="${paths.guests()}">all ${total}<span class="unseen"> guests</span></a>`
