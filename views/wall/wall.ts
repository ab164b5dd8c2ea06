/**
 * The contents of the wall: the headline, services, guests, nodes and two lines of news. Where there is
 * more than a screen holds, problems come first and the rest is counted.
 */

import { DASH, percent, timeOfDay } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { cut, width } from '../../lib/base/output/columns.ts'
import { guestRef } from '../../lib/base/sites.ts'
import type { ClusterSnapshot, GuestState, StorageState } from '../../lib/cluster/state/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { listTitledChecks } from '../checks/titles.ts'
import { type HeadlineTone, partsOf, sentenceOf, stepWords } from '../cluster/headline.ts'
import { moment, part } from '../components/labels.ts'
import { shown } from '../components/safe-text.ts'
import { taskTypeWords } from '../components/task-types.ts'
import { columns, fillLines, type TextColumn, wrapText } from '../components/text-table.ts'
import {
  type Band,
  letterOf,
  type Wall,
  type WallHead,
  type WallMoment,
  type WallName,
  type WallNode,
  type WallRail,
  type WallSign,
} from '../components/wall-screen.ts'
import { type HistoryRow, historyOf } from '../panels/history.ts'
import { type ProblemSigns, signFor, signsOf } from '../panels/problem-signs.ts'
import type { PanelData } from '../panels/types.ts'
import { checkSigns } from '../panels/wall.ts'
import { shareRoom } from './grid.ts'
import { isSilent, tilesOf } from './tiles.ts'

const NAME_COLUMNS = 64
/** What fits into a line at 34 px beside the clock, and across the page. */
const REST_COLUMNS = 52
const NEWS_COLUMNS = 72

const isRepaired = ({ state }: Incident) => state === 'acting' || state === 'verifying'

/**
 * The rails of the most urgent incident, or of one whose problem has just gone. Undefined if nothing is
 * repaired, or if they could be taken for the repair of another problem in the headline.
 */
const railsOf = (data: PanelData): WallRail[] | undefined => {
  const [worst] = data.problems?.filter(({ severity }) => severity !== 'info') ?? []
  const incident = worst
    ? data.incidents?.open.find(({ id }) => id === worst.incident)
    : data.clearing?.find(isRepaired)
  if (!incident || !isRepaired(incident)) return undefined
  const isActing = incident.state === 'acting'
  return [
    { text: `detected ${moment(incident.seenSince, data)}`, share: 1 },
    isActing ? { text: 'repairing', share: 0.5 } : { text: 'repair ended', share: 1 },
    { text: 'verifying', share: isActing ? 0 : 0.5 },
  ]
}

export const wallOf = (snapshot: ClusterSnapshot, extra: PanelData): Wall => {
  const head = headOf(snapshot, extra)
  const signs = signsOf(snapshot, extra)
  const silent = isSilent(snapshot, extra.now)
  const nodes = tilesOf(snapshot, extra.now, signs)
  const services = servicesOf(snapshot, extra)
  const guests = byImportance(snapshot.guests, extra).map(
    (g): WallName => ({
      text: `${cut(shown(g.name, String(g.vmid)), NAME_COLUMNS)}${g.site ? ` (${g.site})` : ''}`,
      sign: guestSign(g, silent, signs),
    }),
  )
  const storage = fullest(snapshot, silent, signs)
  const storages = storage ? [storage] : []
  const room = shareRoom({
    services: services.length,
    names: guests.length + storages.length,
    nodes: nodes.length,
  })
  return {
    ...head,
    services: chosen(services, room.services),
    nodes,
    names: [...chosen(guests, room.names - storages.length), ...storages],
    news: newsOf(snapshot, extra, head.band),
    rails: railsOf(extra),
  }
}

/** When the wall was rendered; `version` is that of Jarvis. */
export const wallMoment = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
  version: string,
): WallMoment => ({
  now: extra.now,
  at: snapshot.parts.resources.at,
  clock: timeOfDay(extra.now, extra.timeZone),
  version,
})

const bands: Record<HeadlineTone, Band> = {
  well: 'well',
  attention: 'amber',
  lost: 'red',
  unseen: 'grey',
}

