/** Turns the evidence about a failed check into its cause. Pure. What is not proved is unknown. */

import { minutes, seconds } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { hasSupervisor } from '../../cluster/inside/home-assistant.ts'
import type { Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import { blameNeed, findFlaw } from './at-fault.ts'
import { diagnoseRepeatedCrashes, keepsRestarting } from './crashes.ts'
import { meaningOfFlaw } from './errors/flaws.ts'
import { readSigns } from './evidence/signs.ts'
import { examinedIn, serviceOf } from './evidence/target.ts'
import type { FoundCause, OutageEvidence } from './evidence/types.ts'
import {
  awaitsRefusedNeed,
  diagnoseDocker,
  diagnoseUnmetNeed,
  diagnoseUpgradeStop,
  isInSameProject,
  listStoppedWith,
} from './needs.ts'
import { diagnoseAddress, diagnoseFromOutside, diagnoseGuest, isOutage } from './outside.ts'
import { meaningOf } from './reasons.ts'
import type { Diagnosis } from './record.ts'
import { diagnoseRunning } from './running.ts'
import { diagnoseMode, diagnoseState, diagnoseSupervisorWork } from './state.ts'
import { SUPERVISOR_STARTS_MS } from './supervisor.ts'

export const diagnose = (evidence: OutageEvidence): Diagnosis => {
  const wrong = diagnoseWrongGuest(evidence)
  if (wrong) return { ...wrong, cause: meaningOf(wrong.reason).cause, service: undefined }
  const own = serviceOf(evidence.state)
  const first = explainErrors(diagnoseService(evidence, own), evidence)
  const found = blameNeed(diagnoseRepeatedCrashes(first, evidence) ?? first, evidence)
  const { reason } = found
  // No service can be restarted in a guest that has no memory left for a command.
  const service =
    reason === 'memory-full' && evidence.isSluggish ? undefined : (found.service ?? own)
  const { needBackAt } = evidence
  const signs = service && readSigns(evidence)
  const { cause } = meaningOf(reason)
  const { flaw, errorIn } = findFlaw(found, evidence)
  const suspectedNeed = flaw && meaningOfFlaw(flaw).isOwn ? undefined : evidence.suspectedNeed
  return { ...found, cause, service, signs, suspectedNeed, needBackAt, flaw, errorIn }
}

const diagnoseWrongGuest = ({ state, isGuestGone }: OutageEvidence): FoundCause | undefined => {
  if (isGuestGone) return { reason: 'guest-gone', detail: state.check.guest }
  return state.isOfEarlierGuest ? { reason: 'earlier-guest', detail: state.check.guest } : undefined
}

/** A disk that has been full for days explains no crash or hang, but it does explain errors, also after it has room again. */
const explainErrors = (
  found: FoundCause,
  { diskFaults: [fault], examination }: OutageEvidence,
): FoundCause => {
  if (found.reason !== 'fails-inside' && found.reason !== 'error-persists') return found
  if (fault) return { reason: 'disk-failed', detail: fault.text }
  return examination?.relief ? { reason: 'not-recovered', detail: examination.relief.text } : found
}

/** A guest brings its network card up within this time. */
const LINK_UP_MS = minutes(1)

const isJustBooted = ({ guest, now }: OutageEvidence, inside: Inside): boolean =>
  inside.at - (now - seconds(guest?.uptime ?? Number.POSITIVE_INFINITY)) < LINK_UP_MS

const diagnoseService = (
  evidence: OutageEvidence,
  service: ServiceOwner | undefined,
): FoundCause => {
  const { inside, state } = evidence
  if (state.last?.code === 'certificate') return { reason: 'certificate' }
  if (!inside) {
    const ofGuest = state.hasPassed && (diagnoseGuest(evidence) ?? diagnoseAddress(evidence))
    if (ofGuest) return ofGuest
    if (!isOutage(evidence)) return diagnoseFromOutside(evidence) ?? { reason: 'wrong-answer' }
    // A loop can make its guest too slow for further looks.
    if (evidence.isSluggish && evidence.examination?.samples.at(-1)?.isLooping)
      return { reason: 'crash-loop' }
    return diagnoseFromOutside(evidence) ?? { reason: state.hasPassed ? 'unseen' : 'never-passed' }
  }
  const work = service && diagnoseSupervisorWork(service, inside)
  if (work) return work
  const end = service && diagnoseState(service, inside)
  if (end) return diagnoseEnded(end, evidence, inside, service)
  if (inside.hasLink === false)
    return { reason: isJustBooted(evidence, inside) ? 'just-started' : 'no-link' }
  const mode = service && diagnoseMode(service, inside)
  return diagnoseAddress(evidence) ?? mode ?? diagnoseRunning(evidence, inside, service)
}

const isLeftToSupervisor = (
  { reason }: FoundCause,
  { guest }: OutageEvidence,
  inside: Inside,
): boolean =>
  hasSupervisor(inside.containers) &&
  ['not-back', 'stopped', 'removed'].includes(reason) &&
  seconds(guest?.uptime ?? Number.POSITIVE_INFINITY) < SUPERVISOR_STARTS_MS

/** Explains a service that is not up. A start makes no sense while what it needs is missing, or while an update replaces it. */
const diagnoseEnded = (
  end: FoundCause,
  evidence: OutageEvidence,
  inside: Inside,
  service: ServiceOwner,
): FoundCause => {
  const { state, diskFaults, failedServices } = evidence
  const disk = diskFaults.find(({ isNew }) => isNew)
  const { cause } = meaningOf(end.reason)
  if (examinedIn(inside, service)?.isMissing)
    return { reason: 'no-such-unit', detail: nameOf(service.name) }
  // A person who stops a Compose project stops its containers together.
  const isStoppedContainer =
    cause === 'stopped' && service.kind === 'container' && !awaitsRefusedNeed(inside, service)
  const need = isStoppedContainer ? undefined : diagnoseUnmetNeed(inside, service, 'needs-failed')
  if (need) return need
  if (disk && cause !== 'stopped') return { reason: 'disk-failed', detail: disk.text }
  if (isLeftToSupervisor(end, evidence, inside)) return { reason: 'starting' }
  if (end.reason === 'no-docker') return diagnoseDocker(inside)
  const hasEndedCleanly = end.reason === 'stopped' || end.reason === 'ended'
  if (hasEndedCleanly && inside.examined?.isInstalling) return { reason: 'installing' }
  if (end.reason === 'stopped') {
    const stoppedWith = listStoppedWith(inside, service)
    return diagnoseUpgradeStop(inside, service) ?? { reason: 'stopped', stoppedWith }
  }
  const isLoop = end.reason === 'crash-loop' || (cause === 'starting' && keepsRestarting(evidence))
  if (!isLoop) return end
  // An application with a page crashes for want of its database, and hardly ever the other way round.
  const neighbour = failedServices.find((one) => isInSameProject(inside, one, service))
  return neighbour && state.check.type === 'http'
    ? { reason: 'neighbour-failed', detail: nameOf(neighbour.name) }
    : { reason: 'crash-loop' }
}
