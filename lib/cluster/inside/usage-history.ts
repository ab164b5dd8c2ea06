/** The CPU and memory of units and containers in the last looks. They are kept only until Jarvis stops. */
import { hours } from '../../base/clock.ts'
import type { Inside, InsideUsage, ServiceOwner, UsageSample } from './types.ts'

/** With a look every five minutes, these samples cover six hours. A service takes about 1 kB. */
const MOST_SAMPLES = 72
const KEPT_MS = hours(6)
const MOST_SERVICES = 400
/** A look that follows this soon gives no useful average. */
const LEAST_S = 20

/** Both arrays have the newest value last, and NaN where there is none. */
type Series = { cpu: Float32Array; memory: Float32Array }
type History = { times: number[]; last: InsideUsage; series: Map<string, Series> }

export type UsageHistory = {
  add(key: string, inside: Inside): void
  /** Adds up these services. The oldest sample comes first. */
  of(key: string, services: readonly ServiceOwner[]): UsageSample[]
  forget(key: string): void
}

const toId = ({ kind, name }: ServiceOwner): string => `${kind}:${name}`

const createValues = (): Float32Array => new Float32Array(MOST_SAMPLES).fill(Number.NaN)

const sumKnown = (values: number[]): number | undefined => {
  const known = values.filter((value) => !Number.isNaN(value))
  return known.length > 0 ? known.reduce((sum, value) => sum + value) : undefined
}

export const createUsageHistory = (): UsageHistory => {
  const histories = new Map<string, History>()

  const add: UsageHistory['add'] = (key, { at, usage }) => {
    if (!usage) return
    const { times = [], series = new Map<string, Series>(), last } = histories.get(key) ?? {}
    const passedS = usage.uptimeS - (last?.uptimeS ?? Number.POSITIVE_INFINITY)
    if (passedS >= 0 && passedS < LEAST_S) return
    const before = new Map(last?.services.map((one) => [toId(one), one.cpuS]))
    for (const [id, { cpu, memory }] of series) {
      for (const values of [cpu, memory]) values.copyWithin(0, 1).fill(Number.NaN, -1)
      if (cpu.every(Number.isNaN) && memory.every(Number.isNaN)) series.delete(id)
    }
    for (const service of usage.services) {
      const id = toId(service)
      if (!series.has(id) && series.size < MOST_SERVICES)
        series.set(id, { cpu: createValues(), memory: createValues() })
      const earlier = before.get(id)
      // A service that has started again counts from zero.
      const usedS = service.cpuS - (earlier !== undefined && earlier <= service.cpuS ? earlier : 0)
      if (passedS > 0 && earlier !== undefined) series.get(id)?.cpu.fill(usedS / passedS, -1)
      series.get(id)?.memory.fill(service.memory ?? Number.NaN, -1)
    }
    histories.set(key, { times: [...times, at].slice(-MOST_SAMPLES), series, last: usage })
  }

  const of: UsageHistory['of'] = (key, services) => {
    const { times = [], series } = histories.get(key) ?? {}
    const own = services.flatMap((one) => series?.get(toId(one)) ?? [])
    const samples = times.map((at, index) => ({
      at,
      cpu: sumKnown(own.map(({ cpu }) => cpu.at(index - times.length)!)),
      memory: sumKnown(own.map(({ memory }) => memory.at(index - times.length)!)),
    }))
    return samples.filter(({ at }) => times.at(-1)! - at <= KEPT_MS)
  }

  return { add, of, forget: (key) => void histories.delete(key) }
}
