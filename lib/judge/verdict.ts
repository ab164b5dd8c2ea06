/** Watches a guest after its update or rollback, until it works or its time is up. */

import { hours, minutes, seconds, sleep } from '../base/clock.ts'
import { AppError, toAppError } from '../base/errors.ts'
import { harmless, nameOf } from '../base/sanitize.ts'
import { runOn } from '../cluster/machine.ts'
import { isRunning } from '../job-steps/power.ts'
import { START } from '../job-steps/start-containers.ts'
import type { JobSite, Step } from '../job-steps/types.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import { watchContainers } from './container-health.ts'
import { decidingKind, type Fault, type FaultKind, faultsInside, faultsOfChecks } from './faults.ts'
import { findVanished, type Health, inspect, look, readRestarts, runChecks } from './health.ts'
import { watchRestarts } from './unit-restarts.ts'

/** How long the guest gets, by the kind of its faults. Owners report migrations of 5 to 30 minutes. */
const PATIENCE_MS: Record<FaultKind, number> = {
  elsewhere: minutes(10),
  final: seconds(4),
  starting: minutes(30),
  broken: minutes(2),
  stopped: minutes(10),
  retrying: hours(6),
  unready: minutes(30),
  outside: minutes(5),
  unseen: minutes(2),
}
/** A guest checks its file systems, and systemd waits up to two minutes for the network. */
const BOOTS_MS = minutes(5)
/** A kind must have decided for this long, because the diagnosis lags behind the service. */
const CONFIRMS_MS = seconds(45)
/** A service that crashes right after its start must not pass. */
const HOLDS_MS = seconds(4)
/** How long another version must work. It may crash only with its first task, or after a migration. */
export const PROVES_MS = seconds(30)

/** The function that it returns takes one look. */
const watchFaults = (site: JobSite, step: Pick<Step, 'signal'>, ref: GuestRef, before: Health) => {
  const judgeContainers = watchContainers(before.containers, before.inspected)
  const judgeRestarts = watchRestarts(before.restarts ?? {})
  return async (): Promise<Fault[]> => {
    const [inside, checks] = await Promise.all([look(site, step, ref), runChecks(site, ref.vmid)])
    const ofChecks = faultsOfChecks(Object.values(checks).flat(), before, site.diagnose)
    if (!inside) {
      // If the node does not answer either, the failing checks may be Jarvis' own network.
      const runs = await isRunning(site, ref).catch((thrown) => {
        if (toAppError(thrown).kind === 'not-found')
          throw new AppError('conflict', `${ref.vmid} has left ${ref.node} during its check.`)
      })
      if (runs === false) return [{ text: 'the guest has stopped', kind: 'broken' }]
      return [...(runs ? ofChecks : []), { text: 'Jarvis cannot look into it', kind: 'unseen' }]
    }
    const restarts = before.restarts && (await readRestarts(site, step, ref))
    const inspected = inside.containers && (await inspect(site, step, ref, inside))
    const at = site.clock.monotonic()
    const faults = faultsInside(inside, before, judgeRestarts(restarts, at))
    for (const { text, needsMs, isStopped } of inspected ? judgeContainers(inspected, at) : []) {
      const ofEnded = isStopped ? 'stopped' : 'broken'
      const kind = needsMs ? 'starting' : ofEnded
      faults.push({ text, kind: inside.incomplete?.includes('containers') ? 'unseen' : kind })
    }
    for (const name of await findVanished(site, step, ref, before, inside))
      faults.push({ text: `${nameOf(name)} no longer exists`, kind: 'broken' })
    faults.push(...ofChecks)
    // A fault of something else does not matter while the guest works.
    return faults.every(({ kind, isOwnCheck }) => kind === 'elsewhere' && !isOwnCheck) ? [] : faults
  }
}

/** One look, after a command has failed in the guest. */
export const kindOfFaults = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  before: Health,
): Promise<FaultKind | undefined> => decidingKind(await watchFaults(site, step, ref, before)())

