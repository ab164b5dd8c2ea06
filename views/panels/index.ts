/** All panels by name, each as HTML, text and JSON. */

import type { PanelTopic } from '../../lib/base/topic-words.ts'
import type { PanelName } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { Frame } from '../components/panel-state.ts'
import type { Html } from '../layout.ts'
import { approvals } from './approvals.ts'
import { backups } from './backups.ts'
import { checks } from './checks.ts'
import { costs } from './costs.ts'
import { environments } from './environments.ts'
import { events } from './events.ts'
import { guests } from './guests.ts'
import { incidents } from './incidents.ts'
import { jarvis } from './jarvis.ts'
import { nodes } from './nodes.ts'
import { power } from './power.ts'
import { quorum } from './quorum.ts'
import { storage } from './storage.ts'
import { tasks } from './tasks.ts'
import { temperatures } from './temperatures.ts'
import type { Model, Panel, PanelData, PanelRow } from './types.ts'

/** A panel bound to its model, so that panels with different rows have one type. */
export type Shown<Json = object> = {
  title: string
  topic: PanelTopic | false
  frame(snapshot: ClusterSnapshot, extra: PanelData): Frame
  html(snapshot: ClusterSnapshot, extra: PanelData): Html
  text(snapshot: ClusterSnapshot, extra: PanelData): string
  json(snapshot: ClusterSnapshot, extra: PanelData): Json
}

const bind = <M extends Model<PanelRow>, Json>(panel: Panel<M, Json>): Shown<Json> => ({
  title: panel.title,
  topic: panel.topic,
  frame: (snapshot, extra) => panel.model(snapshot, extra).frame,
  html: (snapshot, extra) => panel.html(panel.model(snapshot, extra)),
  text: (snapshot, extra) => panel.text(panel.model(snapshot, extra)),
  json: (snapshot, extra) => panel.json(panel.model(snapshot, extra)),
})

export const shownPanels = {
  nodes: bind(nodes),
  guests: bind(guests),
  storage: bind(storage),
  quorum: bind(quorum),
  tasks: bind(tasks),
  temperatures: bind(temperatures),
  backups: bind(backups),
  power: bind(power),
  events: bind(events),
  incidents: bind(incidents),
  jarvis: bind(jarvis),
  costs: bind(costs),
  environments: bind(environments),
  approvals: bind(approvals),
  checks: bind(checks),
} satisfies Record<PanelName, Shown>
