/**
 * The ring, from the outside in: services, their guests, their nodes, the day, and Jarvis. It holds no figure
 * that changes with each poll, because a browser would then have to paint it again.
 */

import { html } from 'hono/html'
import { count, percent, timeOfDay } from '../../lib/base/format.ts'
import { groupBy } from '../../lib/base/group-by.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { titleOf } from '../../lib/base/sentences/incidents.ts'
import { isOutage } from '../../lib/base/sentences/problem.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ApplicationState } from '../../lib/cluster/applications/types.ts'
import type { ClusterSnapshot, NodeState } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import { judgeReading } from '../applications/tiles.ts'
import { shown } from '../components/safe-text.ts'
import { arc, pointAt, spoke } from '../components/svg-arc.ts'
import type { Html } from '../layout.ts'
import type { PanelData } from '../panels/types.ts'
import { gistOf } from './briefing.ts'
import { HALF_HEIGHT, HALF_WIDTH, type Label, placeLabels } from './labels.ts'
import {
  isDown,
  judgeGuest,
  judgeNode,
  keyOfGuest,
  listReadings,
  type ReadingHealth,
  type RingReading,
} from './readings.ts'
import { divideRing, joinNeighbours, type RingSpan, type Segment } from './segments.ts'
import { findState, isBlind, type JarvisState, listUrgent, STATE_WORDS } from './state.ts'

/** The size `panel` has no names, and the lists beside it take its place for the keyboard. */
export type RingSize = 'panel' | 'screen'

const RADII = { services: 238, guests: 207, nodes: 172, cpu: 157, day: 116, core: 104 }
/** SVG begins at three o'clock. */
const NOON = -90
const LETTER = 7.2

const HEALTH_WORDS: Record<Exclude<ReadingHealth, 'unsteady'>, string> = {
  up: 'up',
  off: 'off',
  unknown: 'no data',
  affected: 'down because of another failure',
  cause: 'failing',
}

/** The gap between two arcs is as wide on every radius. */
const traceArc = (radius: number, { from, to }: RingSpan, filled = 1): string => {
  const gap = Math.min(220 / radius, (to - from) / 6)
  const start = NOON + from + gap
  return arc(0, radius, start, start + (to - from - 2 * gap) * filled)
}

type Link = { kind: string; is?: ReadingHealth; href: string; title: string }

const drawLink = ({ kind, is, href, title }: Link, size: RingSize, body: Html): Html =>
  html`<a class="${kind}" href="${href}"${is ? html` data-is="${is}"` : ''}${size === 'panel' ? html` tabindex="-1"` : ''}><title>${title}</title>${body}</a>`

const drawService = (segment: Segment, label: Label | undefined, size: RingSize): Html => {
  const { is, href, name } = segment
  const d = traceArc(RADII.services, segment)
  const title = `${shown(name)}: ${is === 'unsteady' ? judgeReading(segment) : HEALTH_WORDS[is]}`
  const [x, y] = pointAt(0, RADII.services + 10, NOON + (segment.from + segment.to) / 2)
  const leader = label?.isDisplaced
    ? html`<line x1="${x}" y1="${y}" x2="${label.x}" y2="${label.y}"/>`
    : ''
  const text = label
    ? html`<text x="${label.x}" y="${label.y + 5}" text-anchor="${label.x < 0 ? 'end' : 'start'}">${label.text}</text>`
    : ''
  return drawLink(
    {
      kind: segment.kind === 'service' || isDown(segment) ? 'service' : 'service unchecked',
      is,
      href,
      title,
    },
    size,
    html`<path class="far" d="${d}"/><path class="near" d="${d}"/><path d="${d}"/>${leader}${text}`,
  )
}

/** A name in the lower half runs against the clock, so that it stands upright. */
const writeAlong = (radius: number, { from, to }: RingSpan, name: string): Html | '' => {
  const half = Math.min(60, (to - from) / 2)
  const letters = Math.floor((radius * half * Math.PI) / 90 / LETTER) - 2
  if (letters < Math.min(name.length, 6)) return ''
  const middle = (from + to) / 2
  const turn = middle > 90 && middle < 270 ? -1 : 1
  const line = radius - 4.5 * turn
  const [start, end] = [-turn, turn].map((side) => pointAt(0, line, NOON + middle + side * half))
  const id = `along-${radius}-${Math.round(from)}`
  return html`<path id="${id}" d="M${`${start}`}A${line} ${line} 0 0 ${turn > 0 ? 1 : 0} ${`${end}`}"/><text><textPath href="#${id}" startOffset="50%">${cut(shown(name), letters)}</textPath></text>`
}

const isNamedAbove = (name: string, above: readonly Segment[]): boolean =>
  above.some((one) => one.name === name)

