/** What worked in a guest before a change. */

import { seconds, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import { selectApplications } from '../../cluster/inside/node-units.ts'
import { parseLook } from '../../cluster/inside/parse.ts'
import { LOOK } from '../../cluster/inside/script.ts'
import type { Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import { type Machine, machineKey, runOn } from '../../cluster/machine.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { INSPECT, type InspectedContainer, withDetails } from './container-health.ts'
import { relatedChecks } from './related-checks.ts'
import { listVanished, parseUnitFiles, UNIT_FILES, type UnitFiles } from './unit-files.ts'
import { parseRestarts, type RestartCounts, UNIT_RESTARTS } from './unit-restarts.ts'

/** Names of passing checks, active units and running Docker containers, and open TCP ports. */
export type Health = {
  checks: string[]
  units: string[]
  containers: string[]
  ports: number[]
  /** Those containers in detail. It and what follows are absent if they were not read. */
  inspected?: InspectedContainer[]
  /** Passing checks of others: those on which it depends, and those that depend on it. */
  needs?: string[]
  dependants?: string[]
  /** By port. */
  owners?: Record<number, ServiceOwner | undefined>
  restarts?: RestartCounts | undefined
  unitFiles?: UnitFiles
  /** Those that were missing, silent or read-only already. */
  badMounts?: string[]
}

export const NOTHING: Health = { checks: [], units: [], containers: [], ports: [] }

/** Returns the health without these units and containers, and without their ports. */
export const leaveOut = (health: Health, names: readonly string[]): Health => {
  const isKept = (name = ''): boolean => !names.includes(name)
  const select = <Value>(all: Record<string, Value> = {}): Record<string, Value> =>
    Object.fromEntries(Object.entries(all).filter(([name]) => isKept(name)))
  return {
    ...health,
    units: health.units.filter(isKept),
    containers: health.containers.filter(isKept),
    ports: health.ports.filter((port) => isKept(health.owners?.[port]?.name)),
    restarts: health.restarts && select(health.restarts),
    unitFiles: select(health.unitFiles),
  }
}

/** Started by timers or logins, and no service of the guest. */
const TRANSIENT = /^(?:run-|user(?:-runtime-dir)?@|apt-daily)/

/** Ports from here on are chosen anew at each start. */
export const FIRST_RANDOM_PORT = 32_768

export const portsIn = ({ ports }: Inside): number[] => [
  ...new Set(
    ports
      .filter((p) => p.protocol === 'tcp' && !p.isLocal && p.port < FIRST_RANDOM_PORT)
      .map((p) => p.port),
  ),
]

/** Only one look runs in a guest at a time, and Jarvis also looks by itself. */
const LOOKS = 6

export const look = async (site: JobSite, { signal }: Pick<Step, 'signal'>, ref: Machine) => {
  for (let left = LOOKS; left > 0; left--) {
    const inside = await runOn(site.ssh, ref, { script: LOOK, args: [], signal })
      .then(({ stdout }) => parseLook(stdout, site.clock.now()))
      .catch(() => undefined)
    if (inside && !inside.incomplete?.includes('units'))
      return ref.kind === 'node' ? selectApplications(inside) : inside
    await sleep(site.clock, seconds(1), signal)
  }
  return undefined
}

export const inspect = async (
  site: JobSite,
  { signal }: Pick<Step, 'signal'>,
  ref: Machine,
  { containers = [] }: Inside,
): Promise<InspectedContainer[]> => {
  const ids = containers.flatMap(({ id }) => id ?? [])
  if (ids.length === 0) return []
  const ran = await runOn(site.ssh, ref, { script: INSPECT, args: ids, signal }).catch(
    () => undefined,
  )
  return withDetails(containers, ran?.stdout ?? '')
}

/** Undefined without systemd. */
export const readRestarts = async (
  site: JobSite,
  { signal }: Pick<Step, 'signal'>,
  ref: Machine,
): Promise<RestartCounts | undefined> => {
  const ran = await runOn(site.ssh, ref, { script: UNIT_RESTARTS, args: [], signal }).catch(
    () => undefined,
  )
  return ran?.code === 0 ? parseRestarts(ran.stdout) : undefined
}

const readUnitFiles = async (
  site: JobSite,
  { signal }: Pick<Step, 'signal'>,
  ref: Machine,
  files: string[],
): Promise<string> => {
  const ran = await runOn(site.ssh, ref, { script: UNIT_FILES, args: files, signal }).catch(
    () => undefined,
  )
  return ran?.code === 0 ? ran.stdout : ''
}

/** Names the units that ran before, and no longer exist. A unit whose port has passed to another unit was renamed. */
export const findVanished = async (
  site: JobSite,
  step: Pick<Step, 'signal'>,
  ref: Machine,
  { unitFiles = {}, owners = {} }: Health,
  inside: Inside,
): Promise<string[]> => {
  const files = Object.values(unitFiles)
  if (files.length === 0) return []
  const isRenamed = (name: string): boolean =>
    inside.ports.some(({ port, owner }) => owners[port]?.name === name && owner?.name !== name)
  const vanished = listVanished(unitFiles, await readUnitFiles(site, step, ref, files))
  return vanished.filter((name) => !isRenamed(name))
}

/** Runs the checks of the guest, those that are tied to them, and `more`. A copy has none. */
export const runChecks = async (site: JobSite, ref: Machine, more: readonly string[] = []) => {
  const read = () => {
    const own = site.checksOf(machineKey(ref))
    const { needs, dependants } = relatedChecks(site.allChecks(), own)
    const known = [...own, ...needs, ...dependants].map(({ check }) => check.name)
    const named = site
      .allChecks()
      .filter(({ check }) => more.includes(check.name) && !known.includes(check.name))
    return { own, needs, dependants, named }
  }
  const due = Object.values(read()).flat()
  await Promise.all(due.map(({ check }) => site.runCheck(check.name)))
  return read()
}

/** A push check does not run on request, and one that flaps would blame any update. */
export const canJudge = ({ check, isFlapping }: CheckState): boolean =>
  check.type !== 'push' && !isFlapping

const passingOf = (states: readonly CheckState[]): string[] =>
  states.filter(({ last }) => last?.code === 'ok').map(({ check }) => check.name)

export const badMountsIn = (inside: Inside): string[] => [
  ...(inside.missingMounts ?? []).map(({ path }) => path),
  ...(inside.silentShares ?? []),
  ...(inside.readOnlyMounts ?? []),
]

/** Reads a guest into which Jarvis cannot look. */
export const readChecks = async (site: JobSite, ref: Machine): Promise<Health> => ({
  ...NOTHING,
  checks: passingOf((await runChecks(site, ref)).own.filter(canJudge)),
})

export const readHealth = async (site: JobSite, step: Step, ref: Machine): Promise<Health> => {
  const [inside, checks] = await Promise.all([look(site, step, ref), runChecks(site, ref)])
  if (!inside) throw new AppError('unreachable', `Jarvis cannot look into ${ref.vmid ?? ref.node}.`)
  const { units = [] } = inside
  const inspected = (await inspect(site, step, ref, inside)).filter(
    ({ state, isLooping, isPassing }) => state === 'running' && !isLooping && !isPassing,
  )
  const listeners = inside.ports.filter(({ protocol }) => protocol === 'tcp')
  return {
    checks: passingOf(checks.own.filter(canJudge)),
    ports: portsIn(inside),
    units: units.filter((u) => u.state === 'active' && !TRANSIENT.test(u.name)).map((u) => u.name),
    containers: inspected.map((c) => c.name),
    inspected,
    needs: passingOf(checks.needs),
    dependants: passingOf(checks.dependants.filter(canJudge)),
    owners: Object.fromEntries(listeners.map(({ port, owner }) => [port, owner])),
    restarts: await readRestarts(site, step, ref),
    unitFiles: parseUnitFiles(await readUnitFiles(site, step, ref, [])),
    badMounts: badMountsIn(inside),
  }
}

export const describeHealth = ({ checks, units, containers, ports }: Health): string =>
  [
    count(checks.length, 'check'),
    count(units.length, 'unit'),
    count(ports.length, 'port'),
    ...(containers.length > 0 ? [count(containers.length, 'Docker container')] : []),
  ].join(', ')
