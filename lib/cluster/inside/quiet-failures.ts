/** Finds the failures that systemd does not call so: a fast crash loop, a clean end, a start that was given up, and a service that stands still. */
import { minutes, seconds } from '../../base/clock.ts'
import { downUnitsOf } from './faults.ts'
import { hasFixedAddress } from './memory.ts'
import type { ExaminedService, GuestUnit, Inside, KnownServer, ServiceOwner } from './types.ts'

const MOST_FOLLOWED = 50
const LOOP_CRASHES = 3
const LOOP_MS = minutes(10)
/** The time of a start is known only as exactly as a look takes. */
const SHORTEST_RUN_MS = seconds(15)
/** An idle runtime stays below this share of a core with its timers and its garbage collector. */
export const BUSY_CPU = 0.02
export const BUSY_BYTES_PER_S = 20_000

const findExamined = (inside: Inside | undefined, name: string): ExaminedService | undefined =>
  inside?.examined?.services.find((one) => one.name === name)

const isOff = ({ kind, name }: ServiceOwner, { units, incomplete }: Inside): boolean =>
  kind === 'unit' &&
  !incomplete?.includes('units') &&
  units?.every((one) => one.name !== name) === true

/** Lists the units of which only an examination can tell whether they have failed. */
export const listDoubtful = (
  inside: Inside,
  servers: readonly KnownServer[],
  unrecovered: readonly GuestUnit[] = [],
): ServiceOwner[] =>
  [
    ...(inside.units ?? []).filter(({ restarts }) => restarts),
    ...servers.filter((one) => one.goneAt === undefined && isOff(one, inside)),
    ...unrecovered.filter(({ name }) => isOff({ kind: 'unit', name }, inside)),
  ].map(({ name }) => ({ kind: 'unit', name }))

/** A script may end cleanly every few seconds by design, but a server does not. */
const isLooping = (unit: GuestUnit, inside: Inside, before: Inside | undefined): boolean => {
  const { crashes = [], startedAt = 0, closedPorts = [] } = findExamined(inside, unit.name) ?? {}
  const earlier = before?.units?.find(({ name }) => name === unit.name)?.restarts
  if (!unit.restarts) return false
  if (earlier && unit.restarts > earlier && closedPorts.length > 0) return true
  const times = crashes.map(({ at }) => at).filter((at) => inside.at - at < LOOP_MS)
  if (times.length < LOOP_CRASHES) return false
  const lastRunMs = times.at(-1)! - times.at(-2)!
  return inside.at - startedAt < Math.max(2 * lastRunMs, SHORTEST_RUN_MS)
}

const describeEnd = (result: string): GuestUnit['end'] => ({
  result,
  status: 0,
  isOneShot: false,
  isEnabled: true,
})

const findEnded = (
  { name }: KnownServer,
  inside: Inside,
  before: Inside | undefined,
): GuestUnit[] => {
  const examined = findExamined(inside, name)
  if (!examined) return (before?.endedUnits ?? []).filter((one) => one.name === name)
  if (examined.isInvalid) return [{ name, state: 'failed', end: describeEnd('bad-setting') }]
  if (examined.wasSkipped) return [{ name, state: 'failed', end: describeEnd('exec-condition') }]
  if (examined.startsOnDemand || !(examined.hasEndedByItself || examined.wasSignalled)) return []
  return [{ name, state: 'failed', end: describeEnd(examined.wasSignalled ? 'stopped' : 'ended') }]
}

/** Lists the units that have failed, and of which no look up to this one has seen the recovery. */
export const listUnrecovered = (inside: Inside): GuestUnit[] =>
  [...downUnitsOf(inside), ...(inside.unjudgedUnits ?? [])]
    .filter(({ end }) => end?.result !== 'stopped')
    .slice(0, MOST_FOLLOWED)
    .map(({ name, end, isHeldBack, examined }) => ({
      name,
      state: 'failed',
      end,
      isHeldBack,
      examined,
    }))

/** A machine that has lost /etc shows all units as disabled, so that state alone does not prove a decision. */
const wasDisabled = ({ examined }: GuestUnit, now: ExaminedService): boolean =>
  now.isDisabled === true &&
  (examined?.isDisabled === false || !(now.hasFailedNeed || now.startsOnDemand))

