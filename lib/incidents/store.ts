/** The tables of incidents and of what happened during them. */
import { BY_ITSELF } from '../base/incident-ends.ts'
import type { Db } from '../db/db.ts'
import type { Problem } from '../problems/problems.ts'
import type { ProblemKind } from '../problems/registry.ts'
import type { Evidence, ProblemSeverity } from '../problems/types.ts'
import type { Phase, Tracked } from './track.ts'

/**
 * `open` → `acting` (something runs on the object) → `verifying` → `resolved`. `escalated`: it needs a
 * person. `dismissed`: a person accepts it until it is over.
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
  nextStep?: string | undefined
  state: IncidentState
  /** `uncertain`: its object cannot be seen now. */
  phase: Exclude<Phase, 'pending'>
  /** Since when the problem was seen (ms). */
  seenSince: number
  openedAt: number
  endedAt?: number | undefined
  /** What ended it: `alice: Start`, `by itself`. */
  endedBy?: string | undefined
  /** How often it came back. */
  times: number
}

export type LogEntry = {
  id: number
  at: number
  what: 'opened' | 'returned' | 'worse' | 'state' | 'action' | 'note' | 'alert' | 'ended'
  text: string
  who?: string | undefined
}

type Row = Omit<Incident, 'evidence' | 'nextStep' | 'endedAt' | 'endedBy'> & {
  evidence: string
  nextStep: string | null
  endedAt: number | null
  endedBy: string | null
}

const COLUMNS = `id, problem, kind, object, name, says, severity, evidence, next_step as nextStep, state,
  phase, seen_since as seenSince, opened_at as openedAt, ended_at as endedAt, ended_by as endedBy, times`

const incidentOf = (row: Row): Incident => ({
  ...row,
  evidence: JSON.parse(row.evidence) as Evidence[],
  nextStep: row.nextStep ?? undefined,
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
  const log = (incident: number, entry: Omit<LogEntry, 'id'>) =>
    db.run('insert into incident_log (incident, at, what, text, who) values (?, ?, ?, ?, ?)', [
      incident,
      entry.at,
      entry.what,
      entry.text,
      entry.who,
    ])

  return {
    find,
    log,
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
    entries: (incident: number): LogEntry[] =>
      db
        .all<Omit<LogEntry, 'who'> & { who: string | null }>(
          'select id, at, what, text, who from incident_log where incident = ? order by id',
          [incident],
        )
        .map((entry) => ({ ...entry, who: entry.who ?? undefined })),
    /** Opens an incident, or the last one of the same problem if it ended after `recent` (ms). */
    open(
      { problem, since }: Pick<Tracked, 'problem' | 'since'>,
      now: number,
      recent: number,
    ): Incident {
      const last = db.first<{ id: number }>(
        'select id from incidents where problem = ? and ended_at >= ? order by id desc limit 1',
        [problem.id, recent],
      )
      const id = last ? reopen(db, last.id, problem) : insert(db, problem, since, now)
      log(id, {
        at: now,
        what: last ? 'returned' : 'opened',
        text: `${problem.name} ${problem.says}`,
      })
      return find(id)!
    },
    update(id: number, problem: Problem, phase: Incident['phase']) {
      db.run(
        `update incidents set name = :name, says = :says, severity = :severity,
           evidence = :evidence, next_step = :nextStep, phase = :phase where id = :id`,
        { ...shownOf(problem), phase, id },
      )
    },
    setState(id: number, state: Exclude<IncidentState, 'resolved'>) {
      db.run('update incidents set state = ? where id = ? and ended_at is null', [state, id])
    },
    end(id: number, now: number, by: string) {
      db.run(
        `update incidents set state = 'resolved', ended_at = ?, ended_by = ?
         where id = ? and ended_at is null`,
        [now, by, id],
      )
      log(id, { at: now, what: 'ended', text: by })
    },
    /** Names who ended it, if that was not known at its end. */
    credit(id: number, by: string) {
      const sql = 'update incidents set ended_by = ? where id = ? and ended_by = ?'
      if (db.run(sql, [by, id, BY_ITSELF]).changes === 0) return
      db.run(
        "update incident_log set text = ? where id = (select max(id) from incident_log where incident = ? and what = 'ended')",
        [by, id],
      )
    },
    /** Deletes incidents that ended before `until` (ms), with their log. */
    sweep: (until: number): number =>
      db.run('delete from incidents where ended_at < ?', [until]).changes,
  }
}

const shownOf = ({ name, says, severity, evidence, nextStep }: Problem) => ({
  name,
  says,
  severity,
  evidence: JSON.stringify(evidence),
  nextStep,
})

const insert = (db: Db, problem: Problem, since: number, now: number): number =>
  db.run(
    `insert into incidents (problem, kind, object, name, says, severity, evidence, next_step, state,
       phase, seen_since, opened_at)
     values (:problem, :kind, :object, :name, :says, :severity, :evidence, :nextStep, 'open',
       'present', :since, :now)`,
    {
      ...shownOf(problem),
      problem: problem.id,
      kind: problem.kind,
      object: problem.object,
      since,
      now,
    },
  ).id

const reopen = (db: Db, id: number, problem: Problem): number => {
  db.run(
    `update incidents set state = 'open', phase = 'present', ended_at = null, ended_by = null,
       times = times + 1, name = :name, says = :says, severity = :severity, evidence = :evidence,
       next_step = :nextStep where id = :id`,
    { ...shownOf(problem), id },
  )
  return id
}
