/** The mildest repair of a checked service: its unit or container is started or restarted. */
import { isDeepStrictEqual } from 'node:util'
import { minutes } from '../base/clock.ts'
import { nameOf } from '../base/sanitize.ts'
import { type Cause, meaningOf } from '../diagnosis/reasons.ts'
import type { Diagnosis } from '../diagnosis/types.ts'
import { list } from './fact-rules.ts'
import { type AnyStep, type Outcome, type Repair, type Step, vmidOf } from './repair.ts'
import type { Finding } from './types.ts'

/** The first diagnosis decides, and takes those along that allow the same. One for each service. */
const toRepairIn = ({ diagnoses = [] }: Finding): Diagnosis[] => {
  const all = diagnoses.filter(({ reason, service }) => service && meaningOf(reason).step)
  const alike = all.filter(
    ({ reason }) => meaningOf(reason).when === meaningOf(all[0]!.reason).when,
  )
  return alike.filter(
    ({ service }, i) => alike.findIndex((one) => isDeepStrictEqual(one.service, service)) === i,
  )
}

const isStart = ({ reason }: Diagnosis): boolean => meaningOf(reason).step === 'start'

/** A start is refused if somebody has started the service meanwhile. */
const stepFor = (diagnosis: Diagnosis, vmid: number): Step => {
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
const ELSEWHERE: readonly Cause[] = ['blocked', 'dependency', 'stopped', 'wrong-check']

/** By the services that the steps name, or else by all of the guest. */
export const outcomeOf = ({ diagnoses = [] }: Finding, steps: readonly AnyStep[]): Outcome => {
  const names = steps.flatMap(({ args }) => args.unit ?? args.container ?? [])
  const own = diagnoses.filter(
    ({ service }) => names.length === 0 || names.includes(service?.name ?? ''),
  )
  const left = own.filter(({ cause }) => !ELSEWHERE.includes(cause))
  // What was stopped may only look so because the next look into the guest is still to come.
  if (left.length === 0)
    return diagnoses.length > 0 && !own.some(({ cause }) => cause === 'stopped')
      ? 'other-cause'
      : undefined
  // Without a sign of work, a service that hung may just as well hang again.
  const wasStart =
    steps.every(({ tool, args }) => args.ifDown || tool === 'guest_docker_start') ||
    left.every(({ reason }) => reason !== 'just-started')
  return left.every(({ cause }) => cause === 'starting') && wasStart ? 'starting' : undefined
}

export const restartService: Repair = {
  name: 'restart-checked-service',
  title: 'Restart service',
  when: 'The unit or Docker container of a check has crashed, or is proved to hang. For other causes it waits for a click.',
  tools: ['guest_unit_restart', 'guest_docker_start', 'guest_docker_restart'],
  steps(problem) {
    const steps =
      problem.object === 'jarvis'
        ? []
        : toRepairIn(problem).map((one) => stepFor(one, vmidOf(problem)))
    return steps.length > 0 ? steps : undefined
  },
  words(problem) {
    const all = toRepairIn(problem)
    const names = list(all.map(({ service }) => nameOf(service?.name)))
    const anyway = meaningOf(all[0]!.reason).when === 'anyway' ? ' anyway' : ''
    return { action: `${all.every(isStart) ? 'Start' : 'Restart'} ${names}${anyway}` }
  },
  stance(problem) {
    const all = toRepairIn(problem)
    const { when, isBroken, cause } = meaningOf(all[0]!.reason)
    const isHarmless = all.every(isStart)
    if (when === 'anyway') return { isDiscouraged: true }
    if (when === 'unasked' || (isBroken && problem.mayReboot)) return { isHarmless }
    const whyAsk =
      cause === 'stopped'
        ? 'Jarvis does not undo a stop by itself.'
        : 'Jarvis does not know the cause, so it waits for you.'
    return { isHarmless, whyAsk }
  },
  outcome: outcomeOf,
  isTriedOnce: true,
  overWithinMs: minutes(2),
  onRealNode: 'yes, for containers',
}
