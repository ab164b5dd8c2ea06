/** Compares the data of services with their records, before and after a former version meets it. */
import { seconds } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { capitalised, someOf } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import { type Machine, machineKey } from '../../machine.ts'
import { isWorking } from '../services/surveyor.ts'
import type { ServiceState } from '../services/types.ts'
import type { TimeSpan } from '../types.ts'
import { type DataUpdate, findEmptied, listRewritten, pickData } from './compare.ts'
import { addContents, fillShares, isUntouchedSince, listAgain, listData } from './listing.ts'
import { hasDataOutside, placeLoss } from './outside.ts'
import { identifyVersion } from './recorder.ts'
import { type DatabaseSite, inspectTables, listServers, type Updated } from './tables/inspect.ts'
import { isBeside, type UnreadServer } from './tables/users.ts'
import type { DataRecord, Loss } from './types.ts'

/** The span is that of the update (ms). */
export type DataRollback = TimeSpan &
  Partial<Pick<DataUpdate, 'own' | 'returning'>> & {
    services: readonly string[]
    /** These services are known to fail, although a look may catch one between its crashes. */
    failing?: readonly string[]
  }

/** The data of each service, as a former version is about to find it. */
export type FoundData = Record<string, Pick<DataRecord, 'now' | 'places' | 'shares' | 'files'>>

export type InspectedData = {
  loss: Loss | undefined
  /** This data may be lost, and nothing proves it either way. */
  doubtful?: string | undefined
  /** Jarvis cannot compare the data of these services with its state before the update. */
  unrecorded: string[]
  found: FoundData
}

const listNames = (unread: readonly UnreadServer[]): string[] => [
  ...new Set(unread.map(({ name }) => name)),
]

/** An image replaces nothing while its former container runs. */
const findInstallation = (service: ServiceState, { earliest }: TimeSpan): number | undefined => {
  if (service.kind === 'container') return undefined
  const times = [
    service.program?.changedAt,
    ...(service.usedPackages ?? []).map((one) => one.installedAt),
  ]
  const recent = times.flatMap((at) => (at && at >= earliest - seconds(5) ? at : []))
  return recent.length > 0 ? Math.min(...recent) : undefined
}

const pickWorst = (losses: readonly (Loss | undefined)[]): Loss | undefined =>
  losses.find((loss) => loss?.elsewhere) ?? losses.find((loss) => loss !== undefined)

const listRecords = (site: DatabaseSite, machine: Machine, { name }: ServiceState): DataRecord[] =>
  site.changes.versions.dataOf(machineKey(machine))[name] ?? []

/** Lists the files of a service beside its last record from before the update. Throws `unreachable` if it cannot. */
const readUpdate = async (
  site: DatabaseSite,
  machine: Machine,
  service: ServiceState,
  going: Omit<DataRollback, 'services'>,
): Promise<DataUpdate & { isRecorded: boolean }> => {
  const [key, reach] = [machineKey(machine), { ssh: site.ssh, machine }]
  const { lagMs = 0 } = site.changes.surveyOf(key) ?? {}
  const [records, inside] = [listRecords(site, machine, service), site.insideOf(key)]
  const toGuestTime = (at: number): number => (at - lagMs) / 1000
  const known = records.find(({ at }) => at < going.latest)
  const earliest = toGuestTime(going.earliest)
  const record = known ?? { now: earliest, places: [], files: {}, loadedAt: 0 }
  const present = await listData(reach, service, record)
  const installedAt = findInstallation(service, going)
  const isProved = records.some(
    ({ at, loadedAt }) => at >= going.latest && loadedAt > record.loadedAt + seconds(5),
  )
  const works = !!inside && isWorking(service, inside) && !going.failing?.includes(service.name)
  const update: DataUpdate = {
    record,
    present,
    earliest,
    installedAt: installedAt && toGuestTime(installedAt),
    hasWorked: isProved || works,
    program: Object.keys(service.program?.places ?? {}),
    own: going.own ?? [],
    returning: going.returning ?? [],
  }
  await addContents(reach, present, listRewritten(update))
  return { ...update, isRecorded: known !== undefined }
}

/** With `readsAll`, `found` has the checksums for `findEmptyStart`. Throws `unreachable` if the data cannot be listed. */
export const inspectData = async (
  site: DatabaseSite,
  machine: Machine,
  going: DataRollback,
  { readsAll = false } = {},
): Promise<InspectedData> => {
  const [key, reach] = [machineKey(machine), { ssh: site.ssh, machine }]
  const [{ services = [] } = {}, inside] = [site.changes.surveyOf(key), site.insideOf(key)]
  // No survey has a container that only prepares a start, and then ends.
  const isUnseen = (name: string): boolean =>
    !services.some((one) => one.name === name) &&
    !inside?.containers?.some((one) => one.name === name && one.exitCode === 0)
  const result: InspectedData = {
    loss: undefined,
    unrecorded: going.services.filter(isUnseen),
    found: {},
  }
  const clients: Updated[] = []
  for (const service of services.filter(({ name }) => going.services.includes(name))) {
    const update = await readUpdate(site, machine, service, going)
    const { present, hasWorked, isRecorded } = update
    const { loss, doubtful } = placeLoss(site, machine, update)
    result.doubtful ??= doubtful
    if (!isRecorded || doubtful) result.unrecorded.push(service.name)
    clients.push({ machine, service, hasWorked })
    result.loss = pickWorst([result.loss, loss])
    if (!readsAll) continue
    const picked = { ...present, files: pickData(update) }
    const { now, places, shares, files } = fillShares(picked, update.record)
    const unread = Object.entries(files).filter(([, { bytes, content }]) => bytes > 0 && !content)
    await addContents(
      reach,
      { files },
      unread.map(([path]) => [path, 0]),
    )
    result.found[service.name] = { now, places, shares, files }
  }
  const { loss, unread } = await inspectTables(site, clients, going, listServers(site, machine))
  return {
    ...result,
    loss: pickWorst([result.loss, loss]),
    unrecorded: [...new Set([...result.unrecorded, ...listNames(unread)])],
  }
}

