/**
 * The way from a failed service to its next step, from the top down. Everything here is pure, and runs after each poll.
 *
 * 1. Evidence: evidence/examiner.ts looks into the guest, and evidence/collect.ts gathers all that is known.
 *    evidence/needed.ts follows a service to what it needs, and errors/ reads its log.
 * 2. Reason: diagnosis/ names a row of reasons.ts. The result is the record of record.ts.
 * 3. Suspects: suspects/ finds and ranks what has changed. It runs after lib/incidents/problems has linked causes and effects.
 * 4. Steps: decide.ts says of each repair in lib/incidents/repairs/ whether it runs now, at a time, on a click or never.
 */

import { harmless } from '../../base/sanitize.ts'
import { findByService, nameService } from '../../cluster/applications/find.ts'
import { listRemoved } from '../../cluster/applications/removed.ts'
import type { WorkingVersion } from '../../cluster/changes/working-version.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import type { Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import type { MachineState } from '../../cluster/state/machines.ts'
import { selectOwnFlaw } from './at-fault.ts'
import { findError } from './errors/decisive-line.ts'
import {
  checksOf,
  diagnosisOf,
  evidenceFor,
  listDependents,
  problemOfService,
} from './evidence/collect.ts'
import { isBooting, isUnderMaintenance } from './evidence/excuses.ts'
import { hasWorkingClients, listChecksOf } from './evidence/need-states.ts'
import { examinedIn, isSameService, serviceOf } from './evidence/target.ts'
import type { OutageEvidence } from './evidence/types.ts'
import { listLeftByStart } from './failed-start.ts'
import { meaningOf, rankReason } from './reasons.ts'
import type { Diagnosis, Outage, Restraint } from './record.ts'
import { isReported, isStrong, type Suspect } from './record.ts'
import type { OutageScene } from './scene.ts'
import { findSupervisorFault } from './supervisor.ts'
import { listInsideSuspects } from './suspects/after-revert.ts'
import { listSuspectsAround } from './suspects/around.ts'
import { dropRefuted } from './suspects/cleared.ts'
import { listMountSuspects } from './suspects/mounts.ts'
import { rankSuspects } from './suspects/rank.ts'
import { listRecentSuspects, listRelapseSuspects } from './suspects/relapses.ts'
import type { FailingProblem } from './suspects/types.ts'
import { listUpdateSuspects } from './suspects/updates.ts'
import { diagnoseUnchecked, restrainUnchecked } from './unchecked.ts'

export type Diagnosed = { state: CheckState; diagnosis: Diagnosis }

/** Evidence and reason for checks that fail together. `evidence` is that of the check whose diagnosis decides. */
export const recordChecked = (
  states: readonly CheckState[],
  scene: OutageScene,
): { outage: Outage; diagnosed: Diagnosed[]; evidence: OutageEvidence } => {
  const diagnosed = diagnoseAll(states, scene)
  const diagnoses = diagnosed.map(({ diagnosis }) => diagnosis)
  const evidence = evidenceFor(diagnosed[0]?.state ?? states[0]!, scene)
  const { state, guest, inside, diskFaults } = evidence
  const passing = guest ? checksOf(guest, scene).filter(({ status }) => status === 'up') : []
  const outage: Outage = {
    checks: states.map(({ check }) => harmless(check.name)),
    diagnoses,
    restraint: findRestraint(diagnoses, evidence, scene),
    since: state.since,
    passedAt: state.passedAt,
    stillWorking: passing.map(({ check }) => harmless(check.name)),
    mayReboot: states.every(({ check }) => check.mayReboot),
    awaitsLook: guest && !inside && scene.whyUnseen?.(machineKey(guest)) === undefined,
    isTooSlowForLook: evidence.isSluggish && !evidence.isGuestSilent,
    hasDiskFault: diskFaults.length > 0,
  }
  if (states.some(({ check }) => check.origin !== 'added')) outage.hasFixedCheck = true
  // Docker also lists no containers once the disk with its data is gone.
  if (guest && inside && !outage.hasDiskFault) {
    const names = states.map(({ check }) => check.name)
    const key = machineKey(guest)
    const applications = scene.applicationsOf?.(key) ?? []
    outage.supervisorFault = findSupervisorFault(diagnoses[0]?.service, inside, guest, scene)
    outage.removed = listRemoved(applications, names, inside, () => scene.changes?.of(key) ?? [])
    const gone = diagnoses.find(({ reason }) => reason === 'removed')?.service?.name
    const isKept = ({ kind, state, services }: WorkingVersion): boolean =>
      kind === 'image' && state === 'kept' && services.includes(gone!)
    if (gone && scene.changes?.versions.of(key).some(isKept)) outage.deleted = gone
  }
  return { outage, diagnosed, evidence }
}

