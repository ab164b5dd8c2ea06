/** Makes one incident of several: those of the parts of an application, and those of a problem and its cause. */
import { messageOf } from '../base/errors.ts'
import type { Log } from '../base/log.ts'
import {
  type EndedRepair,
  type FailedApplication,
  listFailedApplications,
} from './application-parts.ts'
import type { Problem } from './problems/problems.ts'
import type { Scene } from './problems/types.ts'
import type { Recorder } from './recorder.ts'
import { idIn, type SiteWatch } from './site-watch.ts'
import type { Incident } from './store.ts'

export type Merger = {
  joinApplications(
    watch: SiteWatch,
    open: readonly Incident[],
    repairs: readonly EndedRepair[],
    scene: Scene,
  ): void
  mergeIntoCause(watch: SiteWatch, problem: Pick<Problem, 'id' | 'partOf'>): void
}

type Options = {
  recorder: Pick<Recorder, 'active' | 'endAll' | 'handOver'>
  log: Log
  /** A problem has been merged into its cause, and is no longer tracked. */
  onMerge(): void
}

export const createMerger = ({ recorder, log, onMerge }: Options): Merger => {
  const { active } = recorder

  /** An application has several incidents after an upgrade of Jarvis, or if its parts were not known to belong together. */
  const join = ({ tracked }: SiteWatch, { lead, others, incidents }: FailedApplication): void => {
    const { id } = lead.problem
    const kept = incidents.find(({ problem }) => problem === id) ?? incidents[0]
    try {
      if (kept && incidents.length > 1)
        recorder.endAll((one) => one !== kept && incidents.includes(one), {
          is: 'merged',
          into: kept.id,
        })
      if (kept && kept.problem !== id) recorder.handOver(kept, lead.problem)
    } catch (error) {
      log.error('incidents: not joined', { problem: id, why: messageOf(error) })
      return
    }
    tracked.set(id, lead)
    for (const other of others) {
      other.ledBy = id
      if (other.phase === 'clearing' || other.problem.partOf) tracked.delete(other.problem.id)
    }
  }

  /** An action that is under way keeps its incident until it has ended. */
  const mergeIntoCause = (
    watch: SiteWatch,
    { id, partOf }: Pick<Problem, 'id' | 'partOf'>,
  ): void => {
    const cause = partOf ? watch.tracked.get(idIn(watch, partOf)) : undefined
    const whole = cause && active().get(cause.ledBy ?? cause.problem.id)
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

  return {
    joinApplications(watch, open, repairs, scene) {
      for (const entry of watch.tracked.values()) entry.ledBy = undefined
      for (const one of listFailedApplications(watch.tracked, open, repairs, scene))
        join(watch, one)
    },
    mergeIntoCause,
  }
}
