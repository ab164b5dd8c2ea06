/** Gathers what the messages of an incident say: its next step, its notes and its log. */

import type { Opinion } from '../../base/sentences/opinions.ts'
import type { KeptNote } from '../kept-notes.ts'
import { withoutLogLines } from '../problems/log-evidence.ts'
import type { NextStep } from '../problems/problems.ts'
import type { Incident } from '../store.ts'
import { alarmMessage, escalationMessage, recoveryMessage } from './incident-messages.ts'
import type { AlertMessage, RepairStatus } from './types.ts'

export type AlarmWordsOptions = {
  notesAbout?: ((incident: Incident) => readonly KeptNote[]) | undefined
  logLinesOf?: ((incident: Incident) => readonly string[]) | undefined
  stepOf?: ((incident: Incident) => NextStep | undefined) | undefined
  opinionOf?: ((incident: number) => Opinion | undefined) | undefined
  hidesLogs?: boolean | undefined
}

type AlarmWords = {
  promiseOf(incident: Incident): string | undefined
  alarmOf(incident: Incident, status?: RepairStatus, hasProposal?: boolean): AlertMessage
  wordEscalation(incident: Incident, why: string | undefined): AlertMessage
  /** With `isAlarmed`, its reader has got the lines of the log already. */
  wordRecovery(incident: Incident, isAlarmed: boolean): AlertMessage
  forget(incident: number): void
}

export const createAlarmWords = (options: AlarmWordsOptions): AlarmWords => {
  /** Those of the last alarm of each open incident. */
  const logLines = new Map<number, readonly string[]>()
  const promiseOf = (incident: Incident) => options.stepOf?.(incident)?.promise
  const toldOf = (incident: Incident): Incident =>
    options.hidesLogs ? withoutLogLines(incident) : incident
  /** With `hasProposal`, the message names no other button than that of the model. */
  const alarmOf = (incident: Incident, status?: RepairStatus, hasProposal = false) => {
    const lines = options.logLinesOf?.(incident) ?? []
    // After a repair, the log ends with the new start.
    if (lines.length > 0 && !(status?.is === 'repairing' && logLines.has(incident.id)))
      logLines.set(incident.id, lines)
    return alarmMessage(toldOf(incident), {
      step: hasProposal ? (promiseOf(incident) ?? '') : options.stepOf?.(incident)?.inAlert,
      notes: options.notesAbout?.(incident) ?? [],
      status,
      logLines: logLines.get(incident.id) ?? [],
      opinion: options.hidesLogs ? undefined : options.opinionOf?.(incident.id),
    })
  }

  const wordEscalation = (incident: Incident, why: string | undefined): AlertMessage =>
    escalationMessage(incident, alarmOf(incident), { why, news: options.stepOf?.(incident)?.news })
  return {
    promiseOf,
    alarmOf,
    wordEscalation,
    wordRecovery: (incident, isAlarmed) =>
      recoveryMessage(toldOf(incident), isAlarmed ? [] : (logLines.get(incident.id) ?? [])),
    forget: (incident) => void logLines.delete(incident),
  }
}
