/** The tables of incidents and of what happened during them. */

import { minutes } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import type { EndCause, IncidentEnd, LoggedAction } from '../base/sentences/facts.ts'
import { endedByOf } from '../base/sentences/incidents.ts'
import type { ProblemWords } from '../base/sentences/problem.ts'
import type { Outage, WithOutage } from './diagnosis/record.ts'
import { findFault, followsNewChange, isNewFault } from './diagnosis/same-fault.ts'
import { detailOf, type Problem } from './problems/problems.ts'
import { kindInfo, type ProblemKind } from './problems/registry.ts'
import type { Evidence, ProblemSeverity } from './problems/types.ts'
import type { Phase, Tracked } from './track.ts'

/**
 * `open` → `acting` (something runs on the object) → `verifying` → `resolved`. `escalated`: it needs a
 * person. `dismissed`: a person has acknowledged it, which ends its reminders.
 */
export type IncidentState = 'open' | 'acting' | 'verifying' | 'escalated' | 'dismissed' | 'resolved'

export type Incident = {
  id: number
  /** Id of its problem. */
  problem: string
  kind: ProblemKind
  object: string
  name: string
  says: string
  severity: ProblemSeverity
  evidence: Evidence[]
  words: ProblemWords
  /** The headline that its kind declares for its end. */
  recovery?: string | undefined
  /** Of the incident of a service, as it was at the last change of its reason, its words or its next step. */
  outage?: Outage | undefined
  nextStep?: string | undefined
  /** A mute covers it. Only `Incidents.active` tells that. */
  isLeftAlone?: boolean | undefined
  /** That of its rule, without what repairs have added. */
  advice?: string | undefined
  state: IncidentState
  /** The state without the acknowledgement. Repairs go by this. */
  stage: Exclude<IncidentState, 'dismissed'>
  /** `uncertain`: its object cannot be seen now. */
  phase: Exclude<Phase, 'pending'>
  /** Since when the problem was seen, at its latest return (ms). */
  seenSince: number
  openedAt: number
  endedAt?: number | undefined
  /** Set as soon as its problem is gone. */
  end?: IncidentEnd | undefined
  /** What ended it, for JSON: `alice: Start`, `by itself`. */
  endedBy?: string | undefined
  /** How often it came back. */
  times: number
}

export type IncidentLogEntry = {
  id: number
  at: number
  what: 'opened' | 'returned' | 'worse' | 'state' | 'action' | 'note' | 'alert' | 'ended'
  text: string
  who?: string | undefined
  action?: LoggedAction | undefined
  cause?: EndCause | undefined
}

type Row = Omit<
  Incident,
  'evidence' | 'words' | 'outage' | 'nextStep' | 'advice' | 'end' | 'endedAt' | 'endedBy'
> & {
  evidence: string
  words: string
  outage: string | null
  nextStep: string | null
  advice: string | null
  end: string | null
  endedAt: number | null
  endedBy: string | null
}

const COLUMNS = `id, problem, kind, object, name, says, severity, evidence, next_step as nextStep,
  iif(acknowledged_at is not null and ended_at is null, 'dismissed', state) as state,
  iif(state = 'dismissed', 'open', state) as stage,
  phase, seen_since as seenSince, opened_at as openedAt, ended_at as endedAt, ended_by as endedBy, times,
  coalesce(advice, next_step) as advice, outage, words, ending as "end"`

type LogRow = Pick<IncidentLogEntry, 'id' | 'at' | 'what' | 'text'> & {
  who: string | null
  facts: string | null
}

const entryOf = ({ id, at, what, text, who, facts }: LogRow): IncidentLogEntry => {
  const entry: IncidentLogEntry = { id, at, what, text, who: who ?? undefined }
  if (facts === null) return entry
  if (what === 'action') entry.action = JSON.parse(facts)
  if (what === 'ended') entry.cause = JSON.parse(facts)
  return entry
}

/** A problem that returns within this time is the same incident. */
const RETURN_MS = minutes(30)

/** How far back the timelines are searched for the start of a job, in rows. */
const RECENT_ENTRIES = 2000

