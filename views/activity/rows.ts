/** Turns each record that Activity lists into the same kind of row. */

import type { Severity } from '../../lib/base/events/types.ts'
import { duration } from '../../lib/base/format.ts'
import type { Job } from '../../lib/base/job.ts'
import { incidentSentence } from '../../lib/base/sentences/incidents.ts'
import { describeRecord, recordOfJob } from '../../lib/base/sentences/record.ts'
import { paths } from '../../lib/base/urls.ts'
import type { TaskState } from '../../lib/cluster/state/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { signOf as signOfEvent } from '../cluster/event-list.ts'
import { describeObject, type TasksPage, taskSign } from '../cluster/tasks.ts'
import { actionWords } from '../components/action-labels.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import { taskTypeWords } from '../components/task-types.ts'
import { objectPage } from '../incidents/remedy.ts'
import { signOf as signOfJob } from '../jobs/steps.ts'
import type { Html } from '../layout.ts'
import { wordsOf } from '../panels/event-sentences.ts'
import { type HistoryRow, severityOf } from '../panels/history.ts'
import { signOf as signOfIncident } from '../panels/incidents.ts'
import type { EventLine } from '../panels/types.ts'
import { type EndedApproval, endOf } from '../safety/approvals.ts'

export type ActivityRow = {
  at: number
  severity: Severity
  sign: Html
  text: string
  href?: string | undefined
  /** Shown below the text. */
  detail?: string | undefined
  /** They are folded, and the oldest comes first. */
  steps?: { at: number; words: string }[]
}

const joinFacts = (...facts: (string | undefined)[]): string => facts.filter(Boolean).join(' · ')

export const rowOfHistory = ({
  at,
  severity,
  kind,
  text,
  href,
  events,
}: HistoryRow): ActivityRow => {
  const steps = events
    .toReversed()
    // Their ends say the same, with the result.
    .filter((event, i) => i === events.length - 1 || !event.kind.endsWith('.started'))
    .map((event) => ({ at: event.at, words: wordsOf(event.kind, event.payload) }))
    .filter(({ words }, i, all) => words !== all[i - 1]?.words)
  return { at, severity, sign: signOfEvent(severity, kind), text, href, steps }
}

export const rowOfEvent = ({ at, severity, kind, payload, subject }: EventLine): ActivityRow => ({
  at,
  severity,
  sign: signOfEvent(severity, kind),
  text: wordsOf(kind, payload),
  href: objectPage(subject ?? ''),
  detail: joinFacts(shown(kind), shown(subject, '')),
})

export const rowOfIncident = (incident: Incident): ActivityRow => ({
  at: incident.endedAt ?? incident.seenSince,
  severity: incident.severity,
  sign: glyph(...signOfIncident(incident)),
  text: shown(incidentSentence(incident)),
  href: paths.incident(incident.id),
})

export const rowOfJob = (job: Job, now: number): ActivityRow => {
  const record = recordOfJob(job)
  const took = duration(((job.endedAt ?? now) - job.startedAt) / 1000)
  return {
    at: job.startedAt,
    severity: severityOf(record) === 'warn' ? 'warn' : 'info',
    sign: glyph(...signOfJob(job)),
    text: shown(describeRecord(record)),
    href: paths.job(job.id),
    detail: joinFacts(job.text !== record.result ? shown(job.text, '') : '', took),
  }
}

export const rowOfTask = (task: TaskState, page: TasksPage): ActivityRow => {
  const { state, label } = taskSign[task.outcome]
  return {
    at: task.start,
    severity: task.outcome === 'failed' || task.outcome === 'warnings' ? 'warn' : 'info',
    sign: glyph(state, label),
    text: [taskTypeWords(task.type), describeObject(task, page)].filter(Boolean).join(': '),
    href: paths.task(task.upid),
    detail: joinFacts(
      shown(task.text, label),
      `${shown(task.user)} on ${shown(task.node)}`,
      duration(((task.end ?? page.now) - task.start) / 1000),
    ),
  }
}

export const rowOfApproval = (approval: EndedApproval): ActivityRow => {
  const { sign, text } = endOf(approval)
  return {
    at: approval.endedAt ?? approval.since,
    severity: sign === 'failed' || sign === 'attention' ? 'warn' : 'info',
    sign: glyph(sign),
    text: actionWords(approval),
    href: paths.approval(approval.id),
    detail: `Requested by ${shown(approval.by)}. ${text}`,
  }
}
