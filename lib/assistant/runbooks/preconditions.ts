/**
 * Tries the first step of a runbook without running it. A runbook that cannot work now waits, and uses
 * up no attempt: a frozen machine is resumed once somebody has made room.
 */

import { type Clock, minutes, seconds } from '../../base/clock.ts'
import { messageOf, toAppError } from '../../base/errors.ts'
import type { Presence } from '../../incidents/diagnosis/presence/presence.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import type { ToolStep } from '../../incidents/repairs/plan.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import { RUNBOOK_CALLER } from './tool-step.ts'

type Options = {
  tools: Pick<ToolExecutor, 'dryRun'>
  clock: Pick<Clock, 'monotonic'>
  presence: Pick<Presence, 'read'>
  /** The node of a guest, else the object itself. */
  placeOf(object: string): string
}

const FIRST_PAUSE_MS = seconds(5)
const LONGEST_PAUSE_MS = minutes(2)
/** A busy node answers the next request, or the one after it. */
const AFTER_TIME_OUT_MS = seconds(10)
/**
 * Checks at a time for one kind of problem. Each reads the list of all guests; hundreds at once would
 * keep the poll from reaching Proxmox.
 */
const MOST_CHECKS = 3
/** Checks in a minute for one kind of problem on one node, however many guests have it. */
const CHECKS_PER_NODE = 8

/** Ages and sizes change from check to check, while the obstacle stays the same. */
const withoutFigures = (text: string): string => text.replace(/[\d.]+\s?\w*/g, '')

export const createPreconditions = ({ tools, clock, presence, placeOf }: Options) => {
  const waiting = new Map<number, { checks: number; nextAt: number; why?: string | undefined }>()
  const running = new Set<PresentProblem>()

  const nextAt = ({ incident }: PresentProblem) => waiting.get(incident)?.nextAt ?? 0
  /** The checks of the last minute, oldest first. */
  const recent: { at: number; kind: string; place: string }[] = []
  const checksNear = ({ kind, object }: PresentProblem): number => {
    while (recent[0] && clock.monotonic() - recent[0].at >= minutes(1)) recent.shift()
    const place = placeOf(object)
    return recent.filter((check) => check.kind === kind && check.place === place).length
  }
  const hasRoom = (problem: PresentProblem) =>
    [...running].filter((other) => other.kind === problem.kind).length < MOST_CHECKS &&
    checksNear(problem) < CHECKS_PER_NODE

  const findObstacle = async (incident: number, step: ToolStep): Promise<string | undefined> => {
    const request = { ...step, caller: RUNBOOK_CALLER, context: `incident/${incident}` }
    const { verdict, whyNot, code } = await tools.dryRun(request)
    if (verdict.verdict === 'refuse') return verdict.reason
    return code === 'nothing-to-mend' ? undefined : whyNot
  }

  return {
    /** False while its check or too many others run, and for a growing time after an obstacle. */
    isDue: (problem: PresentProblem) => nextAt(problem) <= clock.monotonic() && hasRoom(problem),
    /** Problems of the nodes with the fewest checks first; there, those that have been due the longest. */
    inTurn: (problems: PresentProblem[]): PresentProblem[] =>
      problems
        .map((problem) => ({ problem, checks: checksNear(problem) }))
        .sort((a, b) => a.checks - b.checks || nextAt(a.problem) - nextAt(b.problem) || 0)
        .map(({ problem }) => problem),
    /** Undefined if the step can run or ask. `isNew`: the check before found another obstacle or none. */
    async check(problem: PresentProblem, step: ToolStep) {
      const { incident } = problem
      const { checks = 0, why: before } = waiting.get(incident) ?? {}
      waiting.set(incident, { checks, nextAt: Number.POSITIVE_INFINITY, why: before })
      running.add(problem)
      recent.push({ at: clock.monotonic(), kind: problem.kind, place: placeOf(problem.object) })
      let longest = LONGEST_PAUSE_MS
      const why = await findObstacle(incident, step).catch((error: unknown) => {
        if (toAppError(error).kind === 'timeout') longest = AFTER_TIME_OUT_MS
        return messageOf(error)
      })
      // The step is decided again after this check, and must not go by old signs of work.
      if (why === undefined) await presence.read(problem.object)
      running.delete(problem)
      waiting.delete(incident)
      if (why === undefined) return undefined
      const pause = Math.min(FIRST_PAUSE_MS * 2 ** checks, longest)
      waiting.set(incident, { checks: checks + 1, nextAt: clock.monotonic() + pause, why })
      return { why, isNew: withoutFigures(why) !== withoutFigures(before ?? '') }
    },
    /** What the last check found in the way. */
    obstacleOf: (incident: number): string | undefined => waiting.get(incident)?.why,
    /** Checks again with the next poll, and with short pauses after that. */
    hurry(incident: number): void {
      const entry = waiting.get(incident)
      if (entry && Number.isFinite(entry.nextAt)) Object.assign(entry, { checks: 0, nextAt: 0 })
    },
    forget: (incident: number) => void waiting.delete(incident),
  }
}