/** The headline of the HUD, cut to a sentence that can be read from across the room, and a line below. */
export const headOf = (snapshot: ClusterSnapshot, extra: PanelData): WallHead => {
  const [, ...others] = (extra.problems ?? []).filter(({ severity }) => severity !== 'info')
  // The line has room for one more problem at most.
  return headNaming(others.length === 1 ? 1 : 0, snapshot, extra)
}

const headNaming = (named: number, snapshot: ClusterSnapshot, extra: PanelData): WallHead => {
  const { now, timeZone, stopped, problems, downChecks } = extra
  const besides = { now, timeZone, stopped, problems, downChecks, omitsAge: true }
  const { first, rest, tone, problem, otherAt } = partsOf(snapshot, besides, named)
  const said = tone === 'well' ? ['All is well.', ...first] : first
  // Without a problem, the first sentence says that the nodes are up.
  const at = tone === 'attention' && !problem ? said.length - 1 : 0
  // A time of day stays true without a script that updates it; an age does not.
  const since = isSilent(snapshot, now)
    ? [`Not since ${moment(snapshot.parts.resources.at!, extra)}.`]
    : problem
      ? [`Since ${moment(problem.since, extra)}.`]
      : []
  const lead = [...since, ...said.filter((_, i) => i !== at)]
  const { line, leftOut } = fitted([...lead, ...rest].map(withShortNames))
  // A problem whose sentence is too long is counted instead.
  if (otherAt !== undefined && leftOut.includes(lead.length + otherAt))
    return headNaming(0, snapshot, extra)
  return {
    band: bands[tone],
    sentence: cut(withShortNames(said[at] ?? ''), 92),
    rest: line,
  }
}

/** A long name would push what is said about it off the screen. */
const withShortNames = (text: string): string => text.replace(/\S{29,}/g, (name) => cut(name, 24))

/** Whole sentences, as many as there is room for. `leftOut` has the places of the others. */
const fitted = ([first = '', ...others]: string[]): { line: string; leftOut: number[] } => {
  let line = cut(first, REST_COLUMNS)
  const leftOut: number[] = []
  for (const [index, other] of others.entries()) {
    if (width(line) + 1 + width(other) <= REST_COLUMNS) line = `${line} ${other}`.trim()
    else leftOut.push(index + 1)
  }
  return { line, leftOut }
}

/** The services of environments come and go. Those of another site are shown only while they are down. */
const servicesOf = (snapshot: ClusterSnapshot, extra: PanelData): WallName[] =>
  listTitledChecks(snapshot, extra)
    .filter(({ check }) => check.origin !== 'environment')
    .filter(
      ({ check, guest, is }) =>
        guest || !check.guest || is === 'down' || snapshot.guests.length === 0,
    )
    .map(({ title, is }) => ({ text: cut(shown(title), NAME_COLUMNS), sign: checkSigns[is] }))

/** Protected guests, such as DNS and the gateway, first; disposable environments last; no templates. */
const byImportance = (all: readonly GuestState[], extra: PanelData): GuestState[] => {
  const rank = (g: GuestState): number => {
    if (extra.isEnvironment?.(g)) return 2
    return extra.whyProtected?.(keyOf('guest', guestRef(g))) ? 0 : 1
  }
  return all
    .filter((g) => !g.template && !extra.isCopy?.(guestRef(g)))
    .map((guest) => ({ guest, at: rank(guest) }))
    .sort((a, b) => a.at - b.at)
    .map(({ guest }) => guest)
}

const guestSign = (g: GuestState, silent: boolean, signs: ProblemSigns): WallSign => {
  if (silent || g.condition === 'unknown') return 'unknown'
  const is = g.condition === 'running' ? 'well' : g.condition === 'stopped' ? 'off' : 'attention'
  return signFor(signs, keyOf('guest', guestRef(g)), is)
}

/** What is not well first; then those that run, then those that do not. */
const ranks: Record<WallSign, number> = { failed: 0, attention: 1, unknown: 2, well: 3, off: 4 }
export const byNeed = <T extends { sign: WallSign }>(all: readonly T[]): T[] =>
  [...all].sort((a, b) => ranks[a.sign] - ranks[b.sign])

const isUnwell = ({ sign }: WallName): boolean => ranks[sign] < ranks.well

