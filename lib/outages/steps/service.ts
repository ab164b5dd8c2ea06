/** The mildest repair of a checked service: its unit or container is started or restarted. */
import { isDeepStrictEqual } from 'node:util'
import { minutes, seconds } from '../../base/clock.ts'
import { timeOfDay } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import { list } from '../../problems/fact-rules.ts'
import {
  type AnyStep,
  type Outcome,
  type Repair,
  type RepairScene,
  type Stance,
  type Step,
  vmidOf,
} from '../../problems/repair.ts'
import type { Finding } from '../../problems/types.ts'
import type { Diagnosis } from '../evidence/types.ts'
import { type Cause, meaningOf } from '../reasons.ts'

/** Selects one diagnosis for each service to repair. The first one decides, and takes those along that allow the same. */
const selectToRepair = ({ diagnoses = [] }: Finding): Diagnosis[] => {
  const all = diagnoses
    .flatMap((one) => [...(one.stoppedWith ?? []).map((service) => ({ ...one, service })), one])
    .filter(({ reason, service }) => service && meaningOf(reason).step)
  const alike = all.filter(
    ({ reason }) => meaningOf(reason).when === meaningOf(all[0]!.reason).when,
  )
  return alike.filter(
    ({ service }, i) => alike.findIndex((one) => isDeepStrictEqual(one.service, service)) === i,
  )
}

const isStart = ({ reason }: Diagnosis): boolean => meaningOf(reason).step === 'start'

/** A start is refused if somebody has started the service meanwhile. */
const planStep = (diagnosis: Diagnosis, vmid: number): Step => {
  const { kind, name } = diagnosis.service!
  if (kind === 'container')
    return {
      tool: isStart(diagnosis) ? 'guest_docker_start' : 'guest_docker_restart',
      args: { vmid, container: name },
    }
  return {
    tool: 'guest_unit_restart',
    args: isStart(diagnosis) ? { vmid, unit: name, ifDown: true } : { vmid, unit: name },
  }
}

/** With these causes, the service itself is not at fault. */
const ELSEWHERE: readonly Cause[] = [
  'blocked',
  'certificate',
  'dependency',
  'stopped',
  'wrong-check',
]

/** By the services that the steps name, or else by all of the guest. */
export const outcomeOf = ({ diagnoses = [] }: Finding, steps: readonly AnyStep[]): Outcome => {
  const names = steps.flatMap(({ args }) => args.unit ?? args.container ?? [])
  const own = diagnoses.filter(
    ({ service }) => names.length === 0 || names.includes(service?.name ?? ''),
  )
  if (diagnoses.some(({ reason }) => reason === 'recovering')) return undefined
  const isOnlyStart = steps.every(({ tool, args }) => args.ifDown || tool === 'guest_docker_start')
  // A restart has not helped if the reason for a restart is still there.
  const left = own.filter(
    ({ cause, reason }) =>
      !ELSEWHERE.includes(cause) ||
      reason === 'lost-network' ||
      (!isOnlyStart && meaningOf(reason).mayBeStuck),
  )
  // What was stopped may only look so because the next look into the guest is still to come.
  if (left.length === 0)
    return diagnoses.length > 0 && !own.some(({ cause }) => cause === 'stopped')
      ? 'other-cause'
      : undefined
  // Without a sign of work, a service that hung may just as well hang again.
  const wasStart = isOnlyStart || left.every(({ reason }) => reason !== 'just-started')
  return left.every(({ cause }) => cause === 'starting') && wasStart ? 'starting' : undefined
}

/** After a boot, a share or a database on another machine may take this long to come. */
const SETTLES_MS = minutes(30)

/** A reboot cannot help a service that has failed because of the last boot. */
const hasFailedAtBoot = (problem: Finding, { snapshot, tried = [] }: RepairScene): boolean => {
  const { uptime = Number.POSITIVE_INFINITY } = findGuest(snapshot, vmidOf(problem)) ?? {}
  return seconds(uptime) < SETTLES_MS && !tried.some(({ runbook }) => runbook === 'reboot-guest')
}

const judgeStart = (diagnosis: Diagnosis, problem: Finding, scene: RepairScene): Stance => {
  const { reason, cause, suspectedNeed, needBackAt } = diagnosis
  // A reboot does not bring back what the service needs.
  const staysNext = suspectedNeed !== undefined || hasFailedAtBoot(problem, scene)
  const stance = { losesNothing: true, staysNext, countsFrom: needBackAt }
  const { when, isBroken } = meaningOf(reason)
  if (when === 'unasked' || (isBroken && problem.mayReboot)) return stance
  const whyAsk =
    cause === 'stopped'
      ? 'Jarvis does not undo a stop by itself.'
      : 'Somebody may have stopped it, so Jarvis waits for you.'
  return { ...stance, whyAsk }
}

const describeWait = (
  { restart, suspectedNeed }: Diagnosis,
  timeZone = 'UTC',
): string | undefined => {
  if (restart?.waitsFor === 'progress')
    return 'Jarvis leaves it alone as long as it makes progress.'
  if (restart?.waitsFor !== 'need') return undefined
  return `It may need ${suspectedNeed}, which is down too, so Jarvis waits until ${timeOfDay(restart.at, timeZone)} before it restarts it.`
}

const judgeRestart = (all: readonly Diagnosis[], { guest, snapshot }: RepairScene): Stance => {
  const isDiscouraged = meaningOf(all[0]!.reason).when === 'anyway'
  if (all.some(({ restart }) => !restart))
    return { isDiscouraged, whyAsk: 'Jarvis does not restart it by itself.' }
  const latest = all.reduce((a, b) => (b.restart!.at > a.restart!.at ? b : a))
  const { at, waitsFor } = latest.restart!
  const countsFrom = latest.needBackAt
  if (at <= (guest?.now ?? snapshot.now)) return { countsFrom }
  return {
    isDiscouraged: isDiscouraged || waitsFor === 'need',
    countsFrom,
    notBefore: at,
    whyWait: describeWait(latest, guest?.timeZone),
  }
}

export const restartService: Repair = {
  name: 'restart-checked-service',
  title: 'Restart service',
  when: 'The unit or Docker container of a check has crashed, is proved to hang, or has failed for 10 minutes without progress. For other causes it waits for a click.',
  tools: ['guest_unit_restart', 'guest_docker_start', 'guest_docker_restart'],
  steps(problem) {
    const steps =
      problem.object === 'jarvis'
        ? []
        : selectToRepair(problem).map((one) => planStep(one, vmidOf(problem)))
    return steps.length > 0 ? steps : undefined
  },
  words(problem, scene) {
    const all = selectToRepair(problem)
    const names = list(all.map(({ service }) => nameOf(service?.name)))
    if (all.every(isStart)) return { action: `Start ${names}` }
    return { action: `Restart ${names}${judgeRestart(all, scene).isDiscouraged ? ' anyway' : ''}` }
  },
  stance(problem, scene) {
    const all = selectToRepair(problem)
    const restarts = all.filter((one) => !isStart(one))
    return restarts.length > 0 ? judgeRestart(restarts, scene) : judgeStart(all[0]!, problem, scene)
  },
  outcome: outcomeOf,
  isTriedOnce: true,
  overWithinMs: minutes(2),
  onRealNode: 'yes, for containers',
}
