/**
 * Decides which problems count: a short peak is not reported, a problem that flaps stays one, and a
 * problem whose object cannot be seen stays as it was. Pure.
 */

import { isKeyOf, keyOf } from '../base/keys.ts'
import { keyIn, siteOfKey } from '../base/sites.ts'
import { meaningOf } from './diagnosis/reasons.ts'
import type { Problem } from './problems/problems.ts'
import { hasLasted, kindInfo, type ProblemKind } from './problems/registry.ts'
import { byUrgency } from './problems/urgency.ts'

/**
 * `pending`: not long enough to count. `present`. `uncertain`: it was present, and its object cannot
 * be seen now. `clearing`: gone, but not long enough to be over.
 */
export type Phase = 'pending' | 'present' | 'uncertain' | 'clearing'

export type Tracked = {
  problem: Problem
  phase: Phase
  /** Since when it was seen without a break (ms). */
  since: number
  /** Since when it has been in this phase (monotonic ms). */
  phaseSince: number
  /** While services come back: the problem as it was before. The incident ends with its words. */
  atWorst?: Problem | undefined
}

export type TrackingProgress = {
  tracked: Map<string, Tracked>
  opened: Tracked[]
  /** Present problems whose text, severity or phase changed. */
  changed: Tracked[]
  over: Tracked[]
}

/** Takes the problems that are seen at `now` (ms) and the ones known so far. Waits go by `monotonic`. */
export const track = (
  known: ReadonlyMap<string, Tracked>,
  look: {
    problems: readonly Problem[]
    isOver(problem: Problem): boolean
    /** A job is still judging its repair, so the problem may clear but not end. */
    awaitsVerdict?(problem: Problem): boolean
  },
  now: number,
  monotonic: number = now,
): TrackingProgress => {
  const progress: TrackingProgress = { tracked: new Map(), opened: [], changed: [], over: [] }
  const seen = new Set<string>()
  for (const problem of look.problems) {
    seen.add(problem.id)
    keep(progress, known.get(problem.id), whenSeen(known.get(problem.id), problem, now, monotonic))
  }
  for (const before of known.values()) {
    if (seen.has(before.problem.id)) continue
    const { problem } = before
    const wait = look.awaitsVerdict?.(problem) ? Infinity : kindInfo(problem.kind).closesAfter
    const next = whenMissing(before, look.isOver(problem), wait, monotonic)
    if (next) keep(progress, before, next)
    else if (before.phase !== 'pending') progress.over.push(before)
  }
  return progress
}

const keep = (progress: TrackingProgress, before: Tracked | undefined, next: Tracked) => {
  progress.tracked.set(next.problem.id, next)
  if (next.phase === 'pending') return
  if (!before || before.phase === 'pending') progress.opened.push(next)
  else if (before.phase !== next.phase || !isSame(before.problem, next.problem))
    progress.changed.push(next)
}

const isSame = (a: Problem, b: Problem) => a.says === b.says && a.severity === b.severity

const whenSeen = (
  before: Tracked | undefined,
  problem: Problem,
  now: number,
  monotonic: number,
): Tracked => {
  const since = before && before.since <= now ? before.since : now
  const isOpen = before && before.phase !== 'pending'
  const pendingSince = Math.min(before?.phaseSince ?? monotonic, monotonic)
  const phase = isOpen || hasLasted(problem, monotonic - pendingSince) ? 'present' : 'pending'
  const phaseSince = before?.phase === phase ? pendingSince : monotonic
  const next: Tracked = { problem, phase, since, phaseSince }
  const atWorst = before?.atWorst ?? before?.problem
  if (isOpen && atWorst && isReceding(atWorst, problem)) next.atWorst = atWorst
  return next
}