/** Tells whether the image `formerId` was the last to write the data of a container. What cannot be read proves nothing. */
export const hasDataOfImage = async (
  site: DatabaseSite,
  machine: Machine,
  container: string,
  formerId: string,
): Promise<boolean> => {
  const { services = [] } = site.changes.surveyOf(machineKey(machine)) ?? {}
  const service = services.find(({ kind, name }) => kind === 'container' && name === container)
  if (!service?.image) return false
  const [record] = listRecords(site, machine, service)
  const former = { ...service, image: { ...service.image, id: formerId } }
  if (record?.version !== identifyVersion(former)) return false
  return isUntouchedSince({ ssh: site.ssh, machine }, service, record).catch(() => false)
}

/** Compares only the tables that the services use. */
export const inspectMigration = async (
  site: DatabaseSite,
  machine: Machine,
  services: readonly ServiceState[],
  update: TimeSpan,
  hasWorked: boolean,
): Promise<Omit<InspectedData, 'found'>> => {
  if (services.length === 0) return { loss: undefined, unrecorded: [] }
  const clients = services.map((service) => ({ machine, service, hasWorked }))
  const { loss, unread } = await inspectTables(site, clients, update, listServers(site, machine))
  return { loss, unrecorded: listNames(unread) }
}

/** Compares the data outside `machine` with its state at `at` (ms), because a rollback does not bring it back. */
export const inspectElsewhere = async (
  site: DatabaseSite,
  machine: Machine,
  at: number,
  hasWorked = false,
): Promise<{ loss: Loss | undefined; unread: string[] }> => {
  const { services = [] } = site.changes.surveyOf(machineKey(machine)) ?? {}
  const clients = services.map((service) => ({ machine, service, hasWorked }))
  const servers = listServers(site, machine).filter((one) => !isBeside({ machine }, one))
  const span = { earliest: at, latest: at }
  const tables = await inspectTables(site, clients, span, servers)
  const losses = [tables.loss]
  const unread = listNames(tables.unread.filter(({ isElsewhere }) => isElsewhere))
  for (const service of services) {
    const records = listRecords(site, machine, service)
    if (!records.some((one) => hasDataOutside(site, machine, one))) continue
    const going = { ...span, failing: hasWorked ? [] : [service.name] }
    const update = await readUpdate(site, machine, service, going).catch(() => undefined)
    const found = update && placeLoss(site, machine, update)
    if (!update?.isRecorded || found?.doubtful) unread.push(service.name)
    losses.push(found?.loss)
  }
  return { loss: losses.find((loss) => loss?.elsewhere), unread }
}

/** Returns a sentence if the guest, once rolled back to `at` (ms), may not fit the data that it keeps outside. */
export const warnOfDataElsewhere = async (
  site: DatabaseSite,
  machine: Machine,
  at: number,
  hasWorked: boolean,
): Promise<string[]> => {
  const { loss, unread } = await inspectElsewhere(site, machine, at, hasWorked)
  if (loss) return [`${capitalised(describeLoss(loss))}. This rollback does not reach that data.`]
  return unread.length > 0 ? [`${describeUnrecorded(unread)}.`] : []
}

/** Tells whether a service has begun anew without the data that it has found. */
export const findEmptyStart = async (
  site: DatabaseSite,
  machine: Machine,
  found: FoundData,
): Promise<Loss | undefined> => {
  const reach = { ssh: site.ssh, machine }
  for (const service of site.changes.surveyOf(machineKey(machine))?.services ?? []) {
    const before = found[service.name]
    if (!before || Object.keys(before.files).length === 0) continue
    const present = await listAgain(reach, service, before)
    if (present.lacksShares && before.shares?.length)
      throw new AppError('unreachable', 'The share of the application was not listed in time.')
    const loss = findEmptied(before, present)
    if (loss) return loss
  }
  return undefined
}

const CLAUSES: Record<Loss['how'], (path: string) => string> = {
  moved: (path) =>
    `the update has moved or removed ${path}, so the former version would start without that data`,
  converted: (path) =>
    `the update has rewritten ${path}, so the former version may misread or damage that data`,
  emptied: (path) => `the former version has started without the data in ${path}`,
  migrated: (path) =>
    `the update has migrated the table ${path}, so the former version may misread or damage that data`,
}

/** Returns a clause. */
export const describeLoss = ({ how, path, elsewhere }: Loss): string =>
  CLAUSES[how](`${harmless(path, 200)}${elsewhere ? ` in ${elsewhere}` : ''}`)

/** Returns a clause. */
export const describeUnrecorded = (services: readonly string[]): string =>
  `Jarvis cannot tell what the update has done to the data of ${someOf(services)}, so the former version may not find or understand it`

/** Returns a sentence. */
export const describeDoubt = (doubtful: string): string =>
  `It may have started without the data in ${harmless(doubtful, 200)}.`

export const LOOK_FOR_DATA = 'Look whether the application has its data.'

export const adviseRestore = (elsewhere: string): string =>
  `Repair the newer version, or first bring that data back from a snapshot or backup of ${elsewhere}.`
