/** The one judge of restarts, reverts, edits, updates, restores and copies. It watches a guest until it works or its time is up. */

import { type Clock, hours, minutes, seconds, sleep } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { LASTS_MS } from '../../cluster/inside/types.ts'
import { type Machine, runOn } from '../../cluster/machine.ts'
import { isRunning } from '../steps/power.ts'
import { START } from '../steps/start-containers.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { watchContainers } from './container-health.ts'
import {
  decidingKind,
  describeFaults,
  type Fault,
  type FaultKind,
  faultsInside,
  faultsOfChecks,
  faultsOfLostChecks,
} from './faults.ts'
import { addGoal, faultsOfGoal, type Goal, isAnySilent, weighFault } from './goal.ts'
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
  lasting: minutes(3),
  further: minutes(3),
  outside: minutes(5),
  unchecked: minutes(2),
  unseen: minutes(2),
}
/** A guest checks its file systems, and systemd waits up to two minutes for the network. */
export const BOOTS_MS = minutes(5)
/** A kind must have decided for this long, because the diagnosis lags behind the service. */
const CONFIRMS_MS = seconds(45)
/** A service that crashes right after its start must not pass. */
export const HOLDS_MS = seconds(4)
/** A repaired service has just failed, so its check must pass for longer. */
export const CURES_MS = seconds(12)
/** How long another version must work. It may crash only with its first task, or after a migration. */
export const PROVES_MS = seconds(30)

const UNSEEN: Fault = { text: 'Jarvis cannot look into it', kind: 'unseen' }

/** The function that it returns takes one look. */
const watchFaults = (
  site: JobSite,
  step: Pick<Step, 'signal'>,
  ref: Machine,
  before: Health,
  goal?: Goal,
) => {
  const judgeContainers = watchContainers(before.containers, before.inspected)
  const judgeRestarts = watchRestarts(
    before.restarts,
    goal?.services.map(({ name }) => name),
  )
  const needsLook = !goal || before.units.length + before.containers.length > 0
  const named = [...(goal?.dependants ?? []), ...(goal?.rest?.checks ?? [])]
  const awaited = new Set([...(goal?.checks ?? []), ...named])
  return async (): Promise<Fault[]> => {
    const [inside, checks] = await Promise.all([
      needsLook ? look(site, step, ref) : undefined,
      runChecks(site, ref, named),
    ])
    const states = Object.values(checks).flat()
    const ofChecks = faultsOfChecks(states, before, site.diagnose)
    for (const { of, isOwnCheck } of ofChecks) if (of && isOwnCheck) awaited.add(of)
    ofChecks.push(...faultsOfLostChecks(states, awaited))
    if (!inside) {
      if (ref.kind === 'node') return needsLook ? [UNSEEN] : ofChecks
      // If the node does not answer either, the failing checks may be Jarvis' own network.
      const runs = await isRunning(site, ref).catch((thrown) => {
        if (toAppError(thrown).kind === 'not-found')
          throw new AppError('conflict', `${ref.vmid} has left ${ref.node} during its check.`)
      })
      if (runs === false) return [{ text: 'the guest has stopped', kind: 'broken' }]
      if (runs && !needsLook) return ofChecks
      return [...(runs ? ofChecks : []), UNSEEN]
    }
    const restarts = (before.restarts || goal) && (await readRestarts(site, step, ref))
    const inspected = inside.containers && (await inspect(site, step, ref, inside))
    const at = site.clock.monotonic()
    const faults = faultsInside(inside, before, judgeRestarts(restarts, at))
    for (const fault of inspected ? judgeContainers(inspected, at) : []) {
      const ofEnded = fault.isStopped ? 'stopped' : 'broken'
      const seen = fault.needsMs ? 'starting' : ofEnded
      const kind = inside.incomplete?.includes('containers') ? 'unseen' : seen
      faults.push({ text: fault.text, kind, of: fault.name, hasAnswered: fault.isUnhealthy })
    }
    for (const fault of goal ? faultsOfGoal(inside, goal) : [])
      if (!faults.some(({ of }) => of === fault.of)) faults.push(fault)
    for (const name of await findVanished(site, step, ref, before, inside))
      faults.push({ text: `${nameOf(name)} no longer exists`, kind: 'broken' })
    const mayBeStarting = goal && isAnySilent(inside, goal)
    faults.push(...ofChecks.map((fault) => ({ ...fault, mayBeStarting })))
    // A fault of something else does not matter while the guest works.
    return faults.every(({ kind, isOwnCheck }) => kind === 'elsewhere' && !isOwnCheck) ? [] : faults
  }
}

