/** Brings the faults of a history into the world, and knows why each check fails. Jarvis sees none of this. */

import { insideOf } from '../../../lab/world/insides.ts'
import { answerOn } from '../../../lab/world/listeners.ts'
import { isRunning } from '../../../lab/world/types.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { type Cause, FAULTS, type FaultKind } from './faults.ts'
import type { FaultPlan, OutageHistory } from './history.ts'
import {
  askDirectly,
  type CheckPlan,
  PROXY,
  programOf,
  resultOf,
  SERVICES,
  type Service,
  serviceNamed,
} from './services.ts'

export type Fault = FaultPlan &
  FaultKind & {
    from: number
    until: number
    endedAt?: number
    isPending?: boolean
    /** No check may have seen its service work since its last start. */
    followsStart?: boolean
    /** The history has ended it, and no repair. */
    isUndone?: boolean
  }
/** `cause`: from the view of the check. To a service behind a proxy that has crashed, the way is broken. */
export type Reason = { fault: Fault; cause: Cause }
export type Truth = ReturnType<typeof createTruth>

const SLOWEST_CHECK_MS = minutes(2)
/** A stop through Jarvis that has not arrived yet cannot be undone. */
const SLOWEST_STOP_MS = minutes(1)
const ADGUARD = serviceNamed('adguard')

const strikes = (fault: Fault, { name, vmid }: Service): boolean => {
  if (fault.strikes === 'service') return fault.service.name === name
  return fault.strikes !== 'checks' && (fault.guests ?? [fault.service.vmid]).includes(vmid)
}