const drawGuests = (segments: Segment[], failing: Set<string>, size: RingSize): Html[] =>
  joinNeighbours(segments, ({ guest }) => guest).map(({ host, above, ...span }) => {
    const unwell = above.some(isDown) ? 'affected' : judgeGuest(host)
    const is = failing.has(keyOfGuest(host)) ? 'cause' : unwell
    const hasName = size === 'screen' && !isNamedAbove(host.name, above)
    return drawLink(
      {
        kind: 'host',
        is,
        href: paths.guest(guestRef(host)),
        title: `Guest ${shown(host.name)}: ${host.condition}`,
      },
      size,
      html`<path class="band" d="${traceArc(RADII.guests, span)}"/><path class="rim" d="${traceArc(RADII.guests + 14, span)}"/>${hasName ? writeAlong(RADII.guests, span, host.name) : ''}`,
    )
  })

/** The history has a new reading once a minute. Steps of 5 % are all that the arc can show. */
const readLoad = ({ name, reach }: NodeState, { past }: PanelData): number | undefined => {
  const load =
    reach === 'online'
      ? past?.nodes
          .get(name)
          ?.slice(-3)
          .findLast((one) => one !== null)
      : undefined
  return typeof load === 'number' ? Math.min(1, Math.ceil(load * 20) / 20) : undefined
}

const drawNodes = (
  segments: Segment[],
  failing: Set<string>,
  extra: PanelData,
  size: RingSize,
): Html[] =>
  joinNeighbours(segments, ({ node }) => node).map(({ host, above, ...span }) => {
    const load = readLoad(host, extra)
    const is = failing.has(keyOf('node', host.name)) ? 'cause' : judgeNode(host)
    const title = `Node ${shown(host.name)}: ${load ? `CPU below ${percent(load)}` : host.reach}`
    const hasName = size === 'screen' && !isNamedAbove(host.name, above)
    return drawLink(
      { kind: 'base', is, href: paths.node(host.name), title },
      size,
      html`<path class="band" d="${traceArc(RADII.nodes, span)}"/><path class="room" d="${traceArc(RADII.cpu, span)}"/>${
        load ? html`<path class="load" d="${traceArc(RADII.cpu, span, load)}"/>` : ''
      }${hasName ? writeAlong(RADII.nodes + 2, span, host.name) : ''}`,
    )
  })

const QUARTERS = 96
const angleOfQuarter = (quarter: number): number => NOON + (quarter * 360) / QUARTERS

const quarterOf = (at: number, timeZone: string): number => {
  const [hour = 0, minute = 0] = timeOfDay(at, timeZone).split(':').map(Number)
  return hour * 4 + Math.floor(minute / 15)
}

/** The quarter hour that is not over has the hand in place of its load. */
const drawDay = ({ past, now, timeZone }: PanelData, size: RingSize): Html => {
  const current = quarterOf(now, timeZone)
  const loads = (past?.day ?? [])
    .slice(0, current)
    .map((load, quarter) =>
      load === null
        ? ''
        : spoke(
            0,
            RADII.day,
            RADII.day + 3 + Math.round(21 * Math.min(1, load)),
            angleOfQuarter(quarter),
          ),
    )
  return drawLink(
    { kind: 'day', href: paths.nodes(), title: 'The load since midnight' },
    size,
    html`<circle class="hours" r="${RADII.day + 2}" pathLength="${QUARTERS}"/><path class="loads" d="${loads.join('')}"/><path class="now" d="${spoke(0, RADII.day - 5, RADII.day + 24, angleOfQuarter(current))}"/>`,
  )
}

/** Repairs of the same quarter hour share the dot of the newest. */
const drawRepairs = ({ repairedToday, timeZone }: PanelData, size: RingSize): Html[] =>
  [...groupBy(repairedToday?.() ?? [], ({ endedAt = 0 }) => quarterOf(endedAt, timeZone))].map(
    ([quarter, [incident]]) => {
      const [x, y] = pointAt(0, RADII.day + 30, angleOfQuarter(quarter))
      const title = `${timeOfDay(incident!.endedAt!, timeZone)} ${shown(titleOf(incident!))}`
      const link = { kind: 'repair', href: paths.incident(incident!.id), title }
      return drawLink(link, size, html`<circle cx="${x}" cy="${y}" r="4"/>`)
    },
  )

/** Without checks and applications, the guests are counted. */
const listCounted = (
  readings: readonly RingReading[],
): [noun: string, counted: ApplicationState[]] => {
  const services = readings.filter(({ kind }) => kind === 'service' || kind === 'unchecked')
  const all = services.length > 0 ? services : readings.filter(({ kind }) => kind === 'guest')
  const states = all.map(judgeReading).filter((state) => state !== 'stopped' && state !== 'removed')
  return [services.length > 0 ? 'app' : 'guest', states]
}