/** One look, after a command has failed in the guest. */
export const kindOfFaults = async (
  site: JobSite,
  step: Step,
  ref: Machine,
  before: Health,
): Promise<FaultKind | undefined> => decidingKind(await watchFaults(site, step, ref, before)())

/** Two looks, because only the second shows what keeps restarting. It changes nothing. */
export const worksNow = async (
  site: JobSite,
  signal: AbortSignal,
  ref: Machine,
  before: Health,
): Promise<boolean> => {
  const findFaults = watchFaults(site, { signal }, ref, before)
  await findFaults()
  await sleep(site.clock, minutes(1), signal)
  return (await findFaults()).length === 0
}

/** Docker does not start a container without a restart policy after its own restart, although it ran before. */
const startByHand = async (site: JobSite, step: Step, ref: Machine, { inspected = [] }: Health) => {
  const names = inspected
    .filter((one) => one.hasPolicy === false && !one.isPassing)
    .map(({ name }) => name)
  if (names.length === 0) return true
  const ran = await runOn(site.ssh, ref, { script: START, args: names, signal: step.signal }).catch(
    () => undefined,
  )
  return ran?.code === 0
}

/** `text` has a clause for each fault. `doubt` is a sentence that says why the change may be innocent. */
export type Verdict =
  | { is: 'works'; text?: undefined }
  | { is: 'broken'; text: string }
  | { is: 'unsure'; text: string; doubt: string }

const OTHER_ERROR = 'The first error is gone, and it now reports another one.'
const STILL_STARTING = 'It may still be starting.'
export const DOUBTS: Partial<Record<FaultKind, string>> = {
  elsewhere: 'Something that it may need has failed at the same time.',
  starting: STILL_STARTING,
  stopped: 'Somebody may have stopped it on purpose.',
  retrying: STILL_STARTING,
  unready: STILL_STARTING,
  further: 'There may be a second fault.',
  outside: 'Nothing is seen to fail inside it.',
  unchecked: 'Without that check, nothing shows that it works.',
  unseen: 'It may work all the same.',
}

/** The examination of a failing check needs its turn too, and only one look runs at a time. */
const pauseAfter = (waitedMs: number): number =>
  Math.min(Math.max(waitedMs / 8, seconds(1)), seconds(10))

type Options = {
  /** An update cures nothing, and only has to keep what worked. */
  goal?: Goal | undefined
  hasBooted?: boolean | undefined
  hasNewDocker?: boolean | undefined
  holdsMs?: number | undefined
  /** A caller that has nothing to undo, and a next step to take, decides itself how long a fault may last. */
  isImpatient?: (() => boolean) | undefined
  /** Tells that the error which named the repaired file has given way to another error. */
  hasOtherError?(): Promise<boolean>
}

export const chooseHold = (goal: Goal | undefined): number => {
  if (!goal) return HOLDS_MS
  return goal.services.some(({ ports }) => ports) ? LASTS_MS : CURES_MS
}

/** One look. Without faults, it must stay so for `holdsMs`. */
export type Observation = { faults: Fault[]; holdsMs?: number }

/** The last look, and for how long it has had no fault, or the kind of fault whose time is up. */
type Weighed<Seen> = {
  seen: Seen
  heldMs: number
  kind?: FaultKind
  doubt?: string | undefined
  /** The start has taken so long that the fault behind it has not had its whole time. */
  isCutShort?: boolean
}

