/** Uptime as a figure and as bars. */
import { html } from 'hono/html'
import { DASH } from '../../lib/base/format.ts'
import type { CheckHour } from '../../lib/cluster/checks/types.ts'
import type { Html } from '../layout.ts'

/** From 0 to 1; undefined without a result. */
export const uptimeOf = (hours: readonly CheckHour[]): number | undefined => {
  const up = hours.reduce((sum, hour) => sum + hour.up, 0)
  const all = hours.reduce((sum, hour) => sum + hour.down, up)
  if (all > 0) return up / all
  // No time is counted before the second result.
  return hours.some(({ answers }) => answers > 0) ? 1 : undefined
}

/** Rounded down, so that 100 % means no outage. */
export const uptimeText = (share: number | undefined): string =>
  share === undefined ? DASH : `${Math.floor(share * 1000) / 10}\u2009%`

export const responseText = (ms: number | undefined): string =>
  ms === undefined ? DASH : `${ms < 1 ? '<\u20091' : Math.round(ms)}\u2009ms`

export const responseSeconds = (ms: number | undefined): number | null =>
  ms === undefined ? null : Math.round(ms * 10) / 10_000

/** `count` spans of `stepMs`, the last of which holds `now`. */
export const spansOf = (
  hours: readonly CheckHour[],
  now: number,
  stepMs: number,
  count: number,
): CheckHour[][] => {
  const spans = Array.from({ length: count }, (): CheckHour[] => [])
  const first = Math.floor(now / stepMs) - count + 1
  for (const hour of hours) spans[Math.floor(hour.at / stepMs) - first]?.push(hour)
  return spans
}

/** One letter a span: up, partly down, down, no data. */
export const lettersOf = (spans: readonly CheckHour[][]): string =>
  spans
    .map(uptimeOf)
    .map((share) => (share === undefined ? 'n' : share === 1 ? 'u' : share > 0.5 ? 'p' : 'd'))
    .join('')

/** The height tells the same as the colour. */
const BARS = { u: ['up', 0], p: ['partly', 5], d: ['down', 10], n: ['none', 14] } as const

export const uptimeBars = (letters: string, label: string): Html =>
  html`<svg class="uptime" role="img" aria-label="${label}" viewBox="0 0 ${letters.length * 4} 16" preserveAspectRatio="none">${Object.entries(
    BARS,
  ).map(([letter, [name, top]]) => {
    const bars = [...letters].map((one, i) => (one === letter ? `M${i * 4} ${top}h3V16h-3z` : ''))
    return letters.includes(letter) ? html`<path class="${name}" d="${bars.join('')}"/>` : ''
  })}</svg>`
