/** Moves the blame from a failing service to a service that it needs, or to the flaw that its log names. Pure. */

import { minutes } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { machineOf } from '../../cluster/checks/define.ts'
import { findError, type ServiceError } from './errors/decisive-line.ts'
import { type Flaw, meaningOfFlaw } from './errors/flaws.ts'
import { examinedIn, isSameService, serviceOf } from './evidence/target.ts'
import type { FoundCause, NeedState, OutageEvidence } from './evidence/types.ts'
import { isFinishedJob, isStore } from './needs.ts'
import { meaningOf } from './reasons.ts'
import type { Diagnosis } from './record.ts'
import { seemsFiltered } from './running.ts'
import { diagnoseHang, diagnoseState } from './state.ts'

/** A client may go on for this long after its server has gone, until it needs that server again. */
const UNAWARE_MS = minutes(10)
/** A need that nobody has declared may be a wrong guess, so the service gets its own steps after this time. */
const GUESS_MS = minutes(30)

/** Later in an outage, a lone sample follows a restart of Jarvis, and a step may be due at once. */
const SECOND_SAMPLE_MS = minutes(1)

const INTERNAL_ERROR = 500

/** In a slow guest, a look may skip a service or time out on its log. The last log of this outage then counts. */
const readOwnError = (found: FoundCause, evidence: OutageEvidence): ServiceError | undefined => {
  const { inside, state, examination } = evidence
  const service = found.service ?? serviceOf(state)
  const examined = examinedIn(inside, service)
  const error = findError(examined, inside, state.passedAt)
  const { log = [], startedAt = 0 } = examined ?? {}
  if (error || log.some(({ lastAt = startedAt }) => lastAt >= startedAt)) return error
  const former = examination?.samples.findLast(
    (one) => isSameService(one.service, service) && one.service!.log.length > log.length,
  )?.service
  return former && findError({ ...(examined ?? former), log: former.log }, inside, state.passedAt)
}

const readErrorOf = ({ need, inside }: NeedState, { state }: OutageEvidence) =>
  findError(examinedIn(inside, need.service), inside, state.passedAt)

const isOfNeed = (flaw: Flaw | undefined): boolean =>
  flaw !== undefined && meaningOfFlaw(flaw).isOfNeed === true

export const selectOwnFlaw = (error: ServiceError | undefined): Flaw | undefined =>
  isOfNeed(error?.flaw) ? undefined : error?.flaw

const hasFailed = (one: NeedState, evidence: OutageEvidence): boolean => {
  const { need, inside, checks } = one
  const earliest = evidence.state.since - UNAWARE_MS
  const { reason } = diagnoseState(need.service, inside) ?? {}
  if (!reason) {
    // A page that fails may be a victim too, while a database that fails its own check is a cause.
    const isRefusing = checks.some(
      ({ check, status, since, hasPassed }) =>
        check.type === 'tcp' && hasPassed && status === 'down' && since > earliest,
    )
    return isRefusing || diagnoseHang(need.service, inside) !== undefined
  }
  const server = inside.servers?.find((other) => isSameService(other, need.service))
  const mayBeJob =
    reason === 'ended' &&
    need.service.kind === 'container' &&
    !isStore(need.service) &&
    one.tie === 'beside'
  if (isFinishedJob(inside, need.service)) return false
  if (!server || mayBeJob || reason === 'starting' || reason === 'removed') return false
  if (meaningOf(reason).cause === 'stopped' && examinedIn(inside, need.service)?.startsOnDemand)
    return false
  return (server.goneAt ?? inside.at) > earliest
}

/** A service that is down itself is a victim only if its log says so. Otherwise two that need each other would both wait. */
const mayBeVictim = (found: FoundCause, evidence: OutageEvidence): boolean => {
  const { cause, lies, step } = meaningOf(found.reason)
  const own = examinedIn(evidence.inside, serviceOf(evidence.state))
  if (lies || own?.processes?.frozen || found.reason === 'recovering') return false
  if (cause === 'crashed')
    return (
      isOfNeed(readOwnError(found, evidence)?.flaw) &&
      (step?.does !== 'start' || (own?.crashes.length ?? 0) > 1)
    )
  // A firewall makes the checks of the neighbours fail too, and only the second sample can prove it.
  const [first, second] = evidence.examination?.samples ?? []
  const isUnproved = !second && evidence.now - evidence.state.since < SECOND_SAMPLE_MS
  if (first && isUnproved && seemsFiltered(first, evidence, own)) return false
  return ['hangs', 'starting', 'busy', 'dependency', 'unknown'].includes(cause)
}

