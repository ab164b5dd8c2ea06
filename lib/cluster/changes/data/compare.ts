/** Tells from two listings whether an update has moved or converted data, and whether a start has emptied it. Pure. */
import { dirname } from 'node:path'
import { isBelow } from '../../../base/sanitize.ts'
import { isCodeName, isShippedFolder } from '../programs/listing.ts'
import { SUMMED_BYTES } from './scripts.ts'
import type { DataFile, DataListing, DataRecord, Loss } from './types.ts'

/** An update that writes this many files of a program brings a whole release, with its icons and texts. */
export const BURST = 10
/** An updater may move the data this many seconds before it stops the service. */
const PREPARES_S = 5
/** A newer version moves its data within this many seconds of its first start. */
const MIGRATES_S = 60
/** systemd logs a stop after it has sent the signal, and the clock of files lags by a tick. So a stop begins up to this many seconds before its line. */
const STOPS_EARLIER_S = 0.02
/** A new, empty store such as `{"notes":[]}` takes up to this many bytes. */
const EMPTY_BYTES = 32

/** By convention, these files accompany a run or a database. */
const OF_A_RUN = /\.(?:pid|lock)$|-(?:wal|shm|journal)$/
const LOG = /\.log(?:\.[\w-]+){0,2}$/

export type DataUpdate = {
  record: Pick<DataRecord, 'now' | 'files' | 'shares' | 'lacksShares'>
  present: DataListing
  /** The former version still worked at this time. */
  earliest: number
  /** When its code was replaced, which may be before the former version ended. */
  installedAt: number | undefined
  /** The newer version has served people, so what it has written is their work. */
  hasWorked: boolean
  /** The places of the program, and the files among its code that the application has written. */
  program: readonly string[]
  own: readonly string[]
  /** These paths go back in the same job. */
  returning: readonly string[]
}

/** Programs number their segments, sessions and backups, and replace them as they work. */
const toSeries = (path: string): string => path.replace(/[A-Za-z]*\d[A-Za-z\d]*/g, '0')

const sumBytes = (files: readonly DataFile[]): number =>
  files.reduce((sum, { bytes }) => sum + bytes, 0)

/** Logs count only for an application that keeps nothing else. */
const listCounting = (
  files: Record<string, DataFile>,
  isData: (path: string) => boolean,
): string[] => {
  const all = Object.keys(files).filter(
    (path) => files[path]!.bytes > 0 && !OF_A_RUN.test(path) && isData(path),
  )
  return all.some((path) => !LOG.test(path)) ? all.filter((path) => !LOG.test(path)) : all
}

/** An inode is used again, so without a birth time the time of the last write must match too. */
const findRenamed = (
  { identity, bornAt, writtenAt }: DataFile,
  path: string,
  { files }: DataListing,
) =>
  Object.keys(files).find(
    (other) =>
      other !== path &&
      files[other]!.identity === identity &&
      (bornAt > 0 || files[other]!.writtenAt === writtenAt),
  )

/** The time at which the nearest folder above a missing file last lost or got an entry. */
export const findRemoval = (path: string, { folders, now }: DataListing): number => {
  for (let folder = dirname(path); folder !== '/'; folder = dirname(folder))
    if (folders[folder] !== undefined) return folders[folder]!
  return now
}

/** A database in WAL mode is written without a change of its own file. */
const findLastWrite = (path: string, { files }: DataListing): number => {
  const log = files[`${path}-wal`]
  return Math.max(files[path]!.writtenAt, files[path]!.bornAt, log?.bytes ? log.writtenAt : 0)
}

/** What the former version writes while it is being stopped is its own work. At the edge of the stop, either may have written. */
const dateUpdate = ({ present, earliest, installedAt }: DataUpdate) => {
  const { endedAt = present.restartedAt, stoppingAt = endedAt } = present
  const began = Math.min(endedAt ?? installedAt ?? earliest, installedAt ?? Infinity)
  const isOfUpdate = (at: number): boolean =>
    at >= began && (endedAt === undefined || at >= endedAt || at < stoppingAt!)
  const isAtEdge = (at: number): boolean =>
    stoppingAt !== undefined && at < stoppingAt && at >= stoppingAt - STOPS_EARLIER_S
  return { began, isOfUpdate, isAtEdge }
}

