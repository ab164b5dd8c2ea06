/** Follows each lost place of a service from the start that has shown the loss to the return of its data. Pure. */
import { dirname, join, relative } from 'node:path'
import { minutes, seconds } from '../../../base/clock.ts'
import { groupBy } from '../../../base/group-by.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { findRemoval, hasLostMost, isGone, listLasting } from './compare.ts'
import { findLosses, findRemade, isCopyOf, type Recorded, SYSTEM_FOLDER } from './missing.ts'
import type { DataFile, DataListing, DataRecord, LostPlace } from './types.ts'

/** This many lost files are enough to see that the data is back. */
const MOST_AWAITED = 20
/** Of the losses that no outage has followed, this many are remembered. */
const MOST_NOTED = 20
/** What a service has saved for this long since a loss is data of its own. */
const TAKES_ROOT_MS = minutes(30)

type Files = Record<string, DataFile>

/**
 * Only files or a folder of the former time prove that, because new data grows to any size. A service saves once more
 * when it stops, so what returns may be newer than the record. Each folder and each database needs its own proof.
 */
const hasReturned = (
  { files, replacedAt = 0, remade = '', formerBornAt }: LostPlace,
  recordedAt: number,
  present: DataListing,
): boolean => {
  const isInFormerFolder = (path: string): boolean =>
    Boolean(formerBornAt) && present.births[remade] === formerBornAt && isBelow(path, remade)
  // Some file systems round the time of a write down to its second.
  const isFormerWrite = (at: number): boolean =>
    at < (Number.isInteger(at) ? Math.floor(replacedAt) : replacedAt)
  const isBack = (path: string): boolean => {
    const [was, is] = [files[path]!, present.files[path]]
    if (is?.identity === was.identity || isCopyOf(was, is)) return true
    if (!is || isGone(files, present)(path)) return false
    return isInFormerFolder(path) || (is.writtenAt >= was.writtenAt && isFormerWrite(is.writtenAt))
  }
  const paths = Object.keys(files)
  const findPart = (path: string): string =>
    isInFormerFolder(path) ? remade : files[path]!.content?.schema ? path : dirname(path)
  // A restore of the whole disk brings back all parts at once, but none that is newer than its backup.
  const isRestored = (present.births[SYSTEM_FOLDER] ?? 0) > Math.max(replacedAt, recordedAt)
  const parts = isRestored ? [] : [...groupBy(paths, findPart).values()]
  return [paths, ...parts].every((some) => some.some(isBack))
}

const dateReplacement = (
  lost: readonly string[],
  place: string,
  { now, births }: Pick<DataRecord, 'now' | 'births'>,
  present: DataListing,
): Pick<LostPlace, 'remade' | 'replacedAt' | 'formerBornAt'> => {
  const [remade] = lost.flatMap((path) => findRemade(path, place, now, present) ?? [])
  const writes = lost.flatMap((path) => present.files[path]?.writtenAt ?? [])
  const replacedAt = Math.min(present.births[remade ?? ''] ?? present.now, ...writes)
  return { remade, replacedAt, formerBornAt: births?.[remade ?? ''] }
}

/** Takes one file of each subfolder in turn, at every depth, so that a large folder hides no other. */
const interleave = (paths: string[], folder: string): string[] =>
  [...groupBy(paths, (path) => relative(folder, dirname(path)).split('/')[0]!)]
    .map(([name, some]) =>
      ['', '..'].includes(name) ? some : interleave(some, join(folder, name)),
    )
    .flatMap((some) => some.map((path, turn) => ({ path, turn })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ path }) => path)

const spread = (paths: string[], place: string, files: Files): string[] => {
  const databases = paths.filter((path) => files[path]!.content?.schema)
  return [...new Set([...databases, ...interleave(paths, place)])]
}

/** A file that a new beginning has brought again, or that was emptied in place, cannot show a return. */
const pickAwaited = (lost: readonly string[], files: Files, present: DataListing): Files =>
  Object.fromEntries(
    lost
      .filter((path) => !isCopyOf(files[path]!, present.files[path]))
      .slice(0, MOST_AWAITED)
      .map((path) => {
        const was = files[path]!
        const isTelling = was.bornAt > 0 && present.files[path]?.identity !== was.identity
        return [path, isTelling ? was : { ...was, identity: '' }]
      }),
  )