export const createTruth = (scene, history: OutageHistory) => {
  const { world, clock } = scene
  const faults: Fault[] = []
  const runs = new Map<Service, { run: string; start: string }>()
  const active = () => faults.filter(({ endedAt }) => endedAt === undefined)
  const ownFaultOf = (service: Service) =>
    active().find((one) => one.strikes === 'service' && strikes(one, service))
  const isReplaced = (vmid: number) =>
    faults.some((one) => one.kind === 'reused VMID' && one.service.vmid === vmid)
  const isReady = ({ vmid }: Service) => Boolean(world.guest(vmid)) && isRunning(world.guest(vmid))
  const targetOf = ({ service }: FaultPlan) => ({
    scene,
    truth,
    world,
    service,
    guest: world.guest(service.vmid),
    program: programOf(world, service),
  })

  /** `start` changes with each attempt to start it, and `run` also when it ends. */
  const runOf = (service: Service) => {
    const program = isReady(service) ? programOf(world, service) : undefined
    if (!program) return { run: 'off', start: 'off' }
    const start = `${world.guest(service.vmid).states.at(-1).since} ${program.runs ?? program.startedAt}`
    return { run: `${start} ${program.state.running}`, start }
  }

  /** Changes of the simulator are no interruptions. */
  const quietly = (work: () => unknown) => {
    const result = work()
    for (const service of SERVICES) runs.set(service, runOf(service))
    return result
  }

  const end = (fault: Fault, how: string) => {
    fault.endedAt = clock.now()
    scene.note(`end of ${fault.kind} (${fault.service.name}): ${how}`)
  }
  const undo = (fault: Fault) => {
    quietly(() => fault.undo?.(targetOf(fault)))
    fault.isUndone = true
    end(fault, 'its time is over')
  }

  const isInTheWay = (other: Fault, { kind, service }: FaultPlan): boolean => {
    const { strikes: scope } = FAULTS[kind]
    if (kind === 'reused VMID')
      return other.strikes !== 'checks' && !other.guests && other.service.vmid === service.vmid
    if (kind.startsWith('firewall') && other.kind.startsWith('firewall')) return true
    if (scope === 'service') return other.strikes === 'service' && strikes(other, service)
    return other.kind === kind && !other.isFinal
  }

  const begin = (plan: FaultPlan) => {
    if (isReplaced(plan.service.vmid) || !isReady(plan.service)) return
    const replaced = active().filter((other) => isInTheWay(other, plan))
    replaced.forEach(undo)
    const fault: Fault = {
      ...plan,
      ...FAULTS[plan.kind],
      from: clock.now(),
      until: clock.now() + plan.ms,
    }
    fault.followsStart =
      replaced.some(({ cause }) => cause === 'starting') ||
      clock.now() - truth.startedAt(plan.service) <= SLOWEST_CHECK_MS
    faults.push(fault)
    scene.note(`FAULT ${plan.kind} (${plan.service.name})`)
    scene.count(`fault (${fault.cause}): ${plan.kind}`)
    const result = quietly(() => fault.begin?.(targetOf(fault)))
    fault.isPending = result instanceof Promise
  }

  /** A stop through Jarvis takes effect some time after it was asked for. */
  const onChange = (service: Service, before, now) => {
    const fault = ownFaultOf(service)
    if (fault?.isPending && now.start === before.start)
      return Object.assign(fault, { isPending: false })
    truth.onInterruption(service, fault, { wasOff: before.run === 'off', isOff: now.run === 'off' })
    if (!fault || now.run === 'off') return
    if (!fault.atStart) return end(fault, 'its service was started')
    if (fault.isOver?.(targetOf(fault))) return
    if (fault.atStart === 'anew') fault.until = clock.now() + fault.ms
    if (fault.kind === 'activating') programOf(world, service).state = 'activating'
    else if (fault.kind === 'device') fault.begin(targetOf(fault))
  }

  /** A client waits for a server that is silent, and fails at once if that refuses it. */
  const conductFor = ({ vmid, needs }: Service) => {
    const needed = serviceNamed(needs)
    if (!needed || !world.guest(needed.vmid)) return undefined
    const { code } = needed.vmid === vmid ? { code: 'ok' } : askDirectly(world, needed)
    const answer = answerOn(world.guest(needed.vmid), needed.port, world)
    if (code === 'timeout' || (code === 'ok' && answer === 'silent'))
      return { answers: 'silent', isAccepting: true }
    if (code === 'ok' && answer === 'slow') return { answers: 'slow', isAccepting: true }
    return code === 'ok' && answer !== 'closed' ? undefined : { answers: 500 }
  }

  const setConducts = () => {
    for (const service of SERVICES.toSorted(
      (a, b) => Number('needs' in a) - Number('needs' in b),
    )) {
      const program = programOf(world, service)
      if (!program || isReplaced(service.vmid)) continue
      const ofGuest = active().find((one) => one.strikes === 'guest' && strikes(one, service))
      program.conduct = ownFaultOf(service)?.conduct ?? conductFor(service) ?? ofGuest?.conduct
    }
  }

  const reasonsAt = (service: Service, cause?: Cause): Reason[] =>
    active()
      .filter((fault) => strikes(fault, service))
      .map((fault) => ({ fault, cause: cause ?? fault.cause }))

  const truth = {
    faults,
    active,
    begin,
    checks: [...history.checks],
    way: { hasRecords: true },
    /** Somebody other than the simulator has ended or started a service, which had this fault. */
    onInterruption: (_service: Service, _fault: Fault | undefined, _guest) => {},
    resultOf(check: CheckPlan) {
      const hasResolver = !history.usesAdguard || askDirectly(world, ADGUARD).code === 'ok'
      return resultOf(world, check, {
        ...truth.way,
        hasResolver,
        isCutOff: scene.network.faults.isCutOff,
      })
    },
    startedAt: (service: Service): number =>
      Math.max(
        programOf(world, service)?.startedAt ?? 0,
        world.guest(service.vmid)?.states.at(-1).since ?? 0,
      ),
    updatedAt: ({ vmid }: Service): number => insideOf(world.guest(vmid)).updatedAt ?? 0,
    /** It takes requests and idles, while another service of its guest has failed, which it might need. */
    seemsToWait: ({ kind, service }: Fault): boolean =>
      kind === 'deadlock of its workers' &&
      active().some(
        (one) =>
          one.strikes === 'service' && one.service.vmid === service.vmid && one.service !== service,
      ),
    /** All faults that stand between a check and its success. */
    reasonsFor(check: CheckPlan): Reason[] {
      const { service, isProxied } = check
      const reasons = active()
        .filter((fault) => fault.hits?.(check))
        .map((fault) => ({ fault, cause: fault.cause }))
      if (service) reasons.push(...reasonsAt(service))
      if (service?.needs && conductFor(service))
        reasons.push(...reasonsAt(serviceNamed(service.needs), 'dependency'))
      if (isProxied) reasons.push(...reasonsAt(PROXY, 'blocked'))
      if (isProxied && history.usesAdguard) reasons.push(...reasonsAt(ADGUARD, 'blocked'))
      return reasons
    },
    /** Call it after every step of the clock. */
    follow() {
      for (const service of SERVICES) {
        const [before, now] = [runs.get(service), runOf(service)]
        runs.set(service, now)
        if (before && before.run !== now.run) onChange(service, before, now)
      }
      for (const fault of active().filter(({ service, isFinal }) => !isFinal && isReady(service)))
        if (fault.isOver?.(targetOf(fault))) end(fault, 'it was repaired')
        else if (clock.now() >= fault.until + (fault.isPending ? SLOWEST_STOP_MS : 0)) undo(fault)
      if (faults.length > 0) setConducts()
    },
  }
  return truth
}
