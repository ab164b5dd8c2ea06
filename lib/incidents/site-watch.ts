/** One site as incidents watch it: what its rules read, and the problems that they have found. */

import { seconds } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { keyOf, parseKey } from '../base/keys.ts'
import { lazy } from '../base/lazy.ts'
import { keyIn, refIn, type SiteId, splitKey } from '../base/sites.ts'
import type { History } from '../cluster/history/history.ts'
import type { Insides, ServiceOwner } from '../cluster/inside/types.ts'
import type { ProbeResults } from '../cluster/probes/results.ts'
import { findGuest } from '../cluster/state/find-guest.ts'
import { createKnownPools, type KnownPools } from '../cluster/state/known-pools.ts'
import { readMark, WRITE_MARK } from '../cluster/state/last-known.ts'
import { createOwnDisks, type OwnDisks } from '../cluster/state/own-disks.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import { type BrokenReports, createBrokenReports } from './broken-reports.ts'
import type { GuestEnds } from './guest-ends.ts'
import { asItsSiteSees, problemIn } from './in-site.ts'
import type { NodeBoots } from './node-boots.ts'
import { failedServiceOf } from './problems/failed-service.ts'
import { detailOf, type Problem } from './problems/problems.ts'
import { kindInfo } from './problems/registry.ts'
import type { DiagnosisReaders, Scene } from './problems/types.ts'
import type { Incident } from './store.ts'
import type { Tracked } from './track.ts'

/** What the rules read about one site. */
export type WatchedSite = {
  id?: SiteId
  snapshot(): ClusterSnapshot
  probes: ProbeResults
  ends: Pick<GuestEnds, 'all' | 'crashes' | 'accept'>
  boots?: Pick<NodeBoots, 'all'>
  reportOf?: Scene['reportOf']
  storageReasonOf?: Scene['storageReasonOf']
  consumerOf?: Scene['consumerOf']
  inside?: Scene['inside']
  examine?: Insides['examine'] | undefined
  diagnosis?: DiagnosisReaders
  storagesOf?: Scene['storagesOf']
  hardwareOf?: Scene['hardwareOf']
  hasNesting?: Scene['hasNesting']
  checks?(): Scene['checks']
  /** The present outage of this check is no sign of flapping. */
  excuseOutage?(check: string): void
  /** The machine of this check is off on purpose since this time (ms), or no longer. */
  setOffSince?(check: string, since: number | undefined): void
  /** A person says that this offline node is meant to be off. */
  keepNodeOff?(node: string): void
  checkNames?: Scene['checkNames']
  restoreTests?(): Scene['restoreTests']
  openEnvironments?(): Scene['openEnvironments']
  recentUpdates?(): Scene['recentUpdates']
  isWorkedOn?: Scene['isWorkedOn']
  isCopy?: Scene['isCopy']
  recordDisks?: History['recordDisks']
  /** Reads the quick probes of a node again with the next poll. */
  probeAgain?(node: string): void
}

export type SiteWatch = WatchedSite & {
  pools: KnownPools
  ownDisks: OwnDisks
  reports: BrokenReports
  /** By the ids of its problems, which have refs. */
  tracked: Map<string, Tracked>
  /** What its rules found at the last look, in the names of the site and before any merge. */
  found: readonly Problem[]
  /** Why rules have thrown. */
  broken: string
  rechecked: Set<string>
  /** By id, the problems that are gone, but whose services have not been seen with their data. */
  uncompared: Map<string, { doubt?: string }>
  /** By open incident: the checks that have failed with it, and have not passed since. */
  failedChecks: Map<number, string[]>
}

const FAILED_CHECKS = 'failed-checks'

export const createWatch = (db: Db, site: WatchedSite): SiteWatch => ({
  ...site,
  pools: createKnownPools(db, site.id),
  ownDisks: createOwnDisks(db, site.id),
  reports: createBrokenReports(db, site.id),
  tracked: new Map(),
  found: [],
  broken: '',
  rechecked: new Set(),
  uncompared: new Map(),
  failedChecks: new Map(readMark<[number, string[]][]>(db, refIn(site.id, FAILED_CHECKS))),
})

export const saveFailedChecks = (
  db: Db,
  watch: SiteWatch,
  failed: SiteWatch['failedChecks'],
): void => {
  const text = JSON.stringify([...failed])
  if (text === JSON.stringify([...watch.failedChecks])) return
  watch.failedChecks = failed
  try {
    db.run(WRITE_MARK, [refIn(watch.id, FAILED_CHECKS), text])
  } catch {
    // A full disk must not end the watch over the incidents.
  }
}

/** The part of a scene that needs nothing but its site. */
export const readingsOf = (watch: SiteWatch): Omit<Scene, 'now' | 'thresholds' | 'own'> => ({
  site: watch.id,
  unfinished: watch.found.filter(({ id }) => openIn(watch, id)?.problem.step?.isUnfinished),
  snapshot: watch.snapshot(),
  probes: watch.probes,
  ends: watch.ends.all(),
  crashes: watch.ends.crashes(),
  boots: watch.boots?.all(),
  reportOf: watch.reportOf,
  storageReasonOf: watch.storageReasonOf,
  consumerOf: watch.consumerOf,
  inside: watch.inside,
  ...watch.diagnosis,
  storagesOf: watch.storagesOf,
  hardwareOf: watch.hardwareOf,
  hasNesting: watch.hasNesting,
  hadOwnDisk: watch.ownDisks.has,
  brokenReports: watch.reports.all(),
  poolsOf: watch.pools.on,
  checks: watch.checks?.(),
  checkNames: watch.checkNames && lazy(watch.checkNames),
  restoreTests: watch.restoreTests?.(),
  openEnvironments: watch.openEnvironments?.(),
  recentUpdates: watch.recentUpdates?.(),
  isWorkedOn: watch.isWorkedOn,
  isCopy: watch.isCopy,
  ...recallProblems(watch),
})

