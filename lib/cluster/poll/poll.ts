/**
 * One poll: reads resources, status and tasks in parallel. If one fails, the others are still used.
 */
import { type Clock, minutes } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import type { Resources } from '../proxmox/types.ts'
import { expectDown } from '../state/last-known.ts'
import { coarseRate } from '../state/rounding.ts'
import { dropOldStates } from './direct-states.ts'
import { updateNodeReports } from './node-reports.ts'
import type { PollResult } from './poll-timer.ts'
import type { ProxmoxSource } from './proxmox-source.ts'
import type { Rates } from './rates.ts'
import { failed, type PollReading, type PollReadings, succeeded } from './readings.ts'

export type PollOptions = {
  source: ProxmoxSource
  clock: Clock
  readings: PollReadings
  rates: Rates
  /** Reads the permissions of the token; must not reject. */
  permissions(): Promise<void>
}

/** `rows`: the list of nodes, guests and storages was read. */
export type PollOutcome = { verdict: PollResult; rows: boolean }

/** The same task is a "Bulk Shutdown", after which the node runs on. */
const OFFLINE_WITHIN_MS = minutes(5)
/** Renewed with every poll; longer than the cluster takes to list a node as offline. */
const VALID_MS = minutes(1)

/**
 * Detects that a node is being shut down outside Jarvis: Proxmox then runs the task `stopall`.
 * Marks such nodes as planned to go down. Call it after a poll, before the snapshot is built.
 */
const noteShutdowns = ({ tasks, memory, nodeReports, clocks }: PollReadings, now: number): void => {
  const rows = tasks.value ?? []
  for (const { type, node, user, endtime } of rows) {
    if (type !== 'stopall') continue
    const known = memory.nodes.get(node) ?? { reach: 'online' as const, since: now }
    // Jarvis has asked for it, or knows that it is a reboot.
    const isExpected = known.planned && !known.planned.by && now < known.planned.until
    // The guests may take longer to stop than the whole reboot or shutdown should.
    if (isExpected && known.planned && endtime === undefined)
      expectDown(memory, node, known.planned.command, now, known.planned.at)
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

/** Returns a function that polls once. It never rejects: failures are stored in the readings. */
export const createPoll = (options: PollOptions): (() => Promise<PollOutcome>) => {
  const { source, clock, readings, permissions } = options
  return async () => {
    const before = readings.resources.value?.guests.length ?? 0
    const [resources, status, tasks] = await Promise.allSettled([
      source.cluster.resources(),
      source.cluster.status(),
      source.cluster.tasks(),
      readings.permissions ? undefined : permissions(),
    ])
    const now = clock.now()
    const rows = resources.status === 'fulfilled'
    // Proxmox hides guests that the token may no longer see, so check its permissions before
    // believing that all guests are gone.
    if (rows && before > 0 && resources.value.guests.length === 0) await permissions()
    readings.resources = updated(readings.resources, resources, now)
    readings.status = updated(readings.status, status, now)
    readings.tasks = updated(readings.tasks, tasks, now)
    readings.entry = source.reach.entry()
    if (rows) {
      updateNodeReports(readings, now)
      noteShutdowns(readings, now)
      updateRates(options, resources.value)
      dropOldStates(readings.directStates, resources.value.guests, now)
    }
    return { verdict: verdictOf([resources, status]), rows }
  }
}

const updated = <T>(
  old: PollReading<T>,
  result: PromiseSettledResult<T>,
  now: number,
): PollReading<T> =>
  result.status === 'fulfilled'
    ? succeeded(old, result.value, now)
    : failed(old, result.reason, now)

const updateRates = ({ rates, readings }: PollOptions, { guests }: Resources) => {
  rates.update(guests)
  readings.guestNet = new Map()
  for (const [vmid, net] of rates.current)
    readings.guestNet.set(vmid, {
      in: coarseRate(net.in),
      out: coarseRate(net.out),
      disk: coarseRate(net.disk),
    })
}

/** The poll interval grows only if resources and status both fail. */
const verdictOf = (results: PromiseSettledResult<unknown>[]): PollResult => {
  const failures = results.filter((r) => r.status === 'rejected')
  if (failures.some((r) => toAppError(r.reason).kind === 'unauthorized')) return 'refused'
  return failures.length === results.length ? 'failed' : 'good'
}
