/** The readings of an object as evidence of its incident. */

import { days, hours } from '../../lib/base/clock.ts'
import { bytes, count, percent } from '../../lib/base/format.ts'
import type { Outlook } from '../../lib/cluster/history/forecast.ts'
import type { ProblemKind } from '../../lib/incidents/problems/registry.ts'
import type { Incident, IncidentLogEntry } from '../../lib/incidents/store.ts'
import { type Curve, type GraphMark, graphAssets, type Past } from '../cluster/graphs.ts'
import { shown } from '../components/safe-text.ts'

/** `capacity`: bytes of memory of a guest or node, or the size of a disk. */
export type IncidentCurves = {
  past: Past
  capacity: number | undefined
  /** The one that is full. `isShare`: its readings are fractions. A resolved incident has no outlook. */
  disk?: { title: string; isShare: boolean | undefined; outlook: Outlook | undefined }
}

export const incidentAssets = [...graphAssets, 'incident-pages.css'] as const

type CurveId = 'memory' | 'cpu' | 'temperature' | 'used'

/** Readings say nothing about the other kinds, such as a missing backup. */
const SHOWN_BY: Partial<Record<ProblemKind, CurveId>> = {
  'guest.crashed': 'memory',
  'guest.crash-loop': 'memory',
  'guest.memory': 'memory',
  'node.memory': 'memory',
  'node.swap': 'memory',
  'node.out-of-memory': 'memory',
  'node.cpu': 'cpu',
  'node.lost': 'cpu',
  'node.hot': 'temperature',
  'guest.disk': 'used',
  'guest.filesystem': 'used',
  'node.disk': 'used',
  'pool.full': 'used',
  'pool.space': 'used',
  'pbs.datastore-full': 'used',
  'storage.full': 'used',
  'storage.filling': 'used',
}

/** The curve that shows the problem, if it has readings. */
export const curveFor = (
  { kind }: Incident,
  { past, capacity, disk }: IncidentCurves,
): Curve | undefined => {
  const curve = (id: CurveId, title: string, unit: Curve['kind'], words: string): Curve => ({
    id,
    title,
    kind: unit,
    series: [{ key: id, words }],
    ...((unit === 'bytes' || id === 'used') && { top: capacity, limit: capacity }),
  })
  return [
    curve('memory', 'Memory', 'bytes', 'of memory'),
    curve('cpu', 'CPU', 'percent', 'CPU'),
    curve('temperature', 'Temperature', 'number', '°C'),
    curve('used', shown(disk?.title ?? 'Used'), disk?.isShare ? 'percent' : 'bytes', 'used'),
  ].find(({ id }) => id === SHOWN_BY[kind] && past.series[id]?.some((value) => value !== null))
}

/** A line for each time that the problem appeared. */
export const marksFor = (
  { seenSince }: Incident,
  log: readonly IncidentLogEntry[],
): GraphMark[] => [
  { at: seenSince, text: 'detected' },
  ...log.filter(({ what }) => what === 'returned').map(({ at }) => ({ at, text: 'reopened' })),
]

const growthText = ({ growth }: Outlook, capacity: number, isShare = false): string => {
  if (!growth) return 'Not known yet'
  const { by, within } = growth
  const time =
    within < days(2)
      ? count(Math.round(within / hours(1)), 'hour')
      : count(Math.round(within / days(1)), 'day')
  const size = Math.abs(by)
  if (size < capacity * (isShare ? 0.005 : 0.0001)) return `Hardly any in ${time}`
  return `${isShare ? percent(size) : bytes(size)} ${by > 0 ? 'more' : 'less'} than ${time} ago`
}

const forecastText = ({ full }: Outlook): string => {
  if (full === 'now') return 'It is full now'
  if (full === 'too few readings') return 'Not known yet: it takes 6 hours of readings'
  if (full === 'no trend') return 'Not known: it grows too little or too unevenly'
  return full < 1 ? 'Full within a day' : `Full in about ${count(full, 'day')}`
}

/** How much a full disk has grown, and when it will have no room left. */
export const outlookRows = (
  readings: IncidentCurves | undefined,
): [label: string, value: string][] => {
  if (!readings?.disk?.outlook) return []
  const { outlook, isShare } = readings.disk
  return [
    ['Growth', growthText(outlook, readings.capacity ?? 0, isShare)],
    ['Forecast', forecastText(outlook)],
  ]
}
