/** The mildest repair of a service: its unit or container is started or restarted. */

import { minutes, seconds } from '../../base/clock.ts'
import { list } from '../../base/format.ts'
import { isKeyOf } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { isServiceOutage } from '../../base/sentences/problem.ts'
import { findByService } from '../../cluster/applications/find.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import { liesElsewhere } from '../diagnosis/causes.ts'
import { mayEndWithBoot, meaningOfFlaw } from '../diagnosis/errors/flaws.ts'
import { meaningOf } from '../diagnosis/reasons.ts'
import type { Diagnosis } from '../diagnosis/record.ts'
import { listDiagnoses } from '../diagnosis/record.ts'
import type { Finding } from '../problems/types.ts'
import { lacksCopy, selectToRepair } from './decide.ts'
import { findFaultyVersion } from './faulty-file.ts'
import { canRollBackCause } from './least-loss.ts'
import {
  type AnyStep,
  onNode,
  type Repair,
  type RepairOutcome,
  type RepairScene,
  type RepairStep,
  toMachineArgs,
  vmidOf,
} from './repair.ts'

const isStart = ({ reason }: Diagnosis): boolean => meaningOf(reason).step?.does === 'start'

const planRestart = ({ kind, name }: ServiceOwner, machine: string): RepairStep =>
  kind === 'container'
    ? { tool: 'guest_docker_restart', args: { ...toMachineArgs(machine), container: name } }
    : { tool: 'guest_unit_restart', args: { ...toMachineArgs(machine), unit: name } }

/** A start is refused if somebody has started the service meanwhile. */
const planStart = ({ kind, name }: ServiceOwner, machine: string): RepairStep =>
  kind === 'container'
    ? { tool: 'guest_docker_start', args: { ...toMachineArgs(machine), container: name } }
    : { tool: 'guest_unit_restart', args: { ...toMachineArgs(machine), unit: name, ifDown: true } }

const planStep = (diagnosis: Diagnosis, machine: string): RepairStep =>
  (isStart(diagnosis) ? planStart : planRestart)(diagnosis.service!, machine)

/** By the services that the steps name, or else by all of the guest. */
export const outcomeOf = (problem: Finding, steps: readonly AnyStep[]): RepairOutcome => {
  const diagnoses = listDiagnoses(problem)
  const names = steps.flatMap(({ args }) => args.unit ?? args.container ?? [])
  const own = diagnoses.filter(
    ({ service }) => names.length === 0 || names.includes(service?.name ?? ''),
  )
  if (diagnoses.some(({ reason }) => reason === 'recovering')) return undefined
  const isOnlyStart = steps.every(({ tool, args }) => args.ifDown || tool === 'guest_docker_start')
  // A restart has not helped if the reason for a restart is still there.
  const left = own.filter(
    ({ cause, reason }) =>
      !liesElsewhere(cause) ||
      reason === 'lost-network' ||
      reason === 'missed-address' ||
      (!isOnlyStart && meaningOf(reason).step?.runs === 'when-stalled'),
  )
  // What was stopped may only look so because the next look into the guest is still to come.
  const mayLookStopped = own.some(({ cause }) => cause === 'stopped')
  // Until it is examined, a web server stands in for the application behind it.
  const isDecided = diagnoses.some(({ reason }) => !meaningOf(reason).isPassing)
  if (left.length === 0) return isDecided && !mayLookStopped ? 'other-cause' : undefined
  // Without a sign of work, a service that hung may just as well hang again.
  const wasStart = isOnlyStart || left.every(({ reason }) => reason !== 'just-started')
  return left.every(({ cause }) => cause === 'starting') && wasStart ? 'starting' : undefined
}

const adviseOnFlaw = (problem: Finding): string | undefined => {
  const [{ flaw } = {}] = listDiagnoses(problem)
  return flaw && meaningOfFlaw(flaw).advice
}

/** After a boot, a share or a database on another machine may take this long to come. */
export const SETTLES_MS = minutes(30)

/** A reboot cannot help a service that has failed because of the last boot. */
const hasFailedAtBoot = (problem: Finding, { snapshot, tried = [] }: RepairScene): boolean => {
  const { uptime = Number.POSITIVE_INFINITY } = findGuest(snapshot, vmidOf(problem)) ?? {}
  return seconds(uptime) < SETTLES_MS && !tried.some(({ runbook }) => runbook === 'reboot-guest')
}

/** A reboot brings back neither what the service needs nor a broken file, so the start keeps the main button. */
const staysNext = (
  diagnosis: Diagnosis | undefined,
  problem: Finding,
  scene: RepairScene,
): boolean => {
  const { flaw, suspectedNeed } = diagnosis ?? {}
  if (problem.outage?.hasDrifted && !isKeyOf('node', problem.object)) return false
  if (flaw && !mayEndWithBoot(flaw))
    return meaningOfFlaw(flaw).backup !== 'next' && !lacksCopy(problem.outage)
  return suspectedNeed !== undefined || hasFailedAtBoot(problem, scene)
}

const planSteps: Repair['steps'] = (problem) =>
  selectToRepair(listDiagnoses(problem)).map((one) => planStep(one, problem.object))

const countTries: NonNullable<Repair['tries']> = (problem, scene) => {
  const all = selectToRepair(listDiagnoses(problem))
  const restart = all.find((one) => !isStart(one))
  if (restart) return { countsFrom: restart.needBackAt }
  return {
    losesNothing: true,
    flaw: all[0]?.flaw,
    // The other services of the step keep their tries.
    faultyVersion: all.length === 1 ? findFaultyVersion(problem, scene.survey) : undefined,
    countsFrom: all[0]?.needBackAt,
    mostTries: problem.outage?.lacksPolicy ? 1 : undefined,
    staysNext: staysNext(all[0], problem, scene) && !canRollBackCause(problem, scene),
  }
}

