/** Makes one incident of several: those of the parts of an application, and those of a problem and its cause. */
import type { Clock } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Log } from '../base/log.ts'
import type { Problem } from './problems/problems.ts'
import type { Recorder } from './recorder.ts'
import { idIn, type SiteWatch } from './site-watch.ts'

export type Merger = {
  /** Lets the incident of an application go on with its present problem. Returns what is to be tracked. */
  carryOn(watch: SiteWatch, problem: Problem): Problem[]
  mergeIntoCause(watch: SiteWatch, problem: Pick<Problem, 'id' | 'partOf'>): void
}

type Options = {
  recorder: Pick<Recorder, 'active' | 'endAll' | 'handOver'>
  clock: Pick<Clock, 'now' | 'monotonic'>
  log: Log
  /** A problem has been merged into its cause, and is no longer tracked. */
  onMerge(): void
}

export const createMerger = ({ recorder, clock, log, onMerge }: Options): Merger => {
  const { active } = recorder

  const carryOn: Merger['carryOn'] = (watch, problem) => {
    const { tracked } = watch
    const { id, parts, replaces = [] } = problem
    if (replaces.length === 0) return [problem]
    const ids = [id, ...replaces.map((one) => idIn(watch, one))]
    const entries = ids.flatMap((one) => tracked.get(one) ?? [])
    // An application has several incidents if its parts were not known to belong together.
    const [kept, ...surplus] = ids.flatMap((one) => active().get(one) ?? [])
    try {
      if (kept) recorder.endAll((one) => surplus.includes(one), { is: 'merged', into: kept.id })
      if (kept && kept.problem !== id) recorder.handOver(kept, problem)
    } catch (error) {
      log.error('incidents: not joined', { problem: id, why: messageOf(error) })
      // Pages show the new problem meanwhile, and the former one must not count as resolved.
      return [problem, ...entries.map((one) => one.problem).filter((one) => one.id !== id)]
    }
    const entry = entries.find(({ phase }) => phase !== 'pending') ?? entries[0]!
    for (const one of ids) tracked.delete(one)
    const [{ phase }, { since }] = [entry, parts![0]!]
    // Until the application is reported, each part waits for its own confirmation.
    const phaseSince =
      phase === 'pending' ? clock.monotonic() - (clock.now() - since) : entry.phaseSince
    tracked.set(id, entry.problem.id === id ? entry : { problem, phase, phaseSince, since })
    return [problem]
  }

  /** An action that is under way keeps its incident until it has ended. */
  const mergeIntoCause = (
    watch: SiteWatch,
    { id, partOf }: Pick<Problem, 'id' | 'partOf'>,
  ): void => {
    if (!partOf) return
    const cause =
      watch.tracked.get(idIn(watch, partOf)) ??
      [...watch.tracked.values()].find(({ problem }) =>
        problem.parts?.some((one) => one.problem.id === partOf),
      )
    const whole = cause && active().get(cause.problem.id)
    const part = whole && active().get(idIn(watch, id))
    // A wake-up proves itself, and takes longer than its alert waits.
    if (!part || part === whole || (part.stage === 'acting' && part.kind !== 'node.lost')) return
    try {
      recorder.endAll((one) => one === part, { is: 'merged', into: whole.id })
      watch.tracked.delete(part.problem)
      onMerge()
    } catch (error) {
      log.error('incidents: not merged', { problem: id, why: messageOf(error) })
    }
  }

  return { carryOn, mergeIntoCause }
}
