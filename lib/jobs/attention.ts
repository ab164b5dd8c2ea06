/** The jobs that ended badly, and that nobody has dealt with yet. */

import { asOuter, type Job, leavesNoTask } from '../base/job.ts'
import type { JobStore } from './store.ts'

export type Attention = {
  /** From memory, the oldest first. */
  list(): Job[]
  dismiss(id: number): void
  /** A job that succeeded settles the earlier ones of its kind that failed on the same object. */
  settleEarlier(done: Job): void
  /** Call it after a job has ended or was reopened. */
  refresh(): void
}

export const createAttention = (
  store: JobStore,
  keysOf: (job: Job) => readonly string[],
): Attention => {
  let cached: Job[] | undefined
  const list = (): Job[] => {
    cached ??= store.needingAttention()
    return cached
  }
  const refresh = (): void => {
    cached = undefined
  }
  const dismiss = (id: number): void => {
    store.clearAttention(id)
    refresh()
  }
  return {
    list,
    dismiss,
    refresh,
    settleEarlier(done) {
      const keys = [done.target, ...keysOf(done)]
      const isMadeGood = ({ kind, target, left }: Job): boolean =>
        kind === done.kind && !left?.mayLackData && keys.includes(left?.key ?? target)
      for (const job of list()) {
        // The next repair of a problem may take in work of another kind, or none.
        const repair = job.outer && leavesNoTask(job) && { ...asOuter(job), left: undefined }
        if (isMadeGood(job) || (repair && isMadeGood(repair))) dismiss(job.id)
      }
    },
  }
}
