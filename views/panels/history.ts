/** One row for each job, incident or action, with its result first and its events as steps. */

import type { Severity } from '../../lib/base/events/types.ts'
import { incidentSentence } from '../../lib/base/sentences/incidents.ts'
import {
  describeRecord,
  recordOfAction,
  recordOfJob,
  type WorkRecord,
} from '../../lib/base/sentences/record.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Episode } from '../../lib/tools/episodes.ts'
import { shown } from '../components/safe-text.ts'
import { wordsOf } from './event-sentences.ts'
import type { EventLine } from './types.ts'

type Headline = { text: string; severity: Severity; href?: string; at?: number | undefined }

export type HistoryRow = Headline & {
  key: string
  at: number
  /** That of its newest event. */
  kind: string
  /** The newest first. */
  events: EventLine[]
}

export const severityOf = ({ outcome }: WorkRecord): Severity => {
  if (outcome === 'running') return 'info'
  return outcome === 'done' || outcome === 'begun' ? 'good' : 'warn'
}

/** Returns undefined for what is no work of its own, such as an incident or a task of Proxmox. */
export const recordIn = ({ job, action }: Partial<Episode> = {}): WorkRecord | undefined =>
  action ? recordOfAction(action, job) : job && recordOfJob(job)

const headlineOf = ({ episode, kind, payload, severity }: EventLine): Headline => {
  const { incident, job, action } = episode ?? {}
  if (incident) {
    const { id, end, openedAt } = incident
    const [text, href] = [shown(incidentSentence(incident)), paths.incident(id)]
    if (end?.isOneOff) return { text, href, severity: incident.severity, at: openedAt }
    return { text, href, severity: end ? 'good' : incident.severity }
  }
  const record = recordIn(episode)
  if (!record) return { text: wordsOf(kind, payload), severity }
  return {
    text: shown(describeRecord(record)),
    severity: severityOf(record),
    ...(job && { href: paths.job(job.id) }),
    at: (job ?? action)?.endedAt,
  }
}

/** Recommendations are no news. */
export const isNews = ({ kind, episode }: EventLine): boolean =>
  !kind.startsWith('incident.') || episode?.incident?.severity !== 'info'

/** A question to the person who has clicked, or one that a run has asked, is no news: its answer has a row. */
const isQuestion = ({ key, events }: HistoryRow): boolean =>
  key.startsWith('approval/') &&
  events.some(({ payload }) => payload.isQuestion === true || payload.state === 'answered')

/** `events`: the newest first, and so are the rows. */
export const historyOf = (events: readonly EventLine[]): HistoryRow[] => {
  const rows = new Map<string, HistoryRow>()
  for (const event of events.filter(isNews)) {
    const key = event.episode?.key ?? `${event.id}`
    if (!rows.has(key)) {
      const headline = headlineOf(event)
      rows.set(key, { key, kind: event.kind, events: [], ...headline, at: headline.at ?? event.at })
    }
    rows.get(key)!.events.push(event)
  }
  return [...rows.values()].filter((row) => !isQuestion(row)).sort((a, b) => b.at - a.at)
}