/** Two looks, because only the second shows what keeps restarting. It changes nothing. */
export const worksNow = async (
  site: JobSite,
  signal: AbortSignal,
  ref: GuestRef,
  before: Health,
): Promise<boolean> => {
  const findFaults = watchFaults(site, { signal }, ref, before)
  await findFaults()
  await sleep(site.clock, minutes(1), signal)
  return (await findFaults()).length === 0
}

/** Docker does not start a container without a restart policy after its own restart, although it ran before. */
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
  const ran = await runOn(site.ssh, ref, { script: START, args: names, signal: step.signal }).catch(
    () => undefined,
  )
  return ran?.code === 0
}

/** `text`: clauses. `doubt`: a sentence that says why the update may be innocent. */
export type Verdict = { text: string; doubt: string | undefined }

const STILL_STARTING = 'It may still be starting.'
export const DOUBTS: Partial<Record<FaultKind, string>> = {
  elsewhere: 'Something that it needs has failed at the same time.',
  starting: STILL_STARTING,
  stopped: 'It worked after the update, so somebody may have stopped it on purpose.',
  retrying: STILL_STARTING,
  unready: STILL_STARTING,
  outside: 'Nothing is seen to fail inside it.',
}

/** The examination of a failing check needs its turn too, and only one look runs at a time. */
const pauseAfter = (waitedMs: number): number =>
  Math.min(Math.max(waitedMs / 8, seconds(1)), seconds(10))

/** Undefined once all has worked for `holdsMs`. Throws `unreachable` if the guest cannot be seen. */
export const findBroken = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  before: Health,
  { hasBooted = false, hasNewDocker = false, holdsMs = HOLDS_MS } = {},
): Promise<Verdict | undefined> => {
  const { clock } = site
  const findFaults = watchFaults(site, step, ref, before)
  const began = clock.monotonic()
  /** For how long each kind has decided so far. */
  const spentMs = new Map<FaultKind, number>()
  let lookedAt = began
  /** What has failed during a slow start gets its whole time after that. */
  let startedAt = began
  let wellSince: number | undefined
  let hasWorked = false
  let hasStarted = !hasBooted && !hasNewDocker

  const isTimeUp = (kind: FaultKind, waitedMs: number): boolean => {
    const bootsMs = hasBooted && kind !== 'final' ? BOOTS_MS : 0
    const isConfirmed = spentMs.get(kind)! >= Math.min(PATIENCE_MS[kind], CONFIRMS_MS)
    return isConfirmed && waitedMs >= Math.max(PATIENCE_MS[kind], bootsMs)
  }

  const verdictOn = async (kind: FaultKind, text: string): Promise<Verdict> => {
    // A backup may have stopped or frozen it.
    const { lock } = await site.proxmox.guests.status(ref)
    if (lock) throw new AppError('busy', `${ref.vmid} is locked (${harmless(lock, 40)}).`)
    if (kind === 'unseen')
      throw new AppError('unreachable', `Whether ${ref.vmid} works is unknown: ${text}.`, {
        next: 'Look at the guest, then retry this step.',
      })
    // A service that has failed without its database may stay down when that is back.
    return { text, doubt: DOUBTS[spentMs.has('elsewhere') ? 'elsewhere' : kind] }
  }

  while (true) {
    if (!hasStarted) hasStarted = await startByHand(site, step, ref, before)
    const faults = await findFaults()
    const [seen, at] = [decidingKind(faults), clock.monotonic()]
    // A service that has not run since the installation was stopped by the update itself.
    const kind = seen === 'stopped' && !hasWorked ? 'broken' : seen
    if (kind) {
      wellSince = undefined
      spentMs.set(kind, (spentMs.get(kind) ?? 0) + at - lookedAt)
      const text = faults.map((fault) => fault.text).join('; ')
      step.report(`waits: ${text}`)
      if (kind === 'starting') startedAt = at
      const since = kind === 'broken' && at - began < PATIENCE_MS.starting ? startedAt : began
      if (isTimeUp(kind, at - since)) return verdictOn(kind, text)
    } else {
      hasWorked = true
      wellSince ??= at
      if (at - wellSince >= holdsMs) return undefined
    }
    lookedAt = at
    await sleep(clock, pauseAfter(at - began), step.signal)
  }
}
