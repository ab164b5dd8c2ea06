/** What worked in a guest before its update, and whether it still does. */
import { minutes, seconds, sleep } from '../base/clock.ts'
import { AppError } from '../base/errors.ts'
import { count } from '../base/format.ts'
import { harmless, nameOf } from '../base/sanitize.ts'
import { parseLook } from '../cluster/inside/parse.ts'
import { LOOK } from '../cluster/inside/script.ts'
import type { Inside } from '../cluster/inside/types.ts'
import { isRunning } from '../job-steps/power.ts'
import type { JobSite, Step } from '../job-steps/types.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import {
  type ContainerFault,
  INSPECT,
  type Inspected,
  START,
  watchContainers,
  withDetails,
} from './container-health.ts'
import { runOn } from './detached.ts'

/** Names of passing checks, active units and running Docker containers, and open TCP ports. */
export type Health = {
  checks: string[]
  units: string[]
  containers: string[]
  ports: number[]
  /** Those containers in detail. Jobs of earlier releases lack it. */
  inspected?: Inspected[]
}

const RECOVERS_MS = minutes(2)
/** A virtual machine must first boot, and check its file systems. */
const BOOTS_MS = minutes(5)
/** The longest wait for a container whose health check has a long start period. */
const STARTS_MS = minutes(15)
/** A service that crashes right after its start must not pass. */
const HOLDS_MS = seconds(4)
/** Started by timers or logins, and no service of the guest. */
const TRANSIENT = /^(?:run-|user(?:-runtime-dir)?@|apt-daily)/

/** Ports from 32768 on are chosen anew at each start. */
const portsIn = ({ ports }: Inside): number[] => [
  ...new Set(
    ports.filter((p) => p.protocol === 'tcp' && !p.isLocal && p.port < 32_768).map((p) => p.port),
  ),
]

/** Only one look runs in a guest at a time, and Jarvis also looks by itself. */
const LOOKS = 6

const look = async (site: JobSite, { signal }: Step, ref: GuestRef) => {
  for (let left = LOOKS; left > 0; left--) {
    const inside = await runOn(site, ref, LOOK, [], signal)
      .then(({ stdout }) => parseLook(stdout, site.clock.now()))
      .catch(() => undefined)
    if (inside && !inside.incomplete?.includes('units')) return inside
    await sleep(site.clock, seconds(1), signal)
  }
  return undefined
}

const inspect = async (
  site: JobSite,
  { signal }: Step,
  ref: GuestRef,
  { containers = [] }: Inside,
): Promise<Inspected[]> => {
  const ids = containers.flatMap(({ id }) => id ?? [])
  if (ids.length === 0) return []
  const ran = await runOn(site, ref, INSPECT, ids, signal).catch(() => undefined)
  return withDetails(containers, ran?.stdout ?? '')
}

/** A copy has no checks of its own. */
export const readHealth = async (site: JobSite, step: Step, ref: GuestRef): Promise<Health> => {
  const [inside, checks] = await Promise.all([look(site, step, ref), site.runChecks(ref.vmid)])
  if (!inside) throw new AppError('unreachable', `Jarvis cannot look into ${ref.vmid}.`)
  const { units = [] } = inside
  const inspected = (await inspect(site, step, ref, inside)).filter(
    ({ state, isLooping, isPassing }) => state === 'running' && !isLooping && !isPassing,
  )
  return {
    checks: checks
      .filter(({ check, last }) => check.type !== 'push' && last?.code === 'ok')
      .map(({ check }) => check.name),
    ports: portsIn(inside),
    units: units.filter((u) => u.state === 'active' && !TRANSIENT.test(u.name)).map((u) => u.name),
    containers: inspected.map((c) => c.name),
    inspected,
  }
}

export const describeHealth = ({ checks, units, containers, ports }: Health): string =>
  [
    count(checks.length, 'check'),
    count(units.length, 'unit'),
    count(ports.length, 'port'),
    ...(containers.length > 0 ? [count(containers.length, 'Docker container')] : []),
  ].join(', ')

/** `isFinal`: systemd has given up. `isUnknown`: it says nothing about the guest. */
type Fault = ContainerFault & { isFinal?: boolean; isUnknown?: boolean }

