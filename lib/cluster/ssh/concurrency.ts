/** Limits how many tasks run at once. The others wait in a queue of limited length. */
import { AppError } from '../../base/errors.ts'

export type Slots = {
  /**
   * Waits for a slot. Call the returned function to release it; more than one call is harmless.
   * Throws `busy` if the queue is full, or the reason of the signal.
   */
  take(signal?: AbortSignal): Promise<() => void>
  running(): number
  waiting(): number
  /** Rejects everything that is waiting. */
  refuse(reason: unknown): void
}

/** `inLine`: maximum length of the queue; unlimited by default. */
export type SlotsOptions = {
  maxRunning: number
  maxQueue?: number
  queueFullError?: () => AppError
}

type Waiter = { go(): void; refuse(reason: unknown): void }

export const createSlots = ({
  maxRunning,
  maxQueue = Number.POSITIVE_INFINITY,
  queueFullError = () => new AppError('busy', 'Too many requests are waiting.'),
}: SlotsOptions): Slots => {
  const line: Waiter[] = []
  let running = 0
  const occupy = () => {
    running += 1
    let isHeld = true
    return () => {
      if (!isHeld) return
      isHeld = false
      running -= 1
      line.shift()?.go()
    }
  }
  return {
    running: () => running,
    waiting: () => line.length,
    refuse(reason) {
      for (const waiter of line.splice(0)) waiter.refuse(reason)
    },
    take(signal) {
      if (signal?.aborted) return Promise.reject(signal.reason)
      if (running < maxRunning) return Promise.resolve(occupy())
      if (line.length >= maxQueue) return Promise.reject(queueFullError())
      return new Promise((resolve, reject) => {
        const leave = () => {
          line.splice(line.indexOf(waiter), 1)
          reject(signal?.reason)
        }
        const waiter: Waiter = {
          go() {
            signal?.removeEventListener('abort', leave)
            resolve(occupy())
          },
          refuse(reason) {
            signal?.removeEventListener('abort', leave)
            reject(reason)
          },
        }
        signal?.addEventListener('abort', leave, { once: true })
        line.push(waiter)
      })
    },
  }
}
