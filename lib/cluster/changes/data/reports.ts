/** Any start may show a loss, but only an outage makes a problem of it. These functions tell the two apart. Pure. */
import { minutes } from '../../../base/clock.ts'
import type { Findings, LostPlace } from './types.ts'

/** An outage is seen up to this long after its service has lost its data. */
export const SEEN_LATE_MS = minutes(2)

export const listReported = ({ losses = [] }: Findings): LostPlace[] =>
  losses.filter(({ isReported }) => isReported)

export const hasReport = (findings: Findings | undefined): boolean =>
  findings !== undefined &&
  (listReported(findings).length > 0 || findings.unlisted?.isReported === true)

/** `since` is the beginning of the outage (ms). */
export const isOfOutage = ({ at }: LostPlace, since: number): boolean => at >= since - SEEN_LATE_MS

export const reportSince = (losses: readonly LostPlace[], since: number): LostPlace[] =>
  losses.map((one) => (isOfOutage(one, since) ? { ...one, isReported: true } : one))

export const reportOutage = ({ losses = [], unlisted }: Findings, since: number): Findings => ({
  losses: reportSince(losses, since),
  unlisted: unlisted && !unlisted.isReported ? { at: since, isReported: true } : unlisted,
})

/** The owner has accepted only what he was told of. */
export const dropReported = ({ losses, unlisted }: Findings): Findings => ({
  losses: losses?.filter(({ isReported }) => !isReported),
  unlisted: unlisted?.isReported ? undefined : unlisted,
  moves: undefined,
})

/** The owner may dismiss a loss while a listing runs, which then must not bring it back. */
export const isAcceptedSince = (before: Findings | undefined, now: Findings | undefined): boolean =>
  hasReport(before) && !hasReport(now)