/** A unit that is merely inactive may wait for its socket. */
const faultsIn = (
  { units = [], stoppedUnits = [], containers, incomplete }: Inside,
  before: Health,
): Fault[] => [
  ...stoppedUnits
    .filter((name) => before.units.includes(name))
    .map((name) => ({ text: `${nameOf(name)} does not run` })),
  ...units
    .filter(({ name, state }) => state !== 'active' && before.units.includes(name))
    .map(({ name, state }) => ({
      text: `${nameOf(name)} ${state === 'failed' ? 'has failed' : 'does not start'}`,
      isFinal: state === 'failed',
    })),
  ...(!containers && before.containers.length > 0
    ? [{ text: 'Docker does not answer', isUnknown: incomplete?.includes('containers') === true }]
    : []),
]

const findFaults = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  before: Health,
  judge: ReturnType<typeof watchContainers>,
) => {
  const [inside, checks] = await Promise.all([look(site, step, ref), site.runChecks(ref.vmid)])
  const faults: Fault[] = checks
    .filter(({ check, last }) => before.checks.includes(check.name) && last?.code !== 'ok')
    .map(({ check, last }) => ({
      text: `the check ${harmless(check.name)} fails (${last?.text})`,
      isUnknown: !last || last.code === 'cannot-run' || last.code === 'no-resolver',
    }))
  if (inside) {
    const closed = before.ports.filter((port) => !portsIn(inside).includes(port))
    const ports = closed.map((port) => ({ text: `port ${port} is closed` }))
    const inspected = inside.containers && (await inspect(site, step, ref, inside))
    const containers = (inspected ? judge(inspected, site.clock.monotonic()) : []).map((fault) => ({
      ...fault,
      isUnknown: inside.incomplete?.includes('containers') || (fault.needsMs ?? 0) > STARTS_MS,
    }))
    return [...faultsIn(inside, before), ...containers, ...ports, ...faults]
  }
  // If the node does not answer either, the failing checks may be Jarvis' own network.
  const runs = await isRunning(site, ref).catch(() => undefined)
  if (runs === false) return [{ text: 'the guest has stopped' }]
  return [...(runs ? faults : []), { text: 'Jarvis cannot look into it', isUnknown: true }]
}

/** Docker does not start a container without a restart policy after a boot, although it ran before. */
const startByHand = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { inspected = [] }: Health,
) => {
  const names = inspected
    .filter((one) => one.hasPolicy === false && !one.isPassing)
    .map(({ name }) => name)
  if (names.length === 0) return true
  const ran = await runOn(site, ref, START, names, step.signal).catch(() => undefined)
  return ran?.code === 0
}

/** What no longer works; undefined once all has worked for `holdsMs`. Throws `unreachable` if that cannot be told. */
export const findBroken = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  before: Health,
  { hasBooted = false, holdsMs = HOLDS_MS } = {},
): Promise<string | undefined> => {
  const { clock } = site
  let patience = hasBooted && ref.kind === 'qemu' ? BOOTS_MS : RECOVERS_MS
  const began = clock.monotonic()
  const judge = watchContainers(before.containers, before.inspected)
  let wellSince: number | undefined
  const pause = () =>
    sleep(clock, seconds(clock.monotonic() - began < 2 * HOLDS_MS ? 1 : 3), step.signal)
  let hasStarted = !hasBooted
  for (; ; await pause()) {
    if (!hasStarted) hasStarted = await startByHand(site, step, ref, before)
    const faults: Fault[] = await findFaults(site, step, ref, before, judge)
    wellSince = faults.length > 0 ? undefined : (wellSince ?? clock.monotonic())
    if (wellSince !== undefined && clock.monotonic() - wellSince >= holdsMs) return undefined
    if (faults.length === 0) continue
    const text = faults.map((fault) => fault.text).join('; ')
    const waited = clock.monotonic() - began
    patience = Math.max(patience, ...faults.map(({ needsMs = 0 }) => Math.min(needsMs, STARTS_MS)))
    step.report(`waits: ${text}`)
    if (waited < (faults.some(({ isFinal }) => isFinal) ? HOLDS_MS : patience)) continue
    // A backup may have stopped or frozen it.
    const { lock } = await site.proxmox.guests.status(ref)
    if (lock) throw new AppError('busy', `${ref.vmid} is locked (${harmless(lock, 40)}).`)
    if (faults.some(({ isUnknown }) => !isUnknown)) return text
    throw new AppError('unreachable', `Whether ${ref.vmid} works is unknown: ${text}.`, {
      next: 'Look at the guest, then retry this step.',
    })
  }
}
