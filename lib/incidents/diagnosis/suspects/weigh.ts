/** Tells what speaks for each change as the cause of an outage. Pure. */

import { minutes } from '../../../base/clock.ts'
import type { Flaw } from '../errors/flaws.ts'
import type { Suspect } from '../record.ts'
import { type OpenChange, ROUNDING_MS } from './inquiry.ts'
import type { Candidate } from './types.ts'

/** `isOfNeed`: the change belongs to a service that the failing one needs. */
export type Involved = OpenChange & { machine: string; isOfNeed: boolean }

/** `failedLoadAt`: the start or reload with which the service has not worked, if that is how it has failed. Times in ms. */
type Onset = { since: number; failedLoadAt: number | undefined; flaw: Flaw | undefined }

const SHORTLY_MS = minutes(30)

/** A new version can bring any error, while a file that the error does not name can bring only some. */
const fitsFlaw = ({ kind, how, subject }: Involved, flaw: Flaw | undefined): boolean => {
  if (how === 'permissions' || how === 'unproved') return false
  if (!flaw || flaw.kind === 'other') return true
  if (flaw.kind === 'stale-lock' || flaw.kind === 'port-taken') return false
  const isProgram = kind !== 'files' || /\/s?bin\//.test(subject)
  if (isProgram || flaw.kind === 'login-refused') return true
  if (flaw.kind === 'bad-config') return !flaw.subject
  return flaw.kind !== 'damaged-data' && /\/systemd\/|compose/.test(subject)
}

const weigh = (
  change: Involved,
  { since, failedLoadAt, flaw }: Onset,
): Suspect['evidence'] | undefined => {
  if (change.naming > 0) return 'named'
  const wasLoaded = failedLoadAt !== undefined && change.earliest <= failedLoadAt + ROUNDING_MS
  if (wasLoaded && change.isOwn && !change.isOfNeed && fitsFlaw(change, flaw)) return 'first-start'
  const isRecent = change.at > since - SHORTLY_MS && change.earliest <= since + ROUNDING_MS
  if (!isRecent || flaw?.kind === 'stale-lock' || flaw?.holder) return undefined
  return change.isOfNeed ? 'needed' : 'nearby'
}

export const weighChanges = (
  changes: readonly Involved[],
  onset: Onset,
  observe?: (suspect: Candidate) => Pick<Suspect, 'effect' | 'newPort'>,
): Candidate[] =>
  changes.flatMap((change) => {
    const { earliest, isOfNeed, ...rest } = change
    const evidence = weigh(change, onset)
    if (!evidence) return []
    const suspect: Candidate = { ...rest, evidence }
    if (evidence === 'first-start') suspect.failedLoadAt = onset.failedLoadAt
    // The failure of its client says nothing about a service that is needed.
    return isOfNeed ? suspect : { ...suspect, ...observe?.(suspect) }
  })
