/**
 * Recognises nodes that are back, but whose rows are still those from before: for about 15 s Proxmox
 * shows the old uptime and dead guests as running (measured on PVE 9.2.11). The row is believed once
 * its uptime has changed in a way that fits the time.
 */
import { seconds } from '../../base/clock.ts'
import type { NodeResource } from '../proxmox/types.ts'
import type { PollReadings } from './readings.ts'

export type NodeReport = {
  uptime: number | undefined
  /** When this uptime was first seen (ms). */
  at: number
  /** The row is from before the node was lost. */
  isOld: boolean
  /** When the node was first seen online again (ms). */
  backAt?: number | undefined
}

/** The next report is due within 10 s; some more for slow nodes. */
const TOLERANCE_S = 20
/** After this time, a row without an uptime is believed: the token may not see it. */
const WITHOUT_UPTIME_MS = seconds(30)

/** Updates `readings.nodeReports` after a poll. */
export const updateNodeReports = (readings: PollReadings, now: number): void => {
  const { nodeReports, resources, status, memory } = readings
  const offline = new Set(status.value?.nodes.filter((n) => !n.online).map((n) => n.name))
  for (const row of resources.value?.nodes ?? []) {
    const before = nodeReports.get(row.node) ?? {
      uptime: undefined,
      at: now,
      isOld: memory.nodes.get(row.node)?.reach === 'offline',
    }
    const isOffline = offline.has(row.node) || row.status === 'offline'
    const next = isOffline
      ? { uptime: before.uptime, at: before.at, isOld: true }
      : onlineReport(row, before, now)
    nodeReports.set(row.node, next)
  }
}

const onlineReport = ({ uptime }: NodeResource, before: NodeReport, now: number): NodeReport => {
  const fresh = { uptime, at: now, isOld: false }
  if (!before.isOld) return uptime === before.uptime ? before : fresh
  const backAt = before.backAt ?? now
  if (uptime === undefined) return now - backAt > WITHOUT_UPTIME_MS ? fresh : { ...before, backAt }
  // Nothing to compare with, so wait for the next report.
  if (before.uptime === undefined) return { uptime, at: now, isOld: true, backAt }
  const elapsed = (now - before.at) / 1000
  const fits = uptime < before.uptime || uptime >= before.uptime + elapsed - TOLERANCE_S
  return uptime !== before.uptime && fits ? fresh : { ...before, backAt }
}
