/** Reduces the samples of a service to the signs by which its restart is decided. Pure. */

import { isWithin } from '../../../base/clock.ts'
import { describeLacks } from '../needs.ts'
import type { FailureSigns } from '../record.ts'
import { FRESH_MS, isMakingProgress, isQueued, isSeenTwice } from './samples.ts'
import { examinedIn, serviceOf, stalledIn } from './target.ts'
import type { CheckSample, OutageEvidence } from './types.ts'

const failsInside = ({ answer }: CheckSample): boolean =>
  answer !== undefined && answer.is !== 'passes' && answer.is !== 'slow'

/**
 * True if the newest sample still describes the service. A guest that is hard at work may be too slow for a
 * look, and a look may show a new start or the end of an obstacle before the service has been asked again.
 */
const isWatched = ({
  state,
  examination,
  inside,
  guest,
  stalledServices,
  now,
}: OutageEvidence): boolean => {
  const newest = examination?.samples.at(-1)
  if (!newest || !inside || !guest || !isWithin(newest.at, FRESH_MS, now)) return false
  const service = serviceOf(state)
  const lacks = describeLacks(inside, service, guest.kind, [
    ...stalledIn(inside),
    ...stalledServices,
  ])
  return (
    newest.service?.run === examinedIn(inside, service)?.run &&
    (newest.lacks ?? []).every((text) => lacks.includes(text))
  )
}

export const readSigns = (evidence: OutageEvidence): FailureSigns => {
  const { state, examination, servesOthers } = evidence
  const { samples = [], progressAt = 0, neighbourProgressAt = 0 } = examination ?? {}
  return {
    since: state.since,
    restartAfterMinutes: state.check.restartAfterMinutes,
    startedAt: samples.at(-1)?.service?.startedAt ?? 0,
    progressAt,
    neighbourProgressAt,
    isMakingProgress: isMakingProgress(samples),
    firstSampleAt: samples[0]?.at,
    isWatched: isWatched(evidence),
    failsInside: isSeenTwice(samples, failsInside),
    answer: samples.at(-1)?.answer,
    // A resolver without its upstream still answers from its cache, which a restart would empty.
    servesOthers:
      servesOthers || (state.check.uncached === true && !samples.slice(-1).some(isQueued)),
  }
}