/** The record of checks that flap is the same between their outages, so that their steps and suspects stay. */
export const recordFlapping = (states: readonly CheckState[], scene: OutageScene): Outage => {
  const { outage, evidence } = recordChecked(states, scene)
  const service = evidence.guest && serviceOf(evidence.state)
  return {
    ...outage,
    diagnoses: service ? [{ reason: 'flapping', cause: 'unknown', service }] : [],
    restraint: outage.restraint ?? 'flapping',
    flapsSince: evidence.state.flapsSince,
    flappedAt: Math.max(...states.map(({ flappedAt = 0 }) => flappedAt)),
  }
}

/** Evidence and reason for a service without a check. Returns undefined while the service works. */
export const recordUnchecked = (
  service: ServiceOwner,
  inside: Inside,
  guest: MachineState,
  scene: OutageScene,
): Outage | undefined => {
  const wasReported = scene.sinceOf?.(problemOfService(service, guest)) !== undefined
  const dependents = listDependents(service, guest, scene)
  const isNeeded = dependents.length > 0
  const { reason, detail } = diagnoseUnchecked(service, inside, { wasReported, isNeeded }) ?? {}
  if (!reason) return undefined
  const { cause, isBroken } = meaningOf(reason)
  const own = listChecksOf(machineKey(guest), service, scene).find(
    ({ status }) => status === 'down',
  )
  const passedAt = (dependents[0] ?? own)?.passedAt
  const diagnosis: Diagnosis = { reason, cause, detail, service }
  const serviceName = nameService(scene.applicationsOf?.(machineKey(guest)), service)
  const supervisorFault = findSupervisorFault(service, inside, guest, scene)
  const outage = { checks: [], diagnoses: [diagnosis], passedAt, serviceName, supervisorFault }
  if (cause === 'hangs' && reason !== 'unhealthy') {
    const restraint = restrainRestart(service, guest, dependents, scene)
    return { ...outage, restraint }
  }
  if (isBroken)
    diagnosis.flaw = selectOwnFlaw(findError(examinedIn(inside, service), inside, passedAt))
  const { restraint, lacksPolicy } = isDisabled(diagnosis, inside, guest, scene)
    ? { restraint: 'disabled' as const, lacksPolicy: false }
    : restrainUnchecked(service, inside, guest, scene)
  // The other parts may have been stopped on purpose, so they only join a start that waits for a click.
  if (restraint === 'may-be-job') diagnosis.stoppedWith = listLeftByStart(inside, service)
  return { ...outage, restraint, lacksPolicy }
}

const listSuspectsOfReport = (problem: FailingProblem, scene: OutageScene): Suspect[] => {
  const { object: machine, outage } = problem
  const application = findByService(scene.applicationsOf?.(machine), outage?.diagnoses[0]?.service)
  const at = outage?.since ?? scene.now
  return [
    ...listInsideSuspects(problem, scene),
    ...listRecentSuspects({ machine, at }, application?.services ?? [], scene),
    ...listSuspectsAround(problem, scene),
    ...listUpdateSuspects(problem, scene),
  ]
}

