/** What the probes found last, or why it is unknown. */
import { type Clock, isWithin } from '../../base/clock.ts'
import { failureOf } from '../poll/readings.ts'
import type { PollFailure } from '../state/types.ts'
import type { ClusterFacts, NodeFacts } from './topics.ts'

/**
 * A value, or none because it was not read yet or too long ago. `at`: when it was read last (ms). `failure`:
 * why the last attempt failed.
 */
export type Probed<T> = { failure?: PollFailure | undefined } & (
  | { isKnown: true; value: T; at: number }
  | { isKnown: false; at?: number | undefined }
)

export type ProbeResults = {
  node<K extends keyof NodeFacts>(topic: K, node: string): Probed<NodeFacts[K]>
  cluster<K extends keyof ClusterFacts>(topic: K): Probed<ClusterFacts[K]>
}

type Entry = { value?: unknown; at?: number; validMs: number; failure?: PollFailure | undefined }

/** Readings that may be missed before a value is too old. */
const MISSES = 3

export const createProbeResults = (clock: Pick<Clock, 'now'>) => {
  const topics = new Map<string, Map<string, Entry>>()

  const find = (topic: string, node: string): Probed<unknown> => {
    const { value, at, validMs = 0, failure } = topics.get(topic)?.get(node) ?? {}
    return at !== undefined && isWithin(at, validMs, clock.now())
      ? { isKnown: true, value, at, failure }
      : { isKnown: false, failure, at }
  }

  return {
    results: { node: find, cluster: (topic) => find(topic, '') } as ProbeResults,
    /** Waits for a read and stores its result; `every`: its interval in ms. Rejects like the read. */
    async store(topic: string, node: string, every: number, reading: Promise<unknown>) {
      const entries = topics.get(topic) ?? new Map<string, Entry>()
      topics.set(topic, entries)
      try {
        entries.set(node, { value: await reading, at: clock.now(), validMs: every * MISSES })
      } catch (error) {
        const before = entries.get(node) ?? { validMs: 0 }
        const failure = failureOf(error, before.failure?.since ?? clock.now())
        entries.set(node, { ...before, failure })
        throw error
      }
    },
  }
}
