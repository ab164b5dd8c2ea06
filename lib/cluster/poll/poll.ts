/**
 * One poll: reads resources, status and tasks in parallel. If one fails, the others are still used.
 */
import type { Clock } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import type { Resources } from '../proxmox/types.ts'
import { coarseRate } from '../state/rounding.ts'
import { dropOldStates } from './direct-states.ts'
import { updateNodeReports } from './node-reports.ts'
import type { PollResult } from './poll-timer.ts'
import type { ProxmoxSource } from './proxmox-source.ts'
import type { Rates } from './rates.ts'
import { failed, type PollReading, type PollReadings, succeeded } from './readings.ts'
import { noteShutdowns } from './shutdowns.ts'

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