/** Outside the folder of a program, everything is data that no package has brought. Inside it, that depends on who has written the file. */
const findData = (update: DataUpdate, began: number): ((path: string) => boolean) => {
  const { record, present, program, own, returning } = update
  const findPlace = (path: string) => program.find((place) => isBelow(path, place))
  const { restartedAt = Infinity } = present
  const findChange = (path: string): number =>
    present.files[path]?.changedAt ?? findRemoval(path, present)
  const touched = Object.keys({ ...record.files, ...present.files }).filter(
    (path) => findPlace(path) && findChange(path) >= began - PREPARES_S && !own.includes(path),
  )
  const code = touched.filter(isCodeName)
  const isRelease = code.length >= BURST
  const isInstalledFirst = !code.some((path) => (present.files[path]?.changedAt ?? 0) > restartedAt)
  const withCode = new Set(
    Object.keys({ ...record.files, ...present.files })
      .filter(isCodeName)
      .map((path) => dirname(path)),
  )
  return (path) => {
    if (returning.some((one) => isBelow(path, one))) return false
    const [place, was, is] = [findPlace(path), record.files[path], present.files[path]]
    if ([was, is].every((file) => !file || file.isShipped)) return false
    if (!place || was?.isWrittenAtWork || own.includes(path)) return true
    const renamed = was && findRenamed(was, path, present)
    if (renamed && (own.includes(renamed) || !(isRelease || isCodeName(path)))) return true
    const isAtTop = path === place || dirname(path) === place
    const isByApplication = isInstalledFirst && findChange(path) > restartedAt
    if (isCodeName(path)) return isByApplication && !is && !isAtTop && !isRelease
    if (isByApplication && (is || !isRelease)) return true
    if (isRelease || isShippedFolder(path.slice(place.length + 1).split('/')[0]!)) return false
    return !is || was?.isNamed === true || !(isAtTop || withCode.has(dirname(path)))
  }
}

const findMoved = (
  update: DataUpdate,
  isData: (path: string) => boolean,
  began: number,
): string | undefined => {
  const { record, present, earliest, hasWorked } = update
  const paths = listCounting(record.files, isData)
  const known = new Set(Object.keys(record.files).map(toSeries))
  // A program drops old members of a series as it works, but only a conversion brings files of a new kind with that.
  const hasNewKind = listCounting(present.files, isData).some(
    (path) => !LOG.test(path) && !known.has(toSeries(path)) && present.files[path]!.bornAt >= began,
  )
  // Without the end of the former run, the data may have been moved at any time since the last look.
  const since = (present.endedAt === undefined ? Math.min(earliest, began) : began) - PREPARES_S
  const gone = paths.filter((path) => !present.files[path] && findRemoval(path, present) >= since)
  const isBornInUpdate = (path: string): boolean => {
    const { bornAt } = present.files[path]!
    return bornAt >= since && bornAt <= (present.restartedAt ?? began) + MIGRATES_S
  }
  const isReplaced = (path: string): boolean => {
    const [series, renamed] = [toSeries(path), findRenamed(record.files[path]!, path, present)]
    const members = Object.keys(present.files).filter((other) => toSeries(other) === series)
    // A folder that gets another number was renamed, or was copied while the update ran.
    const isCopied = members.length > 0 && members.every(isBornInUpdate)
    if ((renamed || isCopied) && present.folders[dirname(path)] === undefined) return false
    if (hasWorked) return members.length > 0
    if (renamed) return present.files[renamed]!.changedAt < began && toSeries(renamed) === series
    const hasSuccessor = members.some(
      (one) => !record.files[one] && present.files[one]!.changedAt < began,
    )
    const staying = members.filter((one) => record.files[one])
    if (hasNewKind) return false
    return hasSuccessor || staying.length > gone.filter((one) => toSeries(one) === series).length
  }
  const lost = gone.filter((path) => !isReplaced(path))
  const weigh = (some: readonly string[]): number => sumBytes(some.map((one) => record.files[one]!))
  if (!hasWorked || 2 * weigh(lost) > weigh(paths)) return lost[0]
  return lost.find((path) => findRenamed(record.files[path]!, path, present))
}