/** Some of its checks pass again, or its service is on its way back, as in a reboot, and nothing else has failed. */
const isReceding = ({ outage: before }: Problem, { outage: now }: Problem): boolean => {
  const [was, is] = [before?.diagnoses[0], now?.diagnoses[0]]
  if (!before || !now || !was) return false
  if (!now.checks.every((name) => before.checks.includes(name))) return false
  const gone = before.checks.filter((name) => !now.checks.includes(name))
  // A check that was paused, or that another incident lists now, has not come back.
  if (!gone.every((name) => now.stillWorking?.includes(name))) return false
  // Whatever the others turn out to have, the recovery must name those that came back first.
  if (gone.length > 0) return true
  if (!is) return now.restraint === 'guest-busy'
  // A reboot stops the service, and ends what has differed in the running state, before its checks pass.
  if (is.cause === 'stopped' && was.cause !== 'stopped') return true
  if (before.hasDrifted && now.hasDrifted === undefined && !is.flaw) return true
  const isOnItsWay = is.cause === 'starting' || meaningOf(is.reason).isPassing === true
  return isOnItsWay && was.cause !== 'unknown'
}

const whenMissing = (
  before: Tracked,
  isOver: boolean,
  wait: number,
  now: number,
): Tracked | undefined => {
  if (before.phase === 'pending') return isOver ? undefined : before
  // What was last seen to be gone does not come back with its old evidence. Its wait begins anew.
  if (before.phase === 'clearing' && !isOver) return { ...before, phaseSince: now }
  const phase = isOver ? 'clearing' : 'uncertain'
  const phaseSince = before.phase === phase && before.phaseSince <= now ? before.phaseSince : now
  if (isOver && now - phaseSince >= wait) return undefined
  if (!isOver || !before.atWorst) return { ...before, phase, phaseSince }
  const { name, says, words, evidence, outage, recorded = outage } = before.atWorst
  return {
    ...before,
    problem: { ...before.problem, name, says, words, evidence, recorded },
    phase,
    phaseSince,
  }
}

/** The problems that count now, the one that hurts most first. `isProtected` takes the key of a guest. */
export const presentProblems = (
  tracked: ReadonlyMap<string, Tracked>,
  isProtected: (object: string) => boolean = () => false,
): Tracked[] =>
  [...tracked.values()]
    .filter(({ phase }) => phase === 'present' || phase === 'uncertain')
    .map((entry) => ({ entry, rank: rankOf(entry.problem, isProtected) }))
    .sort(
      ({ entry: a, rank: rankOfA }, { entry: b, rank: rankOfB }) =>
        byUrgency(a.problem, b.problem) ||
        rankOfA - rankOfB ||
        reachOf(b.problem) - reachOf(a.problem) ||
        a.since - b.since,
    )
    .map(({ entry }) => entry)

/** What is down and takes much with it, the worst first. */
const OUTAGES: readonly ProblemKind[] = ['cluster.unreachable', 'quorum.lost', 'node.lost']

/** How much it interrupts. A guest without a check counts as one service. */
const reachOf = ({ services = 0, guests }: Problem): number =>
  Math.max(services, guests?.length ?? 0)

/**
 * Within a severity: outages, what hits protected guests, whatever takes services or guests down, critical
 * problems that may concern many guests, the rest, and last what is known to affect no guest.
 */
const rankOf = (problem: Problem, isProtected: (object: string) => boolean): number => {
  const { severity, kind, object, services = 0, guests } = problem
  if (severity === 'info') return 0
  const outage = OUTAGES.indexOf(kind)
  if (outage >= 0) return outage
  const isGuest = isKeyOf('guest', object)
  const hasFailed = services > 0 || !kindInfo(kind).isAdvice
  if (isGuest && hasFailed && isProtected(object)) return OUTAGES.length
  if (guests?.some((vmid) => isProtected(keyIn(siteOfKey(object), keyOf('guest', vmid)))))
    return OUTAGES.length
  if (reachOf(problem) > 0) return OUTAGES.length + 1
  if (guests) return OUTAGES.length + 4
  return OUTAGES.length + (severity === 'crit' && !isGuest ? 2 : 3)
}