const findRecovery = ({ problem: id, kind, object, outage }: Row): string | undefined => {
  const recovery = kindInfo(kind)?.recovery
  if (typeof recovery !== 'function') return recovery
  return recovery(JSON.parse(outage ?? '{}').serviceName ?? detailOf({ id, kind, object }))
}

const incidentOf = (row: Row): Incident => ({
  ...row,
  evidence: JSON.parse(row.evidence),
  words: JSON.parse(row.words),
  recovery: findRecovery(row),
  outage: row.outage ? JSON.parse(row.outage) : undefined,
  nextStep: row.nextStep ?? undefined,
  advice: row.advice || undefined,
  end: row.end ? JSON.parse(row.end) : undefined,
  endedAt: row.endedAt ?? undefined,
  endedBy: row.endedBy ?? undefined,
})

export type IncidentQuery = {
  object?: string | undefined
  /** Only incidents that ended at or after this time (ms). */
  endedSince?: number | undefined
  /** Only incidents with a lower id: the next page. */
  before?: number | undefined
  limit?: number | undefined
}

export type IncidentStore = ReturnType<typeof createIncidentStore>

export const createIncidentStore = (db: Db) => {
  const find = (id: number): Incident | undefined => {
    const row = db.first<Row>(`select ${COLUMNS} from incidents where id = ?`, [id])
    return row && incidentOf(row)
  }
  const log = (incident: number, entry: Omit<IncidentLogEntry, 'id'>) =>
    db.run(
      'insert into incident_log (incident, at, what, text, who, facts) values (?, ?, ?, ?, ?, ?)',
      [
        incident,
        entry.at,
        entry.what,
        entry.text,
        entry.who,
        JSON.stringify(entry.action ?? entry.cause),
      ],
    )
  /** Finds the incident of the same problem and cause that has only just ended. */
  const findReturning = (problem: WithOutage & { id: string }, now: number): Incident | undefined =>
    db
      .all<Row>(
        `select ${COLUMNS} from incidents where problem = ? and ended_at >= ? order by ended_at desc`,
        [problem.id, now - RETURN_MS],
      )
      .map(incidentOf)
      .find(
        (one) => !isNewFault(findFault(one), findFault(problem)) && !followsNewChange(one, problem),
      )

  return {
    find,
    log,
    logAction(incident: number, at: number, who: string | undefined, action: LoggedAction): void {
      const { name, outcome } = action
      const text = outcome === 'running' ? name : `${name}: ${outcome}`
      log(incident, { at, what: 'action', text, who, action })
    },
    /** The newest entry on the action that has started a job, for each incident that has one. */
    entriesOfJob: (job: number): [incident: number, entry: IncidentLogEntry][] =>
      db
        .all<LogRow & { incident: number }>(
          `select max(id) as id, incident, at, what, text, who, facts from incident_log
           where id > (select max(id) from incident_log) - ? and facts ->> 'job' = ? group by incident`,
          [RECENT_ENTRIES, job],
        )
        .map((row) => [row.incident, entryOf(row)]),
    active: (): Incident[] =>
      db
        .all<Row>(`select ${COLUMNS} from incidents where ended_at is null order by id`)
        .map(incidentOf),
    /** Ended ones, the newest first. */
    ended: ({ object, endedSince = 0, before, limit = 50 }: IncidentQuery = {}): Incident[] =>
      db
        .all<Row>(
          `select ${COLUMNS} from incidents
           where ended_at >= :endedSince and (:object is null or object = :object)
             and (:before is null or id < :before)
           order by ended_at desc limit :limit`,
          { endedSince, object, before, limit },
        )
        .map(incidentOf),
    /** How many have ended at or after this time (ms), for each object. */
    endedCounts: (since: number): { object: string; count: number }[] =>
      db.all(
        'select object, count(*) as count from incidents indexed by incidents_ended where ended_at >= ? group by object',
        [since],
      ),
    entries: (incident: number): IncidentLogEntry[] =>
      db
        .all<LogRow>(
          'select id, at, what, text, who, facts from incident_log where incident = ? order by id',
          [incident],
        )
        .map(entryOf),
    findReturning,
    /** Opens an incident, or the one that returns. */
    open({ problem, since }: Pick<Tracked, 'problem' | 'since'>, now: number): Incident {
      const last = findReturning(problem, now)
      const id = last ? reopen(db, last.id, problem, since) : insert(db, problem, since, now)
      log(id, {
        at: now,
        what: last ? 'returned' : 'opened',
        text: `${problem.name} ${problem.says}`,
      })
      return find(id)!
    },
    update(id: number, problem: Problem, phase: Incident['phase'], end?: IncidentEnd) {
      db.run(
        `update incidents set name = :name, says = :says, severity = :severity,
           evidence = :evidence, next_step = :nextStep, advice = :advice, phase = :phase,
           outage = :outage, words = :words, ending = :end where id = :id`,
        { ...shownOf(problem), phase, id, end: JSON.stringify(end) },
      )
    },
    handOver(id: number, problem: Problem) {
      db.run('update incidents set problem = ?, kind = ? where id = ?', [
        problem.id,
        problem.kind,
        id,
      ])
    },
    setState(id: number, state: Exclude<Incident['stage'], 'resolved'>) {
      db.run('update incidents set state = ? where id = ? and ended_at is null', [state, id])
    },
    /** Without a time (ms), the acknowledgement is taken back. */
    acknowledge(id: number, at: number | undefined) {
      db.run('update incidents set acknowledged_at = ? where id = ?', [at, id])
    },
    end(id: number, now: number, end: IncidentEnd) {
      const text = endedByOf(end.cause)
      db.run(
        `update incidents set state = 'resolved', ended_at = ?, ended_by = ?, ending = ?
         where id = ? and ended_at is null`,
        [now, text, JSON.stringify(end), id],
      )
      log(id, { at: now, what: 'ended', text, cause: end.cause })
    },
    /** Names what has ended its problem, where that becomes known afterwards. */
    credit(id: number, cause: EndCause) {
      const { end, endedAt } = find(id) ?? {}
      if (!end || end.cause.is === 'merged' || end.cause.is === 'moot') return
      db.run('update incidents set ending = ? where id = ?', [
        JSON.stringify({ ...end, cause }),
        id,
      ])
      if (endedAt === undefined) return
      db.run('update incidents set ended_by = ? where id = ?', [endedByOf(cause), id])
      db.run(
        "update incident_log set text = ?, facts = ? where id = (select max(id) from incident_log where incident = ? and what = 'ended')",
        [endedByOf(cause), JSON.stringify(cause), id],
      )
    },
    /** Deletes incidents that ended before `until` (ms), with their log. */
    sweep: (until: number): number =>
      db.run('delete from incidents where ended_at < ?', [until]).changes,
  }
}