/** The `sum` of `is` covers as many bytes as `was` had. */
const isConverted = (was: DataFile, is: DataFile, path: string, update: DataUpdate): boolean => {
  const [before, after] = [was.content, is.content]
  // A file that was not read in time may have been converted.
  if (!before || !after) return !update.hasWorked || before !== undefined
  if (before.form !== after.form) return true
  if (before.schema && after.schema) {
    const [[cookie, version], [newCookie, newVersion]] = [before.schema, after.schema]
    // VACUUM counts as a change of the schema too, and leaves a smaller file.
    if (version !== newVersion || (cookie !== newCookie && is.bytes >= was.bytes)) return true
    const hasLog = (update.present.files[`${path}-wal`]?.bytes ?? 0) > 0
    return !update.hasWorked && (hasLog || before.sum !== after.sum || is.bytes > SUMMED_BYTES)
  }
  if (update.hasWorked) return false
  const isAppended = before.sum === after.sum && is.bytes >= was.bytes
  if (is.bytes <= SUMMED_BYTES) return !isAppended && before.shape !== after.shape
  return !isAppended || (is.bytes === was.bytes && before.ends[1] !== after.ends[1])
}

/** Lists the files whose content decides, with the number of bytes that each had. */
export const listRewritten = (update: DataUpdate): [path: string, bytes: number][] => {
  const { record, present } = update
  const { began, isOfUpdate } = dateUpdate(update)
  return listCounting(record.files, findData(update, began))
    .filter((path) => present.files[path] && isOfUpdate(findLastWrite(path, present)))
    .map((path) => [path, record.files[path]!.bytes])
}

/** The files of `listRewritten` need their `content`. */
export const findLoss = (update: DataUpdate): Loss | undefined => {
  const { record, present, hasWorked } = update
  const { began, isOfUpdate, isAtEdge } = dateUpdate(update)
  const isData = findData(update, began)
  const moved = findMoved(update, isData, began)
  if (moved) return { how: 'moved', path: moved }
  for (const [path] of listRewritten(update)) {
    const [was, is] = [record.files[path]!, present.files[path]!]
    if (LOG.test(path) && is.bytes > 0) continue
    if (isEmptied(was, is) && was.identity !== is.identity) return { how: 'moved', path }
    // A last save changes the content as work does, so only a new form or schema tells a conversion from it.
    const mayBeWork = hasWorked || isAtEdge(findLastWrite(path, present))
    if (isConverted(was, is, path, { ...update, hasWorked: mayBeWork }))
      return { how: 'converted', path }
  }
  if (hasWorked) return undefined
  // A file that the record lacks, or had empty, has only its times.
  for (const path of listCounting(present.files, isData)) {
    const { bornAt, changedAt } = present.files[path]!
    if (record.files[path]?.bytes || LOG.test(path) || bornAt === 0 || isOfUpdate(bornAt)) continue
    const writtenAt = findLastWrite(path, present)
    if (isOfUpdate(writtenAt) && !isAtEdge(writtenAt)) return { how: 'converted', path }
    if (bornAt > record.now && isOfUpdate(changedAt) && isOfUpdate(findRemoval(path, present)))
      return { how: 'moved', path }
  }
  return undefined
}

