/** Builds cluster snapshots from the simulated world of the benchmarks, one per poll. */

import { emptyReadings, succeeded } from '../lib/cluster/poll/readings.ts'
import { resources } from '../lib/cluster/proxmox/resources.ts'
import { emptySnapshot, readSnapshot } from '../lib/cluster/state/build.ts'
import { emptyLastKnown } from '../lib/cluster/state/last-known.ts'
import type { ClusterSnapshot } from '../lib/cluster/state/types.ts'

const HOUR = 3_600_000
const NOON = Date.parse('2026-11-20T12:00:00Z')

/** Takes bodies of `/cluster/resources`, 5 s apart, and returns the snapshot after each. */
export const createReader = (): ((body: string) => ClusterSnapshot) => {
  const limits = { fast: HOUR, storage: HOUR, backups: HOUR }
  const readings = emptyReadings([], limits, emptyLastKnown())
  let now = NOON
  let snapshot = emptySnapshot(readings, now)
  return (body) => {
    now += 5000
    const { data } = JSON.parse(body) as { data: unknown }
    readings.resources = succeeded(readings.resources, resources(data), now)
    snapshot = readSnapshot(snapshot, readings, now)
    return snapshot
  }
}
