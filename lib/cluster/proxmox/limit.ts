/**
 * Limits concurrent calls per node. A call to node B through node A needs a slot of both. It takes
 * both at once and holds none while it waits, so that a slow node B cannot block A and no deadlock
 * is possible.
 */
export type SlotClaim = { name: string; max: number }

export type CallLimiter = {
  /**
   * Runs `work` as soon as every claim has a free slot. Rejects with the signal's reason if it is
   * aborted while waiting.
   */
  run<T>(need: SlotRequest, signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T>
}

/** `isBackground`: nobody waits for it, so it lets other calls go first. */
export type SlotRequest = { claims: SlotClaim[]; isBackground: boolean }

type Queued = SlotRequest & { go: () => void }

export const createLimit = (): CallLimiter => {
  const taken = new Map<string, number>()
  const queue = new Set<Queued>()

  const fits = (claims: SlotClaim[]) =>
    claims.every(({ name, max }) => (taken.get(name) ?? 0) < max)
  const count = (claims: SlotClaim[], step: 1 | -1) => {
    for (const { name } of claims) {
      const now = (taken.get(name) ?? 0) + step
      if (now > 0) taken.set(name, now)
      else taken.delete(name)
    }
  }
  /** Of the calls that can run, the oldest goes first, and those of the background last. */
  const admit = () => {
    for (const isBackground of [false, true])
      for (const one of queue) {
        if (one.isBackground !== isBackground || !fits(one.claims)) continue
        queue.delete(one)
        count(one.claims, 1)
        one.go()
      }
  }

  const take = (need: SlotRequest, signal: AbortSignal | undefined) =>
    new Promise<void>((resolve, reject) => {
      if (signal?.aborted) return reject(signal.reason)
      const leave = () => {
        queue.delete(waiting)
        reject(signal?.reason)
      }
      const waiting: Queued = {
        ...need,
        go: () => {
          signal?.removeEventListener('abort', leave)
          resolve()
        },
      }
      signal?.addEventListener('abort', leave, { once: true })
      queue.add(waiting)
      admit()
    })

  return {
    async run(need, signal, work) {
      await take(need, signal)
      try {
        return await work()
      } finally {
        count(need.claims, -1)
        admit()
      }
    },
  }
}
