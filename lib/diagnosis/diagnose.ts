/** Turns the evidence about a failed check into its cause. Pure. What is not proved is unknown. */
import { nameOf } from '../base/sanitize.ts'
import { faultOf, mayBeStopped } from '../cluster/inside/faults.ts'
import type { ExaminedService, Inside, Owner } from '../cluster/inside/types.ts'
import { fromOutside, isOutage } from './outside.ts'
import { meaningOf } from './reasons.ts'
import { ofRunning } from './running.ts'
import { keepsRestarting } from './samples.ts'
import { examinedIn, serviceOf } from './target.ts'
import type { Diagnosis, Evidence, Found } from './types.ts'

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
    if (!isOutage(evidence)) return fromOutside(evidence) ?? { reason: 'wrong-answer' }
    return fromOutside(evidence) ?? { reason: state.hasPassed ? 'unseen' : 'never-passed' }
  }
  const end = service && (service.kind === 'unit' ? ofUnit : ofContainer)(service, inside)
  if (end) return ofEnded(end, evidence, examinedIn(inside, service))
  if (inside.hasLink === false) return { reason: 'no-link' }
  return ofRunning(evidence, inside, service)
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
  const isLoop = cause === 'starting' && keepsRestarting(evidence.examination)
  return isLoop ? { reason: 'crash-loop' } : end
}
