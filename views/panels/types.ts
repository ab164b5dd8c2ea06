/** The shape of every panel: one model, rendered as HTML, text and JSON. */

import type { Costs } from '../../lib/assistant/llm/costs.ts'
import type { Risk } from '../../lib/base/display-names.ts'
import type { EventKind, Severity } from '../../lib/base/events/types.ts'
import type { RowPart } from '../../lib/base/live/list.ts'
import type { PanelTopic } from '../../lib/base/topic-words.ts'
import type { PanelName } from '../../lib/base/urls.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { CheckState } from '../../lib/cluster/checks/types.ts'
import type { FileSystem } from '../../lib/cluster/inside/types.ts'
import type { ClusterSnapshot, GuestState } from '../../lib/cluster/state/types.ts'
import type { PresentProblem } from '../../lib/incidents/incidents.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { ThresholdsOf } from '../../lib/incidents/thresholds.ts'
import type { Episode } from '../../lib/tools/episodes.ts'
import type { ClaudeRun } from '../../lib/workspaces/agents/types.ts'
import type { ShownCheck } from '../checks/state.ts'
import type { ClaudeLoginView } from '../claude/login-line.ts'
import type { SafetyBadge } from '../components/automation-badge.ts'
import type { TierName } from '../components/badge.ts'
import type { Frame, Moment } from '../components/panel-state.ts'
import type { EnvironmentRow } from '../environments/state.ts'
import type { RepairOffers } from '../incidents/remedy.ts'
import type { Html } from '../layout.ts'

/** One stored event as the panel needs it. */
export type EventLine = {
  episode?: Episode | undefined
  id: number
  at: number
  kind: EventKind | (string & {})
  severity: Severity
  subject?: string | null | undefined
  payload: Record<string, unknown>
}

/** Verbs that a row offers. */
export type RowVerb = 'start' | 'shutdown' | 'reboot' | 'stop' | 'backup'

/** Readings 0-1, evenly spaced, the newest last; null = none. */
export type LoadCurve = readonly (number | null)[]

/** Load over time, at most a minute old. */
export type PanelPast = {
  /** Load of the last hour by node: a point a minute. */
  nodes: ReadonlyMap<string, LoadCurve>
  /** The same by ref of the guest, 48 points; empty in a large cluster. */
  guests: ReadonlyMap<string, LoadCurve>
  /** Load of the cluster since midnight, one point a quarter of an hour. */
  day: LoadCurve
}

/** An action that is running. */
export type ActiveAction = { tool: string; target: string; who: string; since: number }

/** A request that waits for approval, without secrets: the live feed carries it. */
export type PendingApproval = {
  id: number
  /** Requests with the same card belong together. */
  card: string
  tool: string
  args: Record<string, unknown>
  target: string
  label: string
  tier: TierName
  risk: Risk
  /** An operator may only deny it. */
  isForAdmins?: boolean
  /** What is lost, and the expected result. */
  plan?: { title?: unknown; goes?: unknown; expected?: unknown }
  by: string
  kind: string
  since: number
  expires: number
}

/** What is known of waking a node. */
export type Wake = {
  mac?: string | undefined
  /** The last try that has ended. */
  last?: { at: number; tookS: number; woken: boolean } | undefined
}

/** Search, order and filter of the guests: `?q=home&sort=cpu&only=running`. */
export type GuestQuery = {
  q: string
  sort: string
  only?: string | undefined
  site?: string | undefined
  /** From 1; a page past the end gives the last one. */
  page?: number | undefined
}

