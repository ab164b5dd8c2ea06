/** How a problem shows the reason of a failure. Lines of a log go only into its evidence. */
import type { Reason } from '../base/failures/reasons.ts'
import type { Evidence } from './types.ts'

const LOG = 'Log'
const HINT = 'Possibly related'

export const logEvidence = (reason: Reason | undefined): Evidence[] =>
  [
    { label: LOG, value: reason?.line ?? '' },
    { label: HINT, value: reason?.hint ?? '' },
  ].filter(({ value }) => value !== '')

/** For owners whose alerts go to a service that must not see logs. */
export const withoutLogLines = <T extends { evidence: Evidence[] }>(incident: T): T => ({
  ...incident,
  evidence: incident.evidence.filter(({ label }) => label !== LOG && label !== HINT),
})

/** `failed: storage nas is offline`, or only `failed`. */
export const withReason = (what: string, reason: Reason | undefined): string =>
  reason && reason.code !== 'unknown' ? `${what}: ${reason.says}` : what
