/** Detects that a node is being shut down outside Jarvis: Proxmox then runs the task `stopall`. */
import { minutes } from '../../base/clock.ts'
import { expectDown } from '../state/last-known.ts'
import type { PollReadings } from './readings.ts'

/** The same task is a "Bulk Shutdown", after which the node runs on. */
const OFFLINE_WITHIN_MS = minutes(5)
/** Renewed with every poll; longer than the cluster takes to list a node as offline. */
const VALID_MS = minutes(1)

/** Marks such nodes as planned to go down. Call it after a poll, before the snapshot is built. */
export const noteShutdowns = (
  { tasks, memory, nodeReports, clocks }: PollReadings,
  now: number,
): void => {
  const rows = tasks.value ?? []
  for (const { type, node, user, endtime } of rows) {
    if (type !== 'stopall') continue
    const known = memory.nodes.get(node) ?? { reach: 'online' as const, since: now }
    // Jarvis has asked for it, or knows that it is a reboot.
    const isExpected = known.planned && !known.planned.by && now < known.planned.until
    // The guests may take longer to stop than the whole reboot should.
    if (isExpected && known.planned?.command === 'reboot' && endtime === undefined)
      expectDown(memory, node, 'reboot', now, known.planned.at)
    if (known.reach === 'offline' || isExpected) continue
    if (endtime !== undefined) {
      const report = nodeReports.get(node)
      const endedAt = endtime * 1000 - (clocks.get(node) ?? 0)
      const hasRunOn = report?.uptime !== undefined && report.at > endedAt + OFFLINE_WITHIN_MS
      // A boot without pve-cluster runs no task.
      const hasBooted = report?.uptime !== undefined && report.at - report.uptime * 1000 > endedAt
      if (hasRunOn || hasBooted) continue
      if (rows.some((t) => t.node === node && t.starttime > endtime)) continue
    }
    const until = now + VALID_MS
    const mayReboot = known.planned?.mayReboot !== false || now >= known.planned.until
    const planned = { command: 'shutdown' as const, until, by: user, mayReboot }
    memory.nodes.set(node, { ...known, planned })
  }
}
