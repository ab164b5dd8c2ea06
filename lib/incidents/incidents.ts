/**
 * Watches the cluster for problems and keeps each as an incident, from its first moment to what ended
 * it. Everything that says what is wrong reads from here.
 */

import { type Clock, days } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { messageOf } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { isKeyOf, keyOf, parseKey } from '../base/keys.ts'
import type { Log } from '../base/log.ts'
import type { EndCause } from '../base/sentences/facts.ts'
import { isServiceOutage } from '../base/sentences/problem.ts'
import { keyIn, type SiteId, splitKey } from '../base/sites.ts'
import type { Application } from '../cluster/applications/types.ts'
import { isMachineKey } from '../cluster/state/machines.ts'
import type { RecentUpdate } from '../cluster/state/past.ts'
import { isAccepted } from './acknowledged.ts'
import { findRepaired, listFailed, type MutableProblem } from './application-mutes.ts'
import { type BackupFailures, createBackupFailures } from './backup-failures.ts'
import { isOutageInMaintenance } from './check-maintenance.ts'
import { diagnosisOf } from './diagnosis/evidence/collect.ts'
import { guestOf, ownObjectOf } from './diagnosis/evidence/failing-checks.ts'
import { isIntended } from './diagnosis/evidence/intended.ts'
import type { Diagnosis } from './diagnosis/record.ts'
import { listDiagnoses, listUpdates } from './diagnosis/record.ts'
import { isUnderWork } from './diagnosis/scene.ts'
import { isSeenBroken } from './diagnosis/suspects/updates.ts'
import {
  explainMootEnd,
  followFailedChecks,
  hasPassedSince,
  isBack,
  isProvedOver,
} from './ending.ts'
import { followActions } from './follow-actions.ts'
import { asItsSiteSees, idAsItsSiteSees, problemIn } from './in-site.ts'
import { createKeptNotes, type KeptNotes } from './kept-notes.ts'
import { createMerger } from './merger.ts'
import { createMutes, type Mutes } from './mutes.ts'
import { type StepOf, withKeptWords, withNextStep } from './next-step.ts'
import { createOwnerAnswers, type OwnerAnswers } from './owner-answers.ts'
import { listPastOutages } from './past-outages.ts'
import { listAwaitedChecks } from './problems/application.ts'
import { findStoryEnd } from './problems/details/node-restart.ts'
import { failedServiceOf } from './problems/failed-service.ts'
import { disksIn, type FullDisk } from './problems/full-disks.ts'
import { lookForProblems, type NextStep, type Problem } from './problems/problems.ts'
import { findOffSince, isDueBack } from './problems/turned-off.ts'
import type { FailedJob, OwnFailure, Scene } from './problems/types.ts'
import { createRecorder } from './recorder.ts'
import {
  awaitsData,
  awaitsDataAfterBoot,
  hasInterrupted,
  judgeRecoveredData,
  suspectInterrupted,
} from './recovered-data.ts'
import { createRestartPolicies, type RestartPolicies } from './restart-policies.ts'
import {
  createWatch,
  identityOf,
  idIn,
  listReported,
  listWithParts,
  nodeOf,
  openIn,
  readingsOf,
  recheck,
  type SiteWatch,
  saveFailedChecks,
  trackedOf,
  type WatchedSite,
} from './site-watch.ts'
import { createIncidentStore, type Incident, type IncidentStore } from './store.ts'
import { createThresholds, type ThresholdSettings } from './thresholds.ts'
import { presentProblems, type Tracked, track } from './track.ts'

