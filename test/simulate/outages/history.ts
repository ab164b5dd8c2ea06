/** Draws a history of outages from its seed, and puts it into words. */
import { seeded, shuffled } from '../../../lab/world/random.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { duration } from '../../../lib/base/format.ts'
import { type Cause, FAULTS } from './faults.ts'
import { type CheckPlan, SERVICES, type Service, serviceNamed } from './services.ts'

/** `atMs`: after the checks have settled. `ms`: until it ends, unless a repair ends it earlier. */
export type FaultPlan = { kind: string; service: Service; atMs: number; ms: number }
export type OutageHistory = ReturnType<typeof outageHistoryOf>

const DURATIONS = [seconds(15), seconds(50), ...[2, 2, 4, 4, 7, 7, 12, 12, 15].map(minutes)]
/** They cost the most time to play. */
const LONG = { durations: [minutes(35), minutes(35), hours(2)], share: 0.03 }
const CAUSES = [...new Set(Object.values(FAULTS).map(({ cause }) => cause))]

const createDice = (seed: number) => {
  const random = seeded(seed)
  return {
    random,
    chance: (share: number) => random() < share,
    pick: <T>(list: readonly T[]): T => list[Math.floor(random() * list.length)],
  }
}

const drawChecks = ({ random, chance, pick }): CheckPlan[] => {
  const every = () => pick([10, 30, 60, 60, 60, 120])
  const checked = SERVICES.filter(({ name }) => !['proxy', 'redis'].includes(name) || chance(0.6))
  const plans: CheckPlan[] = checked.map((service) => ({
    name: service.name,
    service,
    isProxied: service.type === 'http' && service.name !== 'proxy' && chance(0.5),
    namesProgram: chance(0.5),
    dependsOn: service.needs === 'db' ? 'db' : undefined,
    everySeconds: every(),
  }))
  if (chance(0.5)) {
    const service: Service = { ...serviceNamed('adguard'), type: 'http', port: 80 }
    plans.push({ name: 'filter', service, everySeconds: every() })
  }
  if (chance(0.5)) plans.push({ name: 'router', everySeconds: every() })
  return shuffled(plans, random)
}

const drawFault = ({ chance, pick }, among: Service[], atMs: number): FaultPlan => {
  const fitsAny = (kind: string) => among.some((service) => FAULTS[kind].fits?.(service) ?? true)
  const kindsOf = (cause: Cause) =>
    Object.keys(FAULTS).filter((kind) => FAULTS[kind].cause === cause && fitsAny(kind))
  const kind = pick(kindsOf(pick(CAUSES.filter((cause) => kindsOf(cause).length > 0))))
  const service = pick(among.filter((one) => FAULTS[kind].fits?.(one) ?? true))
  return { kind, service, atMs, ms: pick(chance(LONG.share) ? LONG.durations : DURATIONS) }
}

export const outageHistoryOf = (seed: number) => {
  const dice = createDice(seed)
  const { random, chance, pick } = dice
  const checks = drawChecks(dice)
  const first = drawFault(dice, SERVICES, Math.floor(random() * seconds(60)))
  const faults = [first]
  if (chance(0.4)) {
    const among = chance(0.5)
      ? SERVICES.filter(({ vmid }) => vmid === first.service.vmid)
      : SERVICES
    faults.push(drawFault(dice, among, first.atMs + seconds(pick([0, 20, 90, 300]))))
  }
  return {
    checks,
    faults,
    level: pick([3, 3, 3, 3, 4, 5]),
    hasSsh: !chance(0.05),
    /** The VMID of a machine whose agent runs no commands. */
    closed: chance(0.06) ? pick([101, 103]) : undefined,
    /** The VMID of a guest that takes seconds to begin each command. */
    slow: chance(0.06) ? first.service.vmid : undefined,
    isProtected: chance(0.25),
    /** Jarvis resolves names through AdGuard. */
    usesAdguard: chance(0.25),
    pressesButtons: chance(0.3),
    kill: chance(0.15)
      ? { atMs: seconds(pick([30, 90, 200, 400])), ms: seconds(pick([5, 60, 300])) }
      : undefined,
  }
}

const describeCheck = ({ name, isProxied, namesProgram, everySeconds }: CheckPlan): string =>
  `${name} (${everySeconds} s${isProxied ? ', proxied' : ''}${namesProgram ? ', named' : ''})`

export const describeOutages = ({ checks, faults, ...traits }: OutageHistory): string[] => [
  `checks: ${checks.map(describeCheck).join(', ')}`,
  JSON.stringify(traits, (_, value) => (value === false ? undefined : value)),
  ...faults.map(
    ({ kind, service, atMs, ms }) =>
      `after ${duration(atMs / 1000)}: ${kind} (${service.name}) for ${duration(ms / 1000)}`,
  ),
]
