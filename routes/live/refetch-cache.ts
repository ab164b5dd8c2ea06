/** Work that pages share when all of them fetch themselves again after the same poll. */
import { isWithin } from '../../lib/base/clock.ts'
import type { AppContext } from '../context.ts'

/** Returns the result of `make`, or a recent one. `key` must name all that it depends on, rights too. */
export type Share = <T>(key: string, make: () => T) => T

const KEEP_MS = 1000
const MOST_ENTRIES = 32

/** Keeps results until the next event, at most one second. */
export const createRefetchCache = ({ clock, bus }: Pick<AppContext, 'clock' | 'bus'>) => {
  const results = new Map<string, unknown>()
  let since = 0
  const share: Share = <T>(key: string, make: () => T) => {
    if (!isWithin(since, KEEP_MS, clock.now())) results.clear()
    if (results.size === 0) since = clock.now()
    if (results.has(key)) return results.get(key) as T
    const result = make()
    if (results.size < MOST_ENTRIES) results.set(key, result)
    return result
  }
  return { share, close: bus.onAny(() => results.clear()) }
}
