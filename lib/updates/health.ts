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
import { runOn } from './detached.ts'

/** Names of passing checks, active units and running Docker containers, and open TCP ports. */
export type Health = { checks: string[]; units: string[]; containers: string[]; ports: number[] }

const RECOVERS_MS = minutes(2)
/** A virtual machine must first boot, and check its file systems. */
const BOOTS_MS = minutes(5)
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

/** A copy has no checks of its own. */
export const readHealth = async (site: JobSite, step: Step, ref: GuestRef): Promise<Health> => {
  const [inside, checks] = await Promise.all([look(site, step, ref), site.runChecks(ref.vmid)])
  if (!inside) throw new AppError('unreachable', `Jarvis cannot look into ${ref.vmid}.`)
  const { units = [], containers = [] } = inside
  return {
    checks: checks
      .filter(({ check, last }) => check.type !== 'push' && last?.code === 'ok')
      .map(({ check }) => check.name),
    ports: portsIn(inside),
    units: units.filter((u) => u.state === 'active' && !TRANSIENT.test(u.name)).map((u) => u.name),
    containers: containers.filter((c) => c.state === 'running').map((c) => c.name),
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
type Fault = { text: string; isFinal?: boolean; isUnknown?: boolean }

/** A unit that is merely inactive may wait for its socket, and a container may have done its work. */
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
  ...(containers ?? [])
    .filter((c) => before.containers.includes(c.name) && c.state !== 'running' && c.exitCode !== 0)
    .map(({ name }) => ({ text: `the container ${nameOf(name)} does not run` })),
  ...(!containers && before.containers.length > 0
    ? [{ text: 'Docker does not answer', isUnknown: incomplete?.includes('containers') === true }]
    : []),
]

const findFaults = async (site: JobSite, step: Step, ref: GuestRef, before: Health) => {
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
    return [...faultsIn(inside, before), ...ports, ...faults]
  }
  // If the node does not answer either, the failing checks may be Jarvis' own network.
  const runs = await isRunning(site, ref).catch(() => undefined)
  if (runs === false) return [{ text: 'the guest has stopped' }]
  return [...(runs ? faults : []), { text: 'Jarvis cannot look into it', isUnknown: true }]
}

/** What no longer works; undefined if all does. Throws `unreachable` if that cannot be told. */
export const findBroken = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  before: Health,
  { hasBooted = false, holdsMs = HOLDS_MS } = {},
): Promise<string | undefined> => {
  const { clock } = site
  const patience = hasBooted && ref.kind === 'qemu' ? BOOTS_MS : RECOVERS_MS
  const began = clock.monotonic()
  let wellSince: number | undefined
  const pause = () =>
    sleep(clock, seconds(clock.monotonic() - began < 2 * HOLDS_MS ? 1 : 3), step.signal)
  for (; ; await pause()) {
    const faults: Fault[] = await findFaults(site, step, ref, before)
    wellSince = faults.length > 0 ? undefined : (wellSince ?? clock.monotonic())
    if (wellSince !== undefined && clock.monotonic() - wellSince >= holdsMs) return undefined
    if (faults.length === 0) continue
    const text = faults.map((fault) => fault.text).join('; ')
    const waited = clock.monotonic() - began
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
