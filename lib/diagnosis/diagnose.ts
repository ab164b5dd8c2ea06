/** Turns the evidence about a failed check into its cause. Pure. What is not proved is unknown. */
import { isWithin, minutes, seconds } from '../base/clock.ts'
import { nameOf } from '../base/sanitize.ts'
import { isWebServer } from '../checks/names.ts'
import type { ResultCode } from '../checks/types.ts'
import { faultOf, mayBeStopped } from '../cluster/inside/faults.ts'
import type { ExaminedService, Inside, Owner } from '../cluster/inside/types.ts'
import { activityIn, spanOf, streakOf } from './activity.ts'
import { meaningOf, type Reason } from './reasons.ts'
import { isSameService, serviceOf } from './target.ts'
import type { Diagnosis, Evidence, Sample } from './types.ts'

/** Owners report database migrations of 5 to 30 minutes after an update. */
export const STARTS_WITHIN_MS = minutes(30)
/** A service that answers with an error and does nothing is no longer starting after this time. */
const ERRS_WITHIN_MS = minutes(5)
/** A service hangs once it has been silent and idle for this long. */
export const HANGS_AFTER_MS = minutes(2)
/** An older sample proves nothing about the present. */
const FRESH_MS = minutes(3)
/** The time of a start is known only as exactly as a look takes. */
const LOOK_MS = seconds(30)
const OVERLOADED = 0.9
const LOOP_RESTARTS = 3

/** The service gave no answer, or one that a restart could change. */
const OUTAGES: readonly (ResultCode | undefined)[] = [
  'refused',
  'timeout',
  'unreachable',
  'broken',
  'server-error',
  'keyword',
]
const NO_NAME: readonly (ResultCode | undefined)[] = ['unknown-name', 'no-resolver']
/** RFC 9110, 15.6, and RFC 6585, 4. */
const TRY_LATER: readonly (number | undefined)[] = [429, 503]
const BAD_GATEWAY: readonly (number | undefined)[] = [502, 504]

type Found = { reason: Reason; detail?: string | undefined }

export const examinedIn = (
  inside: Inside | undefined,
  service: Owner | undefined,
): ExaminedService | undefined =>
  inside?.examined?.services.find((one) => isSameService(one, service))

export const diagnose = (evidence: Evidence): Diagnosis => {
  const service = serviceOf(evidence.state)
  const wrong = ofWrongGuest(evidence)
  const { reason, detail } = wrong ?? orOldDiskFault(ofService(evidence, service), evidence)
  return { cause: meaningOf(reason).cause, reason, service: wrong ? undefined : service, detail }
}

const ofWrongGuest = ({ state, isGuestGone }: Evidence): Found | undefined => {
  if (isGuestGone) return { reason: 'guest-gone', detail: state.check.guest }
  return state.isOfEarlierGuest ? { reason: 'earlier-guest', detail: state.check.guest } : undefined
}

/** A disk that has been full for days explains no crash or hang, but it does explain errors. */
const orOldDiskFault = (found: Found, { diskFaults: [fault] }: Evidence): Found =>
  fault && found.reason === 'fails-inside' ? { reason: 'disk-failed', detail: fault.text } : found

const ofService = (evidence: Evidence, service: Owner | undefined): Found => {
  const { inside, state } = evidence
  if (!inside) {
    if (!OUTAGES.includes(state.last?.code))
      return fromOutside(evidence) ?? { reason: 'wrong-answer' }
    return fromOutside(evidence) ?? { reason: state.hasPassed ? 'unseen' : 'never-passed' }
  }
  const end = service && (service.kind === 'unit' ? ofUnit : ofContainer)(service, inside)
  if (end) return ofEnded(end, evidence, examinedIn(inside, service))
  if (inside.hasLink === false) return { reason: 'no-link' }
  return ofRunning(evidence, inside, service)
}

const fromOutside = ({ state, proxy }: Evidence): Found | undefined => {
  if (!state.hasPassed) return undefined
  if (NO_NAME.includes(state.last?.code)) return { reason: 'no-name' }
  return proxy?.isDead ? { reason: 'proxy-dead', detail: proxy.name } : undefined
}

/** Undefined while it is active, and if its state is unknown. */
const ofUnit = ({ name }: Owner, { units, incomplete }: Inside): Found | undefined => {
  const unit = units?.find((one) => one.name === name)
  if (!unit) return units && !incomplete?.includes('units') ? { reason: 'stopped' } : undefined
  const { state, end } = unit
  if (state === 'active' || end?.result === 'unsupervised') return undefined
  if (state === 'activating') return { reason: end ? 'crash-loop' : 'starting' }
  if (end?.result === 'timeout') return { reason: 'timed-out' }
  if (end?.result === 'oom-kill') return { reason: 'out-of-memory' }
  return { reason: end && mayBeStopped(end) ? 'stopped' : 'failed' }
}

