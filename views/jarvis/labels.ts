/** Places the names around the ring so that no two overlap. Lengths are in the units of the ring, from its centre. */

import { groupBy } from '../../lib/base/group-by.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { shown } from '../components/safe-text.ts'
import { isDown } from './readings.ts'
import type { Segment } from './segments.ts'

/** `isDisplaced`: it stands beside another segment than its own. */
export type Label = { x: number; y: number; text: string; isDisplaced: boolean }

export const HALF_WIDTH = 400
export const HALF_HEIGHT = 305
const RADIUS = 262
const LINE = 20
const TOP = HALF_HEIGHT - 14
const MOST_IN_QUARTER = Math.floor(TOP / LINE)
/** The mean width of a letter. A name that is down is bold. */
const LETTER = { well: 7.4, down: 8.6 }
const SIGNS: Partial<Record<Segment['is'], string>> = { cause: '■ ', affected: '▲ ' }

const radiansOf = ({ from, to }: Segment): number => ((from + to) * Math.PI) / 360
const heightOf = (segment: Segment): number => Math.abs(RADIUS * Math.cos(radiansOf(segment)))

/** Pushes crowded lines towards the top or bottom, and back where they would leave the frame. */
const spread = (heights: readonly number[]): number[] => {
  let below = -LINE / 2
  return heights.map((height, index) => {
    below = Math.min(Math.max(height, below + LINE), TOP - (heights.length - 1 - index) * LINE)
    return below
  })
}

const writeLabel = (segment: Segment, height: number): Label => {
  const angle = radiansOf(segment)
  const besideRing = Math.sqrt(Math.max(0, RADIUS ** 2 - height ** 2))
  const x = Math.max(6, besideRing, Math.abs(RADIUS * Math.sin(angle)))
  const letters = Math.floor((HALF_WIDTH - x) / (isDown(segment) ? LETTER.down : LETTER.well))
  return {
    x: Math.round(angle < Math.PI ? x : -x),
    y: Math.round(Math.cos(angle) > 0 ? -height : height),
    isDisplaced: heightOf(segment) - height > LINE / 2,
    text: cut(
      `${SIGNS[segment.is] ?? ''}${segment.kind === 'node' ? 'node ' : ''}${shown(segment.name)}`,
      Math.min(letters, 26),
    ),
  }
}

/** A crowded ring names only what is down. */
export const placeLabels = (segments: readonly Segment[]): Map<Segment, Label> => {
  const quarterOf = (one: Segment): string =>
    `${radiansOf(one) < Math.PI} ${Math.cos(radiansOf(one)) > 0}`
  const labels = new Map<Segment, Label>()
  for (const quarter of groupBy(segments, quarterOf).values()) {
    const isCrowded = segments.length > 40 || quarter.length > MOST_IN_QUARTER
    const kept = (isCrowded ? quarter.filter(isDown).slice(0, MOST_IN_QUARTER) : quarter).sort(
      (a, b) => heightOf(a) - heightOf(b),
    )
    const heights = spread(kept.map(heightOf))
    for (const [index, one] of kept.entries()) {
      const label = writeLabel(one, heights[index]!)
      if (isDown(one) || !label.isDisplaced) labels.set(one, label)
    }
  }
  return labels
}
