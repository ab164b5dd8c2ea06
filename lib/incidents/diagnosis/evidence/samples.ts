/** What the samples of a service tell about its answers and its work. Pure. */

import { minutes } from '../../../base/clock.ts'
import { BUSY_BYTES_PER_S, BUSY_CPU } from '../../../cluster/inside/quiet-failures.ts'
import type { CheckSample } from './types.ts'

/** A service hangs once it has been silent and idle for this long. */
export const HANGS_AFTER_MS = minutes(2)
/** An older sample proves nothing about the present. */
export const FRESH_MS = minutes(3)

/** The newest samples for which a condition holds without a break, all of one run of the service. */
export const streakOf = (
  samples: readonly CheckSample[],
  holds: (sample: CheckSample) => boolean,
): CheckSample[] => {
  const run = samples.at(-1)?.service?.run
  const start = samples.findLastIndex((one) => one.service?.run !== run || !holds(one)) + 1
  return samples.slice(start)
}

export const spanOf = (samples: readonly CheckSample[]): number =>
  (samples.at(-1)?.at ?? 0) - (samples[0]?.at ?? 0)

/** Compares two totals of bytes. They also fall, when a process ends that has done work. */
export const hasMovedData = (
  was: number | undefined,
  is: number | undefined,
  ms: number,
): boolean =>
  was !== undefined && is !== undefined && Math.abs(is - was) > (ms / 1000) * BUSY_BYTES_PER_S

/** Progress is reading or writing. A loop that leads nowhere uses the processor too. */
export const hasProgressedBetween = (before: CheckSample, after: CheckSample): boolean => {
  if (before.service?.run !== after.service?.run) return false
  const ms = after.at - before.at
  return (
    hasMovedData(before.service?.processes?.bytes, after.service?.processes?.bytes, ms) ||
    hasMovedData(before.applicationBytes, after.applicationBytes, ms) ||
    [...(after.needBytes ?? [])].some(([need, bytes]) =>
      hasMovedData(before.needBytes?.get(need), bytes, ms),
    )
  )
}

const hasWorkedBetween = (before: CheckSample, after: CheckSample): boolean => {
  const [was, is] = [before.service?.processes, after.service?.processes]
  if (!was || !is) return false
  return (
    (was.active > 0 && is.active > 0) ||
    Math.abs(is.cpuMs - was.cpuMs) > (after.at - before.at) * BUSY_CPU ||
    hasProgressedBetween(before, after)
  )
}

export const isMakingProgress = (samples: readonly CheckSample[]): boolean => {
  const newestAt = samples.at(-1)?.at ?? 0
  return samples.some(
    (one, i) =>
      i > 0 && newestAt - one.at < HANGS_AFTER_MS && hasProgressedBetween(samples[i - 1]!, one),
  )
}

/** For how long (ms) the samples show no work of the present run, and whether they show any before that. */
export const activityIn = (
  samples: readonly CheckSample[],
): { idleMs: number; hasWorked: boolean } => {
  const measured = streakOf(samples, ({ service }) => service?.processes !== undefined)
  const last = measured.findLastIndex((one, i) => i > 0 && hasWorkedBetween(measured[i - 1]!, one))
  return { idleMs: spanOf(measured.slice(Math.max(last, 0))), hasWorked: last > 0 }
}

export const isAtWork = (samples: readonly CheckSample[]): boolean => {
  const { idleMs, hasWorked } = activityIn(samples)
  return hasWorked && idleMs < HANGS_AFTER_MS
}

/** A single sample may catch a service in the moment of its change. */
export const isSeenTwice = (
  samples: readonly CheckSample[],
  holds: (sample: CheckSample) => boolean,
): boolean => streakOf(samples, holds).length > 1

/** A container has ports of its own, whose numbers may differ from those that it publishes. */
export const isQueued = ({ service, port }: CheckSample): boolean =>
  service?.queuedPorts.some((queued) => service.kind === 'container' || queued === port) ?? false

/** A full queue refuses further connections. */
export const isSilent = (sample: CheckSample): boolean =>
  sample.answer?.is === 'silent' || (sample.answer?.is === 'closed' && isQueued(sample))

export const isFrozen = (sample: CheckSample): boolean => {
  const { frozen = 0, count = 0 } = sample.service?.processes ?? {}
  return frozen > 0 && (isSilent(sample) || (!sample.answer && frozen === count))
}
