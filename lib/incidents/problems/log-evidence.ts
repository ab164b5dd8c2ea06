/** How a problem shows the reason of a failure. Lines of a log go only into its evidence. */

import type { FailureReason } from '../../base/failures/reasons.ts'
import { isLogLine } from '../../base/mask/log-access.ts'
import type { Evidence } from './types.ts'
import { pageLine } from './words.ts'

export const logEvidence = (reason: FailureReason | undefined): Evidence[] =>
  [
    { ...pageLine('Log', reason?.line ?? ''), key: 'log' },
    { ...pageLine('Possibly related', reason?.hint ?? ''), key: 'hint' },
  ].filter(({ value }) => value !== '')

/** For viewers, and for owners whose alerts go to a service that must not see logs. */
export const withoutLogLines = <T extends { evidence: Evidence[] }>(incident: T): T => ({
  ...incident,
  evidence: incident.evidence.filter((line) => !isLogLine(line)),
})

/** `failed: storage nas is offline`, or only `failed`. */
export const withReason = (what: string, reason: FailureReason | undefined): string =>
  reason && reason.code !== 'unknown' ? `${what}: ${reason.says}` : what
