/**
 * Formats answers: names without control characters, figures with units, and the age of the data.
 */

import { isFresh } from '../../../base/clock.ts'
import { age, bytes, percent } from '../../../base/format.ts'
import { clean } from '../../../base/log.ts'
import type { FileSystem, ServiceOwner } from '../../../cluster/inside/types.ts'
import type { NodeMachineState } from '../../../cluster/state/machines.ts'
import type {
  ClusterSnapshot,
  GuestState,
  NodeState,
  SourceStatus,
  TaskState,
  Use,
} from '../../../cluster/state/types.ts'
import type { PresentProblem } from '../../../incidents/incidents.ts'
import type { ThresholdsOf } from '../../../incidents/thresholds.ts'
import type { ToolCall } from '../../../tools/define-tool.ts'
import type { Reader } from '../../../tools/types.ts'
import type { ProjectRisk } from '../../../workspaces/projects/types.ts'
import type { EnvironmentChoice } from '../intents/environment-orders.ts'
import type { ChatExchange } from '../store.ts'
import type { PageLink } from '../text.ts'

/** An event as a sentence. `at` in milliseconds since 1970. */
export type EventText = { at: number; text: string; severity?: string; subject?: string }

type FindEvents = (wanted: {
  since: number
  subject: string | undefined
  severity: 'warn' | undefined
}) => readonly EventText[]

/** A check, a Docker container or a unit, or those of one application together. */
export type NamedService = {
  name: string
  /** What people may call it, including `name`. */
  names: string[]
  checks: string[]
  guest?: GuestState | undefined
  /** It runs on this node itself. */
  node?: NodeMachineState | undefined
  owner?: ServiceOwner | undefined
  /** It stands for a whole application, which `application_restart` finds by this name or id. */
  application?: string | undefined
  applicationId?: string | undefined
  /** A restart might interrupt a unit or container of that application, and none was stopped on purpose. */
  isRunning?: boolean | undefined
}

/** What the page of an incident says, as Markdown, and the pages that help with it. */
export type IncidentCard = {
  /** A paragraph is empty if there is nothing to say. */
  parts: Record<
    'headline' | 'since' | 'cause' | 'changes' | 'attempts' | 'next' | 'opinion',
    string
  >
  /** The buttons that are no steps of its repair. */
  orders: { text: string; call: ToolCall }[]
  links: PageLink[]
  /** Something has changed, and the cause does not name it. */
  hasUntoldChange: boolean
  hasFailedRepair: boolean
  /** A model has investigated it, and the reader may see the result. */
  hasDiagnosis: boolean
}

/** The site and the node that a question is about. */
export type ApplicationScope = { isInSite(key: string): boolean; node?: NodeState | undefined }

export type IntentContext = {
  services?: readonly NamedService[] | undefined
  /** As Markdown: the checks and the state of a service. */
  describeService?(world: IntentContext, service: NamedService): string
  describeServicesIn?(world: IntentContext, guest: GuestState): string[]
  /** As Markdown: the applications that are down, degraded or stopped. It is empty if there are none. */
  describeApplications?(scope: ApplicationScope): string
  /** As Markdown: who has stopped, started or otherwise worked on the application of a service, the newest first. */
  listWorks?(service: NamedService): readonly { at: number; text: string; verbs: string[] }[]
  /** The person or script for whom Jarvis has started a task. */
  requesterOf?(task: TaskState): string | undefined
  /** As Markdown: all projects, or those with this risk. */
  listProjects?(risk?: ProjectRisk): string | undefined
  snapshot: ClusterSnapshot
  thresholds: ThresholdsOf
  /** What is wrong now, the most urgent first. */
  problems?: readonly PresentProblem[] | undefined
  /** The outages that a mute keeps out of `problems`. */
  listLeftAlone?(): readonly Pick<PresentProblem, 'incident' | 'name' | 'says'>[]
  /** The buttons of an incident that the reader may press. `name` is the argument of `incident_repair`. */
  stepsOf?(incident: number): readonly { name: string; text: string }[]
  cardOf?(problem: PresentProblem): IncidentCard | undefined
  fileSystemsOf?(guest: GuestState): readonly FileSystem[] | undefined
  /** How the reader wants to be addressed: `sir`, or a name. */
  address?: string | undefined
  /** In any order, or a function that finds the newest. Undefined if there is no event log. */
  events?: readonly EventText[] | FindEvents | undefined
  addressOf?(guest: GuestState): string | undefined
  /** The messages before this one, oldest first, for "it" and "and pve?". */
  earlier?: readonly ChatExchange[] | undefined
  /** Who asks, for look-ups that call a tool or show less to viewers. */
  reader?: Reader | undefined
  timeZone: string
  /** Undefined if no environment can be made. */
  environments?: (() => EnvironmentChoice | undefined) | undefined
}

