/**
 * Brings the stored incidents in line with the problems that are present. What could not be stored, for
 * example on a full disk, is stored the next time; pages show it meanwhile.
 */

import { type Clock, isWithin } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { messageOf } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import type { Log } from '../base/log.ts'
import {
  type ActionProgress,
  type EndCause,
  type IncidentEnd,
  isClosed,
  type LoggedAction,
} from '../base/sentences/facts.ts'
import { isServiceOutage, sentenceOf } from '../base/sentences/problem.ts'
import { isAccepted } from './acknowledged.ts'
import { isReported } from './diagnosis/record.ts'
import { findFault, isOfOtherService, isOnItsWay } from './diagnosis/same-fault.ts'
import { causeOfEnd, mayHaveHelped, VERIFY_MS } from './ending.ts'
import { downToo, type Problem } from './problems/problems.ts'
import { hasLasted, kindInfo } from './problems/registry.ts'
import { byUrgency } from './problems/urgency.ts'
import { canEnd } from './related-actions.ts'
import type { Incident, IncidentLogEntry, IncidentStore } from './store.ts'
import type { Tracked } from './track.ts'

type Filter = (incident: Incident) => boolean

type FollowedAction = LoggedAction & { id: number; tool: string; target: string; by: string }

export type Recorder = {
  /** Incidents that are not over, by the id of their problem. */
  active(): ReadonlyMap<string, Incident>
  /** Stores what changed among the incidents of one site, and emits the events. Never throws. */
  record(tracked: ReadonlyMap<string, Tracked>, isOwn: Filter): void
  /** The same for the problem of one open incident. */
  recordOne(entry: Tracked): void
  /** Lets an open incident go on with the problem of another part of its application. */
  handOver(incident: Incident, problem: Problem): void
  /** Ends incidents that nobody looks at any more. No event tells that they are resolved. */
  endAll(which: Filter, cause: EndCause): void
  /** Adds the start or the end of an action to the incidents of its target, and to related ones. */
  follow(
    action: FollowedAction,
    isRelated: Filter,
    isOfOtherService: Filter,
    isOfOtherRepair: Filter,
  ): void
  /** The end of a job is the true end of the action that has started it. */
  followJob(job: Events['job.ended'], outcome: ActionProgress): void
  /** Names who repaired it, where no action on its object tells. Before or after its end. */
  credit(id: number, cause: EndCause): void
  /** Reads an incident again after a change. */
  reload(id: number): void
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  log: Log
  bus: Pick<Bus<Events>, 'emit'>
  store: IncidentStore
  isBack(incident: Incident): boolean
  explainMootEnd(incident: Incident): string | undefined
  awaitsData(incident: Incident): boolean
}

const STATE_AFTER: Partial<Record<ActionProgress, 'acting' | 'open'>> = {
  running: 'acting',
  failed: 'open',
  stopped: 'open',
}

type Changes = {
  opened: Incident[]
  changed: {
    incident: Incident
    isWorse: boolean
    victims: string[]
    faults: string[]
    isNewPart: boolean
  }[]
  ended: Incident[]
}

