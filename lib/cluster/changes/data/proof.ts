/** A service that has begun anew passes its checks, so the end of its outage waits for a look at its data. */
import { type Clock, minutes, seconds } from '../../../base/clock.ts'
import type { ServiceOwner } from '../../inside/types.ts'
import { type Machine, machineKey } from '../../machine.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import type { FileDifference } from '../baseline/types.ts'
import type { ServiceState, Survey } from '../services/types.ts'
import type { VersionStore } from '../version-store.ts'
import { dropBelow } from './listing.ts'
import { pickMoves } from './moves.ts'
import { compareWithRecord, listToCompare } from './recorder.ts'
import {
  dropReported,
  hasReport,
  isAcceptedSince,
  isOfOutage,
  listReported,
  reportOutage,
} from './reports.ts'
import type { DataRecord, DataRecords, Findings, MovedFolder } from './types.ts'

/** `since` is the beginning of the outage (ms), and `backSince` its end (monotonic ms). */
export type Recovery = {
  machine: Machine
  services: readonly string[]
  since: number
  backSince: number
  /** No check shows when these services have finished their start. */
  isUnwatched?: boolean
}

/** `places` have lost their data, the last of them at the time `at` (ms). `isUnlisted`: some of its data, or all of it, could not be listed. */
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
  record !== undefined &&
  Boolean(record.losses?.length || record.unlisted || Object.keys(record.files).length)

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

  /** Returns false if the owner has dismissed a loss meanwhile, which the findings would bring back. */
  const save = async (
    machine: Machine,
    service: ServiceState,
    record: DataRecord,
    findings: Findings,
  ): Promise<boolean> => {
    const [key, reported] = [machineKey(machine), listReported(findings)]
    const moves =
      reported.length > 0
        ? await listDifferences(machine, service).then(
            (differences) => pickMoves(differences, reported, record),
            () => record.moves,
          )
        : undefined
    if (isAcceptedSince(record, versions.dataOf(key)[service.name]?.[0])) return false
    update(key, service.name, (one) => ({ ...one, ...findings, moves }))
    return true
  }

  /** Returns false if it has to be tried again. */
  const compare = async (
    service: ServiceState,
    { machine, since }: Pick<Recovery, 'machine' | 'since'>,
    { askedAt }: Pick<Attempt, 'askedAt'>,
  ): Promise<boolean> => {
    const at = clock.now()
    const [record] = versions.dataOf(machineKey(machine))[service.name] ?? []
    if (!record || !hasData(record)) return true
    const { losses = [], unlisted } = await compareWithRecord(
      { ssh, machine },
      service,
      record,
      at,
    ).catch((): Findings => ({ losses: record.losses, unlisted: record.unlisted ?? { at } }))
    const isKnown = unlisted?.isReported || losses.some((one) => isOfOutage(one, since))
    if (unlisted && !isKnown && clock.monotonic() - askedAt < GIVES_UP_MS) return false
    return save(machine, service, record, reportOutage({ losses, unlisted }, since))
  }

  const reportNoted = (key: string): void => {
    const { since = 0, until = 0 } = suspected.get(key) ?? {}
    if (clock.now() > until) return
    for (const [name, [record]] of Object.entries(versions.dataOf(key))) {
      if (record?.losses?.some((one) => !one.isReported && isOfOutage(one, since)))
        update(key, name, (one) => ({ ...one, ...reportOutage(one, since) }))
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
          const [record] = versions.dataOf(key)[service.name] ?? []
          if (!record || !hasReport(record)) continue
          // Without an outage, only data that was out of sight can show a new loss.
          const compared = record.unlisted ? listToCompare(service, record) : []
          const found = await compareWithRecord(
            { ssh, machine },
            service,
            record,
            clock.now(),
            compared,
          ).catch(() => undefined)
          if (found) await save(machine, service, record, found)
        }
      })
    },
    listLacking(key) {
      if (!lacking.has(key))
        lacking.set(
          key,
          Object.entries(versions.dataOf(key)).flatMap(([name, [record]]) => {
            if (!record || !hasReport(record)) return []
            const { unlisted, moves = [] } = record
            const reported = listReported(record)
            const times = [...reported, ...(unlisted?.isReported ? [unlisted] : [])].map(
              ({ at }) => at,
            )
            const places = [...new Set(reported.map(({ place }) => place))]
            return {
              name,
              at: Math.max(...times),
              places,
              isUnlisted: unlisted !== undefined,
              moves,
            }
          }),
        )
      return lacking.get(key)!
    },
    accept: (key, service) =>
      update(key, service, (record) => {
        // A record from before the loss would lead to the same finding again.
        const later = listReported(record).filter(({ firstAt }) => record.at < firstAt)
        return dropBelow(
          { ...record, ...dropReported(record) },
          later.map(({ place }) => place),
        )
      }),
    forget(key) {
      lacking.delete(key)
      withData.delete(key)
      reportNoted(key)
    },
  }
}
