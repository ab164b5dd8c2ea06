/** Why a check fails although its service runs, or is unknown. Pure. */

import { isWithin, minutes, seconds } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { isWebServer } from '../../cluster/checks/names.ts'
import type { ExaminedService, Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import { keepsRestarting } from './crashes.ts'
import {
  activityIn,
  FRESH_MS,
  HANGS_AFTER_MS,
  isAtWork,
  isFrozen,
  isMakingProgress,
  isQueued,
  isSeenTwice,
  isSilent,
  spanOf,
  streakOf,
} from './evidence/samples.ts'
import { examinedIn, isSameService, isSurelyBefore, stalledIn } from './evidence/target.ts'
import type { CheckSample, FoundCause, InsideAnswer, OutageEvidence } from './evidence/types.ts'
import {
  diagnoseLostNetwork,
  diagnoseUnmetNeed,
  findApplicationBehind,
  isStore,
  listStartedSince,
} from './needs.ts'
import { diagnoseFromOutside, isMemoryFull, isOutage } from './outside.ts'
import { STARTS_WITHIN_MS } from './state.ts'

/** A service that neither answers nor makes progress is no longer starting after this time. */
const IDLE_START_MS = minutes(5)
/** This time is shorter than the proof of a hang, because nothing is interrupted for it. */
const WAITS_AFTER_MS = seconds(45)
const OVERLOADED = 0.9
/** RFC 1035, 4.1.1: the name server itself has failed. */
const SERVFAIL = 2

/** RFC 9110, 15.6, and RFC 6585, 4. */
const TRY_LATER: readonly (number | undefined)[] = [429, 503]
const BAD_GATEWAY: readonly (number | undefined)[] = [502, 504]

/** Returns the samples if they are about the present run of the service, and none otherwise. */
const selectCurrentSamples = (
  { examination, now }: OutageEvidence,
  examined: ExaminedService | undefined,
): readonly CheckSample[] => {
  const samples = examination?.samples ?? []
  const newest = samples.at(-1)
  const isCurrent =
    newest && newest.service?.run === examined?.run && isWithin(newest.at, FRESH_MS, now)
  return isCurrent ? samples : []
}

/** A service that has just recovered passes inside too, until its check runs again. */
const worksOnlyInside = (samples: readonly CheckSample[], { state }: OutageEvidence): boolean => {
  const passing = streakOf(samples, (one) => one.answer?.is === 'passes')
  // A sample has the time of its look, and its answer may have come much later.
  const [, second] = passing
  if (!second) return false
  const askedAt = (state.last?.at ?? 0) - seconds(state.check.timeoutSeconds)
  return passing.length === samples.length || askedAt > second.at
}

/** Docker holds the port of a container also before that listens, but drops no packets. */
export const seemsFiltered = (
  sample: CheckSample,
  { state }: OutageEvidence,
  service: ServiceOwner | undefined,
): boolean =>
  (service?.kind !== 'container' || state.last?.code === 'timeout') &&
  sample.isListening === true &&
  sample.answer?.is === 'closed' &&
  !isQueued(sample)

/** A service that starts before its network may miss an address. Only its first run after the boot is excused by that. */
const hasMissedAddress = (
  { now, guest, state, examination, servesOthers }: OutageEvidence,
  inside: Inside,
  port = 0,
): boolean => {
  const bootedAt = now - seconds(guest?.uptime ?? Number.POSITIVE_INFINITY)
  const isSinceBoot = state.passedAt !== undefined && state.passedAt < bootedAt
  const isFirstRun = (examination?.beforeRestart?.at ?? 0) < bootedAt
  return isSinceBoot && isFirstRun && !servesOthers && inside.unboundPorts?.includes(port) === true
}

/** Docker opens a published port before its container starts, so no slow start can explain that it is closed. */
const isUnpublished = (
  { state }: OutageEvidence,
  inside: Inside,
  service: ServiceOwner | undefined,
): boolean =>
  state.hasPassed === true &&
  isSameService(state.owner, service) &&
  inside.containers?.find(({ name }) => name === service?.name)?.member?.hasOwnNetwork === true &&
  !inside.ports.some(({ port }) => port === state.check.port)

export const diagnoseRunning = (
  evidence: OutageEvidence,
  inside: Inside,
  service: ServiceOwner | undefined,
): FoundCause => {
  const { state, diskFaults, failedServices, servesOthers } = evidence
  const examined = examinedIn(inside, service)
  const samples = selectCurrentSamples(evidence, examined)
  const { answer, port } = samples.at(-1) ?? {}
  const listener = inside.ports.find((one) => one.port === port)

  const isFiltered = isSeenTwice(samples, (one) => seemsFiltered(one, evidence, service))
  const isOutOfReach = worksOnlyInside(samples, evidence) || isFiltered
  if (service && isOutOfReach && hasMissedAddress(evidence, inside, port))
    return { reason: 'missed-address' }
  if (state.last?.cannotSave) return { reason: 'cannot-save' }
  if (state.check.protocol && state.last?.code === 'status')
    return { reason: 'refuses-clients', detail: state.last.text }
  if (worksOnlyInside(samples, evidence))
    return (
      diagnoseFromOutside(evidence) ?? { reason: listener?.isLocal ? 'local-only' : 'works-inside' }
    )
  if (isSeenTwice(samples, isFrozen) && !servesOthers) return { reason: 'frozen' }
  if (!answer || answer.is === 'passes') {
    const outside = diagnoseFromOutside(evidence)
    if (outside) return outside
  }
  if (!state.hasPassed) return { reason: isOutage(evidence) ? 'never-passed' : 'wrong-answer' }
  if (answer?.is === 'passes') return { reason: 'recovering' }
  const lack =
    diagnoseUnmetNeed(inside, service, 'lacks-need', evidence.isUnrelated) ??
    diagnoseLostNetwork(inside, service)
  if (lack) return lack
  if (isFiltered) return { reason: 'filtered' }
  if (
    answer?.is === 'closed' &&
    port === state.check.port &&
    isUnpublished(evidence, inside, service)
  )
    return { reason: 'unpublished', detail: `${state.check.port}` }
  if (answer || !service || samples.length > 0) {
    const disk = diskFaults.find(({ isNew }) => isNew)
    // One that takes no connections, or is at work, does not fail for want of another.
    const isItsOwn = samples.slice(-1).some(isQueued) || isAtWork(samples)
    const neighbour = !isItsOwn && failedServices.find((one) => !isSameService(one, service))
    if (disk) return { reason: 'disk-failed', detail: disk.text }
    if (neighbour) return { reason: 'neighbour-failed', detail: nameOf(neighbour.name) }
  }
  if (state.check.type === 'dns' && answer?.status === SERVFAIL) return { reason: 'no-upstream' }
  const unready = examined && diagnoseUnready(evidence, examined, samples)
  // While it migrates its data, an application may answer anything.
  const isMigrating = unready?.reason === 'migrating'
  if (!isOutage(evidence)) return { reason: isMigrating ? 'migrating' : 'wrong-answer' }
  if (answer?.isInMaintenance && !isMigrating) return { reason: 'maintenance' }
  if (isMemoryFull(evidence)) return { reason: 'memory-full' }
  if (!examined) return { reason: service ? 'unexamined' : 'unseen' }
  return (
    (unready ? undefined : diagnoseApplication(evidence, inside, examined, samples)) ??
    diagnoseWaiting(evidence, samples) ??
    unready ??
    diagnoseUnresponsive(evidence, examined, samples)
  )
}

/** Finds a web server that gets no answer from its application, which has worked since its own start. */
const diagnoseApplication = (
  { state, stalledServices, isUnrelated }: OutageEvidence,
  inside: Inside,
  server: ServiceOwner,
  samples: readonly CheckSample[],
): FoundCause | undefined => {
  const service = findApplicationBehind(inside, server)
  if (!service || isUnrelated?.(service)) return undefined
  const { startedAt = Number.POSITIVE_INFINITY, processes } = examinedIn(inside, service) ?? {}
  const hasWorked = Boolean(processes?.count) && startedAt < (state.passedAt ?? 0)
  const isWaiting = (sample: CheckSample): boolean =>
    BAD_GATEWAY.includes(sample.answer?.status) || (isSilent(sample) && !isQueued(sample))
  // The application may itself wait for a database.
  const isAlone = stalledServices.every((one) => isSameService(one, service))
  if (!hasWorked || !isAlone || !isSeenTwice(samples, isWaiting)) return undefined
  return { reason: isMakingProgress(samples) ? 'working' : 'application-silent', service }
}

/** Finds a service that takes requests and idles, while the clients of another service wait. */
const diagnoseWaiting = (
  { stalledServices: [stalled] }: OutageEvidence,
  samples: readonly CheckSample[],
): FoundCause | undefined => {
  const newest = samples.at(-1)
  const { hasWorked, idleMs } = activityIn(samples)
  const isIdle = !hasWorked || idleMs >= WAITS_AFTER_MS
  const isWaiting = newest && isSilent(newest) && !isQueued(newest) && isIdle
  return stalled && isWaiting ? { reason: 'waits-for', detail: nameOf(stalled.name) } : undefined
}

/** No start and no other server explains such an answer. */
const isOwnError = (answer: InsideAnswer | undefined): boolean =>
  answer?.is === 'error' && ![...TRY_LATER, ...BAD_GATEWAY].includes(answer.status)

/** True if the service fails as it did before its restart, and a start does not explain that. */
const repeatsError = (
  { examination, state, inside }: OutageEvidence,
  samples: readonly CheckSample[],
): boolean => {
  const { answer } = samples.at(-1) ?? {}
  const { answer: former } = examination?.beforeRestart ?? {}
  if (!answer || answer.is !== former?.is || answer.status !== former.status) return false
  if (answer.is === 'slow' || BAD_GATEWAY.includes(answer.status)) return false
  if (isOwnError(answer)) return true
  // A start looks the same, and the restart may have interrupted a slow one, which now begins again.
  const { service, at = 0 } = examination?.firstRun ?? {}
  const hadWorked = isSurelyBefore(service?.startedAt ?? at, state.passedAt ?? 0, inside)
  return hadWorked && Boolean(service?.processes?.count) && !isAtWork(samples)
}

/** Explains a service that has not worked since its start. Returns undefined for any other service. */
const diagnoseUnready = (
  evidence: OutageEvidence,
  examined: ExaminedService,
  samples: readonly CheckSample[],
): FoundCause | undefined => {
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
  if (startedAt === undefined || isSurelyBefore(startedAt, workedAt, inside)) return undefined
  if (keepsRestarting(evidence)) return { reason: 'crash-loop' }
  const idleMs = now - Math.max(startedAt, examination?.progressAt ?? 0)
  const isItsOwnError = isOwnError(answer)
  if (repeatsError(evidence, samples)) {
    const graceMs = isItsOwnError ? WAITS_AFTER_MS : HANGS_AFTER_MS
    if (idleMs < graceMs && now - startedAt < STARTS_WITHIN_MS) return { reason: 'same-error' }
    // Neither work nor an answer that a start could give proves a fault, so they roll no update back.
    if (idleMs < IDLE_START_MS || !isItsOwnError) return { reason: 'error-persists' }
  }
  if (isMakingProgress(samples)) return { reason: 'migrating' }
  if (idleMs < IDLE_START_MS) {
    if (isAtWork(samples) || TRY_LATER.includes(answer?.status)) return { reason: 'starting' }
    // An error that is back after a restart within this outage is no sign of a start.
    return { reason: isItsOwnError && examination?.restarts ? 'idle-since-start' : 'just-started' }
  }
  if (!answer) return { reason: now - startedAt < STARTS_WITHIN_MS ? 'just-started' : 'unproven' }
  if (isAtWork(samples)) return { reason: 'spinning' }
  const mayStillStart = !isItsOwnError && now - startedAt < STARTS_WITHIN_MS
  return { reason: mayStillStart ? 'idle-since-start' : 'fails-inside' }
}

const HTTPS_PORT = 443

/** Many images hold a web server together with its application. A proxy for other services has the port of HTTPS. */
const holdsItsApplication = (
  service: ServiceOwner,
  { inside, needs = [] }: OutageEvidence,
): boolean =>
  service.kind === 'container' &&
  !isWebServer(service) &&
  needs.every(({ need }) => isStore(need.service)) &&
  !inside?.ports.some(({ port, owner }) => port === HTTPS_PORT && isSameService(owner, service))

/** Explains a service that has worked since its last start, and now fails. */
const diagnoseUnresponsive = (
  evidence: OutageEvidence,
  examined: ExaminedService,
  samples: readonly CheckSample[],
): FoundCause => {
  const { now, state, inside, guest, servesOthers } = evidence
  const newest = samples.at(-1)
  const answer = newest?.answer
  const isNew = (at: number | undefined): boolean => at !== undefined && now - at < STARTS_WITHIN_MS
  if (answer?.is === 'slow') return { reason: 'slow' }
  if (BAD_GATEWAY.includes(answer?.status)) {
    if (holdsItsApplication(examined, evidence)) return { reason: 'fails-inside' }
    const [detail] = listStartedSince(evidence, examined)
    return { reason: detail ? 'behind-is-new' : 'behind-it', detail }
  }
  if (!newest) return { reason: 'watching' }
  const isUpdated = isNew(inside?.examined?.updatedAt)
  if (TRY_LATER.includes(answer?.status))
    return { reason: isUpdated ? 'just-updated' : 'unavailable' }
  // A web server only passes on the errors of its application.
  const service = answer?.is === 'error' && inside && findApplicationBehind(inside, examined)
  if (service && !evidence.isUnrelated?.(service)) return { reason: 'fails-inside', service }
  if (answer && !isSilent(newest))
    return { reason: isUpdated && answer.is !== 'error' ? 'just-updated' : 'fails-inside' }
  if (isMakingProgress(samples)) return { reason: 'working' }
  if (answer && isAtWork(samples)) return { reason: 'spinning' }
  if ((guest?.cpu ?? 0) >= OVERLOADED) return { reason: 'guest-overloaded' }
  if (!answer) return { reason: 'unproven' }

  // A server that takes its requests may be waiting for another one: an application, or an upstream resolver.
  const isWaiting = !isQueued(newest)
  if (isWaiting && isWebServer(examined)) return { reason: 'silent-server' }
  if (isWaiting && state.check.type === 'dns') return { reason: 'no-upstream' }
  if (servesOthers) return { reason: 'fails-inside' }
  if (isWaiting) return { reason: 'watching' }
  // Its silence proves nothing for the time in which it may have waited for one that has recovered since.
  const stalledNow = [...stalledIn(inside), ...evidence.stalledServices]
  const isSilentByItself = (sample: CheckSample): boolean =>
    isSilent(sample) &&
    (sample.stalled ?? []).every((was) => stalledNow.some((one) => isSameService(one, was)))
  const silence = streakOf(samples, isSilentByItself)
  const silentMs = Math.min(spanOf(silence), activityIn(samples).idleMs)
  const isProved = silentMs >= HANGS_AFTER_MS && examined.startedAt !== undefined
  return {
    reason: isProved && !isUpdated && !isNew(examined.startedAt) ? 'deadlocked' : 'watching',
  }
}