export const createRecorder = (options: Options): Recorder => {
  const { db, clock, log, bus, store, isBack, explainMootEnd, awaitsData } = options
  const active = new Map(store.active().map((incident) => [incident.problem, incident]))
  const reload = (id: number) => {
    const incident = store.find(id)
    if (incident && incident.endedAt === undefined) active.set(incident.problem, incident)
  }

  const credits = new Map<number, EndCause>()
  /** By running action: the incidents that get its end, even after their own, and whether it can end them. */
  const followers = new Map<number, Map<number, boolean>>()

  /** Open incidents whose problem has not been seen since the start, so it may have ended long ago. */
  const unseen = new Set([...active.values()].map(({ id }) => id))

  /** The incidents of nodes that were already off when Jarvis started, for a time that it does not know. */
  const foundAtStart = new Set<number>()
  let hasRecorded = false

  /** By problem: when it began, where its rule counts from before it was seen. */
  const beginnings = new Map<string, number | undefined>()

  /** The timeline since its problem last came. */
  const entriesOf = (id: number): IncidentLogEntry[] => {
    const all = store.entries(id)
    return all.slice(
      Math.max(
        0,
        all.findLastIndex(({ what }) => what === 'returned'),
      ),
    )
  }
  /** An action may have been credited while it was still running. */
  const logAction = (id: number, who: string | undefined, action: LoggedAction): void => {
    store.logAction(id, clock.now(), who, action)
    const incident = store.find(id)
    const cause = incident?.end?.cause
    if (!incident || cause?.is !== 'action' || !cause.actions.includes(action.name)) return
    if (mayHaveHelped(action)) return
    store.credit(id, causeOfEnd(incident, entriesOf(id), clock.now()))
    reload(id)
  }
  const credit: Recorder['credit'] = (id, cause) => {
    const { end, endedAt } = store.find(id) ?? {}
    // A person who has acted after the repair keeps the credit.
    const known = end?.cause.is === 'action' ? end.cause.who : 'Jarvis'
    if (cause.is === 'action' && known !== 'Jarvis' && known !== cause.who) return
    if (endedAt === undefined) credits.set(id, cause)
    store.credit(id, cause)
    reload(id)
  }

  /** While an incident clears, its service may be stopped, or be started again after a repair. */
  const isEndOutdated = (incident: Incident): boolean =>
    incident.end !== undefined &&
    (incident.end.awaitsData || (isServiceOutage(incident) && !unseen.has(incident.id))) &&
    (incident.end.cause.is === 'moot') !== (explainMootEnd(incident) !== undefined)

  /** As of the moment at which its problem was first gone. */
  const describeEnd = (incident: Incident): IncidentEnd => {
    const { id, end, seenSince } = incident
    if (end && !isEndOutdated(incident)) return end
    const entries = entriesOf(id)
    const seenAt = entries[0]?.what === 'returned' ? entries[0].at : seenSince
    const beganAt = Math.min(
      beginnings.get(incident.problem) ?? seenAt,
      toldParts.has(id) ? seenAt : Infinity,
    )
    const why = explainMootEnd(incident)
    const cause = credits.get(id) ?? causeOfEnd(incident, entries, clock.now())
    return {
      cause: why ? { is: 'moot', why } : cause,
      lastedMs:
        unseen.has(id) || foundAtStart.has(id) ? undefined : Math.max(0, clock.now() - beganAt),
      goneAt: clock.now(),
      isBack: isBack(incident),
      isOneOff: kindInfo(incident.kind).isOneOff,
    }
  }

  const endOf = (incident: Incident): IncidentEnd => ({
    ...describeEnd(incident),
    awaitsData: awaitsData(incident) || undefined,
  })

  /** By incident: its victims at the last look. */
  const victimsOf = new Map(
    [...active.values()].map(({ id, outage }) => [id, new Set(outage?.checks)]),
  )
  /** After a restart, the record of the incident tells which ones it had. */
  const newVictims = ({ id, outage }: Incident, { problem }: Tracked): string[] => {
    const known = victimsOf.get(id) ?? new Set(outage?.checks)
    return problem.victims?.filter((name) => !known.has(name)) ?? []
  }
  const rememberVictims = (tracked: ReadonlyMap<string, Tracked>): void => {
    for (const [problem, entry] of tracked) {
      const id = active.get(problem)?.id
      const { victims, outage } = entry.problem
      // Two checks of one service are one victim. If one recovers first, the other is no news.
      const checks = outage?.checks ?? []
      // After a start of Jarvis, the checks of an outage get their first results one by one.
      const known = isServiceOutage({ outage }) ? [...(victimsOf.get(id ?? 0) ?? [])] : []
      const unproven = known.filter((name) => !outage?.stillWorking?.includes(name))
      if (id && victims) victimsOf.set(id, new Set([...victims, ...checks, ...unproven]))
    }
  }

  /** By incident that was handed over: the services of which it has told. */
  const toldParts = new Map<number, Set<string | undefined>>()
  const handOver: Recorder['handOver'] = (incident, problem) => {
    const { id, stage } = incident
    store.handOver(id, problem)
    const [before, now] = [findFault(incident), findFault(problem)]
    if (stage !== 'acting' && isOfOtherService(before, now) && !isOnItsWay(problem))
      store.setState(id, 'open')
    if (!toldParts.has(id)) toldParts.set(id, new Set([before?.service?.name]))
    // A part that has recovered and takes the application down again is news again.
    if (byUrgency(problem, incident) < 0) toldParts.get(id)!.clear()
    victimsOf.set(id, new Set([...(problem.victims ?? []), ...(problem.outage?.checks ?? [])]))
    beginnings.delete(incident.problem)
    active.delete(incident.problem)
    reload(id)
  }
  /** A part often recovers by itself right after the one that it needs, so it gets the usual time for that. */
  const noteNewPart = ({ id }: Incident, { problem, phase, since }: Tracked): boolean => {
    const [told, name] = [toldParts.get(id), findFault(problem)?.service?.name]
    if (!told || told.has(name) || phase !== 'present') return false
    if (!hasLasted(problem, clock.now() - since) || isOnItsWay(problem)) return false
    told.add(name)
    return true
  }

  const hasOutlastedAction = ({ id, stage }: Incident, { phase }: Tracked): boolean =>
    stage === 'verifying' &&
    phase === 'present' &&
    !store
      .entries(id)
      .some(({ what, at }) => what === 'action' && isWithin(at, VERIFY_MS, clock.now()))

  const save = (tracked: ReadonlyMap<string, Tracked>, isOwn: Filter): Changes => {
    const now = clock.now()
    const changes: Changes = { opened: [], changed: [], ended: [] }
    for (const [id, entry] of tracked) {
      if (entry.phase === 'pending') continue
      if (kindInfo(entry.problem.kind).isSeenLate) beginnings.set(id, entry.problem.since)
      const incident = active.get(id)
      if (!incident) {
        changes.opened.push(store.open(entry, now))
        continue
      }
      if (entry.phase === 'present') unseen.delete(incident.id)
      const hasFlapped =
        (entry.problem.outage?.flappedAt ?? 0) > (incident.outage?.flappedAt ?? Infinity)
      // It is back, so what was credited has not ended it.
      if (entry.phase === 'present' && (incident.end || hasFlapped)) credits.delete(incident.id)
      const faults = newFaults(incident, entry)
      const isWorse = byUrgency(entry.problem, incident) < 0 || faults.length > 0
      const victims = newVictims(incident, entry)
      const isNewPart = noteNewPart(incident, entry)
      // A person has acknowledged the problem as it was.
      const hasOutgrown =
        incident.state === 'dismissed' && (isWorse || isNewPart || victims.length > 0)
      const isOpenAgain = hasOutgrown || hasOutlastedAction(incident, entry)
      const isNews = isWorse || isNewPart || victims.length > 0 || hasChanged(incident, entry)
      if (
        !isOpenAgain &&
        !isNews &&
        !hasFlapped &&
        !isEndOutdated(incident) &&
        (!incident.end || (incident.end.awaitsData ?? false) === awaitsData(incident)) &&
        (incident.nextStep ?? '') === (entry.problem.nextStep ?? '') &&
        !hasOtherChecks(incident, entry) &&
        !hasOtherClues(incident, entry)
      )
        continue
      const end = entry.phase === 'clearing' ? endOf(incident) : undefined
      store.update(incident.id, entry.problem, entry.phase, end)
      if (hasOutgrown) store.acknowledge(incident.id, undefined)
      if (isOpenAgain) store.setState(incident.id, 'open')
      if ((isOpenAgain && isWorse) || isNewPart || faults.length > 0)
        store.log(incident.id, {
          at: now,
          what: 'worse',
          text: `${entry.problem.name} ${entry.problem.says}`,
        })
      if (victims.length > 0)
        store.log(incident.id, { at: now, what: 'worse', text: downToo(victims) })
      changes.changed.push({
        incident: store.find(incident.id)!,
        isWorse,
        victims,
        faults,
        isNewPart,
      })
    }
    for (const [id, incident] of active) {
      if (tracked.has(id) || !isOwn(incident)) continue
      store.end(incident.id, now, endOf(incident))
      unseen.delete(incident.id)
      credits.delete(incident.id)
      victimsOf.delete(incident.id)
      toldParts.delete(incident.id)
      beginnings.delete(id)
      foundAtStart.delete(incident.id)
      changes.ended.push(incident)
    }
    return changes
  }

  const remember = ({ opened, changed, ended }: Changes) => {
    for (const incident of opened) active.set(incident.problem, incident)
    for (const { incident } of changed) active.set(incident.problem, incident)
    for (const { problem } of ended) active.delete(problem)
  }

  const emit = ({ opened, changed, ended }: Changes) => {
    for (const incident of opened)
      bus.emit('incident.opened', { ...about(incident), severity: incident.severity })
    for (const { incident, isWorse, victims, faults, isNewPart } of changed)
      bus.emit('incident.changed', { ...about(incident), isWorse, victims, faults, isNewPart })
    for (const incident of ended) {
      const stored = store.find(incident.id)
      const event = { ...about(incident), by: stored?.endedBy ?? '' }
      bus.emit('incident.ended', isClosed(stored) ? { ...event, isClosed: true } : event)
    }
  }

  const record: Recorder['record'] = (tracked, isOwn) => {
    try {
      const changes = db.tx(() => save(tracked, isOwn))
      for (const { id, kind } of changes.opened)
        if (!hasRecorded && kind === 'node.lost') foundAtStart.add(id)
      hasRecorded = true
      remember(changes)
      rememberVictims(tracked)
      emit(changes)
    } catch (error) {
      log.error('incidents: changes could not be stored', { why: messageOf(error) })
    }
  }

  return {
    active: () => active,
    endAll(which, cause) {
      for (const { id, problem } of [...active.values()].filter(which)) {
        store.end(id, clock.now(), { cause })
        active.delete(problem)
      }
    },
    record,
    handOver,
    recordOne: (entry) => record(new Map([[entry.problem.id, entry]]), () => false),
    follow({ target, by, ...logged }, isRelated, isOfOtherService, isOfOtherRepair) {
      const { id: action, tool, outcome: state } = logged
      const open = [...active.values()].filter((i) => !isAccepted(i))
      const onTarget = open.filter((one) => one.object === target && !isOfOtherService(one))
      // Beside a fault, an action is not meant for advice such as a missing backup.
      const faults = onTarget.filter(({ severity }) => severity !== 'info')
      const own =
        faults.length > 0
          ? faults
          : onTarget.filter(({ kind }) => by === 'Jarvis' || canEnd(tool, kind))
      const related = open.filter((one) => one.object !== target && isRelated(one))
      const found = new Map(followers.get(action))
      // An action that began before an incident was not meant for it.
      const isLate = followers.has(action)
      for (const one of [...own, ...related].filter(({ id }) => !found.has(id))) {
        const canHelp = related.includes(one) || canEnd(tool, one.kind)
        found.set(one.id, canHelp && !isLate && !isOfOtherRepair(one))
      }
      for (const [id, isRemedy] of found) {
        logAction(id, by, { ...logged, isRemedy })
        if (isRemedy && state === 'running') credits.delete(id)
      }
      if (state === 'running') followers.set(action, found)
      else followers.delete(action)
      for (const { id, stage: now, severity } of own) {
        // Nobody verifies what a person has done about advice, which simply stays while it applies.
        const isVerified = by === 'Jarvis' || (found.get(id) && severity !== 'info')
        // The end of an action does not take an incident back from the person who has it now.
        if (now !== 'escalated')
          store.setState(id, STATE_AFTER[state] ?? (isVerified ? 'verifying' : 'open'))
        reload(id)
      }
    },
    followJob({ id: job, result, isPlain, isInPlace }, outcome) {
      for (const [id, { who, action }] of store.entriesOfJob(job))
        if (action)
          logAction(id, who, {
            ...action,
            outcome,
            isInPlace,
            result: isPlain ? undefined : result,
          })
    },
    credit,
    reload,
  }
}

