/** The texts of the messages about an incident. Pure. */

import { harmless } from '../../base/sanitize.ts'
import { withoutPaths } from '../../base/sentences/actions.ts'
import { isClosed } from '../../base/sentences/facts.ts'
import { describeRecovery } from '../../base/sentences/incidents.ts'
import { describeOpinion, type ModelNews, type Opinion } from '../../base/sentences/opinions.ts'
import { describeProblem, findEvidence, headlineOf } from '../../base/sentences/problem.ts'
import { orderCause } from '../diagnosis/errors/order-cause.ts'
import type { KeptNote } from '../kept-notes.ts'
import { downToo } from '../problems/problems.ts'
import { quoteError } from '../service-log.ts'
import type { Incident } from '../store.ts'
import type { AlertMessage, RepairStatus } from './types.ts'

const LONGEST_REASON = 600

const linesOf = (...lines: (string | false | undefined)[]): string =>
  withoutPaths(lines.filter(Boolean).join('\n'))

/** The other lines of the log are on the page of the incident. */
const quoteLog = (incident: Incident, logLines: readonly string[]): string | undefined => {
  const ofTask = findEvidence(incident, 'reason') ? undefined : findEvidence(incident, 'log')?.value
  return quoteError(logLines.length === 0 && ofTask ? [ofTask] : logLines, incident)
}

/** `step`: the next step in the words of an alert, if its problem has them. */
export type Alarm = {
  step: string | undefined
  notes: readonly KeptNote[]
  status: RepairStatus | undefined
  logLines: readonly string[]
  opinion: Opinion | undefined
}

export const alarmMessage = (incident: Incident, alarm: Alarm): AlertMessage => {
  const { step = incident.nextStep, notes, status, logLines, opinion } = alarm
  const { headline, why } = describeProblem(incident)
  const approval = status?.is === 'approval' && 'Its repair is waiting for your approval.'
  return {
    topic: incident.severity === 'crit' ? 'critical' : 'warning',
    severity: incident.severity,
    subject: harmless(headline, LONGEST_REASON),
    text: linesOf(
      ...orderCause(incident, why, quoteLog(incident, logLines), linesOf(approval, step)),
      opinion && describeOpinion(opinion),
      ...notes.map(({ text, madeBy }) => `Note by ${madeBy}: ${text}`),
    ),
  }
}

export const reminderMessage = (alarm: AlertMessage): AlertMessage => ({
  ...alarm,
  subject: `Ongoing: ${alarm.subject}`,
})

/** The news comes first, because the rest repeats an earlier alarm. */
export const withNews = (alarm: AlertMessage, news: string | undefined): AlertMessage => ({
  ...alarm,
  text: linesOf(news, alarm.text),
})

export const victimMessage = (alarm: AlertMessage, victims: readonly string[]): AlertMessage => ({
  ...alarm,
  subject: downToo(victims),
  text: linesOf(`${alarm.subject}.`, alarm.text),
})

const OF_MODEL: Record<ModelNews, { lead: string; last?: string }> = {
  proposal: { lead: 'Fix proposed', last: 'Open the link to review the proposed fix.' },
  diagnosis: { lead: 'Diagnosis' },
  'needs-files': {
    lead: 'Diagnosis',
    last: 'The model may not read files, so it could propose no edit. Open the link to allow that.',
  },
  'gave-up': {
    lead: 'Not fixed',
    last: 'The model has stopped. Open the link to see its scripts.',
  },
}

export const modelMessage = (alarm: AlertMessage, news: ModelNews): AlertMessage => ({
  ...alarm,
  subject: `${OF_MODEL[news].lead}: ${alarm.subject}`,
  text: linesOf(alarm.text, OF_MODEL[news].last),
})

/** An alarm and the request of its runbook as one message. `action`: `Reset 103 web`. */
export const withApproval = (alarm: AlertMessage, action: string): AlertMessage => ({
  topic: alarm.topic === 'critical' ? 'critical' : 'approval',
  severity: alarm.severity === 'crit' ? 'crit' : 'warn',
  subject: `${alarm.subject}. Approval required: ${action}`,
  text: linesOf(alarm.text, 'Open the link to approve or deny the repair.'),
})

/** `why`: the failure of the last step, if it has failed. `news` continues the subject. */
export type Escalation = {
  why: string | undefined
  news: string | undefined
}

/** The next step in the alarm says what was tried. The failure of that step is told only if nothing else explains it. */
export const escalationMessage = (
  incident: Incident,
  alarm: AlertMessage,
  { why, news }: Escalation,
): AlertMessage => {
  const isExplained = incident.nextStep && describeProblem(incident).why.length > 0
  return {
    topic: 'critical',
    severity: alarm.severity === 'crit' ? 'crit' : 'warn',
    subject: `Not repaired: ${alarm.subject}${news ? `, ${news}` : ''}`,
    text: linesOf(!isExplained && why && harmless(why, LONGEST_REASON), alarm.text),
  }
}

export const recoveryMessage = (incident: Incident, logLines: readonly string[]): AlertMessage => {
  // A repair can report its success before the next reading has ended the problem.
  const { headline, how } = describeRecovery(incident, incident.end ?? { cause: { is: 'itself' } })
  return {
    topic: 'over',
    severity: 'info',
    subject: `${isClosed(incident) ? 'Closed' : 'Resolved'}: ${harmless(headline, LONGEST_REASON)}`,
    text: linesOf(
      harmless(how, LONGEST_REASON) || 'This problem is over.',
      quoteLog(incident, logLines),
    ),
  }
}

/** Ends the story of a node that has restarted. */
export const allBackMessage = (restart: Incident): AlertMessage => ({
  topic: 'over',
  severity: 'info',
  subject: `Resolved: everything on ${restart.name} is back`,
  text: linesOf(
    [`${headlineOf(restart)}.`, ...describeProblem(restart).why].join(' '),
    restart.nextStep,
  ),
})