const ofContainer = ({ name }: Owner, { containers, incomplete }: Inside): Found | undefined => {
  const container = containers?.find((one) => one.name === name)
  if (!container && incomplete?.includes('containers')) return undefined
  if (!container) return { reason: containers ? 'removed' : 'no-docker' }
  const fault = faultOf(container)
  if (fault === 'crashed') return { reason: 'exited', detail: String(container.exitCode) }
  if (fault) return { reason: fault }
  if (container.isLooping) return { reason: 'crash-loop' }
  if (container.state === 'paused') return { reason: 'paused' }
  if (container.state !== 'running') return { reason: 'stopped' }
  return container.health === 'starting' ? { reason: 'starting' } : undefined
}

/** It is not up. A start makes no sense while what it needs is missing, or while an update replaces it. */
const ofEnded = (end: Found, evidence: Evidence, examined: ExaminedService | undefined): Found => {
  const [need] = examined?.unmetNeeds ?? []
  const disk = evidence.diskFaults.find(({ isNew }) => isNew)
  const { cause } = meaningOf(end.reason)
  if (examined?.isMissing) return { reason: 'no-such-unit', detail: nameOf(examined.name) }
  if (need) return { reason: 'needs-failed', detail: need }
  if (disk && cause !== 'stopped') return { reason: 'disk-failed', detail: disk.text }
  if (end.reason === 'stopped' && evidence.inside?.examined?.isInstalling)
    return { reason: 'installing' }
  const isLoop = cause === 'starting' && (evidence.examination?.restarts ?? 0) >= LOOP_RESTARTS
  return isLoop ? { reason: 'crash-loop' } : end
}

/** The samples that are about what runs now. */
const samplesOf = (
  { examination, now }: Evidence,
  examined: ExaminedService | undefined,
): readonly Sample[] => {
  const samples = examination?.samples ?? []
  const newest = samples.at(-1)
  const isCurrent =
    newest && newest.service?.run === examined?.run && isWithin(newest.at, FRESH_MS, now)
  return isCurrent ? samples : []
}

/** A single sample may catch a service in the moment of its change. */
const isSeenTwice = (samples: readonly Sample[], holds: (sample: Sample) => boolean): boolean =>
  streakOf(samples, holds).length > 1

/** A service that has just recovered passes inside too, until its check runs again. */
const worksOnlyInside = (samples: readonly Sample[], { state }: Evidence): boolean => {
  const passing = streakOf(samples, (one) => one.answer?.is === 'passes')
  // A sample has the time of its look, and its answer may have come much later.
  const [, second] = passing
  if (!second) return false
  const askedAt = (state.last?.at ?? 0) - seconds(state.check.timeoutSeconds)
  return passing.length === samples.length || askedAt > second.at
}

/** A container has ports of its own, whose numbers may differ from those that it publishes. */
const isQueued = ({ service, port }: Sample): boolean =>
  service?.queuedPorts.some((queued) => service.kind === 'container' || queued === port) ?? false

/** A full queue refuses further connections. */
const isSilent = (sample: Sample): boolean =>
  sample.answer?.is === 'silent' || (sample.answer?.is === 'closed' && isQueued(sample))

const isFrozen = (sample: Sample): boolean => {
  const { frozen = 0, count = 0 } = sample.service?.processes ?? {}
  return frozen > 0 && (isSilent(sample) || (!sample.answer && frozen === count))
}

/** Docker holds the port of a container also before that listens, but drops no packets. */
const isFiltered = (
  samples: readonly Sample[],
  { state }: Evidence,
  service: Owner | undefined,
): boolean =>
  (service?.kind !== 'container' || state.last?.code === 'timeout') &&
  isSeenTwice(
    samples,
    (one) => one.isListening === true && one.answer?.is === 'closed' && !isQueued(one),
  )

const ofRunning = (evidence: Evidence, inside: Inside, service: Owner | undefined): Found => {
  const { state, diskFaults, failedServices, servesOthers } = evidence
  const examined = examinedIn(inside, service)
  const samples = samplesOf(evidence, examined)
  const { answer, port } = samples.at(-1) ?? {}
  const listener = inside.ports.find((one) => one.port === port)
  const isOutage = OUTAGES.includes(state.last?.code)

  if (worksOnlyInside(samples, evidence))
    return fromOutside(evidence) ?? { reason: listener?.isLocal ? 'local-only' : 'works-inside' }
  if (isSeenTwice(samples, isFrozen) && !servesOthers) return { reason: 'frozen' }
  if (!answer || answer.is === 'passes') {
    const outside = fromOutside(evidence)
    if (outside) return outside
  }
  if (!state.hasPassed) return { reason: isOutage ? 'never-passed' : 'wrong-answer' }
  if (answer?.is === 'passes') return { reason: 'recovering' }
  if (isFiltered(samples, evidence, service)) return { reason: 'filtered' }
  if (answer || !service || samples.length > 0) {
    const disk = diskFaults.find(({ isNew }) => isNew)
    // One that takes no connections, or is at work, does not fail for want of another.
    const isItsOwn = samples.slice(-1).some(isQueued) || isAtWork(samples)
    const neighbour = !isItsOwn && failedServices.find((one) => !isSameService(one, service))
    if (disk) return { reason: 'disk-failed', detail: disk.text }
    if (neighbour) return { reason: 'neighbour-failed', detail: nameOf(neighbour.name) }
  }
  if (!isOutage) return { reason: 'wrong-answer' }
  if (!examined) return { reason: service ? 'watching' : 'unseen' }
  return (
    ofWaiting(evidence, samples) ??
    ofUnready(evidence, examined, samples) ??
    ofUnresponsive(evidence, examined, samples)
  )
}

