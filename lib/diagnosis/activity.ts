/** What the samples of a service tell about its work. Pure. */
import type { Sample } from './types.ts'

/** An idle runtime stays below these with its timers and its garbage collector. */
const BUSY_CPU = 0.02
const BUSY_BYTES_PER_S = 20_000

/** The newest samples for which a condition holds without a break, all of one run of the service. */
export const streakOf = (
  samples: readonly Sample[],
  holds: (sample: Sample) => boolean,
): Sample[] => {
  const run = samples.at(-1)?.service?.run
  const start = samples.findLastIndex((one) => one.service?.run !== run || !holds(one)) + 1
  return samples.slice(start)
}

export const spanOf = (samples: readonly Sample[]): number =>
  (samples.at(-1)?.at ?? 0) - (samples[0]?.at ?? 0)

/** The totals also fall, when a process ends that has done work. */
const hasWorkedBetween = (before: Sample, after: Sample): boolean => {
  const [was, is] = [before.service?.processes, after.service?.processes]
  if (!was || !is) return false
  const ms = after.at - before.at
  return (
    (was.active > 0 && is.active > 0) ||
    Math.abs(is.cpuMs - was.cpuMs) > ms * BUSY_CPU ||
    Math.abs(is.bytes - was.bytes) > (ms / 1000) * BUSY_BYTES_PER_S
  )
}

/** For how long (ms) the samples show no work of the present run, and whether they show any before that. */
export const activityIn = (samples: readonly Sample[]): { idleMs: number; hasWorked: boolean } => {
  const measured = streakOf(samples, ({ service }) => service?.processes !== undefined)
  const last = measured.findLastIndex((one, i) => i > 0 && hasWorkedBetween(measured[i - 1]!, one))
  return { idleMs: spanOf(measured.slice(Math.max(last, 0))), hasWorked: last > 0 }
}