const MAX_LENGTH = 200

/** Puts text written by others into one line, without Markdown. Parentheses alone form no link. */
export const plainText = (text: string): string =>
  clean(text)
    .replace(/\p{Cs}/gu, '')
    .replace(/[[\]<>`*!|\\]+/g, ' ')
    .replace(/(\p{M}{3})\p{M}+/gu, '$1')
    .replace(/\s+/g, ' ')
    .trim()
    .slice(0, MAX_LENGTH) || '(no name)'

/** As `plainText`, but each sentence has its own limit. */
export const inFull = (text: string): string =>
  text
    .split(/(?<=\.)\s+/)
    .filter((part) => part.trim() !== '')
    .map(plainText)
    .join(' ')

/** `303, 302 and 100` */
export const joinNames = (names: string[], most = 24): string => {
  const head = names.slice(0, most)
  const more = names.length - head.length
  if (more > 0) return `${head.join(', ')} and ${more} more`
  return head.length < 2 ? head.join('') : `${head.slice(0, -1).join(', ')} and ${head.at(-1)}`
}

/** Adds the age of the data, and a warning if it is stale or incomplete. */
export const withAge = (part: SourceStatus, now: number, text: string): string => {
  if (part.at === undefined) return noData(part)
  const ago = `${age(part.at, now)} ago`
  if (!isFresh(part, now)) return `Stale, last updated ${ago}. At that time: ${text}`
  const incomplete = part.failure ? ` I may not see all of it: ${sentence(part.failure.text)}` : ''
  return `${text} As of ${ago}.${incomplete}`
}

const noData = ({ failure }: SourceStatus) =>
  failure
    ? `I cannot see it. ${sentence(failure.text)}`
    : 'I cannot see it yet: the first reading is on its way.'

export const sentence = (text: string): string => {
  const line = plainText(text)
  return `${line[0]?.toUpperCase() ?? ''}${line.slice(1)}${/[.?]$/.test(line) ? '' : '.'}`
}

/** `25.1 GiB of 31 GiB, 81 %; 5.9 GiB free` */
export const formatUsage = (use: Use | undefined): string =>
  !use || use.total <= 0
    ? 'not known'
    : `${bytes(use.used)} of ${bytes(use.total)}, ${percent(use.used / use.total)}; ${bytes(use.total - use.used)} free`

/** `81 %`, or `not known` */
export const formatShare = (use: Use | undefined): string =>
  use && use.total > 0 ? percent(use.used / use.total) : 'not known'

/** Aligned text, or lines that others wrote, without Markdown. */
export const asTable = (text: string): string => `\`\`\`\n${text.replaceAll('```', "'''")}\n\`\`\``

/** A heading and a list, of which only the first `most` lines are shown. */
export const asLines = (heading: string, lines: readonly string[], most = 12): string =>
  [
    lines.length > most ? `${heading}, ${most} of ${lines.length}:` : `${heading}:`,
    ...lines.slice(0, most).map((line) => `- ${line}`),
  ].join('\n')
