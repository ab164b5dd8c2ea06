/** Tells from a record and a later listing whether a service runs without the data that it had. Pure. */
import { basename, dirname } from 'node:path'
import { isBelow } from '../../../base/sanitize.ts'
import { BURST, hasLostMost, isGone, listLasting } from './compare.ts'
import type { DataFile, DataListing, DataRecord } from './types.ts'

/** If this folder is newer than a record, the whole disk is a copy, as after a restore. */
export const SYSTEM_FOLDER = '/etc'

export type Recorded = Pick<DataRecord, 'now' | 'places' | 'files'>

/** Returns the topmost folder above a file that was made after `since`, up to its place. */
export const findRemade = (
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

export const isCopyOf = (was: DataFile, is: DataFile | undefined): boolean =>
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

/** Takes two records of one run. A place that was empty in the first stays what it was. */
export const listPassing = (record: DataRecord, known: DataRecord): string[] => {
  const was = listLasting(known.files)
  return record.places.filter((place) => {
    const paths = was.filter((path) => isBelow(path, place))
    const left = paths.filter((path) => !record.files[path])
    return paths.length > 0 ? hasLostMost(left, paths, known.files) : known.passing?.includes(place)
  })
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
