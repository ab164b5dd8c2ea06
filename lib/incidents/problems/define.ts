/** How a file in subjects/ declares its problems. */
import { minutes, seconds } from '../../base/clock.ts'
import type { ToolName } from '../../base/tools/generated.ts'
import type { Repair } from '../repairs/repair.ts'
import type { ManualFor, Reasoned } from './manual.ts'
import type { Threshold } from './thresholds.ts'
import type { FindingButton, ProblemRule } from './types.ts'

type Timing = {
  /** How long it must be seen before it is reported, in ms. */
  opensAfter: number
  /** How long it must be gone before it is over, in ms. */
  closesAfter: number
  /** It tells of a past event and expires: there is no recovery to report, and no reminder. */
  isOneOff?: true
  /** Its node is probed again before it counts, without waiting for the next regular reading. */
  isRechecked?: true
}

export const lasting = (opensAfter: number, closesAfter = 0): Timing => ({
  opensAfter,
  closesAfter,
})
/** States are reported at once; Proxmox itself sees them late. */
export const STATE = lasting(0, seconds(20))
/** Loads count only when they last. */
export const LOAD = lasting(minutes(10), minutes(5))
/** Slow facts are read rarely and change rarely. */
export const FACT = lasting(0)
/** A reading of a slow fact may be wrong once; `every`: minutes from one to the next. */
export const twice = (every: number): Timing => lasting(minutes(every + 1))
export const RECHECKED: Timing = { ...lasting(seconds(25)), isRechecked: true }
export const ONE_OFF: Timing = { ...FACT, isOneOff: true }

/** No dead ends: each kind has its commands, and a runbook or the reason why there is none. */
type Fixes = { repair: Repair; manual: ManualFor } | { repair?: undefined; manual: Reasoned }

type More = Fixes & {
  /**
   * Its headline once it is over, with `{name}` for its object. A problem also ends when its object is
   * stopped, so most recoveries say only what is no longer the case.
   */
  recovery?: string | ((detail: string) => string)
  /** All its repairs, `repair` among them, in the order in which they are tried. */
  sequence?: readonly Repair[]
  /** Its button, where one action or page helps. It takes the place of the button of `repair`. */
  button?: (ref: string, cause: string | undefined) => FindingButton
  /** Its repair ends with a reboot. This tool keeps it or undoes it, by its argument `state`. */
  persist?: (detail: string) => { tool: ToolName; args: Record<string, unknown> }
  /** The kinds that take its place when the same object, or part of it, gets worse. */
  worsensTo?: readonly string[]
  /** Its rule waits long before it reports, so its length counts from `since` of the finding. */
  isSeenLate?: true
  /** Its probe reads a log, but the rule judges only what was measured beside it. */
  isMeasured?: true
}

export type Definition<Own extends string = never> = Timing &
  More & { title: string; isAdvice: boolean; rule: ProblemRule<Own> }

const problem =
  (isAdvice: boolean) =>
  <Own extends string = never>(
    title: string,
    rule: ProblemRule<Own>,
    timing: Timing,
    more: More,
  ): Definition<Own> => ({ title, isAdvice, rule, ...timing, ...more })

/** Something has failed already. Its warnings also reach channels that take only failures. */
export const failure = problem(false)
/** Something may fail later. */
export const advice = problem(true)

/** Problems by kind, the most important first, and the thresholds that only their rules read. */
export const subject = <Kind extends string, Own extends string = never>(
  problems: Record<Kind, Definition<NoInfer<Own>>>,
  thresholds = {} as Record<Own, Threshold>,
) => ({ problems, thresholds })
