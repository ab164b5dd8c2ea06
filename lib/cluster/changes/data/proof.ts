/** A service that has begun anew passes its checks, so the end of its outage waits for a look at its data. */
import { type Clock, minutes, seconds } from '../../../base/clock.ts'
import type { ServiceOwner } from '../../inside/types.ts'
import { type Machine, machineKey } from '../../machine.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import type { FileDifference } from '../baseline/types.ts'
import type { ServiceState, Survey } from '../services/types.ts'
import type { VersionStore } from '../version-store.ts'
import { dropBelow } from './listing.ts'
import { isUnlisted, listLostPlaces, SEEN_LATE_MS } from './missing.ts'
import { pickMoves } from './moves.ts'
import { compareWithRecord, isAcceptedSince } from './recorder.ts'
import type { DataRecord, DataRecords, MovedFolder } from './types.ts'

/** `since` is the beginning of the outage (ms), and `backSince` its end (monotonic ms). */
export type Recovery = {
  machine: Machine
  services: readonly string[]
  since: number
  backSince: number
  /** No check shows when these services have finished their start. */
  isUnwatched?: boolean
}

/** `places` have lost their data at the time `at` (ms). `isUnlisted`: some of its data, or all of it, could not be listed. */
export type LackingService = {
  name: string
  at: number
  places: string[]
  isUnlisted: boolean
  moves: MovedFolder[]
}

/** Each `key` is that of a machine. */
export type DataProof = {
  /** Returns the services that have data that Jarvis knows of. */
  listWithData(key: string): ServiceOwner[]
  /** Starts the comparison, and returns true once it has ended. Its findings are in `listLacking`. */
  hasCompared(recovery: Recovery): boolean
  /** Looks now whether the services that lack their data have it again, and where it lies. Never rejects. */
  compareAgain(machine: Machine): Promise<void>
  /** The whole machine has been down since this time (ms). What its services lack at their next starts is reported. */
  suspect(key: string, since: number): void
  listLacking(key: string): readonly LackingService[]
  /** The owner has looked at the data of the service. */
  accept(key: string, service: string): void
  /** Call it when the records of the machine have changed. */
  forget(key: string): void
}

type Options = {
  clock: Pick<Clock, 'now' | 'monotonic'>
  ssh: Pick<Ssh, 'exec'>
  versions: Pick<VersionStore, 'dataOf' | 'saveData'>
  surveyOf(key: string): Survey | undefined
  /** Compares the machine with the baseline with which the service has last worked. */
  listDifferences(machine: Machine, service: ServiceState): Promise<readonly FileDifference[]>
  /** Runs the work after all other work on the records of the machine. It never rejects. */
  enqueue(key: string, work: () => Promise<void>): Promise<void>
}

const RETRIES_MS = seconds(30)
/** If the data cannot be listed for this long, the owner is asked to look. */
const GIVES_UP_MS = minutes(3)
/** The services of a machine that was down have started, and have a new record, within this time. */
export const STARTS_MS = minutes(30)
/** A program that finds its store damaged sets it aside some seconds after systemd or Docker calls it started. */
const SETTLES_MS = seconds(30)

/** Its times are monotonic (ms). */
type Attempt = { askedAt: number; dueAt: number; hasEnded?: true }

const hasData = (record: DataRecord | undefined): boolean =>
  record !== undefined && (record.missing !== undefined || Object.keys(record.files).length > 0)