const newFaults = ({ evidence }: Incident, { problem }: Tracked): string[] =>
  problem.faults?.filter((name) => {
    const [stored, now] = [evidence, problem.evidence].map((lines) =>
      lines.find(({ key }) => key === name),
    )
    return stored === undefined || (now?.count ?? 0) >= 2 * (stored.count ?? 1)
  }) ?? []

const hasChanged = (
  { name, says, severity, phase, words }: Incident,
  { problem, phase: now }: Tracked,
): boolean =>
  name !== problem.name ||
  says !== problem.says ||
  severity !== problem.severity ||
  phase !== now ||
  words?.headline !== problem.words?.headline

/** The name of an outage leaves out the checks after the third. */
const hasOtherChecks = ({ outage }: Incident, { problem }: Tracked): boolean =>
  outage?.checks.join() !== (problem.recorded ?? problem.outage)?.checks.join()

/** The incident of a report opens before its machine has been read. */
const hasOtherClues = ({ outage, words }: Incident, { problem }: Tracked): boolean =>
  isReported(problem) &&
  (words.changed !== problem.words?.changed ||
    outage?.diagnoses[0]?.errorIn?.name !==
      (problem.recorded ?? problem.outage)?.diagnoses[0]?.errorIn?.name)

const about = ({ id, object, name, says }: Incident) => ({
  incident: id,
  target: object,
  text: sentenceOf({ name, says }),
})
