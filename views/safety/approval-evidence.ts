/** Beside a pending approval: how busy its target is, and what has happened to it. */
import { html } from 'hono/html'
import { cut } from '../../lib/base/output/columns.ts'
import { feedOf } from '../cluster/event-list.ts'
import { type Curve, curvePanel, networkCurve, type Past } from '../cluster/graphs.ts'
import { panel } from '../components/panel.ts'
import type { Moment } from '../components/panel-state.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import type { EventLine } from '../panels/types.ts'

export type ApprovalEvidence = { name: string; past: Past; events: readonly EventLine[] }

export const evidencePanels = ({ name, past, events }: ApprovalEvidence, m: Moment): Html =>
  html`${curvesOf(name).map((curve) => curvePanel(past, curve, [], m))}${events.length > 0 ? eventsPanel(events, m) : ''}`

const curvesOf = (name: string): Curve[] => [
  {
    id: 'cpu',
    title: `CPU of ${cut(shown(name), 20)}`,
    kind: 'percent',
    series: [{ key: 'cpu', words: 'used' }],
  },
  networkCurve,
]

const eventsPanel = (events: readonly EventLine[], m: Moment) =>
  panel({
    id: 'events',
    title: 'Recent events',
    state: 'fresh',
    now: m.now,
    limit: Number.POSITIVE_INFINITY,
    body: feedOf(events, m),
  })
