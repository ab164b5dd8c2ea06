/** The readings of an object as evidence of its incident. */

import type { Incident, LogEntry } from '../../lib/incidents/store.ts'
import type { ProblemKind } from '../../lib/problems/registry.ts'
import { type Curve, graphAssets, type Mark, type Past } from '../cluster/graphs.ts'

/** `capacity`: bytes of memory of a guest or node, or of space of a storage. */
export type Readings = { past: Past; capacity: number | undefined }

export const incidentAssets = [...graphAssets, 'incident-pages.css'] as const

type CurveId = 'memory' | 'cpu' | 'temperature' | 'used'

/** Readings say nothing about the other kinds, such as a missing backup. */
const SHOWN_BY: Partial<Record<ProblemKind, CurveId>> = {
  'guest.crashed': 'memory',
  'guest.crash-loop': 'memory',
  'guest.stopped': 'memory',
  'guest.memory': 'memory',
  'node.memory': 'memory',
  'node.swap': 'memory',
  'node.out-of-memory': 'memory',
  'node.cpu': 'cpu',
  'node.lost': 'cpu',
  'node.hot': 'temperature',
  'storage.full': 'used',
  'storage.filling': 'used',
}

export const isShownByCurve = ({ kind }: Incident): boolean => kind in SHOWN_BY

/** The curves that have readings; the one that shows the problem comes first. */
export const curvesFor = ({ kind }: Incident, { past, capacity }: Readings): Curve[] => {
  const curve = (id: CurveId, title: string, unit: Curve['kind'], words: string): Curve => ({
    id,
    title,
    kind: unit,
    series: [{ key: id, words }],
    ...(unit === 'bytes' && { top: capacity, limit: capacity }),
  })
  const rank = ({ id }: Curve) => Number(id !== SHOWN_BY[kind])
  return [
    curve('memory', 'Memory', 'bytes', 'of memory'),
    curve('cpu', 'CPU', 'percent', 'CPU'),
    curve('temperature', 'Temperature', 'number', '°C'),
    curve('used', 'Used', 'bytes', 'used'),
  ]
    .filter(({ series }) => past.series[series[0]!.key]?.some((value) => value !== null))
    .sort((a, b) => rank(a) - rank(b))
}

/** A line for each time that the problem appeared. */
export const marksFor = ({ seenSince }: Incident, log: readonly LogEntry[]): Mark[] => [
  { at: seenSince, text: 'detected' },
  ...log.filter(({ what }) => what === 'returned').map(({ at }) => ({ at, text: 'reopened' })),
]
