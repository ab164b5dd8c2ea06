import type { Clock } from '../../lib/base/clock.ts'

const PATIENCE_MS = 1500

/** Waits for work that makes a page more complete, but not for long. */
export const briefly = (clock: Clock, work: readonly Promise<unknown>[]): Promise<unknown> =>
  new Promise((resolve) => {
    const cancel = clock.after(PATIENCE_MS, () => resolve(undefined))
    void Promise.allSettled(work).then(resolve).then(cancel)
  })