/** Suspects: all changes that may have caused a failure, the likeliest first. */
export const findSuspects = (problem: FailingProblem, scene: OutageScene): Suspect[] => {
  if (isReported(problem)) return rankSuspects(listSuspectsOfReport(problem, scene))
  const found = [...listInsideSuspects(problem, scene), ...listMountSuspects(problem, scene)]
  const inside = dropRefuted(found, problem, scene)
  const others = inside.some(isStrong)
    ? []
    : [
        ...dropRefuted(listRelapseSuspects(problem, scene), problem, scene),
        ...listSuspectsAround(problem, scene),
      ]
  return rankSuspects([...inside, ...others, ...listUpdateSuspects(problem, scene)])
}

/** The diagnosis that allows most comes first, and of two alike the newer. */
const diagnoseAll = (states: readonly CheckState[], scene: OutageScene): Diagnosed[] =>
  states
    .flatMap((state): Diagnosed | [] => {
      const diagnosis = diagnosisOf(state, scene)
      return diagnosis ? { state, diagnosis } : []
    })
    .map(preferFirewallDiagnosis)
    .sort(
      (a, b) =>
        rankReason(a.diagnosis.reason) - rankReason(b.diagnosis.reason) ||
        b.state.since - a.state.since,
    )

/** Replaces the guess that a service has just started, if another of its checks has found the port filtered. */
const preferFirewallDiagnosis = (
  one: Diagnosed,
  _: number,
  all: readonly Diagnosed[],
): Diagnosed => {
  const { reason, service } = one.diagnosis
  const filtered = all.find(
    ({ diagnosis }) => diagnosis.reason === 'filtered' && isSameService(diagnosis.service, service),
  )
  return filtered && reason === 'just-started' ? { ...one, diagnosis: filtered.diagnosis } : one
}

/** A container that no longer has its restart policy is meant to stay off after a boot. */
const isDisabled = (
  { reason, service }: Diagnosis,
  inside: Inside | undefined,
  guest: MachineState,
  scene: OutageScene,
): boolean =>
  reason === 'not-back' &&
  inside?.containers?.find(({ name }) => name === service?.name)?.end?.hasPolicy === false &&
  (scene.applicationsOf?.(machineKey(guest)) ?? []).some(({ hadPolicy }) =>
    hadPolicy?.includes(service!.name),
  )

const findRestraint = (
  diagnoses: readonly Diagnosis[],
  { guest, state, inside }: OutageEvidence,
  scene: OutageScene,
): Restraint | undefined => {
  if (!guest || state.check.type === 'push') return undefined
  const { reason, service, cause } = diagnoses[0] ?? {}
  const isCertain = reason && meaningOf(reason).isCertain
  if (isUnderMaintenance(guest, scene) || (isBooting(guest) && !isCertain)) return 'guest-busy'
  if (guest.vmid && scene.restartPolicy?.(guest.vmid) === 'no') return 'policy-no'
  if (diagnoses[0] && isDisabled(diagnoses[0], inside, guest, scene)) return 'disabled'
  if (!state.hasPassed) return 'never-passed'
  if (state.check.origin === 'environment') return 'environment'
  if (reason === 'wrong-answer') return 'answers'
  const interrupts = reason && cause !== 'crashed' && meaningOf(reason).step?.does === 'restart'
  if (interrupts && service && hasWorkingClients(machineKey(guest), service, scene)) return 'shared'
  // An application that waits for its database looks like one that hangs.
  const isAnyAtWork = diagnoses.some(({ cause }) => cause === 'starting' || cause === 'busy')
  return reason === 'deadlocked' && isAnyAtWork ? 'may-be-waiting' : undefined
}

/** The restart of a needed service obeys what the owner has set for it, and for the services that wait for it. */
const restrainRestart = (
  service: ServiceOwner,
  guest: MachineState,
  dependents: readonly CheckState[],
  scene: OutageScene,
): Restraint | undefined => {
  const checks = [...dependents, ...listChecksOf(machineKey(guest), service, scene)].map(
    ({ check }) => check,
  )
  if (isUnderMaintenance(guest, scene)) return 'guest-busy'
  if (guest.vmid && scene.restartPolicy?.(guest.vmid) === 'no') return 'policy-no'
  if (checks.some(({ restartAfterMinutes }) => restartAfterMinutes === 'never'))
    return 'restart-off'
  return hasWorkingClients(machineKey(guest), service, scene) ? 'shared' : undefined
}