export type Incidents = OwnerAnswers & {
  /** What is wrong now, the most urgent first, without what is muted, and without accepted advice. */
  problems(): readonly PresentProblem[]
  /** The same for one site, in its own names. */
  problemsIn(site: SiteId): readonly PresentProblem[]
  /** The same for one object, such as `guest/303`. Cheap enough to call for each problem. */
  problemsOf(object: string): readonly PresentProblem[]
  /** Incidents whose problem is there, the most urgent first. One that is left alone has no next step. */
  active(): Incident[]
  /** Incidents whose problem is gone; they end if it stays away. */
  clearing(): Incident[]
  find(id: number): Incident | undefined
  ended: IncidentStore['ended']
  endedCounts: IncidentStore['endedCounts']
  entries: IncidentStore['entries']
  /** When its problem last came (ms). An incident that comes back keeps its first beginning. */
  beganAt(incident: Incident): number
  /** Gives each problem of a site its next step. Call it on `problems.found`, so that the steps are stored with them. */
  setSteps(site: SiteId, stepOf: StepOf): void
  /** Runbooks are created later. They tell which problems the owner has written a runbook for. */
  watchOwnRunbooks(fits: (problem: Problem) => boolean): void
  /** Names the next step of one incident again, between two polls. */
  setStep(id: number, stepOf: StepOf): NextStep | undefined
  /** Why a check is down, also while a job keeps that from being a problem. */
  diagnose(site: SiteId, check: string): Diagnosis | undefined
  /** The disk that an incident reports as full; undefined without a current reading. */
  diskOf(incident: Incident): FullDisk | undefined
  /** The suspected updates of all that is seen to be broken, also if it is muted, dismissed or not yet reported. */
  blamedUpdates(): (RecentUpdate & { failsSince: number })[]
  /** Looks again now, for example after an action. */
  check(): void
  setState: IncidentStore['setState']
  keptNotes: KeptNotes
  mutes: Mutes
  /** Whether a mute covers the problem: one of its object, of the node that this is on, or of all its applications. */
  isOnHold(problem: MutableProblem): boolean
  /** An outage of several applications is still reported, but no repair may touch the one that is muted. */
  repairsMuted(problem: MutableProblem): boolean
  applicationsOf(problem: MutableProblem): Application[]
  /** Until when (ms) the restart of a node sends the messages about this incident; 0 if it never has. */
  storyEndOf(incident: Incident): number
  /** Adds a part of Jarvis that is created later to those whose failures are problems. */
  watchOwn(failures: IncidentsOptions['own']): void
  /** Jobs are created later, too. */
  watchJobs(jobs: WatchedJobs): void
  /** So is safety. The keys of protected objects decide the order of problems. */
  watchProtection(keys: () => readonly string[]): void
  /** Names what ends the incidents of an object, where no action on it tells. */
  credit(object: string, cause: EndCause): void
  /** The same for one incident. */
  creditTo(id: number, cause: EndCause): void
  thresholds: ThresholdSettings
  restartPolicies: RestartPolicies
  backupFailures: BackupFailures
  sweep(): void
  close(): void
}

type WatchedJobs = {
  listFailed(): readonly FailedJob[]
  /** The key of the machine has its site. */
  isOwnRepair: NonNullable<Scene['isOwnRepair']>
  listVainReverts: NonNullable<Scene['listVainReverts']>
  isRepairing(incident: number): boolean
  /** After a repair, the guest with this key may lack data. */
  mayLackData(machine: string): boolean
  /** The tries to repair a problem that have ended, with that time (ms). */
  listEndedRepairs(): { incident: number; problem: string; endedAt: number; hasFailed: boolean }[]
}

export type PresentProblem = Problem & {
  incident: number
  /** Since when it was seen (ms). */
  since: number
  /** Its object cannot be seen now. */
  isUncertain: boolean
  state?: Incident['state'] | undefined
}

export type IncidentsOptions = {
  db: Db
  clock: Pick<Clock, 'now' | 'monotonic'>
  log: Log
  bus: Pick<Bus<Events>, 'on' | 'emit'>
  /** The problems of Jarvis itself, and of checks without a guest, are looked for with those of the first. */
  sites: readonly WatchedSite[]
  /** Of maintenance windows; UTC by default. */
  timeZone?: string
  backupServers?(): Scene['backupServers']
  /** The applications to which a problem of this object may belong. */
  applicationsOn?(object: string): readonly Application[]
  /** Why Jarvis itself does not work as it should. */
  own(): readonly OwnFailure[]
}

