/** The texts of the messages about an incident. Pure. */

import { withoutPaths } from '../base/account/actions.ts'
import { describeRecovery } from '../base/account/incidents.ts'
import { describeOpinion, type Opinion } from '../base/account/opinions.ts'
import { describeProblem, findEvidence, headlineOf } from '../base/account/problem.ts'
import { harmless } from '../base/sanitize.ts'
import type { KeptNote } from '../incidents/kept-notes.ts'
import type { Incident } from '../incidents/store.ts'
import { downToo } from '../problems/problems.ts'
import type { RepairStatus } from '../runbooks/runbooks.ts'
import type { Message } from './types.ts'

const LONGEST_REASON = 600

const linesOf = (...lines: (string | false | undefined)[]): string =>
  withoutPaths(lines.filter(Boolean).join('\n'))

const ERROR =
  /fatal|error|fail|panic|cannot|can't|could not|unable|denied|refused|exception|killed|no such|no space/i
/** systemd's own lines say that a unit has ended, which the message has said already. */
const OF_SYSTEMD = /^\S+\.service: |^Failed to start /

/** The other lines of the log are on the page of the incident. */
const quoteError = (incident: Incident, logLines: readonly string[]): string | undefined => {
  const ofTask = findEvidence(incident, 'reason') ? undefined : findEvidence(incident, 'log')?.value
  const line = logLines.findLast((one) => ERROR.test(one) && !OF_SYSTEMD.test(one)) ?? ofTask
  return line && `Its last error was: "${line}"`
}

/** `step`: the next step in the words of an alert, if its problem has them. */
export type Alarm = {
  step: string | undefined
  notes: readonly KeptNote[]
  status: RepairStatus | undefined
  logLines: readonly string[]
  opinion: Opinion | undefined
}

export const alarmMessage = (incident: Incident, alarm: Alarm): Message => {
  const { step = incident.nextStep, notes, status, logLines, opinion } = alarm
  const { headline, why } = describeProblem(incident)
  return {
    topic: incident.severity === 'crit' ? 'critical' : 'warning',
    severity: incident.severity,
    subject: harmless(headline, LONGEST_REASON),
    text: linesOf(
      why.join(' '),
      status?.is === 'approval' && 'Its repair is waiting for your approval.',
      step,
      quoteError(incident, logLines),
      opinion && describeOpinion(opinion),
      ...notes.map(({ text, madeBy }) => `Note by ${madeBy}: ${text}`),
    ),
  }
}

export const reminderMessage = (alarm: Message): Message => ({
  ...alarm,
  subject: `Ongoing: ${alarm.subject}`,
})

export const victimMessage = (alarm: Message, victims: readonly string[]): Message => ({
  ...alarm,
  subject: downToo(victims),
  text: linesOf(`${alarm.subject}.`, alarm.text),
})

/** An alarm and the request of its runbook as one message. `action`: `Reset 103 web`. */
export const withApproval = (alarm: Message, action: string): Message => ({
  topic: alarm.topic === 'critical' ? 'critical' : 'approval',
  severity: alarm.severity === 'crit' ? 'crit' : 'warn',
  subject: `${alarm.subject}. Approval required: ${action}`,
  text: linesOf(alarm.text, 'Open the link to approve or deny the repair.'),
})

/** `why`: the failure of the last step, if it has failed. `decision`: the button that is left. */
export type Escalation = {
  why: string | undefined
  decision: string | undefined
  isRepairing: boolean
}

/** The next step in the alarm says what was tried. The failure of that step is told only if nothing else explains it. */
export const escalationMessage = (
  incident: Incident,
  alarm: Message,
  { why, decision, isRepairing }: Escalation,
): Message => {
  const isExplained = incident.nextStep && describeProblem(incident).why.length > 0
  return {
    topic: 'critical',
    severity: alarm.severity === 'crit' ? 'crit' : 'warn',
    subject: `Not repaired: ${alarm.subject}`,
    text: linesOf(
      !isExplained && why && harmless(why, LONGEST_REASON),
      alarm.text,
      !isRepairing && !decision && 'Jarvis does not try again.',
    ),
  }
}

export const recoveryMessage = (incident: Incident, logLines: readonly string[]): Message => {
  // A repair can report its success before the next reading has ended the problem.
  const { headline, how } = describeRecovery(incident, incident.end ?? { cause: { is: 'itself' } })
  return {
    topic: 'over',
    severity: 'info',
    subject: `Resolved: ${harmless(headline, LONGEST_REASON)}`,
    text: linesOf(
      harmless(how, LONGEST_REASON) || 'There is nothing to do.',
      quoteError(incident, logLines),
    ),
  }
}

/** Ends the story of a node that has restarted. */
export const allBackMessage = (restart: Incident): Message => ({
  topic: 'over',
  severity: 'info',
  subject: `Resolved: everything on ${restart.name} is back`,
  text: linesOf(
    [`${headlineOf(restart)}.`, ...describeProblem(restart).why].join(' '),
    restart.nextStep,
  ),
})