/** What a panel's model needs besides the cluster snapshot. Absent = not known, or not requested. */
export type PanelData = Moment & {
  events: EventLine[]
  thresholds: ThresholdsOf
  /** What is wrong now, the most urgent first. */
  problems?: readonly PresentProblem[] | undefined
  /** Incidents that are open, and the last that have ended. */
  incidents?: { open: readonly Incident[]; ended: readonly Incident[] } | undefined
  resolvedToday?: (() => number) | undefined
  /** The incidents that an action has ended since midnight, the newest first. */
  repairedToday?: (() => readonly Incident[]) | undefined
  clearing?: readonly Incident[] | undefined
  hasSshKey?: boolean | undefined
  past?: PanelPast | undefined
  underWay?: readonly ActiveAction[] | undefined
  stopped?: { by: string; at: number } | undefined
  /** What machines may do now. */
  safety?: SafetyBadge | undefined
  /** Why an object is protected, by its key `guest/103`; undefined = it is not, or it is not known. */
  whyProtected?: ((key: string) => string | undefined) | undefined
  /** Whether a guest has the tag of environments. */
  isEnvironment?: ((guest: GuestState) => boolean) | undefined
  /** Whether a ref is that of a temporary copy. */
  isCopy?: ((ref: string) => boolean) | undefined
  /** The IP address of a guest. */
  addressOf?: ((guest: GuestState) => string | undefined) | undefined
  fileSystemsOf?: ((guest: GuestState) => readonly FileSystem[] | undefined) | undefined
  /** How many packages of a guest wait for an upgrade. */
  updatesOf?: ((guest: GuestState) => number | undefined) | undefined
  /** The Proxmox VE version of a node, and how many of its packages wait for an upgrade. */
  softwareOf?:
    | ((node: string) => { version?: string | undefined; updates?: number | undefined })
    | undefined
  /** By name of the node. */
  wakes?: ReadonlyMap<string, Wake> | undefined
  failure?: string | undefined
  /** Why an action is not possible now, as a sentence; undefined = it is possible. */
  whyNot?: ((guest: GuestState, verb: RowVerb) => string | undefined) | undefined
  asked?: GuestQuery | undefined
  /** What waits for a person, oldest first. */
  waiting?: readonly PendingApproval[] | undefined
  /** The same with the questions that people have just been asked after their own click. */
  requests?: readonly PendingApproval[] | undefined
  /** Actions and events since midnight, as far as they are kept. */
  today?: Today | undefined
  /** Costs of models; absent without a model. */
  costs?: Costs | undefined
  /** A function, because it reads the database and only one panel needs it. */
  environments?: (() => readonly EnvironmentRow[]) | undefined
  applications?: (() => readonly JudgedApplication[]) | undefined
  downChecks?: readonly CheckState[] | undefined
  checks?: (() => readonly ShownCheck[]) | undefined
  /** Logins and the newest runs of Claude Code, as viewers may see them. */
  claude?: (() => { logins: readonly ClaudeLoginView[]; runs: readonly ClaudeRun[] }) | undefined
  /** The open approval that the repair of an incident waits for. */
  approvalOf?: ((incident: number) => number | undefined) | undefined
  /** A model is looking for the cause of this incident. */
  isInvestigated?: ((incident: number) => boolean) | undefined
  progressOf?: ((incident: number) => RepairProgress | undefined) | undefined
  repairOf?: RepairOffers | undefined
}

/** `step` counts from 1. */
export type RepairProgress = { step: number; steps: number }

export type Today = {
  actions: number
  /** Warnings and critical events, and those of them that everybody may see. */
  warnings: number
  openWarnings: number
}

/**
 * A row ready to be shown. `source` is for the JSON and the text alone: the live feed compares all other fields,
 * and renders a row only when one of them changed.
 */
export type PanelRow = { id: string; source?: unknown }
/** What the HTML of a row may read. */
export type Drawn<Row> = Omit<Row, 'source'>

/** A panel ready to be shown; `rows` are the panel's own. */
export type Model<Row> = { frame: Frame; rows: Row[] }

export type Panel<M extends Model<PanelRow>, Json = object> = {
  name: PanelName
  title: string
  /** How the chat is asked for it; `false` if look-ups in lib/assistant/chat/lookups/ say the same in sentences. */
  topic: PanelTopic | false
  /** Pure: no clock, no fetching. */
  model(snapshot: ClusterSnapshot, extra: PanelData): M
  /** The whole panel; its root has the id `panel-<name>`, each row the row's id. */
  html(model: M): Html
  /** One row, whose element has the row's id. */
  row: (row: Drawn<M['rows'][number]>) => Html
  /** What changes often in a row. With them, the count in the head is sent alone too. */
  parts?: readonly RowPart<Drawn<M['rows'][number]>>[]
  /** The model without what its HTML does not show. */
  compared?(model: M): M
  /** Aligned columns, ends with a newline. */
  text(model: M): string
  /** Stable keys; bytes, fractions 0-1, seconds, ISO 8601. */
  json(model: M): Json
}