const OF_NO_SITE = ['jarvis', 'check', 'backup-server', 'job']
const KEEP_MS = days(365)

export const createIncidents = (options: IncidentsOptions): Incidents => {
  const { db, clock, log, bus, sites } = options
  const store = createIncidentStore(db)
  const mutes = createMutes(options)
  const thresholds = createThresholds({ db, clock })
  const restartPolicies = createRestartPolicies({ db, clock })
  const backupFailures = createBackupFailures(db)
  const recorder = createRecorder({
    ...options,
    store,
    isBack(incident) {
      const watch = watchOf(incident.object)
      return watch !== undefined && isBack(incident, watch)
    },
    explainMootEnd(incident) {
      const watch = watchOf(incident.object)
      const { doubt } = watch?.uncompared.get(incident.problem) ?? {}
      if (doubt) return doubt
      return watch && explainMootEnd(incident, watch)
    },
    awaitsData: ({ object, problem }) => awaitsData(watchOf(object), problem),
  })
  const { active, reload } = recorder
  const ownParts = [options.own]
  let hasOwnRunbook = (_: Problem): boolean => false
  let jobs: WatchedJobs | undefined
  /** Undefined for an object of a site that was removed. */
  const watchOf = (object: string): SiteWatch | undefined =>
    OF_NO_SITE.includes(parseKey(object).kind)
      ? watches[0]
      : watches.find(({ id }) => id === splitKey(object).site)
  const watches = sites.map((site) => createWatch(db, site))
  for (const [id, incident] of active()) {
    watchOf(incident.object)?.tracked.set(id, trackedOf(incident, clock.monotonic()))
    if (incident.end?.awaitsData) watchOf(incident.object)?.uncompared.set(id, {})
  }
  for (const watch of watches) watch.examine?.((key) => listReported(watch, key))
  recorder.endAll(({ object }) => !watchOf(object), { is: 'moot', why: 'its site was removed' })
  let readProtected = (): readonly string[] => []
  /** Read at most once for each poll, because that builds the dependency graph. */
  let protectedKeys: Set<string> | undefined
  const isProtected = (object: string): boolean => {
    protectedKeys ??= new Set(readProtected())
    return protectedKeys.has(object)
  }
  let index: Index | undefined
  const present = (): Index => {
    index ??= indexOf(new Map(watches.flatMap(({ tracked }) => [...tracked])), isProtected)
    return index
  }
  const merger = createMerger({
    recorder,
    clock,
    log,
    onMerge() {
      index = undefined
    },
  })

  const sceneOf = (watch: SiteWatch): Scene => ({
    now: clock.now(),
    thresholds: (object) => thresholds.of(keyIn(watch.id, object)),
    restartPolicy: (vmid) => restartPolicies.of(vmid, watch.id),
    backupServers: watch === watches[0] ? options.backupServers?.() : undefined,
    failedJobs: watch === watches[0] ? jobs?.listFailed() : undefined,
    hadIncident: (kind, object, endedSince) =>
      openIn(watch, `${kind} ${object}`) !== undefined ||
      store.ended({ object: keyIn(watch.id, object), endedSince }).some((one) => one.kind === kind),
    isMuted: ({ kind, object }: Problem) => isOnHold({ kind, object: keyIn(watch.id, object) }),
    hasOwnRunbook: (problem: Problem) => hasOwnRunbook(problemIn(watch.id, problem, false)),
    isOwnRepair: (machine, change) => jobs?.isOwnRepair(keyIn(watch.id, machine), change) === true,
    listVainReverts: (machine) => jobs?.listVainReverts(keyIn(watch.id, machine)) ?? [],
    lastBackAt(machine, services, since) {
      const outages = listPastOutages(store, keyIn(watch.id, machine), since, (one) =>
        listDiagnoses(one).some(({ service }) => services.includes(service?.name ?? '')),
      )
      return Math.max(0, ...outages.map(({ latest }) => latest))
    },
    awaitsDataAfterBoot: (node) => awaitsDataAfterBoot(node, watch, clock),
    repairsOf: (id) => listRepairs(active().get(idIn(watch, id))),
    relapsesSince({ id, outage }) {
      const open = active().get(idIn(watch, id))
      if (open) return open.times > 1 ? open.openedAt : undefined
      return store.findReturning({ id: idIn(watch, id), outage }, clock.now())?.openedAt
    },
    timeZone: options.timeZone,
    own: watch === watches[0] ? ownFailures() : [],
    ...readingsOf(watch),
  })

  const listRepairs = (open: Incident | undefined): ReturnType<NonNullable<Scene['repairsOf']>> => {
    if (!open) return []
    const ended = (jobs?.listEndedRepairs() ?? []).filter(({ incident }) => incident === open.id)
    return [...ended, ...(open.stage === 'acting' ? [{ problem: open.problem }] : [])].map(
      (repair) => ({ ...repair, problem: idAsItsSiteSees(repair.problem) }),
    )
  }

  const ownFailures = (): OwnFailure[] => {
    const text = watches.find(({ broken }) => broken)?.broken
    return [
      ...ownParts.flatMap((failures) => failures()),
      ...(text ? [{ part: 'rule' as const, text }] : []),
    ]
  }

  /** A short outage counts towards flapping only if nothing else explains it. */
  const excuseOutages = (watch: SiteWatch, scene: Scene, problems: readonly Problem[]): void => {
    for (const state of scene.checks ?? []) {
      const { name } = state.check
      if (state.status !== 'down') continue
      const isExplained = problems.some(
        ({ object, affected }) => object !== ownObjectOf(state) && affected?.includes(name),
      )
      const isCutOff = scene.snapshot.parts.resources.failure?.kind === 'unreachable'
      if (isExplained || isCutOff || isIntended(state, scene)) watch.excuseOutage?.(name)
    }
  }

  const followOffTimes = (watch: SiteWatch, scene: Scene): void => {
    for (const state of scene.checks ?? []) {
      if (state.status === 'up') continue
      const machine = guestOf(state, scene)
      const since = machine && findOffSince(watch, machine, scene)
      const isOver = state.isOff && (!machine || isDueBack(watch, machine, scene))
      if (since !== undefined || isOver) watch.setOffSince?.(state.check.name, since)
    }
  }

  const checkSite = (watch: SiteWatch): void => {
    try {
      watch.pools.learn(watch.snapshot().nodes, watch.probes)
      watch.ownDisks.learn(watch.snapshot())
      watch.recordDisks?.(() => disksIn(sceneOf(watch)))
    } catch (error) {
      log.error('incidents: pools and disks could not be stored', { why: messageOf(error) })
    }
    const scene = sceneOf(watch)
    const look = lookForProblems(scene)
    const why = look.broken.map((b) => `${b.kind}: ${b.why}`).join('; ')
    if (why && why !== watch.broken) log.error('incidents: a rule failed', { why })
    watch.broken = why
    watch.found = look.found
    excuseOutages(watch, scene, look.problems)
    followOffTimes(watch, scene)
    try {
      backupFailures.record(watch.id, look.found, watch.snapshot().backups)
    } catch (error) {
      log.error('incidents: failed backups could not be stored', { why: messageOf(error) })
    }
    const isOwn = ({ object }: { object: string }): boolean => watchOf(object) === watch
    const listAwaited = (problem: Problem): string[] =>
      active().has(problem.id)
        ? listAwaitedChecks({ ...problem, ...identityOf(problem) }, look.problems, scene)
        : []
    const findSuccessor = (problem: Problem): string | undefined => {
      const checks = listAwaited(problem)
      const cause = look.problems.find(({ affected }) =>
        affected?.some((name) => checks.includes(name)),
      )
      return look.successorOf(identityOf(problem)) ?? cause?.id
    }
    const mayLackData = (problem: Problem): boolean => {
      if (!isServiceOutage(problem)) return false
      const others = [problem, ...(problem.parts ?? []).map((part) => part.problem)].flatMap(
        ({ outage }) => outage?.diagnoses[0]?.errorIn?.machine ?? [],
      )
      const machines = [problem.object, ...others.map((other) => keyIn(watch.id, other))]
      return machines.some((machine) => jobs?.mayLackData(machine))
    }
    const judgeData = (problem: Problem): ReturnType<typeof judgeRecoveredData> => {
      const [entry, incident] = [watch.tracked.get(problem.id), active().get(problem.id)]
      if (!entry || !incident || !hasInterrupted(problem)) return undefined
      if (!seen.isOver(problem) || explainMootEnd(incident, watch)) return undefined
      return judgeRecoveredData(entry, watch, clock)
    }
    const seen: Parameters<typeof track>[1] = {
      problems: look.problems
        .filter(
          ({ object }) =>
            !(isKeyOf('guest', object) && watch.isCopy?.(Number(parseKey(object).ref))),
        )
        .map((problem) => problemIn(watch.id, problem, sites.length > 1))
        .filter(isOwn)
        .flatMap((problem) => merger.carryOn(watch, problem)),
      isOver: (problem) =>
        look.isOver(identityOf(problem)) &&
        (problem.parts ?? []).every((part) => !part.isConfirmed || look.isOver(part.problem)) &&
        listAwaited(problem).length === 0 &&
        !mayLackData(problem),
      awaitsVerdict(problem) {
        const { key } = splitKey(problem.object)
        if (awaitsData(watch, problem.id)) return true
        if (!isMachineKey(key) || !isServiceOutage(problem)) return false
        const id = active().get(problem.id)?.id ?? 0
        if (isUnderWork(key, watch) || jobs?.isRepairing(id)) return true
        return (jobs?.listEndedRepairs() ?? []).some(
          (one) =>
            one.incident === id && one.hasFailed && !hasPassedSince(problem, one.endedAt, watch),
        )
      },
    }
    const found = new Set(seen.problems.map(({ id }) => id))
    watch.uncompared = new Map(
      [...watch.tracked].flatMap(([id, { problem }]) => {
        if (found.has(id) || !hasInterrupted(problem)) return []
        // A machine that is out of sight for a moment has proved nothing.
        const verdict = seen.isOver(problem) ? judgeData(problem) : watch.uncompared.get(id)
        return verdict ? [[id, verdict] as const] : []
      }),
    )
    // A repair that its job has proved has ended its outage, so the next failure is judged afresh.
    const repaired = seen.problems.filter((problem) => {
      const incident = active().get(problem.id)
      if (!incident?.end || !isServiceOutage(problem) || jobs?.isRepairing(incident.id))
        return false
      return isProvedOver(incident, store.entries(incident.id))
    })
    for (const { id } of repaired) watch.tracked.delete(id)
    if (repaired.length > 0) recorder.record(watch.tracked, isOwn)
    watch.tracked = track(watch.tracked, seen, clock.now(), clock.monotonic()).tracked
    index = undefined
    protectedKeys = undefined
    for (const entry of watch.tracked.values())
      if (entry.phase === 'present' || entry.phase === 'uncertain')
        entry.problem = withKeptWords(entry.problem, active().get(entry.problem.id))
    bus.emit('problems.found', { site: watch.id })
    recorder.record(watch.tracked, isOwn)
    saveFailedChecks(db, watch, followFailedChecks([...active().values()].filter(isOwn), watch))
    for (const problem of look.problems) merger.mergeIntoCause(watch, problem)
    for (const { problem, phase } of [...watch.tracked.values()])
      if (phase === 'uncertain' || phase === 'clearing')
        merger.mergeIntoCause(watch, {
          id: idAsItsSiteSees(problem.id),
          partOf: phase === 'clearing' ? judgeData(problem)?.successor : findSuccessor(problem),
        })
    try {
      suspectInterrupted(watch)
    } catch (error) {
      log.error('incidents: missing data could not be stored', { why: messageOf(error) })
    }
    recheck(watch, clock.monotonic())
  }

  /** Entries are changed in place, so the index stays valid. */
  const nameSteps = (entries: readonly Tracked[], stepOf: StepOf): void => {
    for (const entry of entries) {
      if (entry.phase !== 'present' && entry.phase !== 'uncertain') continue
      const { problem } = entry
      try {
        entry.problem = withNextStep(problem, active().get(problem.id), stepOf)
      } catch (error) {
        // The problem is still reported, with the advice of its rule.
        log.error('incidents: no next step', { problem: problem.id, why: messageOf(error) })
      }
    }
  }
  const setStep: Incidents['setStep'] = (id, stepOf) => {
    const incident = store.find(id)
    const isOpen = incident && incident.endedAt === undefined
    const entry = isOpen ? watchOf(incident.object)?.tracked.get(incident.problem) : undefined
    if (!entry) return undefined
    nameSteps([entry], stepOf)
    recorder.recordOne(entry)
    return entry.problem.step
  }
  const check = (): void => watches.forEach(checkSite)

  const listMuted = ({ kind, object }: MutableProblem): Application[] =>
    mutes.list().some((mute) => isKeyOf('application', mute.object))
      ? (options.applicationsOn?.(object) ?? []).filter(({ id }) =>
          mutes.covering({ kind, object: keyOf('application', id) }),
        )
      : []
  const isOnHold: Incidents['isOnHold'] = (problem) => {
    if (mutes.list().length === 0) return false
    if (listFailed(listMuted(problem), problem).length > 0) return true
    const watch = watchOf(problem.object)
    const { key } = splitKey(problem.object)
    if (
      watch &&
      problem.kind === 'check.down' &&
      isOutageInMaintenance(sceneOf(watch), key, problem)
    )
      return true
    const node = watch && nodeOf(watch.snapshot(), key)
    return mutes.covering(problem, node && keyIn(watch?.id, node)) !== undefined
  }
  const beganAt: Incidents['beganAt'] = ({ id, seenSince }) =>
    store.entries(id).findLast(({ what }) => what === 'returned')?.at ?? seenSince
  const storyEndOf: Incidents['storyEndOf'] = (incident) => {
    const watch = watchOf(incident.object)
    const { kind, object } = identityOf({ ...incident, id: incident.problem })
    return watch
      ? findStoryEnd(
          { kind, object, outage: incident.outage, seenAt: beganAt(incident) },
          sceneOf(watch),
        )
      : 0
  }
  const isQuiet = ({ problem }: Tracked): boolean =>
    isAccepted(active().get(problem.id)) || isOnHold(problem)

  const shown = (entries: readonly Tracked[] = []): PresentProblem[] =>
    entries
      .filter((entry) => !isQuiet(entry))
      .map(({ problem, since, phase }) => ({
        // Not after the spread: Node 20 is four times slower if a literal starts with one and adds keys.
        incident: active().get(problem.id)?.id ?? 0,
        state: active().get(problem.id)?.state,
        isUncertain: phase === 'uncertain',
        ...problem,
        since: problem.since ?? since,
      }))

  const serviceOf = ({ object, problem }: Incident): string | undefined => {
    const found = watchOf(object)?.tracked.get(problem)?.problem
    // An outage of several services may be ended by an action on any of them.
    const isOfOne = new Set(found?.outage?.diagnoses.map(({ service }) => service?.name)).size <= 1
    return found && isOfOne ? failedServiceOf(found)?.name : undefined
  }

  const runningToolsOf = ({ object, problem }: Incident): readonly string[] =>
    watchOf(object)?.tracked.get(problem)?.problem.step?.runningTools ?? []

  const stopListening = [
    bus.on('cluster.polled', ({ site }) =>
      watches.filter(({ id }) => id === site).forEach(checkSite),
    ),
    bus.on('guest.vanished', ({ site, vmid }) => restartPolicies.forget(vmid, site)),
    ...followActions({
      bus,
      recorder,
      watchOf,
      serviceOf,
      runningToolsOf,
      backupServers: options.backupServers,
    }),
  ]

  return {
    problems: () => shown(present().all),
    problemsIn: (site) =>
      shown(
        presentProblems(watches.find(({ id }) => id === site)?.tracked ?? new Map(), isProtected),
      ).map(asItsSiteSees),
    problemsOf: (object) => shown(present().byObject.get(object)),
    active: () =>
      present().all.flatMap(({ problem }) => {
        const incident = active().get(problem.id)
        if (!incident || !isOnHold(problem)) return incident ?? []
        return { ...incident, nextStep: undefined, isLeftAlone: true }
      }),
    clearing: () =>
      [...active().values()].filter(
        ({ problem, object }) => watchOf(object)?.tracked.get(problem)?.phase === 'clearing',
      ),
    find: store.find,
    ended: store.ended,
    endedCounts: store.endedCounts,
    entries: store.entries,
    beganAt,
    setSteps(site, stepOf) {
      const watch = watches.find(({ id }) => id === site)
      if (watch) nameSteps([...watch.tracked.values()], stepOf)
    },
    watchOwnRunbooks(fits) {
      hasOwnRunbook = fits
    },
    setStep,
    diagnose(site, name) {
      const watch = watches.find(({ id }) => id === site)
      const scene = watch && sceneOf(watch)
      const state = scene?.checks?.find(({ check }) => check.name === name)
      return scene && state && diagnosisOf(state, scene)
    },
    diskOf({ object, problem }) {
      const watch = watchOf(object)
      if (!watch) return undefined
      const disk = disksIn(sceneOf(watch)).find((one) => idIn(watch, one.problem) === problem)
      return disk && { ...disk, subject: keyIn(watch.id, disk.subject) }
    },
    blamedUpdates: () =>
      watches.flatMap((watch) =>
        listWithParts(watch).flatMap(({ problem: { outage }, phase, since }) =>
          phase === 'clearing' || !isSeenBroken(outage)
            ? []
            : listUpdates(outage?.suspects).map((one) => ({ ...one, failsSince: since })),
        ),
      ),
    check,
    ...createOwnerAnswers({
      ...options,
      store,
      recorder,
      watches,
      watchOf,
      checkSite,
      listPresent: () => present().all,
    }),
    setState(id, state) {
      store.setState(id, state)
      reload(id)
    },
    keptNotes: createKeptNotes(options),
    mutes,
    isOnHold,
    repairsMuted: (problem) => findRepaired(listMuted(problem), problem) !== undefined,
    applicationsOf: (problem) =>
      listFailed(options.applicationsOn?.(problem.object) ?? [], problem),
    storyEndOf,
    watchOwn: (failures) => void ownParts.push(failures),
    watchJobs(watched) {
      jobs = watched
    },
    watchProtection(keys) {
      readProtected = keys
    },
    credit(object, cause) {
      for (const incident of active().values())
        if (incident.object === object) recorder.credit(incident.id, cause)
    },
    creditTo: recorder.credit,
    thresholds,
    restartPolicies,
    backupFailures,
    sweep() {
      backupFailures.sweep(clock.now() - KEEP_MS)
      store.sweep(clock.now() - KEEP_MS)
      mutes.sweep()
    },
    close() {
      for (const stop of stopListening) stop()
    },
  }
}

type Index = ReturnType<typeof indexOf>

const indexOf = (
  tracked: ReadonlyMap<string, Tracked>,
  isProtected: (object: string) => boolean,
) => {
  const all = presentProblems(tracked, isProtected)
  const byObject = new Map<string, Tracked[]>()
  for (const entry of all) {
    const { object } = entry.problem
    byObject.set(object, [...(byObject.get(object) ?? []), entry])
  }
  return { all, byObject }
}
