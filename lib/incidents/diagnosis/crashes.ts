/** Recognises a service that systemd or Docker starts again after each crash. Pure. */

import { examinedIn, serviceOf } from './evidence/target.ts'
import type { FoundCause, OutageEvidence } from './evidence/types.ts'
import { meaningOf } from './reasons.ts'

const REPEATED_FROM = 3

const listCrashes = ({ inside, state }: OutageEvidence) =>
  examinedIn(inside, serviceOf(state))?.crashes ?? []

/** True if the service has crashed again and again without passing its check in between. */
export const keepsRestarting = (evidence: OutageEvidence): boolean => {
  const { state, examination } = evidence
  const workedAt = Math.max(state.passedAt ?? state.since, examination?.workedAt ?? 0)
  const crashes = listCrashes(evidence).filter(({ at }) => at > workedAt)
  // The tries of Jarvis are in the journal too, so one restart must have been seen that was none.
  const restarts = (examination?.restarts ?? 0) - (examination?.askedRestarts ?? 0)
  return restarts >= REPEATED_FROM || (restarts > 0 && crashes.length >= REPEATED_FROM)
}

/** A service that works between its crashes looks as if it were merely starting, each time. */
export const diagnoseRepeatedCrashes = (
  found: FoundCause,
  evidence: OutageEvidence,
): FoundCause | undefined => {
  const { passedAt = 0 } = evidence.state
  const crashes = listCrashes(evidence)
  const isRepeated = crashes.length >= REPEATED_FROM && crashes.some(({ at }) => at < passedAt)
  const hasJustCrashed = crashes.some(({ at }) => at >= passedAt)
  if (meaningOf(found.reason).cause !== 'starting' || !isRepeated || !hasJustCrashed)
    return undefined
  const kills = crashes.filter(({ isOutOfMemory }) => isOutOfMemory)
  return kills.length >= REPEATED_FROM
    ? { reason: 'keeps-running-out', detail: String(kills.length) }
    : { reason: 'keeps-crashing', detail: String(crashes.length) }
}
