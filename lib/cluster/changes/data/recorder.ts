/** Notes the data of each service while it works, so that Jarvis can tell later what an update has done to it. */
import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import { type Clock, days, hours, minutes, seconds } from '../../../base/clock.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { hasSupervisor } from '../../inside/home-assistant.ts'
import { machineKey } from '../../machine.ts'
import { isCodeName } from '../programs/listing.ts'
import { identifyProgram } from '../programs/program.ts'
import type { ServiceState, Survey } from '../services/types.ts'
import type { VersionStore } from '../version-store.ts'
import { BURST } from './compare.ts'
import {
  addContents,
  dropBelow,
  fillShares,
  hasRunSince,
  listAgain,
  listData,
  type MachineAccess,
  readContents,
} from './listing.ts'
import { followLosses } from './losses.ts'
import { keepVanished, listAbandoned, listMadeAgain, listPassing } from './missing.ts'
import { dropReported, hasReport, isAcceptedSince, reportSince } from './reports.ts'
import { readServer } from './tables/reading.ts'
import type { ServerRecord } from './tables/types.ts'
import type { DataFile, DataRecord, DataRecords, Findings, LostPlace } from './types.ts'

export const RENEWS_MS = hours(1)
/** Going back may skip two later versions. */
const MOST_VERSIONS = 3
/** An installer may add files for this long after its last code. */
const INSTALLS_MS = minutes(1)
/** By then a baseline has the last write of a file, and the edit of a setting no longer makes it data. */
const RESTS_MS = days(2)

/** `isProved`: the service has worked for some minutes since its last start. */
export type Working = { service: ServiceState; isProved: boolean }

export const identifyVersion = ({ program, image, usedPackages = [] }: ServiceState): string => {
  const packages = usedPackages.map(({ name, version }) => `${name}=${version}`)
  const parts = [program && identifyProgram(program), image?.id, image ? [] : packages]
  return createHash('sha256').update(parts.join()).digest('hex').slice(0, 16)
}

/** Marks what was written while the service worked. In the folder of a program, so are the other files of such a subfolder. */
export const markWrittenAtWork = (
  files: Record<string, DataFile>,
  { program, loadedAt = 0 }: ServiceState,
  known: DataRecord | undefined,
  lagMs: number,
): void => {
  const places = Object.keys(program?.places ?? {})
  const isInside = (path: string): boolean => places.some((one) => isBelow(path, one))
  const isAfter = (path: string, at: number): boolean =>
    seconds(files[path]!.writtenAt) + lagMs > at + seconds(1)
  for (const path of Object.keys(files).filter((one) => !isInside(one)))
    if (
      isAfter(path, loadedAt) ||
      (known?.files[path]?.isWrittenAtWork && isAfter(path, known.at - RESTS_MS))
    )
      files[path]!.isWrittenAtWork = true
  if (!program) return
  const inside = Object.keys(files).filter(isInside)
  const installedAt = program.changedAt ?? Infinity
  const since = Math.min(Math.max(installedAt, loadedAt), installedAt + INSTALLS_MS)
  const others = inside.filter((path) => !isCodeName(path))
  const written = others.filter(
    (path) => known?.files[path]?.isWrittenAtWork || isAfter(path, since),
  )
  // The kept copy of a site is renewed with each post, and that of any other program with its next start.
  const code = inside.filter((path) => isCodeName(path) && isAfter(path, loadedAt))
  if (code.length < BURST && !program.isSite) written.push(...code)
  const folders = written.map((path) => dirname(path)).filter((one) => !places.includes(one))
  for (const path of [...written, ...others.filter((one) => folders.includes(dirname(one)))])
    files[path]!.isWrittenAtWork = true
}

/** `at` is in ms. Only the files that were written since `known` are read. */
export const takeRecord = async (
  reach: MachineAccess,
  service: ServiceState,
  known: DataRecord | undefined,
  { at, lagMs = 0 }: Pick<Survey, 'at' | 'lagMs'>,
): Promise<DataRecord> => {
  const version = identifyVersion(service)
  const ofVersion = known?.version === version ? known : undefined
  const listing = fillShares(await listData(reach, service), ofVersion)
  const { now, places, shares, lacksShares, files, container, hasServer, hasLargeDisk } = listing
  for (const [path, file] of Object.entries(files))
    if (known?.files[path]?.changedAt === file.changedAt) file.content = known.files[path].content
  const unread = Object.entries(files).filter(([, { bytes, content }]) => bytes > 0 && !content)
  const wanted = unread.map(([path, { bytes }]) => [path, bytes] as const)
  for (const [path, content] of await readContents(reach, wanted))
    if (files[path]) files[path].content = content
  markWrittenAtWork(files, service, known, lagMs)
  const { loadedAt = 0 } = service
  return {
    at,
    version,
    loadedAt,
    now,
    places,
    shares,
    lacksShares,
    files,
    births: listing.births,
    container,
    hasServer,
    hasLargeDisk,
  }
}

const hasStartedSince = ({ loadedAt = 0 }: ServiceState, record: DataRecord): boolean =>
  loadedAt > record.loadedAt + seconds(5)

/** A new version gets its first record only once it has proved itself, because that record says that it has worked. */
const isDue = (
  { service, isProved }: Working,
  last: DataRecord | undefined,
  at: number,
): boolean => {
  if (last?.version !== identifyVersion(service)) return isProved
  // A listing may wake a disk, while a database server keeps its own disk awake anyway.
  const restsMs = last.hasLargeDisk && !last.hasServer ? days(1) : RENEWS_MS / 2
  return at - last.at >= restsMs || hasStartedSince(service, last)
}