const nameSteps: NonNullable<Repair['words']> = (problem, _, decision) => {
  const all = selectToRepair(listDiagnoses(problem))
  const names = list(all.map(({ service }) => nameOf(service?.name)))
  const [{ reason } = {}] = all
  const advice = adviseOnFlaw(problem)
  if (all.every(isStart))
    return { action: `Start ${names}`, phrase: [['start', names]], why: advice }
  return {
    action: `Restart ${names}${decision?.isDiscouraged ? ' anyway' : ''}`,
    phrase: [['restart', names]],
    why: advice ?? (reason && meaningOf(reason).beforeRestart),
  }
}

export const restartService: Repair = {
  name: 'restart-checked-service',
  title: 'Restart service',
  when: 'The unit or Docker container of a check has crashed, is proved to hang, or has failed for 10 minutes without progress. For other causes it waits for a click.',
  tools: ['guest_unit_restart', 'guest_docker_start', 'guest_docker_restart'],
  does: 'service',
  steps: planSteps,
  words: nameSteps,
  tries: countTries,
  outcome: outcomeOf,
  isTriedOnce: true,
  overWithinMs: minutes(2),
  onRealNode: 'yes, for containers',
}

export const restartNeed: Repair = {
  name: 'restart-needed-service',
  title: 'Restart needed service',
  when: 'A service waits for another service, in any guest, or its own restart has not helped. The other service is not proved to hang, so this waits for a click.',
  tools: ['guest_unit_restart', 'guest_docker_restart'],
  does: 'need',
  steps(problem, { applications }) {
    const [{ doubtfulNeed, cause, service } = {}] = listDiagnoses(problem)
    if (!doubtfulNeed) return undefined
    const own = doubtfulNeed.machine === problem.object && findByService(applications, service)
    // The restart of the whole application covers each guess about its own parts at once.
    if (own && cause !== 'dependency' && findByService([own], doubtfulNeed.service))
      return undefined
    return [planRestart(doubtfulNeed.service, doubtfulNeed.machine)]
  },
  words(problem) {
    const { name } = listDiagnoses(problem)[0]!.doubtfulNeed!
    return { action: `Restart ${name}`, phrase: [['restart', name]] }
  },
  needsClick: true,
  isTriedOnce: true,
  overWithinMs: minutes(2),
  onRealNode: 'in part: its tools',
}

/** A service that crashes every few seconds is always on trial, so only a slow port is worth more time. */
const judgeProof = (problem: Finding): RepairOutcome =>
  listDiagnoses(problem)[0]?.reason === 'opening' ? 'starting' : undefined

/** The repair of a service without a check has four names, by which owners switch it off. */
const WITHOUT_CHECK = {
  does: 'service',
  steps: planSteps,
  tries: countTries,
  outcome: judgeProof,
  overWithinMs: minutes(2),
} as const

export const restartUnit: Repair = {
  ...WITHOUT_CHECK,
  name: 'restart-guest-unit',
  title: 'Restart a service without a check',
  words: nameSteps,
  when: 'An enabled service inside a guest has failed or ended by itself, is frozen, or hangs while a checked service needs it. A one-shot unit, and one that may have been stopped on purpose, waits for a click.',
  tools: ['guest_unit_restart'],
  onRealNode: 'in part: in a real LXC container, without Proxmox',
}

const startOfProxmox = onNode('service_start', (detail) => ({
  service: detail.replace(/\.service$/, ''),
}))

/** A unit that no look has examined has no diagnosis, and gets a plain start. */
export const startNodeUnit: Repair = {
  ...WITHOUT_CHECK,
  name: 'start-service',
  title: 'Start service',
  phrase: [['start', 'the service']],
  when: 'A service on a node has failed. An application is also started if it has ended by itself, and restarted if it is frozen.',
  tools: ['service_start', 'guest_unit_restart'],
  does: (problem) => (isServiceOutage(problem) ? 'service' : 'routine'),
  steps: (problem, scene) =>
    isServiceOutage(problem) ? planSteps(problem, scene) : startOfProxmox(problem),
  words: (problem, ...rest) => (isServiceOutage(problem) ? nameSteps(problem, ...rest) : undefined),
  tries: (problem, scene) =>
    isServiceOutage(problem) ? countTries(problem, scene) : { losesNothing: true },
  onRealNode: 'in part: the plain start',
}

export const startContainer: Repair = {
  ...WITHOUT_CHECK,
  name: 'start-guest-container',
  title: 'Start container',
  when: 'A Docker container in a guest has crashed, or has not come back after a boot. It waits for a click if the container is unhealthy, or may be a job.',
  tools: ['guest_docker_start', 'guest_docker_restart'],
  words: nameSteps,
  onRealNode: 'yes',
}

export const restartLooping: Repair = {
  ...WITHOUT_CHECK,
  name: 'restart-looping-container',
  title: 'Restart a looping container',
  when: 'A Docker container in a guest is in a restart loop. It waits for a click, because Docker restarts it already.',
  tools: ['guest_docker_restart'],
  words: (problem) => ({
    action: `Restart ${nameOf(problem.detail)}`,
    phrase: [['restart', nameOf(problem.detail)]],
    why:
      adviseOnFlaw(problem) ?? 'Read its log and remove the cause first, or it will crash again.',
  }),
  needsClick: true,
  isAlternative: true,
  overWithinMs: minutes(5),
  onRealNode: 'in part: its tool',
}
