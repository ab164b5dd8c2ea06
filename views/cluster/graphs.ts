/**
 * Graphs over time: the current figure, its peak, a curve with gaps where readings are missing and
 * lines at events; the same as one line for a terminal.
 */

import { html } from 'hono/html'
import {
  bytes,
  bytesParts,
  count,
  DASH,
  duration,
  type Figure,
  percent,
  rate,
} from '../../lib/base/format.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { graph } from '../components/line-chart.ts'
import { figure } from '../components/number-with-unit.ts'
import { panel, says } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Points } from '../components/sparkline.ts'
import type { Html } from '../layout.ts'
import { gapsOf, incidentsIn, marksIn } from './graph-marks.ts'
import { PAGE_LIMIT_MS } from './loaded.ts'
import { type RangeName, ranges, ticksOf, timeIn } from './time-range.ts'

export type PastKey =
  | 'cpu'
  | 'memory'
  | 'netin'
  | 'netout'
  | 'diskread'
  | 'diskwrite'
  | 'iowait'
  | 'load'
  | 'used'
  | 'temperature'
  /** The same reading of another object. */
  | 'compared'

/** Means of equal steps; null = no reading. */
export type Past = {
  range: RangeName
  /** Milliseconds since 1970. */
  from: number
  to: number
  /** Milliseconds. */
  step: number
  series: Partial<Record<PastKey, (number | null)[]>>
  /** The newest reading is current; false for an object that does not answer. */
  isNow: boolean
  /** These present readings are shown in place of the last mean, which lags behind a fast change. */
  present?: Partial<Record<PastKey, number>>
  /** Incidents of the object in this time. */
  incidents?: readonly Pick<Incident, 'says' | 'severity' | 'seenSince' | 'endedAt'>[]
  /** Why readings are missing. */
  failure?: string | undefined
}

/** An event, as a line in the graph. */
export type GraphMark = { at: number; text: string }

export type Curve = {
  id: string
  title: string
  /** `percent`: fractions; `bytes` and `rate`: bytes; `number`: no unit. */
  kind: 'percent' | 'bytes' | 'rate' | 'number'
  /** One or two, the second drawn quieter; `words` follow the figure: `of 4 cores`, `in`. */
  series: { key: PastKey; words: string }[]
  /** Value at the top edge; undefined = chosen from the readings. */
  top?: number | undefined
  /** A dashed line, in the unit of the points. */
  limit?: number | undefined
}

/** The traffic of a guest or node. */
export const networkCurve: Curve = {
  id: 'network',
  title: 'Network',
  kind: 'rate',
  series: [
    { key: 'netin', words: 'in' },
    { key: 'netout', words: 'out' },
  ],
}

/** What a page with graphs loads. */
export const graphAssets = ['graphs.css', 'graph-cursor.js'] as const

export const curvePanel = (past: Past, c: Curve, marks: readonly GraphMark[], m: Moment): Html => {
  const all = c.series.map(({ key }) => past.series[key] ?? [])
  const known = all.some((points) => points.some((v) => v !== null))
  const shape = { id: c.id, title: c.title, now: m.now, limit: PAGE_LIMIT_MS }
  if (!known)
    return panel({
      ...shape,
      state: 'unknown',
      body: says({
        first: 'No readings.',
        rest: past.failure ? shown(past.failure) : `None in ${ranges[past.range].words}.`,
      }),
    })
  return panel({ ...shape, at: m.now, state: 'fresh', body: curveBody(past, c, marks, m) })
}

type Moment = { now: number; timeZone: string }

/** The figure and the graph without a panel around them. */
export const curveBody = (past: Past, c: Curve, marks: readonly GraphMark[], m: Moment): Html => {
  const all = c.series.map(({ key }) => past.series[key] ?? [])
  const top = topOf(c, all)
  const gaps = gapsOf(
    past,
    all[0]!.map((v, i) => v ?? all[1]?.[i] ?? null),
  )
  const longest = gaps.toSorted((a, b) => b.ms - a.ms)[0]
  return html`<p class="graph-head">${headOf(past, c, m)}</p>
${graph({
  label: sentenceOf(past, c, m),
  scale: scaleOf(c, top),
  times: ticksOf(past.range, past.to, m.timeZone),
  top,
  limit: c.limit,
  series: all,
  events: marksIn(past, marks),
  incidents: incidentsIn(past),
  cursor: {
    from: past.from,
    step: past.step,
    timeZone: m.timeZone,
    series: c.series.map(({ words }, i) => ({
      words,
      values: all[i]!.map((v) => valueText(c, v)),
    })),
  },
  gaps: gaps.map(({ from, to, ms }) => ({
    from,
    to,
    text: from === longest?.from ? `no reading for ${duration(ms / 1000)}` : undefined,
  })),
})}`
}

/** The newest reading, unless it is older than three steps or the object does not answer. */
const latest = ({ isNow, present, series }: Past, key: PastKey): number | undefined =>
  isNow
    ? (present?.[key] ??
      series[key]?.slice(-4).findLast((v) => v !== null && v !== undefined) ??
      undefined)
    : undefined

const headOf = (past: Past, c: Curve, m: Moment) =>
  c.series.map(({ key, words }, i) => {
    const shownFigure = figure(partsOf(c, latest(past, key)), words)
    if (c.series.length === 1) {
      const peak = peakOf(past, key, c, m)
      return html`<span>${shownFigure}</span>${peak ? html` <span>${peak}</span>` : ''}`
    }
    return i === 0
      ? html`<span class="key">${shownFigure}</span> `
      : html`<span class="key second">${valueText(c, latest(past, key))} ${words}</span>`
  })