/** Files that only pass through a folder may have left it long before an outage. Returns how long ago (ms), or 0 for any other loss. */
const measureDeparture = (
  lost: readonly string[],
  { now, files }: Pick<DataRecord, 'now' | 'files'>,
  present: DataListing,
): number => {
  if (lost.some((path) => present.files[path] || files[path]!.content?.schema)) return 0
  const leftAt = Math.max(...lost.map((path) => findRemoval(path, present)))
  // A folder that has not changed since the record is another one, such as a bare mount point.
  return leftAt > now ? seconds(Math.max(0, present.now - leftAt)) : 0
}

/** The return of a reported loss also ends the later ones of what had begun in its place. */
const listReturned = (
  known: readonly LostPlace[],
  recordedAt: number,
  present: DataListing,
): LostPlace[] => {
  const back = known.filter((one) => hasReturned(one, recordedAt, present))
  const hasFollowed = (
    one: LostPlace,
    { place, isReported, firstAt, replacedAt = Infinity }: LostPlace,
  ): boolean =>
    isReported === true &&
    firstAt < one.firstAt &&
    isBelow(one.place, place) &&
    Object.values(one.files).every(({ bornAt }) => bornAt >= replacedAt)
  return known.filter((one) => back.includes(one) || back.some((first) => hasFollowed(one, first)))
}

const listSubstitutes = (place: string, { places }: Recorded, present: DataListing): string[] =>
  present.container && !present.mounted?.some((one) => isBelow(place, one))
    ? present.places.filter((one) => !places.some((was) => isBelow(was, one) || isBelow(one, was)))
    : []

const listSpared = (lost: readonly string[], place: string, files: Files): string[] => {
  const paths = listLasting(files).filter((path) => isBelow(path, place))
  const rest = paths.filter((path) => !lost.includes(path))
  return hasLostMost(rest, paths, files)
    ? rest
    : rest.filter((path) => files[path]!.content?.schema)
}

/** A return replaces what has begun in the place of the `settled` losses, which is no further loss. */
const pickAtStake = (
  files: Files,
  settled: readonly LostPlace[],
  returned: readonly LostPlace[],
): Files => {
  const substitutes = settled.flatMap((one) => (returned.includes(one) && one.substitutes) || [])
  return Object.fromEntries(
    Object.entries(files).filter(
      ([path]) =>
        !substitutes.some((place) => isBelow(path, place)) &&
        settled.every(({ place, spared }) => !isBelow(path, place) || spared.includes(path)),
    ),
  )
}

/** Compares a service with its newest record, and adds the former losses that have not returned. `at` is in ms. */
export const followLosses = (
  record: DataRecord,
  present: DataListing,
  program: readonly string[],
  at: number,
): LostPlace[] => {
  const known = record.losses ?? []
  const returned = listReturned(known, record.now, present)
  const isYoung = (one: LostPlace): boolean => record.at - one.firstAt < TAKES_ROOT_MS
  // No record shows the service at work without this data, which may even have come late, so its absence is news again.
  const isNews = (one: LostPlace): boolean =>
    !one.isReported &&
    isYoung(one) &&
    !record.passing?.includes(one.place) &&
    record.places.some((place) => isBelow(one.place, place))
  const settled = known.filter((one) =>
    returned.includes(one)
      ? one.isReported || isYoung(one)
      : isNews(one) || (one.isReported && isYoung(one)),
  )
  const atStake = pickAtStake(record.files, settled, returned)
  const losses = findLosses({ ...record, files: atStake }, present, program)
  const hasOtherData = listLasting(record.files).some(
    (path) => ![...losses.keys(), ...program].some((place) => isBelow(path, place)),
  )
  const found = [...losses].map(([place, lost]): LostPlace => {
    const mayPass =
      hasOtherData && record.passing?.includes(place) && present.folders[place] !== undefined
    const firstAt = at - (mayPass ? measureDeparture(lost, record, present) : 0)
    return {
      place,
      at: firstAt,
      firstAt,
      files: pickAwaited(spread(lost, place, record.files), record.files, present),
      spared: listSpared(lost, place, atStake),
      substitutes: listSubstitutes(place, record, present),
      ...dateReplacement(lost, place, record, present),
    }
  })
  const former = known
    .filter((one) => !returned.includes(one))
    .flatMap((one, index) => {
      if (isNews(one)) return { ...one, at }
      return one.isReported || (!losses.has(one.place) && index < MOST_NOTED) ? one : []
    })
  return [...found, ...former].sort((a, b) => b.at - a.at)
}