/** Returns a file that was rewritten at the edge of the stop, where nothing tells a last save from a conversion. */
export const findDoubtAtStop = (update: DataUpdate): string | undefined => {
  const { record, present, hasWorked } = update
  const { began, isOfUpdate, isAtEdge } = dateUpdate(update)
  if (hasWorked) return undefined
  return listCounting(present.files, findData(update, began)).find((path) => {
    const [was, writtenAt] = [record.files[path], findLastWrite(path, present)]
    if (LOG.test(path) || !isOfUpdate(writtenAt) || !isAtEdge(writtenAt)) return false
    return !was?.bytes || isConverted(was, present.files[path]!, path, update)
  })
}

/** Other machines write to a share at any time, so a loss there is the update's only if the file, its folder or a new file of data dates from its first start, or the file has a new schema. */
export const hasTraceOfUpdate = (update: DataUpdate, place: string, lost: string): boolean => {
  const { record, present } = update
  const { began } = dateUpdate(update)
  const isOfStart = (at: number): boolean =>
    at >= began - PREPARES_S && at <= (present.restartedAt ?? began) + MIGRATES_S
  const [before, after] = [record, present].map(({ files }) => files[lost]?.content?.schema)
  if (`${before ?? after}` !== `${after ?? before}`) return true
  if (!present.files[lost] && isOfStart(findRemoval(lost, present))) return true
  const isNew = (path: string): boolean =>
    !record.files[path] && !LOG.test(path) && !OF_A_RUN.test(path) && isBelow(path, place)
  return Object.entries(present.files).some(
    ([path, { bornAt, changedAt }]) =>
      (path === lost || isNew(path)) && (isOfStart(bornAt) || isOfStart(changedAt)),
  )
}

/** A compaction keeps the first or the last entry, and the file of a database. */
const isEmptied = (was: DataFile, is: DataFile): boolean => {
  if (is.bytes === 0) return true
  if (2 * is.bytes > was.bytes) return false
  if (was.content?.schema) return was.identity !== is.identity
  const hasSameEnd = was.content?.ends.some((end) => is.content?.ends.includes(end))
  return !hasSameEnd && (is.bytes <= EMPTY_BYTES || 20 * is.bytes < was.bytes)
}

/** Lists the files that have shrunk since `record`, which need their `content` for `findEmptied`. */
export const listShrunk = ({ files }: Pick<DataListing, 'files'>, present: DataListing): string[] =>
  Object.keys(files).filter((path) => (present.files[path]?.bytes ?? Infinity) < files[path]!.bytes)

/** Lists the files whose loss would be a loss of data. */
export const listLasting = (files: Record<string, DataFile>): string[] =>
  listCounting(files, (path) => !LOG.test(path))

/** Returns a test for a file of `before` that is deleted without a successor, set aside or emptied. */
export const isGone = (
  before: Record<string, DataFile>,
  present: DataListing,
): ((path: string) => boolean) => {
  const series = new Set(Object.keys(present.files).map(toSeries))
  return (path) => {
    const [was, is] = [before[path]!, present.files[path]]
    if (!is) return !series.has(toSeries(path))
    const isSetAside = findRenamed(was, path, present) !== undefined && 2 * is.bytes <= was.bytes
    return isSetAside || isEmptied(was, is)
  }
}

export const hasLostMost = (
  lost: readonly string[],
  all: readonly string[],
  files: Record<string, DataFile>,
): boolean => {
  const weigh = (some: readonly string[]): number => sumBytes(some.map((one) => files[one]!))
  return 2 * weigh(lost) > weigh(all)
}

/** `before` has the data as the former version has found it, and `present` has the data after its start. */
export const findEmptied = (
  { files }: Pick<DataListing, 'files'>,
  present: DataListing,
): Loss | undefined => {
  const paths = listLasting(files)
  const lost = paths.filter(isGone(files, present))
  return hasLostMost(lost, paths, files) ? { how: 'emptied', path: lost[0]! } : undefined
}

/** Returns the files of a listing that are data, and so are worth comparing after a start. */
export const pickData = (update: DataUpdate): Record<string, DataFile> => {
  const { record, present } = update
  const isData = findData(update, dateUpdate(update).began)
  return Object.fromEntries(
    Object.entries(present.files).filter(([path]) => record.files[path] && isData(path)),
  )
}