/**
 * Looks for new losses in `compared`, and for the return of all former ones. `at` is in ms. Throws `unreachable` if
 * nothing can be listed.
 */
export const compareWithRecord = async (
  reach: MachineAccess,
  service: ServiceState,
  record: DataRecord,
  at: number,
  compared: string[] = record.places,
): Promise<Findings & { losses: LostPlace[] }> => {
  const { losses: lost = [], unlisted: doubt, moves } = record
  const files: DataRecord['files'] = Object.assign(
    {},
    ...lost.map((one) => one.files),
    record.files,
  )
  const present = await listAgain(reach, service, { ...record, files })
  await addContents(reach, present, listMadeAgain(record, present))
  const places = [...record.places, ...lost.map(({ place }) => place)]
  const reached = dropBelow(present, listAbandoned({ places, files }, present))
  const silent = present.lacksShares ? (record.shares ?? []) : []
  const program = Object.keys(service.program?.places ?? {})
  const inSight = { ...dropBelow(record, silent), places: compared }
  const found = followLosses(inSight, reached, program, at)
  // What was out of sight at the end of an outage still belongs to that outage.
  const losses = doubt?.isReported ? reportSince(found, doubt.at) : found
  // A share that was silent before the start is no news, but one that has fallen silent with it stays in doubt.
  const isPartial = silent.length > 0 && (!record.lacksShares || doubt !== undefined)
  return {
    losses,
    unlisted: isPartial ? (doubt ?? { at }) : undefined,
    moves: hasReport({ losses }) ? moves : undefined,
  }
}

/** What a service removes within one run is its work, so only what was out of sight remains to be compared then. */
export const listToCompare = (service: ServiceState, record: DataRecord): string[] => {
  if (hasStartedSince(service, record)) return record.places
  if (record.lacksShares) return record.shares ?? []
  return record.unlisted ? record.places : []
}

/** The end of an outage may come long after the start, so the new record notes what that start has lacked. */
const carryOver = async (
  reach: MachineAccess,
  service: ServiceState,
  known: DataRecord,
  record: DataRecord,
): Promise<void> => {
  const isNewRun = hasStartedSince(service, known)
  const compares =
    hasReport(known) || known.unlisted || (isNewRun && Object.keys(known.files).length > 0)
  const { losses, unlisted, moves } = compares
    ? await compareWithRecord(reach, service, known, record.at, listToCompare(service, known))
    : known
  Object.assign(record, { losses, unlisted, moves })
  record.passing = isNewRun ? known.passing : listPassing(record, known)
  if (!isNewRun) keepVanished(record, known)
}

/** A server that does not answer keeps its record. `now` is in ms. */
const recordTables = async (
  reach: MachineAccess,
  store: Pick<VersionStore, 'serversOf' | 'saveServers'>,
  servers: readonly ServiceState[],
  working: readonly Working[],
  now: () => number,
): Promise<void> => {
  const key = machineKey(reach.machine)
  const records: ServerRecord[] = []
  for (const { kind, name } of servers) {
    const known = store.serversOf(key).find((one) => one.name === name) ?? { kind, name }
    const isUp = working.some(({ service }) => service.name === name)
    records.push((isUp && (await readServer(reach, known, now)).record) || known)
  }
  store.saveServers(key, records)
}

/** `at` is the time of the look that has found the machine as in `survey` (ms). */
export const recordData = async (
  reach: MachineAccess,
  { versions: store, clock }: { versions: VersionStore; clock: Pick<Clock, 'now'> },
  { services, lagMs }: Survey,
  working: readonly Working[],
  at: number,
): Promise<void> => {
  if (hasSupervisor(services)) return
  const key = machineKey(reach.machine)
  const readAll = (): DataRecords =>
    Object.fromEntries(
      Object.entries(store.dataOf(key)).filter(
        // A reported loss outlasts its service, because its end would be told as the return of the data.
        ([name, [newest]]) => hasReport(newest) || services.some((one) => one.name === name),
      ),
    )
  let all = readAll()
  const failures: unknown[] = []
  for (const one of working) {
    const known = all[one.service.name] ?? []
    if (!isDue(one, known[0], at)) continue
    try {
      const record = await takeRecord(reach, one.service, known[0], { at, lagMs })
      if (known[0]) await carryOver(reach, one.service, known[0], record)
      // An update that has begun since the look may have changed the data already.
      if (!(await hasRunSince(reach, one.service, (at - (lagMs ?? 0)) / 1000))) continue
      all = readAll()
      if (isAcceptedSince(known[0], all[one.service.name]?.[0]))
        Object.assign(record, dropReported(record))
      const former = known.filter(({ version }) => version !== record.version)
      all[one.service.name] = [record, ...former].slice(0, MOST_VERSIONS)
      store.saveData(key, all)
    } catch (thrown) {
      // One service with a slow disk must not cost the others their records, but a second failure shows a slow machine.
      if (failures.push(thrown) > 1) break
    }
  }
  // Each new record of an application is a reason, because its last update may have migrated tables.
  if (Object.values(all).some(([newest]) => newest?.at === at)) {
    const servers = services.filter(({ name }) => all[name]?.[0]?.hasServer)
    await recordTables(reach, store, servers, working, () => clock.now())
  }
  if (failures.length > 0) throw failures[0]
}
