/** Failures of Jarvis itself, from what its modules know. */
import { getHeapStatistics } from 'node:v8'
import { type Clock, minutes } from '../base/clock.ts'
import { bytes } from '../base/format.ts'
import type { Use } from '../cluster/state/types.ts'
import type { AuditVerification } from '../safety/audit/audit-log.ts'
import type { OwnFailure } from './problems/types.ts'

const NEARLY_FULL = 0.9

/** Calls `read` at most once a minute, because the rules ask after every poll and these failures change slowly. */
export const keepForMinute = (
  clock: Pick<Clock, 'monotonic'>,
  read: () => OwnFailure[],
): (() => OwnFailure[]) => {
  let last: { at: number; failures: OwnFailure[] } | undefined
  return () => {
    const now = clock.monotonic()
    if (!last || now - last.at >= minutes(1)) last = { at: now, failures: read() }
    return last.failures
  }
}

/** The heap and the whole process, each with its limit in bytes; 0 = no limit. */
const memoryUses = (): Use[] => {
  const heap = getHeapStatistics()
  return [
    { used: heap.used_heap_size, total: heap.heap_size_limit },
    { used: process.memoryUsage.rss(), total: process.constrainedMemory?.() ?? 0 },
  ]
}

/** A failure if the process is about to be ended for lack of memory. */
export const memoryFailures = (uses: readonly Use[] = memoryUses()): OwnFailure[] => {
  const full = uses.find(({ used, total }) => total > 0 && used > total * NEARLY_FULL)
  return full
    ? [{ part: 'memory', text: `It uses ${bytes(full.used)} of ${bytes(full.total)}.` }]
    : []
}

/** A failure if the last verification of the audit log found a wrong row. */
export const auditFailures = (last: AuditVerification | undefined): OwnFailure[] =>
  last && !last.verdict.ok
    ? [{ part: 'audit', text: `Row ${last.verdict.brokenAt} does not match.` }]
    : []

/** One failure for all providers of models that keep failing. */
export const modelFailures = (reasons: readonly string[]): OwnFailure[] =>
  reasons.length > 0 ? [{ part: 'model', text: reasons.join(' ') }] : []
