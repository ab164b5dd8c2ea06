/** Tells from a record and a later listing whether a service runs without the data that it had. Pure. */
import { basename, dirname, join, relative } from 'node:path'
import { minutes, seconds } from '../../../base/clock.ts'
import { groupBy } from '../../../base/group-by.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { BURST, findRemoval, hasLostMost, isGone, listLasting } from './compare.ts'
import type { DataFile, DataListing, DataRecord, LostPlace } from './types.ts'

/** If this folder is newer than a record, the whole disk is a copy, as after a restore. */
export const SYSTEM_FOLDER = '/etc'
/** This many lost files are enough to see that the data is back. */
const MOST_AWAITED = 20
/** Of the losses that no outage has followed, this many are remembered. */
const MOST_NOTED = 20
/** What a service has saved for this long since a loss is data of its own. */
const TAKES_ROOT_MS = minutes(30)

type Files = Record<string, DataFile>
type Recorded = Pick<DataRecord, 'now' | 'places' | 'files'>

/** Returns the topmost folder above a file that was made after `since`, up to its place. */
const findRemade = (
  path: string,
  place: string,
  since: number,
  { births }: DataListing,
): string | undefined => {
  let found: string | undefined
  for (let folder = dirname(path); isBelow(folder, place); folder = dirname(folder))
    if ((births[folder] ?? 0) > since) found = folder
  return found
}

const isCopyOf = (was: DataFile, is: DataFile | undefined): boolean =>
  is?.bytes === was.bytes && Math.floor(is.writtenAt) === Math.floor(was.writtenAt)

/**
 * A new store can be as large as the lost one, so only the birth of its files tells them apart. Many programs save a
 * file by replacing it, but not a database, a folder or many files at once.
 */
const listReplaced = (
  paths: readonly string[],
  { now, files }: Pick<DataRecord, 'now' | 'files'>,
  present: DataListing,
): string[] => {
  const isNewFolder = (path: string): boolean => (present.births[path] ?? 0) > now
  const reborn = paths.filter((path) => (present.files[path]?.bornAt ?? 0) > now)
  const isCopy =
    paths.every((path) => present.files[path]) &&
    reborn.some((path) => isCopyOf(files[path]!, present.files[path]))
  if (isCopy || isNewFolder(SYSTEM_FOLDER)) return []
  return paths.filter(
    (path) =>
      isNewFolder(dirname(path)) ||
      (reborn.includes(path) && (reborn.length >= BURST || files[path]!.content?.schema)),
  )
}

/** A container that was made again may have a new volume. The old one is then out of its reach, unless it was copied there. */
export const listAbandoned = (
  { places, files }: Pick<DataRecord, 'places' | 'files'>,
  { container, mounted = [], files: present }: DataListing,
): string[] => {
  const isMounted = (path: string): boolean => mounted.some((one) => isBelow(path, one))
  const added = Object.keys(present).filter((path) => isMounted(path) && !files[path])
  const isCopied = (path: string): boolean =>
    added.some((one) => basename(one) === basename(path) && isCopyOf(files[path]!, present[one]))
  return places.filter(
    (place) =>
      container &&
      !isMounted(place) &&
      !listLasting(files).some((path) => isBelow(path, place) && isCopied(path)),
  )
}

/** A program that unpacks or compiles its files at each start makes the same ones again. */
const hasSameContent = (was: DataFile, is: DataFile | undefined): boolean =>
  is?.bytes === was.bytes &&
  was.content !== undefined &&
  !was.content.schema &&
  was.content.sum === is.content?.sum &&
  was.content.ends[1] === is.content.ends[1]

/** A small folder may hold what matters most, such as keys, and neither its names nor its age tell it from scratch files. */
const listRemadeStores = (
  paths: readonly string[],
  place: string,
  { now, files }: Recorded,
  present: DataListing,
): string[] => {
  const changed = paths.filter((path) => !hasSameContent(files[path]!, present.files[path]))
  return [...new Set(changed.flatMap((path) => findRemade(path, place, now, present) ?? []))]
}

/** Lists the files of a new folder that are as large as before, with their sizes. `findLosses` needs their `content`. */
export const listMadeAgain = ({ now, files }: Recorded, present: DataListing): [string, number][] =>
  Object.entries(files)
    .filter(([path, { bytes }]) => bytes > 0 && present.files[path]?.bytes === bytes)
    .filter(([path, was]) => !isCopyOf(was, present.files[path]))
    .filter(([path]) => (present.births[dirname(path)] ?? 0) > now)
    .map(([path, { bytes }]) => [path, bytes])

/**
 * Returns the lost files of each place that has lost a database or most of its data, and of each folder in another place
 * that has begun anew. `program` has the places of the code.
 */
export const findLosses = (
  record: Recorded,
  present: DataListing,
  program: readonly string[],
): Map<string, string[]> => {
  const { files } = record
  const data = listLasting(files).filter(
    (path) => files[path]!.isWrittenAtWork || !program.some((place) => isBelow(path, place)),
  )
  const isLost = isGone(files, present)
  const losses = new Map<string, string[]>()
  const listIn = (place: string): string[] => data.filter((path) => isBelow(path, place))
  const noteLoss = (place: string): boolean => {
    const paths = listIn(place)
    const lost = [...new Set([...paths.filter(isLost), ...listReplaced(paths, record, present)])]
    if (hasLostMost(lost, paths, files) || lost.some((path) => files[path]!.content?.schema))
      losses.set(place, lost)
    return losses.has(place)
  }
  for (const place of record.places)
    if (!noteLoss(place)) listRemadeStores(listIn(place), place, record, present).forEach(noteLoss)
  return losses
}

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

/** Takes two records of one run. A place that was empty in the first stays what it was. */
export const listPassing = (record: DataRecord, known: DataRecord): string[] => {
  const was = listLasting(known.files)
  return record.places.filter((place) => {
    const paths = was.filter((path) => isBelow(path, place))
    const left = paths.filter((path) => !record.files[path])
    return paths.length > 0 ? hasLostMost(left, paths, known.files) : known.passing?.includes(place)
  })
}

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

/**
 * A service may go on for days after its folder or its database was deleted, so a new record of that run keeps the
 * files of a place that is now empty. A folder through which files only pass is still there, and has no database.
 */
export const keepVanished = (record: DataRecord, known: DataRecord): void => {
  const [was, is] = [listLasting(known.files), listLasting(record.files)]
  for (const place of known.places) {
    const paths = was.filter((path) => isBelow(path, place))
    const isStore =
      paths.length === was.length || paths.some((path) => known.files[path]!.content?.schema)
    const isThere = record.places.some((one) => isBelow(place, one))
    if (paths.length === 0 || is.some((path) => isBelow(path, place)) || (isThere && !isStore))
      continue
    if (!isThere) record.places.push(place)
    for (const path of paths) record.files[path] = known.files[path]!
  }
}
