/** Divides the ring among its readings. Angles are degrees, clockwise from twelve o'clock. */

import { count } from '../../lib/base/format.ts'
import { groupBy } from '../../lib/base/group-by.ts'
import { DEFAULT_SITE, guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { isDown, type RingReading, WORST_FIRST } from './readings.ts'

export type RingSpan = { from: number; to: number }
export type Segment = RingSpan & Omit<RingReading, 'place'>

/** With more places, a segment would be shorter than 24 px on the full screen. */
const MOST_PLACES = 60
const LEAST_DEGREES = 3

type Group = { name: string; href: string }
const ELSEWHERE: Group = { name: 'Other services', href: paths.apps() }

/** `findKey` runs for every guest at each update, so it builds no text. */
type Grouping = { findKey(reading: RingReading): unknown; describe(reading: RingReading): Group }

/** Each way of grouping is coarser than the one before it. */
const GROUPINGS: Grouping[] = [
  { findKey: ({ place }) => place, describe: (reading) => reading },
  {
    findKey: ({ guest, node }) => guest ?? node,
    describe({ guest, node }) {
      if (!guest) return node ? { name: node.name, href: paths.node(node.name) } : ELSEWHERE
      return { name: guest.name, href: paths.guest(guestRef(guest)) }
    },
  },
  {
    findKey: ({ node }) => node,
    describe: ({ node }) => (node ? { name: node.name, href: paths.node(node.name) } : ELSEWHERE),
  },
  {
    findKey: ({ node }) => node && (node.site ?? DEFAULT_SITE),
    describe({ node }) {
      const site = node?.site ?? DEFAULT_SITE
      return node ? { name: site, href: `${paths.jarvis()}?site=${site}` } : ELSEWHERE
    },
  },
]

type Piece = Omit<Segment, keyof RingSpan>

const merge = (readings: readonly RingReading[], name: string, href: string): Piece => {
  const { guest, node, application } = readings[0]!
  return {
    kind: readings.length === 1 ? readings[0]!.kind : 'service',
    ...(application && readings.length === 1 && { application }),
    name,
    href,
    is: WORST_FIRST.find((health) => readings.some(({ is }) => is === health))!,
    guest: readings.every((one) => one.guest === guest) ? guest : undefined,
    node: readings.every((one) => one.node === node) ? node : undefined,
  }
}

/** What is down keeps its own segment while there is room, and causes get that room first. */
const listPieces = (
  readings: readonly RingReading[],
  groupOf: (reading: RingReading) => Group,
  degrees: number,
): Piece[] => {
  const down = readings.filter(isDown)
  const well = readings.filter((one) => !isDown(one))
  const room = Math.max(2, Math.min(6, Math.floor(degrees / LEAST_DEGREES) - 1))
  if (down.length > room) down.sort((a, b) => Number(b.is === 'cause') - Number(a.is === 'cause'))
  const surplus = down.length > room ? down.splice(room - 1) : []
  const pieces: Piece[] = [...down]
  if (surplus.length > 0)
    pieces.push(merge(surplus, count(surplus.length, 'other'), paths.incidents()))
  const group = well[0] && groupOf(well[0])
  if (group) pieces.push(merge(well, group.name, group.href))
  return pieces
}

export const divideRing = (readings: readonly RingReading[]): Segment[] => {
  const fits = ({ findKey }: Grouping): boolean => {
    const keys = new Set<unknown>()
    return readings.every((one) => keys.add(findKey(one.beside ?? one)).size <= MOST_PLACES)
  }
  const { findKey, describe } = GROUPINGS.find(fits) ?? GROUPINGS.at(-1)!
  const places = [...groupBy(readings, (one) => findKey(one.beside ?? one)).values()]
  const degrees = 360 / places.length
  return places.flatMap((place, index) => {
    const pieces = listPieces(place, describe, degrees)
    const share = degrees / pieces.length
    return pieces.map((piece, at) => {
      const from = index * degrees + at * share
      return { ...piece, from, to: from + share }
    })
  })
}

/** Joins the neighbours that lie on the same guest or node. */
export const joinNeighbours = <Host>(
  segments: readonly Segment[],
  hostOf: (segment: Segment) => Host | undefined,
): (RingSpan & { host: Host; above: Segment[] })[] => {
  const runs: (RingSpan & { host: Host; above: Segment[] })[] = []
  segments.forEach((segment, index) => {
    const host = hostOf(segment)
    if (host === undefined) return
    if (index === 0 || hostOf(segments[index - 1]!) !== host)
      runs.push({ host, from: segment.from, to: segment.to, above: [] })
    const run = runs.at(-1)!
    run.to = segment.to
    run.above.push(segment)
  })
  return runs
}
