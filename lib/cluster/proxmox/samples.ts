import { number, rows, sorted } from './decode.ts'
import type { RrdSample } from './types.ts'

/**
 * Decodes the RRD history of nodes, guests and storages, oldest first. Missing samples have no key.
 */
export const samples = (data: unknown): RrdSample[] =>
  sorted(
    rows(data).flatMap((r) => {
      const time = number(r.time)
      if (time === undefined) return []
      const sample: RrdSample = { time }
      for (const key in r) {
        const value = number(r[key])
        if (value !== undefined) sample[key] = value
      }
      return [sample]
    }),
    (s) => s.time,
  )