/** Lists the tracked problems, and each further part of an application as if it were one. */
export const listWithParts = (watch: SiteWatch): Tracked[] =>
  [...watch.tracked.values()].flatMap((entry) => [
    entry,
    ...(entry.problem.parts?.slice(1) ?? []).map(
      ({ problem, since, isConfirmed }): Tracked => ({
        problem: problemIn(watch.id, problem, false),
        since,
        phase: isConfirmed ? entry.phase : 'pending',
        phaseSince: entry.phaseSince,
      }),
    ),
  ])

/** Rules ask for what they have found, whether that has an incident of its own or is a part of an application. */
const recallProblems = (
  watch: SiteWatch,
): Pick<Scene, 'sinceOf' | 'seenAtOf' | 'severityOf' | 'openOn' | 'listKnown'> => {
  const all = lazy(() => new Map(listWithParts(watch).map((one) => [one.problem.id, one])))
  const findOpen = (id: string): Tracked | undefined => {
    const entry = all().get(idIn(watch, id))
    return entry?.phase === 'pending' ? undefined : entry
  }
  return {
    sinceOf: (id) => findOpen(id)?.problem.since ?? findOpen(id)?.since,
    seenAtOf: (id) => all().get(idIn(watch, id))?.since,
    severityOf: (id) => findOpen(id)?.problem.severity,
    openOn: (kind, object) =>
      [...all().values()]
        .filter(({ phase, problem }) => phase !== 'pending' && problem.kind === kind)
        .map(({ problem }) => problem)
        .filter((problem) => problem.object === keyIn(watch.id, object)),
    listKnown: () =>
      [...watch.tracked.values()].map(({ problem }) => ({
        ...asItsSiteSees(problem),
        ...identityOf(problem),
      })),
  }
}

/** The services of a guest that are reported, and so have to prove their recovery, or to show their logs. */
export const listReported = (watch: SiteWatch, key: string): ServiceOwner[] => [
  ...listWithParts(watch)
    .map(({ problem }) => problem)
    .filter(({ object }) => object === keyIn(watch.id, key))
    .flatMap((problem) => failedServiceOf(identityOf(problem)) ?? []),
  ...watch.reports
    .all()
    .flatMap(({ application, machine }) =>
      machine === key
        ? (watch.diagnosis?.applicationsOf?.(key).find(({ id }) => id === application)?.services ??
          [])
        : [],
    ),
]

/** Long enough for a service that restarts; the new reading still arrives before the problem counts. */
const RECHECK_MS = seconds(10)

/** Has nodes probed again, once for each problem that is about to count. `monotonic`: the time in ms. */
export const recheck = (watch: SiteWatch, monotonic: number): void => {
  const due = [...watch.tracked.values()].filter(
    ({ problem, phase, phaseSince }) =>
      phase === 'pending' &&
      kindInfo(problem.kind).isRechecked &&
      monotonic - phaseSince >= RECHECK_MS,
  )
  for (const { problem } of due) {
    if (watch.rechecked.has(problem.id)) continue
    // Only the other nodes can tell whether it is the clock of Jarvis that has jumped.
    const nodes =
      problem.kind === 'clock.wrong'
        ? watch.snapshot().nodes.map(({ name }) => name)
        : // The id of a local storage begins with its node.
          parseKey(splitKey(problem.object).key).ref.split('/', 1)
    for (const node of nodes) watch.probeAgain?.(node)
  }
  watch.rechecked = new Set(due.map(({ problem }) => problem.id))
}

/** `id`: as the site itself names the problem. */
export const idIn = (watch: SiteWatch, id: string): string =>
  id.replace(/ (\S+)/, (_, key) => ` ${keyIn(watch.id, key)}`)

/** In the names of its site. */
export const identityOf = (
  problem: Pick<Problem, 'id' | 'kind' | 'object'>,
): Pick<Problem, 'kind' | 'object' | 'detail'> => ({
  kind: problem.kind,
  object: splitKey(problem.object).key,
  detail: detailOf(problem),
})

export const openIn = (watch: SiteWatch, id: string): Tracked | undefined => {
  const entry = watch.tracked.get(idIn(watch, id))
  return entry?.phase === 'pending' ? undefined : entry
}

export const trackedOf = (incident: Incident, phaseSince: number): Tracked => {
  const {
    kind,
    object,
    name,
    says,
    severity,
    evidence,
    advice: nextStep,
    phase,
    seenSince,
  } = incident
  // No step may rest on a diagnosis from before the start of Jarvis.
  const recorded = incident.outage
  const outage = recorded && { checks: recorded.checks, diagnoses: [] }
  return {
    problem: {
      id: incident.problem,
      kind,
      object,
      name,
      says,
      severity,
      evidence,
      words: incident.words,
      nextStep,
      outage,
      recorded,
    },
    phase,
    since: seenSince,
    phaseSince,
  }
}

/** The key of the node that an object is on, so that a hold of the node covers it. */
export const nodeOf = (
  { guests, storages }: ClusterSnapshot,
  object: string,
): string | undefined => {
  const { kind, ref } = parseKey(object)
  const node =
    kind === 'guest'
      ? findGuest({ guests }, Number(ref))?.node
      : kind === 'storage'
        ? storages.find((s) => s.id === ref && !s.shared)?.nodes[0]
        : undefined
  return node === undefined ? undefined : keyOf('node', node)
}
