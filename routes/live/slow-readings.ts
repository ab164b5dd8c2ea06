/** Spares the machines a slow reading, such as one over SSH, each time that an open page fetches itself again. */
import { isWithin, minutes } from '../../lib/base/clock.ts'
import type { AppContext } from '../context.ts'
import { isRefetch } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'

/** A page that somebody opens always reads. `name` tells the readings of one page apart. */
export type ReuseReading = <T>(c: Ctx, name: string, read: () => Promise<T>) => Promise<T>

const KEEP_MS = minutes(5)
const MOST_ENTRIES = 64
/** After these events, any reading may be out of date. */
const ENDS_OF_WORK = /^(action\.finished|job\.ended|task\.finished|guest\.|node\.|storage\.)/

export const createSlowReadings = ({ clock, bus }: Pick<AppContext, 'clock' | 'bus'>) => {
  const readings = new Map<string, { at: number; result: Promise<unknown> }>()
  const reuse: ReuseReading = <T>(c: Ctx, name: string, read: () => Promise<T>) => {
    const key = [c.get('caller')?.name, c.req.path, name].join(' ')
    const kept = isRefetch(c) ? readings.get(key) : undefined
    if (kept && isWithin(kept.at, KEEP_MS, clock.now())) return kept.result as Promise<T>
    readings.delete(key)
    const result = read()
    if (!isRefetch(c)) return result
    if (readings.size >= MOST_ENTRIES) readings.delete(readings.keys().next().value!)
    readings.set(key, { at: clock.now(), result })
    result.catch(() => readings.delete(key))
    return result
  }
  return { reuse, close: bus.onAny(({ kind }) => ENDS_OF_WORK.test(kind) && readings.clear()) }
}