/** Of the needs that seem to work, a person may restart one: the deepest that is stalled or full, or else a database. */
const doubtNeed = (
  found: FoundCause,
  evidence: OutageEvidence,
  needs: readonly NeedState[],
): FoundCause => {
  const others = needs.filter(
    ({ need, inside }) =>
      !isSameService(need.service, found.service) && !diagnoseState(need.service, inside),
  )
  const likely = others.filter(({ tie }) => tie !== 'beside')
  const database = [...likely, ...others].find(({ need }) => isStore(need.service))
  const isFull = [found, { reason: found.reason }].some(
    (one) => readOwnError(one, evidence)?.flaw?.kind === 'no-slots',
  )
  const full =
    others.findLast(
      (one) => isStore(one.need.service) && readErrorOf(one, evidence)?.flaw?.kind === 'no-slots',
    ) ?? (isFull ? database : undefined)
  if (full) return { reason: 'need-is-full', detail: full.need.name, doubtfulNeed: full.need }
  const stalled = others.findLast(
    ({ need, inside }) => examinedIn(inside, need.service)?.stalledSince,
  )
  const { answer } = evidence.examination?.samples.at(-1) ?? {}
  const isWaiting = answer?.is === 'silent' && meaningOf(found.reason).cause !== 'starting'
  if (stalled && (found.reason === 'waits-for' || (isWaiting && stalled.tie !== 'beside')))
    return { reason: 'waits-for', detail: stalled.need.name, doubtfulNeed: stalled.need }
  // A proxy has many applications behind it, and only one of them is meant.
  const applications = likely.filter(({ need }) => !isStore(need.service))
  const only = applications.length === 1 ? applications[0] : undefined
  const isBehind = found.reason === 'behind-it' || found.reason === 'silent-server'
  if (isBehind) return { ...found, doubtfulNeed: only?.need }
  // A service that is silent or unavailable since its start may still be starting.
  const failsAgain =
    ['idle-since-start', 'same-error'].includes(found.reason) && answer?.status === INTERNAL_ERROR
  return meaningOf(found.reason).isBroken || failsAgain
    ? { ...found, doubtfulNeed: (database ?? only)?.need }
    : found
}

export const blameNeed = (found: FoundCause, evidence: OutageEvidence): FoundCause => {
  const { needs = [], now, state } = evidence
  if (needs.length === 0 || !state.hasPassed || !mayBeVictim(found, evidence)) return found
  const failed = needs.filter((one) => hasFailed(one, evidence))
  // What is down or frozen comes before what merely stands still, because that may wait for it.
  const isRoot = (one: NeedState): boolean =>
    diagnoseHang(one.need.service, one.inside)?.reason !== 'deadlocked' &&
    readErrorOf(one, evidence)?.flaw?.kind !== 'no-connection'
  const isDown = meaningOf(found.reason).cause === 'crashed' || found.reason === 'needs-failed'
  const root = failed.find(isRoot) ?? (isDown ? undefined : failed.at(-1))
  if (!root) return isDown ? found : doubtNeed(found, evidence, needs)
  const failedNeed = root.need
  if (root.tie !== 'declared' && now - state.since > GUESS_MS) return { ...found, failedNeed }
  if (isDown) return { reason: 'needs-failed', detail: failedNeed.name, failedNeed }
  const reason = root.tie === 'beside' ? 'neighbour-failed' : 'lacks-need'
  return { reason, detail: failedNeed.name, failedNeed }
}

/** A web server that passes an error on has logged nothing, so the logs behind it are read too. */
export const findFlaw = (
  found: FoundCause,
  evidence: OutageEvidence,
): Pick<Diagnosis, 'flaw' | 'errorIn'> => {
  const { isBroken, cause, lies } = meaningOf(found.reason)
  const isUnready = [
    'just-started',
    'idle-since-start',
    'same-error',
    'wrong-answer',
    'need-is-full',
    'behind-it',
  ].includes(found.reason)
  // A look may catch a service that keeps crashing in one of its starts.
  const { crashes = [] } = examinedIn(evidence.inside, serviceOf(evidence.state)) ?? {}
  const hasCrashed =
    found.reason === 'starting' && crashes.some(({ at }) => at > (evidence.state.passedAt ?? 0))
  if (hasCrashed) return { flaw: selectOwnFlaw(readOwnError(found, evidence)) }
  if (lies || cause === 'hangs' || !(isBroken || isUnready)) return {}
  const own = readOwnError(found, evidence)
  if (own || cause === 'crashed') return { flaw: selectOwnFlaw(own) }
  // PHP leaves its errors in the log of its web server.
  const front = serviceOf(evidence.state)
  const passedOn = readOwnError({ reason: found.reason }, evidence)
  if (front && passedOn) {
    const errorIn = {
      machine: machineOf(evidence.state.check)!,
      service: front,
      name: nameOf(front.name),
    }
    return { errorIn, flaw: selectOwnFlaw(passedOn) }
  }
  for (const one of evidence.needs ?? []) {
    const error = one.tie === 'beside' ? undefined : readErrorOf(one, evidence)
    if (error && (error.flaw || !isStore(one.need.service)))
      return { errorIn: one.need, flaw: selectOwnFlaw(error) }
  }
  return {}
}
