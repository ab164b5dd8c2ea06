/** One row for each job, incident or action, with its result first and its events as steps. */

import { actionPhrase } from '../../lib/base/action-names.ts'
import type { Severity } from '../../lib/base/events/types.ts'
import { hideCommand } from '../../lib/base/hidden-commands.ts'
import { actionSentence, withoutPaths } from '../../lib/base/sentences/actions.ts'
import { incidentSentence } from '../../lib/base/sentences/incidents.ts'
import { jobSentence } from '../../lib/base/sentences/jobs.ts'
import { paths } from '../../lib/base/urls.ts'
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

const severityOf = (state: string): Severity => {
  if (state === 'running') return 'info'
  return state === 'done' ? 'good' : 'warn'
}

const headlineOf = ({ episode, kind, payload, severity }: EventLine): Headline => {
  const { incident, job, action } = episode ?? {}
  if (incident) {
    const { id, end, openedAt } = incident
    const [text, href] = [shown(incidentSentence(incident)), paths.incident(id)]
    if (end?.isOneOff) return { text, href, severity: incident.severity, at: openedAt }
    return { text, href, severity: end ? 'good' : incident.severity }
  }
  if (job) {
    const { id, state, endedAt } = job
    return {
      text: shown(jobSentence(job)),
      severity: severityOf(state),
      href: paths.job(id),
      at: endedAt,
    }
  }
  if (!action) return { text: wordsOf(kind, payload), severity }
  const { tool, label, who, state, endedAt } = action
  const phrase =
    action.effect?.phrase ?? actionPhrase({ tool, label, args: hideCommand(action).args })
  // Its job may have been deleted by now, and a doubt is no success.
  const outcome = action.isInDoubt ? 'tried' : action.job && state === 'done' ? 'begun' : state
  return {
    text: shown(
      `${actionSentence(who, phrase, outcome)} ${action.isInDoubt ? withoutPaths(action.seen ?? '') : ''}`.trim(),
    ),
    severity: severityOf(state),
    at: endedAt,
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