/** Repeats a look until it has shown no fault for long enough, or the time of its fault is up. */
export const weighLooks = async <Seen extends Observation>(
  clock: Clock,
  step: Pick<Step, 'signal' | 'report'>,
  observe: () => Promise<Seen>,
  { hasBooted, isImpatient }: Pick<Options, 'hasBooted' | 'isImpatient'>,
): Promise<Weighed<Seen>> => {
  const began = clock.monotonic()
  /** For how long each kind has decided so far. */
  const spentMs = new Map<FaultKind, number>()
  let lookedAt = began
  /** What has failed during a slow start gets its whole time after that. */
  let startedAt = began
  let wellSince: number | undefined

  const isTimeUp = (kind: FaultKind, waitedMs: number): boolean => {
    const bootsMs = hasBooted && kind !== 'final' ? BOOTS_MS : 0
    const isConfirmed = spentMs.get(kind)! >= Math.min(PATIENCE_MS[kind], CONFIRMS_MS)
    return isConfirmed && waitedMs >= Math.max(PATIENCE_MS[kind], bootsMs)
  }

  while (true) {
    const seen = await observe()
    const [kind, at] = [decidingKind(seen.faults), clock.monotonic()]
    if (kind) {
      wellSince = undefined
      spentMs.set(kind, (spentMs.get(kind) ?? 0) + at - lookedAt)
      step.report(`waits: ${describeFaults(seen.faults)}`)
      if (kind === 'starting') startedAt = at
      const followsStart = kind === 'broken' || kind === 'lasting' || kind === 'further'
      const since = followsStart && at - began < PATIENCE_MS.starting ? startedAt : began
      const isOver = isImpatient && kind !== 'final' ? isImpatient() : isTimeUp(kind, at - since)
      // A service that has failed without its database may stay down when that is back.
      const doubt = DOUBTS[spentMs.has('elsewhere') ? 'elsewhere' : kind]
      const isCutShort = followsStart && !isTimeUp(kind, at - startedAt)
      if (isOver) return { seen, heldMs: 0, kind, doubt, isCutShort }
    } else {
      wellSince ??= at
      if (at - wellSince >= (seen.holdsMs ?? HOLDS_MS)) return { seen, heldMs: at - wellSince }
    }
    lookedAt = at
    await sleep(clock, pauseAfter(at - began), step.signal)
  }
}

/**
 * Answers "works" once the goal and all that worked `before` have held for `holdsMs`. Throws `busy` while the guest
 * is locked, and `unreachable` if it cannot be seen after an update, so that the step is repeated.
 */
export const awaitVerdict = async (
  site: JobSite,
  step: Step,
  ref: Machine,
  before: Health,
  {
    goal,
    hasBooted,
    hasNewDocker,
    holdsMs = chooseHold(goal),
    isImpatient,
    hasOtherError,
  }: Options = {},
): Promise<Verdict> => {
  const findFaults = watchFaults(site, step, ref, goal ? addGoal(before, goal) : before, goal)
  let hasWorked = false
  let hasStarted = !hasBooted && !hasNewDocker

  const weigh = (fault: Fault): Fault => {
    const kind = goal ? weighFault(fault, before, goal) : fault.kind
    const isTouched = !goal || goal.services.some(({ name }) => name === fault.of)
    // A service that has not run since the change was stopped by the change itself.
    return { ...fault, kind: kind === 'stopped' && isTouched && !hasWorked ? 'broken' : kind }
  }
  const observe = async (): Promise<Observation> => {
    if (!hasStarted) hasStarted = await startByHand(site, step, ref, before)
    const faults = (await findFaults()).map(weigh)
    hasWorked ||= faults.length === 0
    return { faults, holdsMs }
  }

  const patience = { hasBooted, isImpatient }
  const { seen, kind, doubt } = await weighLooks(site.clock, step, observe, patience)
  if (!kind) return { is: 'works' }
  const text = describeFaults(seen.faults)
  // A backup may have stopped or frozen it.
  const hasApi = ref.kind !== 'node' && !site.cluster.guest(ref.vmid)?.isSeenBySsh
  const lock = hasApi && (await site.proxmox.guests.status(ref)).lock
  if (lock) throw new AppError('busy', `${ref.vmid} is locked (${harmless(lock, 40)}).`)
  if (kind === 'unseen' && !goal)
    throw new AppError('unreachable', `Whether ${ref.vmid} works is unknown: ${text}.`, {
      next: 'Look at the guest, then retry this step.',
    })
  if (doubt) return { is: 'unsure', text, doubt }
  const hasGotFurther = goal?.isLocal && (await hasOtherError?.())
  return hasGotFurther ? { is: 'unsure', text, doubt: OTHER_ERROR } : { is: 'broken', text }
}