export const createDataProof = ({
  clock,
  ssh,
  versions,
  surveyOf,
  listDifferences,
  enqueue,
}: Options): DataProof => {
  const attempts = new Map<string, Attempt>()
  const suspected = new Map<string, { since: number; until: number }>()
  const lacking = new Map<string, LackingService[]>()
  const withData = new Map<string, ServiceOwner[]>()

  const update = (key: string, name: string, change: (record: DataRecord) => DataRecord): void => {
    const all: DataRecords = versions.dataOf(key)
    const [newest, ...older] = all[name] ?? []
    if (newest) versions.saveData(key, { ...all, [name]: [change(newest), ...older] })
    lacking.delete(key)
    withData.delete(key)
  }

  /** Returns false if it has to be tried again. */
  const compare = async (
    service: ServiceState,
    { machine, since }: Pick<Recovery, 'machine' | 'since'>,
    { askedAt }: Pick<Attempt, 'askedAt'>,
  ): Promise<boolean> => {
    const [key, at] = [machineKey(machine), clock.now()]
    const [record] = versions.dataOf(key)[service.name] ?? []
    if (!hasData(record)) return true
    const found = await compareWithRecord({ ssh, machine }, service, record!, at).catch(
      () => undefined,
    )
    const missing = found ? found.missing : record!.missing
    const counts = missing?.isReported || (missing?.place && missing.at >= since - SEEN_LATE_MS)
    const isUnseen = !counts && (!found || found.isPartial)
    if (isUnseen && clock.monotonic() - askedAt < GIVES_UP_MS) return false
    const told = counts ? missing : isUnseen ? { at, files: {} } : undefined
    const moves =
      counts && missing.place
        ? await listDifferences(machine, service).then(
            (differences) => pickMoves(differences, missing, record!),
            () => missing.moves,
          )
        : undefined
    update(key, service.name, (one) =>
      isAcceptedSince(record, one)
        ? one
        : { ...one, missing: told ? { ...told, moves, isReported: true } : missing },
    )
    return true
  }

  const reportNoted = (key: string): void => {
    const { since = 0, until = 0 } = suspected.get(key) ?? {}
    if (clock.now() > until) return
    for (const [name, [record]] of Object.entries(versions.dataOf(key))) {
      const { missing } = record ?? {}
      if (missing?.place && missing.at >= since - SEEN_LATE_MS)
        update(key, name, (one) => ({ ...one, missing: { ...missing, isReported: true } }))
    }
  }

  return {
    suspect(key, since) {
      const isKnown = suspected.get(key)?.since === since
      suspected.set(key, { since, until: clock.now() + STARTS_MS })
      if (!isKnown) reportNoted(key)
    },
    listWithData(key) {
      if (!withData.has(key)) {
        const all = versions.dataOf(key)
        const services = (surveyOf(key)?.services ?? []).filter(({ name }) =>
          hasData(all[name]?.[0]),
        )
        withData.set(
          key,
          services.map(({ kind, name }) => ({ kind, name })),
        )
      }
      return withData.get(key)!
    },
    hasCompared(recovery) {
      const { services, backSince, isUnwatched } = recovery
      const askedAt = clock.monotonic()
      const key = machineKey(recovery.machine)
      const id = [key, ...services].join()
      // One comparison serves all outages that had ended before it was asked for.
      if ((attempts.get(id)?.askedAt ?? -Infinity) < backSince)
        attempts.set(id, { askedAt, dueAt: askedAt + (isUnwatched ? SETTLES_MS : 0) })
      const attempt = attempts.get(id)!
      if (attempt.hasEnded || clock.monotonic() < attempt.dueAt) return attempt.hasEnded === true
      attempt.dueAt = Infinity
      void enqueue(key, async () => {
        const results = []
        for (const service of surveyOf(key)?.services ?? [])
          if (services.includes(service.name))
            results.push(await compare(service, recovery, attempt))
        if (results.every(Boolean)) attempt.hasEnded = true
      }).then(() => {
        attempt.dueAt = clock.monotonic() + RETRIES_MS
      })
      return false
    },
    compareAgain(machine) {
      const key = machineKey(machine)
      return enqueue(key, async () => {
        for (const service of surveyOf(key)?.services ?? []) {
          const { at: since = 0, isReported } =
            versions.dataOf(key)[service.name]?.[0]?.missing ?? {}
          if (isReported) await compare(service, { machine, since }, { askedAt: clock.monotonic() })
        }
      })
    },
    listLacking(key) {
      if (!lacking.has(key))
        lacking.set(
          key,
          Object.entries(versions.dataOf(key)).flatMap(([name, [record]]) => {
            const { missing } = record ?? {}
            const places = listLostPlaces(missing).map(({ place }) => place)
            if (!missing?.isReported) return []
            const { at, moves = [] } = missing
            return { name, at, places, isUnlisted: isUnlisted(missing), moves }
          }),
        )
      return lacking.get(key)!
    },
    accept: (key, service) =>
      update(key, service, ({ missing, ...record }) => {
        const lost = listLostPlaces(missing).map(({ place }) => place)
        // A record from before the loss would lead to the same finding again.
        return dropBelow(record, missing && record.at < missing.at ? lost : [])
      }),
    forget(key) {
      lacking.delete(key)
      withData.delete(key)
      reportNoted(key)
    },
  }
}
