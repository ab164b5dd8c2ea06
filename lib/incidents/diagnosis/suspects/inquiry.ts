/** What is asked about the changes of one service, and the form of the answer. */
import { seconds } from '../../../base/clock.ts'
import type { ServiceState } from '../../../cluster/changes/services/types.ts'
import type { Change, TimeSpan } from '../../../cluster/changes/types.ts'
import type { Clues } from './naming.ts'
import type { Candidate } from './types.ts'

export type OpenChange = Omit<Candidate, 'evidence' | 'machine'> & {
  earliest: number
  isOwn: boolean
  naming: number
}

/** `changes` has the newest first. */
export type SuspectInquiry = Clues & {
  service: ServiceState
  changes: readonly Change[]
  passedAt: number
  /** A check that passes proves no release. */
  doubtsChecks?: boolean
  isOwnRepair?(change: TimeSpan): boolean
}

/** The times of files and of starts are whole seconds, read by two scripts. */
export const ROUNDING_MS = seconds(3)

export const isCleared = (at: number, { service }: SuspectInquiry): boolean =>
  at <= (service.provedAt ?? 0) + ROUNDING_MS
