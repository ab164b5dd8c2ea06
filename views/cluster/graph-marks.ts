/** Gaps and event marks of a graph, as fractions of its width. */

import { cut } from '../../lib/base/output/columns.ts'
import { shown } from '../components/safe-text.ts'
import type { Points } from '../components/sparkline.ts'
import type { GraphMark, Past } from './graphs.ts'

type Gap = { from: number; to: number; ms: number }

/** Times without a reading. The last two steps may not be over yet, so they are no gap. */
export const gapsOf = ({ step }: Past, points: Points): Gap[] => {
  const found: Gap[] = []
  let from = -1
  for (let i = 0; i <= points.length; i++) {
    const missing = i < points.length && (points[i] === null || points[i] === undefined)
    if (missing && from < 0) from = i
    if (missing || from < 0) continue
    // The first step begins before the span, and so before the oldest sample of Proxmox.
    if (i > 1 && !(i === points.length && i - from <= 2))
      found.push({ from: from / points.length, to: i / points.length, ms: (i - from) * step })
    from = -1
  }
  return found
}

/** Characters that fit into half a graph on a phone. */
const LONGEST_LABEL = 24

/** Every event has a line; where labels would overlap, only the newest is written. */
export const marksIn = ({ from, to }: Past, marks: readonly GraphMark[]) => {
  let written = 2
  return [...marks]
    .filter(({ at }) => at >= from && at <= to)
    .sort((a, b) => b.at - a.at)
    .slice(0, 12)
    .map(({ at, text }) => {
      const place = (at - from) / (to - from)
      const fits = written - place >= 0.3
      if (fits) written = place
      return { at: place, text: fits ? cut(text, LONGEST_LABEL) : '' }
    })
}

/** Each incident for as long as it lasted; critical ones last, so that they are drawn on top. */
export const incidentsIn = ({ from, to, incidents = [] }: Past) => {
  const place = (at: number) => Math.min(1, Math.max(0, (at - from) / (to - from)))
  return incidents
    .map(({ says, severity, seenSince, endedAt = to }) => ({
      from: place(seenSince),
      to: place(endedAt),
      isCritical: severity === 'crit',
      text: cut(shown(says), 120),
    }))
    .sort((a, b) => Number(a.isCritical) - Number(b.isCritical))
}
