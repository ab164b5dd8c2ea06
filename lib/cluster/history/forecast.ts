/** Forecasts when a disk is full, with a linear regression over its past use. */
import type { Use } from '../state/types.ts'
import type { Series } from './history.ts'

const MIN_SPAN_MS = 6 * 3_600_000
const MIN_SAMPLES = 12
/**
 * Minimum share of the variance that the line explains (R²). Usage that drops with each prune stays
 * below.
 */
const MIN_R_SQUARED = 0.6
const MAX_DAYS = 365

/** Returns bytes per day, and undefined if the use is steady, falling or irregular. `now` is in ms. */
export const measureGrowth = (past: Series, now: number): number | undefined => {
  const points = past.times.flatMap((time, i) => {
    const used = past.values[i]
    return used === null || used === undefined ? [] : [{ t: (time - now) / 86_400_000, used }]
  })
  const [first, last] = [points[0], points.at(-1)]
  if (!first || !last || points.length < MIN_SAMPLES) return undefined
  if ((last.t - first.t) * 86_400_000 < MIN_SPAN_MS) return undefined
  const { slope, explained: rSquared } = fit(points)
  return slope > 0 && rSquared >= MIN_R_SQUARED ? slope : undefined
}

/** Counts whole days from the present use, so that a clean-up shows at once. */
export const daysUntilFull = (
  { used, total }: Use,
  perDay: number | undefined,
): number | undefined => {
  const left = perDay ? (total - used) / perDay : Infinity
  return left > MAX_DAYS ? undefined : Math.max(0, Math.floor(left))
}

/** `growth`: by how much the use has changed, and within how many ms. */
export type Outlook = {
  growth: { by: number; within: number } | undefined
  /** Days until it is full, or why there is no forecast. */
  full: number | 'now' | 'too few readings' | 'no trend'
}

const MIN_GROWTH_SPAN_MS = 3_600_000
/** From here on, pages say 100 %. */
const FULL_SHARE = 0.995

/** What the past says about a disk. Its present use counts, because a mean hides a sudden rise. */
export const outlookOf = (past: Series, { used, total }: Use, now: number): Outlook => {
  const first = past.values.findIndex((value) => value !== null)
  const within = first < 0 ? 0 : now - past.times[first]!
  const growth =
    within < MIN_GROWTH_SPAN_MS ? undefined : { by: used - past.values[first]!, within }
  if (used >= total * FULL_SHARE) return { growth, full: 'now' }
  const readings = past.values.filter((value) => value !== null).length
  if (within < MIN_SPAN_MS || readings < MIN_SAMPLES) return { growth, full: 'too few readings' }
  const untilNow = { times: [...past.times, now], values: [...past.values, used] }
  return {
    growth,
    full: daysUntilFull({ used, total }, measureGrowth(untilNow, now)) ?? 'no trend',
  }
}

const fit = (points: { t: number; used: number }[]) => {
  const n = points.length
  const meanT = points.reduce((sum, p) => sum + p.t, 0) / n
  const meanU = points.reduce((sum, p) => sum + p.used, 0) / n
  let tt = 0
  let tu = 0
  let uu = 0
  for (const { t, used } of points) {
    tt += (t - meanT) ** 2
    tu += (t - meanT) * (used - meanU)
    uu += (used - meanU) ** 2
  }
  const slope = tu / tt
  return { slope, explained: uu === 0 ? 0 : (tu * tu) / (tt * uu) }
}
