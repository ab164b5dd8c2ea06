/** The state of a probation, derived from its stored flags. Pure. */
import { minutes } from '../../../base/clock.ts'
import type { Probation } from './store.ts'

/**
 * `unproven`: the guest has not been seen to work since the update. `suspected`: something fails now.
 * `unstable`: it works now, but has failed repeatedly, so a person decides.
 */
export const PROBATION_STATES = [
  'watched',
  'suspected',
  'unstable',
  'unproven',
  'rolled-back',
  'over',
] as const
export type ProbationState = (typeof PROBATION_STATES)[number]

/** One crash can be chance. A quick repair would hide a leak of memory that comes back every few hours. */
export const UNSTABLE_FROM = 2
/** Failures that follow each other sooner are one outage. */
const APART_MS = minutes(10)
/** While a failure lasts, its time is stored this often. */
const NOTED_EVERY_MS = minutes(1)

export const deriveState = (probation: Probation, isSuspected: boolean): ProbationState => {
  const { isRolledBack, isOver, hasWorked, isOnOldImages, failures = 0 } = probation
  if (isRolledBack) return 'rolled-back'
  if (isOver) return 'over'
  if (isSuspected) return 'suspected'
  if (!hasWorked) return 'unproven'
  return failures >= UNSTABLE_FROM && !isOnOldImages ? 'unstable' : 'watched'
}

/**
 * Returns what changes when the update is suspected now, for a problem that began at `since`. The suspicion
 * can pause while that problem lasts. Failures of the update's own job do not count.
 */
export const countFailure = (
  probation: Probation,
  now: number,
  since: number,
): Partial<Probation> => {
  const { hasWorked, isOnOldImages, failures = 0, failingAt } = probation
  const quietMs = failingAt === undefined ? Infinity : Math.abs(now - failingAt)
  if (!hasWorked || isOnOldImages || quietMs < NOTED_EVERY_MS) return {}
  const isCounted =
    quietMs < APART_MS || (failingAt !== undefined && since <= failingAt && failingAt <= now)
  return { failingAt: now, failures: isCounted ? failures : failures + 1 }
}
