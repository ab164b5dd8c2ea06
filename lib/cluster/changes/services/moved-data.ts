/** Finds out that the data of a service has left its folder. A former configuration would start it there without data. Pure. */
import { dirname, resolve } from 'node:path'
import { isBelow } from '../../../base/sanitize.ts'
import { isSetting } from '../passages/syntax.ts'
import type { ServiceState, Survey } from './types.ts'

const HOLDS_NO_DATA =
  /^\/(?:etc|run|tmp|dev|proc|sys|var\/(?:run|tmp))\/|\/(?:logs?|\.?cache)(?:\/|$)/
const DATABASE = /\.(?:db|sqlite3?|rdb)$/
const MOST_ENTRIES = 20
const NAME = String.raw`/[\p{L}\p{M}\d_.@+-]+`
const MORE_WORDS = String.raw`(?: [\p{L}\d(][\p{L}\p{M}\d_.()-]*){1,3}`
/** A blank belongs to a path that fills its quotes, or if a slash or the target of a mount follows. */
const PATH = new RegExp(
  String.raw`(?<=["'])\.{0,2}(?:${NAME}(?:${MORE_WORDS})?)+(?=["'])|(?<![\w/.}])\.{0,2}(?:${NAME}(?:${MORE_WORDS}(?=:?/(?!/)))?)+`,
  'gu',
)

/** Single folders come and go, as the blocks of a time series do. */
const areMostlyGone = (entries: readonly string[], { files }: Survey): boolean =>
  entries.filter((path) => !files[path]).length > entries.length / 2

export const findLostData = (
  name: string,
  before: Survey | undefined,
  now: Survey,
): ServiceState['lostData'] => {
  const was = before?.services.find((one) => one.name === name)
  if (!before || !was) return undefined
  if (was.lostData && areMostlyGone(was.lostData.entries, now)) return was.lostData
  const data = Object.keys(before.files)
    .filter((path) => before.files[path]!.type === 'folder' || DATABASE.test(path))
    .filter((path) => !HOLDS_NO_DATA.test(path))
  for (const { path: folder } of was.roots) {
    const all = data.filter((path) => isBelow(path, folder))
    const entries = all.length > 1 ? all.filter((path) => path !== folder) : all
    if (areMostlyGone(entries, now))
      return { folder, entries: entries.filter((path) => !now.files[path]).slice(0, MOST_ENTRIES) }
  }
  return undefined
}

/** Lists the places for data that one version of a file names, and the other version does not. */
export const listOwnPlaces = (
  file: string,
  lines: readonly string[],
  other: readonly string[],
): string[] => {
  const [own = [], others = []] = [lines, other].map((all) =>
    (all.filter(isSetting).join('\n').match(PATH) ?? []).map((path) =>
      resolve(dirname(file), path),
    ),
  )
  const known = new Set(others)
  return [...new Set(own)].filter((path) => !known.has(path) && !HOLDS_NO_DATA.test(path))
}

/** A volume or a relative folder has no path of its own, so the form or the name of its setting counts. */
const NAMES_PLACE =
  /[\w.-]:\/\w|(?:^\W*|[\s"'=]--)[\w.-]*(?:dir|path|folder|data|storage|volume|source|dbfile)/i

export const differInPlaces = (
  file: string,
  a: readonly string[],
  b: readonly string[],
): boolean => {
  const [was, is] = [a, b].map((lines) =>
    lines.filter((line) => isSetting(line) && NAMES_PLACE.test(line)).join(),
  )
  return was !== is || listOwnPlaces(file, a, b).length + listOwnPlaces(file, b, a).length > 0
}
