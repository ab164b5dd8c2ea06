/** Writes refused requests of known callers into the audit log: one row per caller and minute. */

import { minutes } from '../../lib/base/clock.ts'
import { type AppError, messageOf } from '../../lib/base/errors.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import type { AppContext } from '../context.ts'

type Refused = { caller: Caller; method: string; route: { path: string }; error: AppError }

export type RefusalLog = {
  add(refused: Refused): void
  /** Writes what was counted since the last row. */
  close(): void
}

/**
 * The first attempt is written at once. Those of the following minute are counted and written together
 * at its end, with the last of them as the example.
 */
export const createRefusalLog = ({
  auditLog,
  clock,
  log,
}: Pick<AppContext, 'auditLog' | 'clock' | 'log'>): RefusalLog => {
  const pending = new Map<string, { attempts: number; last: Refused; cancel: () => void }>()

  /** If the disk is full, the refusal must still be sent. */
  const write = (attempts: number, { caller, method, route, error }: Refused) => {
    try {
      auditLog.write({
        who: caller.name,
        kind: caller.kind,
        from: caller.from,
        what: 'request.refused',
        args: { request: `${method} ${route.path}`, attempts },
        verdict: 'refuse',
        outcome: 'refused',
        reason: error.message,
      })
    } catch (thrown) {
      log.warn('site: a refused request was not recorded', { why: messageOf(thrown) })
    }
  }

  const begin = (key: string, last: Refused) => {
    const cancel = clock.after(minutes(1), () => {
      const seen = pending.get(key)
      pending.delete(key)
      if (!seen || seen.attempts === 0) return
      write(seen.attempts, seen.last)
      begin(key, seen.last)
    })
    pending.set(key, { attempts: 0, last, cancel })
  }

  return {
    add(refused) {
      const key = `${refused.caller.kind} ${refused.caller.name}`
      const seen = pending.get(key)
      if (seen) {
        seen.attempts += 1
        seen.last = refused
        return
      }
      write(1, refused)
      begin(key, refused)
    },
    close() {
      for (const { attempts, last, cancel } of pending.values()) {
        cancel()
        if (attempts > 0) write(attempts, last)
      }
      pending.clear()
    },
  }
}