const chosen = (all: WallName[], room: number): WallName[] => {
  const sorted = byNeed(all)
  if (all.length <= room) return sorted
  const left = sorted.slice(room - 1)
  const unwell = left.filter(isUnwell)
  // The count is of those that the sign is true of.
  const of = unwell.length > 0 ? unwell : left
  const off = of.filter((n) => n.sign === 'off').length
  const text = off > 0 && off < of.length ? `+${of.length}, ${off} off` : `${of.length} more`
  return [...sorted.slice(0, room - 1), { text, sign: of[0]!.sign }]
}

/** The storage that matters most: one that is gone, else the fullest. */
const fullest = (
  { storages, nodes }: ClusterSnapshot,
  silent: boolean,
  signs: ProblemSigns,
): WallName | undefined => {
  const away = new Set(nodes.filter((n) => n.reach !== 'online').map((n) => n.name))
  const seen = storages.filter((s) => !s.nodes.every((n) => away.has(n)))
  const use = (s: StorageState) => (s.condition === 'available' ? (part(s.use) ?? 0) : 2)
  const [worst] = [...seen].sort((a, b) => use(b) - use(a))
  if (!worst) return undefined
  const text = cut(shown(worst.storage), 20)
  const share = part(worst.use)
  if (silent || worst.condition !== 'available') return { text, sign: 'unknown' }
  if (share === undefined) return undefined
  return {
    text,
    sign: signFor(signs, keyOf('storage', worst.id), 'well'),
    figure: `${Math.round(share * 100)}%`,
  }
}

const newsOf = (snapshot: ClusterSnapshot, extra: PanelData, band: Band): string[] => {
  const step = stepWords(sentenceOf(snapshot, extra))
  const lines = [...step, ...runningWords(snapshot, extra), ...eventLines(extra)].slice(0, 2)
  if (lines.length > 0) return lines.map((line) => cut(withShortNames(line), NEWS_COLUMNS))
  return band === 'well' ? ['Nothing to report.'] : []
}

const runningWords = (
  { tasks, guests }: ClusterSnapshot,
  { timeZone, isCopy }: PanelData,
): string[] =>
  tasks
    .filter((t) => t.outcome === 'running' && !isCopy?.(t.object))
    .map((t) => {
      const guest = guests.find((g) => guestRef(g) === t.object)
      const of = guest ? shown(guest.name, t.object) : t.object ? shown(t.object) : shown(t.node)
      return `${taskTypeWords(t.type)} of ${of} running since ${timeOfDay(t.start, timeZone)}.`
    })

/** Log-ins and tokens are private: a wall hangs where visitors read it. */
const isForHalls = ({ kind, severity }: HistoryRow) =>
  severity !== 'info' && !/^(session|token)\./.test(kind)

const eventLines = (extra: PanelData): string[] =>
  historyOf(extra.events)
    .filter(isForHalls)
    .slice(0, 2)
    .map((e) => `${moment(e.at, extra)} ${e.text}`)

/** The same for a terminal; ends with a newline. */
export const wallText = (w: Wall): string =>
  [wrapText([w.sentence, w.rest]), tilesText(w), wrapText(w.news)]
    .filter(Boolean)
    .join('\n\n')
    .concat('\n')

/** The services, guests and nodes, each under its title. */
export const tilesText = ({ services, names, nodes }: Wall): string =>
  [
    ['SERVICES', ...nameLines(services)],
    ['GUESTS AND STORAGE', ...nameLines(names)],
    ['NODES', ...columns(nodeColumns, nodes).slice(1)],
  ]
    .filter((lines) => lines.length > 1)
    .map((lines) => lines.join('\n'))
    .join('\n\n')

const nameLines = (names: readonly WallName[]): string[] =>
  fillLines(
    names.map((n) => [letterOf(n.sign), n.text, n.figure].filter(Boolean).join(' ')),
    '   ',
  )

const nodeColumns: TextColumn<WallNode>[] = [
  { head: '', text: (n) => letterOf(n.sign) },
  { head: '', text: (n) => n.name },
  { head: '', text: (n) => `CPU ${n.cpu === undefined ? DASH : `${n.cpu} %`}` },
  { head: '', text: (n) => `RAM ${percent(n.ramShare)}` },
  { head: '', text: (n) => (n.foot ? `${n.foot.word} ${n.foot.figure}` : '') },
]