const shownOf = ({
  name,
  says,
  severity,
  evidence,
  nextStep,
  step,
  outage,
  recorded,
  words = {},
}: Problem) => ({
  name,
  says,
  severity,
  evidence: JSON.stringify(evidence),
  words: JSON.stringify({ ...words, besideButton: step?.besideButton }),
  outage: JSON.stringify(recorded ?? outage),
  nextStep,
  advice: (step ? step.advice : nextStep) ?? '',
})

const insert = (db: Db, problem: Problem, since: number, now: number): number =>
  db.run(
    `insert into incidents (problem, kind, object, name, says, severity, evidence, next_step, state,
       phase, seen_since, opened_at, advice, outage, words)
     values (:problem, :kind, :object, :name, :says, :severity, :evidence, :nextStep, 'open',
       'present', :since, :now, :advice, :outage, :words)`,
    {
      ...shownOf(problem),
      problem: problem.id,
      kind: problem.kind,
      object: problem.object,
      since,
      now,
    },
  ).id

const reopen = (db: Db, id: number, problem: Problem, since: number): number => {
  db.run(
    `update incidents set state = 'open', phase = 'present', ended_at = null, ended_by = null,
       seen_since = :since, times = times + 1, name = :name, says = :says, severity = :severity, evidence = :evidence,
       next_step = :nextStep, advice = :advice, outage = :outage, words = :words, ending = null, acknowledged_at = null where id = :id`,
    { ...shownOf(problem), id, since },
  )
  return id
}
