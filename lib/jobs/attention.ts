/** The jobs that ended badly, and that nobody has dealt with yet. */

import type { Job } from '../base/job.ts'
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
      for (const { id, kind, target, left } of list())
        if (kind === done.kind && !left?.mayLackData && keys.includes(left?.key ?? target))
          dismiss(id)
    },
  }
}
