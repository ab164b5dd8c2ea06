/** Decides when Jarvis restarts a service that runs and fails. Pure. */
import { isWithin, minutes } from '../../base/clock.ts'
import { describeLacks } from '../diagnosis/needs.ts'
import { meaningOf, type Reason } from '../reasons.ts'
import { FRESH_MS, isMakingProgress, isSeenTwice } from './samples.ts'
import { examinedIn, serviceOf, stalledIn } from './target.ts'
import type { Evidence, RestartTime, Sample } from './types.ts'

/** A service that fails and makes no progress gets this long, unless its check sets another time. */
const RESTART_AFTER_MS = minutes(10)
/** Most clients reconnect by themselves within this time after their server is back. */
const RECONNECTS_MS = minutes(2)
/** A guess about what a service needs puts off its restart for this long at most. */
const GUESS_MS = minutes(30)
/** Jarvis must have watched a service for this long before it can say that there is no progress. */
const WATCHED_MS = minutes(2)

const failsInside = ({ answer }: Sample): boolean =>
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
}: Evidence): boolean => {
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

/** The time until which the evidence about the service itself speaks against a restart. */
const findOwnTime = (evidence: Evidence): RestartTime => {
  const { state, examination, now } = evidence
  const { restartAfterMinutes } = state.check
  if (typeof restartAfterMinutes === 'number')
    return { at: state.since + minutes(restartAfterMinutes) }
  const { samples = [], progressAt = 0 } = examination ?? {}
  const startedAt = samples.at(-1)?.service?.startedAt ?? 0
  const at = Math.max(
    Math.max(state.since, startedAt, progressAt) + RESTART_AFTER_MS,
    (isWatched(evidence) ? samples[0]!.at : now) + WATCHED_MS,
  )
  return { at, waitsFor: isMakingProgress(samples) ? 'progress' : undefined }
}

const putOffForNeeds = (own: RestartTime, evidence: Evidence): RestartTime => {
  const { state, examination, suspectedNeed, needBackAt } = evidence
  const at = needBackAt ? Math.max(own.at, needBackAt + RECONNECTS_MS) : own.at
  if (state.check.restartAfterMinutes !== undefined) return { ...own, at }
  const lastGuess = state.since + GUESS_MS
  if (suspectedNeed && at < lastGuess) return { at: lastGuess, waitsFor: own.waitsFor ?? 'need' }
  // An application is idle while its database runs a migration for it.
  const neighbourAt = (examination?.neighbourProgressAt ?? 0) + RESTART_AFTER_MS
  return { ...own, at: Math.max(at, Math.min(neighbourAt, lastGuess)) }
}

/** The samples may be of the container that owns the network. The container that lost it is then a neighbour. */
const findTimeForLostNetwork = ({ examination, now }: Evidence): RestartTime => {
  const { samples = [], progressAt = 0, neighbourProgressAt = 0 } = examination ?? {}
  const watchedAt = (samples[0]?.at ?? now) + WATCHED_MS
  return { at: Math.max(watchedAt, Math.max(progressAt, neighbourProgressAt) + WATCHED_MS) }
}

/** Undefined if the restart waits for a click. */
export const findRestartTime = (reason: Reason, evidence: Evidence): RestartTime | undefined => {
  const { state, examination, servesOthers, now } = evidence
  const { step, when, mayBeStuck } = meaningOf(reason)
  const setting = state.check.restartAfterMinutes
  if (step !== 'restart' || setting === 'never') return undefined
  if (reason === 'lost-network') return findTimeForLostNetwork(evidence)
  // A service whose workers all wait for a database looks just like a deadlock.
  if (reason === 'deadlocked' && setting === undefined) return putOffForNeeds({ at: now }, evidence)
  if (when === 'unasked' && (setting === undefined || reason === 'no-process')) return { at: now }
  if (!mayBeStuck && when !== 'unasked') return undefined
  if (setting !== undefined) return putOffForNeeds(findOwnTime(evidence), evidence)
  // A restart would interrupt the part of the service that still works.
  if (servesOthers || !isSeenTwice(examination?.samples ?? [], failsInside)) return undefined
  return putOffForNeeds(findOwnTime(evidence), evidence)
}