const summarise = (
  readings: readonly RingReading[],
  problems: readonly PresentProblem[],
): string => {
  const [noun, counted] = listCounted(readings)
  const down = counted.filter((state) => state === 'down').length
  if (down > 0 && noun === 'app') return `${count(down, noun)} down`
  if (problems.some(isOutage)) return count(problems.length, 'problem')
  const up = counted.filter((state) => state === 'up').length
  return counted.length > 0 ? `${up} of ${count(counted.length, noun)} up` : ''
}

/** The panel has no room for names around the ring, so its centre names what is down. */
const nameDown = (readings: readonly RingReading[]): string => {
  const [first, ...others] = readings.filter(({ is }) => is === 'cause')
  if (!first) return ''
  return others.length > 0
    ? `${cut(shown(first.name), 13)} +${others.length}`
    : cut(shown(first.name), 16)
}

const drawCore = (state: JarvisState, summary: string, down: string, size: RingSize): Html => {
  const { is, problem } = state
  const progress = is === 'repairing' ? state.progress : undefined
  // The circle stays open during the last step, which proves the repair.
  const share = progress ? (progress.step - 0.5) / progress.steps : 0.22
  const isBusy = is === 'repairing' || is === 'examining'
  const line = progress ? `step ${progress.step} of ${progress.steps}` : summary
  const page = problem ? paths.incident(problem.incident) : paths.activity()
  const word = size === 'panel' && is === 'waiting' ? 'Waiting' : STATE_WORDS[is]
  const below = down || (size === 'panel' && is === 'waiting' ? 'for you' : line)
  return drawLink(
    {
      kind: 'core',
      href: size === 'panel' ? paths.jarvis() : page,
      title: `${STATE_WORDS[is]}. ${line}`,
    },
    size,
    html`<circle class="heart" r="${RADII.core}"/>${isBusy ? html`<path class="${progress ? 'done' : 'sweep'}" d="${arc(0, RADII.core, NOON, NOON + 360 * share)}"/>` : ''}<text class="own" y="-34">JARVIS</text><text class="doing" y="8">${word}</text><text class="sum${down && ' down'}" y="39">${below}</text><text class="cut-off" y="8">No connection</text>`,
  )
}

const GLOW = html`<radialGradient id="ring-glow"><stop offset="0" stop-opacity=".06"/><stop offset=".58" stop-opacity=".1"/><stop offset=".7" stop-opacity=".36"/><stop offset="1" stop-opacity="0"/></radialGradient><circle class="aura" r="150" fill="url(#ring-glow)"/><circle class="bed" r="${RADII.guests}"/><circle class="bed" r="${RADII.nodes}"/>`

/** The live stream replaces this element. Its `data-gist` tells the page when Jarvis has something else to say. */
export const drawRing = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
  size: RingSize,
): { html: Html; text: string } => {
  const state = findState(snapshot, extra)
  const readings = listReadings(snapshot, extra)
  const segments = divideRing(readings)
  const labels = size === 'screen' ? placeLabels(segments) : undefined
  const outages = listUrgent(extra).filter(isOutage)
  const failing = new Set(outages.map(({ object }) => object))
  const isDark = isBlind(snapshot, extra.now)
  const summary = isDark ? '' : summarise(readings, listUrgent(extra))
  const text = [STATE_WORDS[state.is], summary].filter(Boolean).join(': ')
  const frame =
    size === 'screen'
      ? html`viewBox="${-HALF_WIDTH} ${-HALF_HEIGHT} ${2 * HALF_WIDTH} ${2 * HALF_HEIGHT}" role="group" aria-label="Services, guests and nodes"`
      : html`viewBox="-252 -252 504 504" aria-hidden="true"`
  const tone = readings.some(isDown) ? 'outage' : 'calm'
  return {
    text,
    html: html`<div id="ring" class="in-${size}" data-doing="${state.is}" data-tone="${isDark ? 'dark' : tone}" data-counts="${listCounted(readings)[0]}" data-gist="${gistOf(snapshot, extra)}">${size === 'panel' ? html`<p class="unseen">${text}</p>` : ''}<svg ${frame}>${GLOW}${drawCore(state, summary, size === 'panel' && !isDark ? nameDown(readings) : '', size)}
${segments.map((one) => drawService(one, labels?.get(one), size))}
${drawGuests(segments, failing, size)}
${drawNodes(segments, failing, extra, size)}
${drawDay(extra, size)}${drawRepairs(extra, size)}</svg></div>`,
  }
}
