/** A program is what an installer has put beside the packages: a release, a binary, or an npm or Python installation. Pure. */
import { createHash } from 'node:crypto'
import { isPlainPath } from '../../../base/sanitize.ts'
import type { ProgramChange } from '../types.ts'

export type Program = {
  /** The stamp of the code in each of its folders and files, the main one first. A place without code has `none`. */
  places: Record<string, string>
  version: string | undefined
  /** It is a site in PHP, whose new code runs without a restart. */
  isSite: boolean
  /** The last change of its code (ms). */
  changedAt: number | undefined
}

/** Returns undefined if the unit has no such program, or if a place was not listed in time. */
export const parseProgram = (
  block: string,
  toOwnTime: (at: number) => number | undefined,
): Program | undefined => {
  const rows = [...block.matchAll(/^place (\d{1,11}) (\d{1,9}-[0-9a-f]{16}|none) (\S+)$/gm)]
    .filter(([, , , path = '']) => isPlainPath(path))
    .slice(0, 20)
  if (rows.length === 0 || /^place {2}/m.test(block)) return undefined
  return {
    places: Object.fromEntries(rows.map(([, , stamp, path]) => [path, stamp])),
    version: /^program \S+ v?([A-Za-z_@-]{0,20}\d[\w.+-]{0,39})$/m.exec(block)?.[1],
    isSite: block.includes(`\nsite ${rows[0]![3]}`),
    changedAt: toOwnTime(Math.max(...rows.map(([, at]) => Number(at))) * 1000),
  }
}

/** Returns `STAMP:PATH` for each place that has code. */
export const listStamps = ({ places }: Program): string[] =>
  Object.entries(places).flatMap(([path, stamp]) => (stamp === 'none' ? [] : `${stamp}:${path}`))

export const toPlace = (stamp: string): string => stamp.slice(stamp.indexOf(':') + 1)

export const identifyProgram = (program: Program): string =>
  `program-${createHash('sha256').update(listStamps(program).sort().join()).digest('hex').slice(0, 16)}`

/** An edit of the unit may name other places, which is no change of the program. */
export const comparePrograms = (
  name: string,
  was: Program | undefined,
  is: Program | undefined,
): ProgramChange | undefined => {
  if (!was || !is) return undefined
  const places = listStamps(was).map(toPlace)
  if (places.every((path) => (is.places[path] ?? was.places[path]) === was.places[path]))
    return undefined
  const countFiles = (stamp = ''): number => Number.parseInt(stamp, 10) || 0
  const isRelease =
    was.version !== is.version ||
    places.some((path) => Math.abs(countFiles(was.places[path]) - countFiles(is.places[path])) > 1)
  return {
    name,
    isRelease,
    before: was.version,
    after: is.version,
    from: identifyProgram(was),
    places,
  }
}