/** The unit is inactive again, so a run without a failure was stopped by somebody, or has done its work. */
const hasRunSince = ({ examined }: GuestUnit, now: ExaminedService): boolean =>
  now.run > 0 &&
  now.run !== examined?.run &&
  !now.hasFailedNeed &&
  !now.crashes.some(({ at }) => at >= (now.startedAt ?? 0))

const isStillHeld = (unit: GuestUnit, now: ExaminedService): boolean => {
  if (now.isMissing || now.isMasked) return false
  // systemd unloads the job of a timer that has succeeded, so no later look would see that run.
  if (!unit.isHeldBack || now.hasFinished || (unit.end?.isOneShot && now.startsOnDemand))
    return now.hasFailedNeed === true
  return !wasDisabled(unit, now) && !hasRunSince(unit, now)
}

/** Returns the unit as this look leaves it: `held` is down, and about `unjudged` the look proves nothing. */
const followUnit = (
  unit: GuestUnit,
  inside: Inside,
): { held?: GuestUnit; unjudged?: GuestUnit } => {
  const { units, incomplete, isFromAgent, examined } = inside
  const listed = units?.find(({ name }) => name === unit.name)
  if (listed) return listed.state === 'active' ? {} : { unjudged: unit }
  const isBlind = isFromAgent || incomplete?.includes('units')
  if (!units && !isBlind) return {}
  const now = examined?.services.find(({ kind, name }) => kind === 'unit' && name === unit.name)
  if (isBlind || !now) return unit.isHeldBack ? { held: unit } : { unjudged: unit }
  if (!isStillHeld(unit, now)) return {}
  const seen = { run: now.run, isDisabled: now.isDisabled === true }
  return { held: { ...unit, isHeldBack: true, examined: seen } }
}

/** systemd calls a failed unit inactive once its next start has ended at a unit that it requires. */
const markHeldBack = (inside: Inside, unrecovered: readonly GuestUnit[]): void => {
  const down = new Set(downUnitsOf(inside).map(({ name }) => name))
  const followed = unrecovered
    .filter(({ name }) => !down.has(name))
    .map((one) => followUnit(one, inside))
  inside.endedUnits = [...(inside.endedUnits ?? []), ...followed.flatMap(({ held }) => held ?? [])]
  inside.unjudgedUnits = followed.flatMap(({ unjudged }) => unjudged ?? [])
}

export const isWhollyFrozen = ({ processes }: ExaminedService): boolean =>
  processes !== undefined && processes.count > 0 && processes.frozen >= processes.count

const findStall = (
  now: ExaminedService,
  at: number,
  before: Inside | undefined,
): number | undefined => {
  if (!now.processes || !(isWhollyFrozen(now) || now.queuedPorts.length > 0)) return undefined
  const { run, processes, stalledSince = at } = findExamined(before, now.name) ?? {}
  if (!before || !processes || run !== now.run) return at
  const ms = at - before.at
  const hasWorked =
    now.processes.active > 0 ||
    Math.abs(now.processes.cpuMs - processes.cpuMs) > ms * BUSY_CPU ||
    Math.abs(now.processes.bytes - processes.bytes) > (ms / 1000) * BUSY_BYTES_PER_S
  return hasWorked ? at : stalledSince
}

/**
 * Adds its findings to a look. `before` is the previous look into the same run of the guest. A restart of Jarvis or of
 * the guest leaves none, and then the `remembered` units are those that have not recovered.
 */
export const markQuietFailures = (
  inside: Inside,
  before: Inside | undefined,
  remembered: readonly GuestUnit[] = [],
): void => {
  for (const unit of (inside.units ?? []).filter((one) => isLooping(one, inside, before))) {
    unit.state = 'activating'
    unit.end = describeEnd('loop')
  }
  inside.endedUnits = (inside.servers ?? [])
    .filter((one) => hasFixedAddress(one) && isOff(one, inside))
    .flatMap((one) => findEnded(one, inside, before))
  markHeldBack(inside, before ? listUnrecovered(before) : remembered)
  for (const service of inside.examined?.services ?? [])
    service.stalledSince = findStall(service, inside.at, before)
}