/** `peak 52 % at 13:41`. */
const peakOf = (past: Past, key: PastKey, c: Curve, m: Moment): string => {
  const points = past.series[key] ?? []
  let best = -1
  points.forEach((v, i) => {
    if (v !== null && v !== undefined && (best < 0 || v > points[best]!)) best = i
  })
  if (best < 0) return ''
  if ((past.present?.[key] ?? 0) > points[best]!) return 'at its peak now'
  const at = timeIn(past.range, past.from + best * past.step, m.timeZone)
  return `peak ${valueText(c, points[best]!)} ${past.range === 'year' ? 'on' : 'at'} ${at}`
}

const partsOf = ({ kind }: Curve, v: number | undefined): Figure => {
  if (v === undefined) return { figure: DASH, unit: '' }
  if (kind === 'percent') return { figure: String(Math.round(v * 100)), unit: '%' }
  if (kind === 'number') return { figure: rounded(v), unit: '' }
  const { figure: value, unit } = bytesParts(v)
  return { figure: value, unit: kind === 'rate' ? `${unit}/s` : unit }
}

const valueText = ({ kind }: Curve, v: number | null | undefined): string =>
  v === null || v === undefined
    ? DASH
    : kind === 'percent'
      ? percent(v)
      : kind === 'bytes'
        ? bytes(v)
        : kind === 'rate'
          ? rate(v)
          : rounded(v)

/** A load needs decimals, a temperature does not. */
const rounded = (v: number): string =>
  String(Math.abs(v) >= 10 ? Math.round(v) : Math.round(v * 100) / 100)

const sentenceOf = (past: Past, c: Curve, m: Moment): string => {
  const said = c.series.map(({ key, words }) => {
    return `${valueText(c, latest(past, key))} ${words}, ${peakOf(past, key, c, m)}`
  })
  const gaps = gapsOf(past, past.series[c.series[0]!.key] ?? [])
  return `${c.title} over ${ranges[past.range].words}: ${said.join('; ')}${gaps.length ? `; ${count(gaps.length, 'gap')} without readings` : ''}.`.replace(
    /\u2009%/g,
    ' percent',
  )
}

const topOf = (c: Curve, all: Points[]): number => {
  if (c.top !== undefined && c.top > 0) return c.top
  if (c.kind === 'percent') return 1
  const most = Math.max(0, ...all.flatMap((points) => points.map((v) => v ?? 0)))
  const unit = c.kind === 'number' ? 1 : unitOf(Math.max(most, 1024))
  return (NICE.find((n) => n * unit >= most) ?? 1024) * unit
}
const NICE = [1, 2, 4, 6, 10, 20, 40, 60, 100, 200, 400, 600, 1000]
const unitOf = (v: number) => 1024 ** Math.min(5, Math.floor(Math.log(v) / Math.log(1024)))

/** Bottom, middle and top of the scale. */
const scaleOf = ({ kind }: Curve, top: number): string[] => {
  if (kind === 'percent') return ['0', '50', '100']
  const unit = kind === 'number' ? 1 : unitOf(Math.max(top, 1))
  const name = kind === 'number' ? '' : `\u2009${bytesParts(unit).unit}`
  const written = (v: number) => `${Math.round((v / unit) * 10) / 10}`
  return ['0', written(top / 2), `${written(top)}${name}`]
}

const BLOCKS = '▁▂▃▄▅▆▇█'
const LINE = 48

/** `CPU  ▁▂▁▅▂  9 % of 4 cores, peak 52 % at 13:41`; a dot where a reading is missing. */
export const curveLines = (past: Past, curves: readonly Curve[], m: Moment): string[] => {
  const rows = curves.flatMap((c) =>
    c.series.map((s) => ({ c, s, points: past.series[s.key] ?? [] })),
  )
  const widest = Math.max(0, ...rows.map(({ c }) => c.title.length))
  return rows.map(({ c, s, points }) => {
    const top = topOf(c, [points])
    const said = `${valueText(c, latest(past, s.key))} ${s.words}, ${peakOf(past, s.key, c, m) || 'no readings'}`
    return `  ${c.title.padEnd(widest)}  ${sparks(points, top)}  ${said}`.replace(/\u2009/g, ' ')
  })
}

const sparks = (points: Points, top: number): string =>
  Array.from({ length: LINE }, (_, i) => {
    const part = points.slice(
      Math.floor((i * points.length) / LINE),
      Math.max(
        Math.floor(((i + 1) * points.length) / LINE),
        Math.floor((i * points.length) / LINE) + 1,
      ),
    )
    const values = part.filter((v): v is number => v !== null && v !== undefined)
    if (values.length === 0) return '·'
    const mean = values.reduce((sum, v) => sum + v, 0) / values.length
    return BLOCKS[Math.min(7, Math.max(0, Math.floor((mean / top) * 8)))]
  }).join('')

/** Moments as ISO 8601; fractions, bytes, bytes a second; null = no reading. */
export const pastJson = ({ range, from, step, series, failure }: Past) => ({
  span: range,
  from: new Date(from).toISOString(),
  stepS: step / 1000,
  series,
  failure: failure ?? null,
})