/** It takes requests and idles, while the clients of another service wait. */
const ofWaiting = (
  { stalledServices: [stalled] }: Evidence,
  samples: readonly Sample[],
): Found | undefined => {
  const newest = samples.at(-1)
  const isWaiting = newest && isSilent(newest) && !isQueued(newest) && !isAtWork(samples)
  return stalled && isWaiting ? { reason: 'waits-for', detail: nameOf(stalled.name) } : undefined
}

/** It has not worked since its start. Like a startup probe of Kubernetes, this rules out a hang. */
const ofUnready = (
  evidence: Evidence,
  examined: ExaminedService,
  samples: readonly Sample[],
): Found | undefined => {
  const { now, state, examination, inside } = evidence
  const { startedAt, processes } = examined
  const { answer } = samples.at(-1) ?? {}
  // A unit that the check names may be a script that starts containers.
  if (
    processes?.count === 0 &&
    !state.check.unit &&
    examined.kind === 'unit' &&
    answer?.is === 'closed'
  )
    return { reason: 'no-process' }
  if (inside?.examined?.isInstalling) return { reason: 'installing' }
  const workedAt = Math.max(state.passedAt ?? 0, examination?.workedAt ?? 0)
  if (startedAt === undefined || startedAt < workedAt - LOOK_MS) return undefined
  if ((examination?.restarts ?? 0) >= LOOP_RESTARTS) return { reason: 'crash-loop' }
  if (isAtWork(samples) || TRY_LATER.includes(answer?.status)) return { reason: 'starting' }
  const graceMs =
    answer?.is === 'error' && !BAD_GATEWAY.includes(answer.status)
      ? ERRS_WITHIN_MS
      : STARTS_WITHIN_MS
  if (now - startedAt < graceMs) return { reason: 'just-started' }
  return { reason: answer ? 'fails-inside' : 'unproven' }
}

const isAtWork = (samples: readonly Sample[]): boolean => {
  const { idleMs, hasWorked } = activityIn(samples)
  return hasWorked && idleMs < HANGS_AFTER_MS
}

/** It has worked in this run. */
const ofUnresponsive = (
  evidence: Evidence,
  examined: ExaminedService,
  samples: readonly Sample[],
): Found => {
  const { now, state, inside, guest, servesOthers } = evidence
  const newest = samples.at(-1)
  const answer = newest?.answer
  const isNew = (at: number | undefined): boolean => at !== undefined && now - at < STARTS_WITHIN_MS
  if (answer?.is === 'slow') return { reason: 'slow' }
  if (BAD_GATEWAY.includes(answer?.status)) return { reason: 'behind-it' }
  if (!newest) return { reason: 'watching' }
  const isUpdated = isNew(inside?.examined?.updatedAt)
  if (TRY_LATER.includes(answer?.status))
    return { reason: isUpdated ? 'just-updated' : 'unavailable' }
  if (answer && !isSilent(newest))
    return { reason: isUpdated && answer.is !== 'error' ? 'just-updated' : 'fails-inside' }
  if (isAtWork(samples)) return { reason: 'working' }
  if ((guest?.cpu ?? 0) >= OVERLOADED) return { reason: 'guest-overloaded' }
  if (!answer) return { reason: 'unproven' }

  // A server that takes its requests may be waiting for another one: an application, or an upstream resolver.
  const isWaiting = !isQueued(newest)
  if (isWaiting && isWebServer(examined)) return { reason: 'behind-it' }
  if (servesOthers || (isWaiting && state.check.type === 'dns')) return { reason: 'fails-inside' }
  const silentMs = Math.min(spanOf(streakOf(samples, isSilent)), activityIn(samples).idleMs)
  const isProved = silentMs >= HANGS_AFTER_MS && examined.startedAt !== undefined
  return {
    reason: isProved && !isUpdated && !isNew(examined.startedAt) ? 'deadlocked' : 'watching',
  }
}
