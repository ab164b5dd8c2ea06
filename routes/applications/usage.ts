/** The CPU and memory of an application, from the looks into its machine. It reads nothing anew. */
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { ServiceOwner, UsageSample } from '../../lib/cluster/inside/types.ts'
import { findMachine } from '../../lib/cluster/state/machines.ts'
import type { AppUsage, Measure } from '../../views/applications/usage.ts'
import type { RouteServices } from '../context.ts'

const POINTS = 72

/** Looks come at uneven times, so each point of a curve takes the highest value of its time. */
const drawCurve = (samples: { at: number; value: number | undefined }[]): Measure['curve'] => {
  const known = samples.slice(
    Math.max(
      0,
      samples.findIndex(({ value }) => value !== undefined),
    ),
  )
  const [from = 0, to = 0] = [known[0]?.at, known.at(-1)?.at]
  if (to <= from) return []
  const curve: (number | undefined)[] = Array(POINTS).fill(undefined)
  const gaps = known.slice(1).map(({ at }, index) => at - known[index]!.at)
  const usual = gaps.toSorted((a, b) => b - a)[gaps.length >> 1]!
  const toPoint = (at: number): number => Math.round(((at - from) / (to - from)) * (POINTS - 1))
  for (const [index, { at, value }] of known.entries()) {
    if (value === undefined) continue
    // A sample stands for the time since the one before it, unless looks were missing in between.
    const gap = gaps[index - 1] ?? 0
    const since = toPoint(at - (gap > 6 * usual ? usual : gap))
    for (let point = Math.max(0, Math.min(since + 1, toPoint(at))); point <= toPoint(at); point++)
      curve[point] = Math.max(curve[point] ?? 0, value)
  }
  return curve
}

const measure = (
  samples: { at: number; value: number | undefined }[],
  now: number | undefined,
): Measure => {
  const [peak] = samples
    .flatMap(({ at, value }) => (value === undefined ? [] : [{ at, value }]))
    .sort((a, b) => b.value - a.value)
  return { now, peak, curve: peak ? drawCurve(samples) : [] }
}

export const readUsage = (
  { sites }: Pick<RouteServices, 'sites'>,
  { site, machine: key = '', services }: JudgedApplication,
): AppUsage => {
  const { insides, cluster } = sites.find(site) ?? {}
  const machine = cluster && findMachine(cluster.snapshot(), key)
  const node = machine?.kind === 'node' ? cluster?.node(machine.node) : undefined
  const cores = machine?.cores
  const running = insides?.of(key)?.usage?.services ?? []
  const toShare = (sample: UsageSample | undefined): number | undefined =>
    sample?.cpu === undefined || !cores ? undefined : Math.min(1, sample.cpu / cores)
  const readPart = ({ kind, name }: ServiceOwner): AppUsage['parts'][number] => {
    const found = running.find((one) => one.kind === kind && one.name === name)
    const cpu = found && toShare(insides?.usageOf(key, [found]).at(-1))
    return { kind, name, cpu, memory: found?.memory }
  }
  const parts = services.map(readPart)
  const add = (field: 'cpu' | 'memory'): number | undefined =>
    parts.some((one) => one[field] !== undefined)
      ? parts.reduce((sum, one) => sum + (one[field] ?? 0), 0)
      : undefined
  const samples = insides?.usageOf(key, services) ?? []
  return {
    cpu: measure(
      samples.map((one) => ({ at: one.at, value: toShare(one) })),
      add('cpu'),
    ),
    memory: measure(
      samples.map(({ at, memory }) => ({ at, value: memory })),
      add('memory'),
    ),
    cores,
    memoryTotal: (node ?? machine)?.memory?.total,
    parts,
  }
}
