/** One row for each job, incident or action, with its result first and its events as steps. */

import type { Severity } from '../../lib/base/events/types.ts'
import { groupBy } from '../../lib/base/group-by.ts'
import { incidentSentence } from '../../lib/base/sentences/incidents.ts'
import { isServiceOutage, sentenceOf } from '../../lib/base/sentences/problem.ts'
import {
  describeRecord,
  recordOfAction,
  recordOfJob,
  type WorkRecord,
} from '../../lib/base/sentences/record.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Incident } from '../../lib/incidents/store.ts'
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

const asRecorded = ({ kind, payload, severity, at }: EventLine): Headline => ({
  text: wordsOf(kind, payload),
  severity,
  at,
})

/** An incident holds only its present facts. Returns the event that speaks for its row if those came later. */
const findEarlierAccount = (
  incident: Incident,
  events: readonly EventLine[],
): EventLine | undefined => {
  const { id, times, seenSince, end } = incident
  if (times > 1 && events[0]!.at < seenSince) return events[0]
  // What a diagnosis adds was true from the beginning.
  if (end || isServiceOutage(incident)) return undefined
  const opened = events.find(
    ({ kind, payload }) => kind === 'incident.opened' && payload.incident === id,
  )
  return opened?.payload.text === sentenceOf(incident) ? undefined : opened
}

const headlineOf = (events: readonly EventLine[]): Headline => {
  const { episode } = events[0]!
  const { incident, job, action } = episode ?? {}
  if (incident) {
    const { id, end, seenSince } = incident
    const [text, href] = [shown(incidentSentence(incident)), paths.incident(id)]
    const earlier = findEarlierAccount(incident, events)
    if (earlier) return { ...asRecorded(earlier), href }
    if (end?.isOneOff) return { text, href, severity: incident.severity, at: seenSince }
    return { text, href, severity: end ? 'good' : incident.severity, at: end?.goneAt }
  }
  const record = recordIn(episode)
  if (!record) return asRecorded(events[0]!)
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
  const groups = groupBy(events.filter(isNews), ({ episode, id }) => episode?.key ?? `${id}`)
  const rows = [...groups].map(([key, steps]): HistoryRow => {
    const [{ kind, at }, headline] = [steps[0]!, headlineOf(steps)]
    return { key, kind, events: steps, ...headline, at: headline.at ?? at }
  })
  return rows.filter((row) => !isQuestion(row)).sort((a, b) => b.at - a.at)
}
