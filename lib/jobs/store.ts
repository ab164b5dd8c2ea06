/** The tables of jobs and their steps. */

import type { Db, SqlParams } from '../base/db/db.ts'
import { parseSealed, sealJson } from '../base/db/sealed-texts.ts'
import {
  asOuter,
  asWork,
  type Job,
  type JobRequester,
  type JobState,
  type Left,
  type OuterJob,
  type StepFacts,
  type StepRow,
  type StepState,
  type WorkEnd,
} from '../base/job.ts'
import type { JobFacts } from '../base/sentences/facts.ts'

type JobData = {
  id: number
  kind: string
  target: string
  title: string
  input: string
  requester: string
  state: string
  text: string | null
  started_at: number
  ended_at: number | null
  log_size: number
  left_behind: string | null
  needs_attention: number
  lapsed: string | null
  facts: string | null
  outer_job: string | null
  work_end: string | null
}
type StepData = {
  name: string
  state: string
  attempt: number
  phase: string | null
  log_start: number | null
  log_end: number | null
  saved: string | null
  facts: string | null
  text: string | null
  started_at: number | null
  ended_at: number | null
}

export type NewJob = Pick<Job, 'kind' | 'target' | 'title' | 'input' | 'by'> & {
  steps: Pick<StepRow, 'name' | 'phase'>[]
}

export type JobQuery = {
  /** A repair that has taken in work is found by both kinds, each time as that kind sees it. */
  kind?: string | undefined
  target?: string | undefined
  /** Only jobs with a lower id: the next page. */
  before?: number | undefined
  /** Only jobs that began then or later. */
  since?: number | undefined
  /** Default: 50. */
  limit?: number | undefined
}

export type JobEnd = Pick<Job, 'left' | 'needsAttention' | 'code' | 'results'> & {
  state: Exclude<JobState, 'running'>
  text: string
}

export type JobStore = ReturnType<typeof createJobStore>

/** `latestOn` returns this many jobs, which is more than the tries of two outages of an hour each. */
const LATEST = 40
const LOG_SIZE = '(select log_size from jobs where id = job_steps.job)'
const HOLDS_TARGET = `ended_at is null
  and ((target = :target and work_end is null) or outer_target = :target)`

export const createJobStore = (db: Db) => {
  /** Runbooks ask for the jobs of every open problem at each poll. Only the server writes jobs, through this store. */
  const keptJobs = new Map<string, readonly Job[]>()
  const keptSaved = new Map<string, string | null>()
  const dropKept = (): void => {
    keptJobs.clear()
    keptSaved.clear()
  }
  const write = (sql: string, params: SqlParams): ReturnType<Db['run']> => {
    dropKept()
    // A surrounding transaction may still be rolled back, so what it has read is dropped as well.
    queueMicrotask(dropKept)
    return db.run(sql, params)
  }
  const stepsOf = (id: number) =>
    db
      .all<StepData>('select * from job_steps where job = ? order by position', [id])
      .map(decodeStep)
  const decoded = (row: JobData | undefined): Job | undefined =>
    row && decodeJob(db, row, stepsOf(row.id))
  const find = (id: number) => decoded(db.first<JobData>('select * from jobs where id = ?', [id]))
  const list = ({ kind, target, before, since = 0, limit = 50 }: JobQuery = {}): Job[] =>
    db
      .all<JobData>(
        `select * from jobs
           where ((${matches('kind', kind)} and ${matches('target', target)})
               or (${matches('kind', kind, 'outer_')} and ${matches('target', target, 'outer_')}))
             and (:before is null or id < :before) and started_at >= :since
           order by id desc limit :limit`,
        { kind, target, before, since, limit },
      )
      .map((row) => decoded(row)!)
      .map((job) => (kind === undefined ? job : job.kind === kind ? asWork(job) : asOuter(job)))
  const insertSteps = (job: number, steps: NewJob['steps'], position: number): void => {
    for (const [index, { name, phase }] of steps.entries())
      write(
        "insert into job_steps (job, position, name, phase, state) values (?, ?, ?, ?, 'waiting')",
        [job, position + index, name, phase],
      )
  }
  const openOn = (target: string): Job | undefined =>
    decoded(db.first<JobData>(`select * from jobs where ${HOLDS_TARGET}`, { target }))

  return {
    find,
    /** The open job of a target. */
    openOn,
    open: (): Job[] =>
      db
        .all<JobData>('select * from jobs where ended_at is null order by id')
        .map((row) => decoded(row)!),
    /** The newest first. */
    list,
    /** The newest jobs of one kind on one target, the newest first. They are kept until any job changes. */
    latestOn(kind: string, target?: string): readonly Job[] {
      const key = `${kind} ${target}`
      const jobs = keptJobs.get(key) ?? list({ kind, target, limit: LATEST })
      keptJobs.set(key, jobs)
      return jobs
    },
    /** Writes the job with its steps. Undefined if the target has an open one. */
    insert: (job: NewJob, now: number): Job | undefined =>
      db.tx(() => {
        const { changes, id } = write(
          `insert into jobs (kind, target, title, input, requester, state, started_at)
           select :kind, :target, :title, :input, :requester, 'running', :now
           where not exists (select 1 from jobs where ${HOLDS_TARGET})`,
          {
            kind: job.kind,
            target: job.target,
            title: job.title,
            input: sealJson(db, JSON.stringify(job.input ?? null)),
            requester: JSON.stringify(job.by),
            now,
          },
        )
        if (changes !== 1) return undefined
        insertSteps(id, job.steps, 0)
        return find(id)
      }),
    /** Puts the steps of `work` behind the running step of a job. Undefined if the target of that work has an open job. */
    takeIn: (job: Job, step: string, work: NewJob, now: number): Job | undefined =>
      db.tx(() => {
        if (openOn(work.target)) return undefined
        const { id, kind, target, input, steps } = job
        const workSteps = work.steps.map(({ name }) => name)
        const outer = { kind, target, input, step, workSteps, workBy: work.by, workStartedAt: now }
        write(
          `update jobs set outer_kind = kind, outer_target = target, outer_job = ?, kind = ?, target = ?,
             input = ?, lapsed = null where id = ?`,
          [
            sealJson(db, JSON.stringify(outer satisfies OuterJob)),
            work.kind,
            work.target,
            sealJson(db, JSON.stringify(work.input)),
            id,
          ],
        )
        const position = steps.findIndex(({ name }) => name === step) + 1
        write('delete from job_steps where job = ? and position >= ?', [id, position])
        insertSteps(id, [...work.steps, ...steps.slice(position)], position)
        return find(id)
      }),
    endWork: (id: number, end: WorkEnd): void =>
      void write('update jobs set work_end = ? where id = ?', [JSON.stringify(end), id]),
    /** Opens an ended job again. False if it runs, or if its target has another open job. */
    reopen: (id: number): boolean =>
      write(
        `update jobs set state = 'running', ended_at = null, text = null, left_behind = null,
           needs_attention = 0, lapsed = null, facts = null
         where id = :id and ended_at is not null and state <> 'done' and not exists
           (select 1 from jobs where ${HOLDS_TARGET})`,
        { id, target: find(id)?.target },
      ).changes === 1,
    setRequester: (id: number, by: JobRequester): void =>
      void write('update jobs set requester = ? where id = ?', [JSON.stringify(by), id]),
    /** An open job with a text has failed, and is being wound up. */
    setFailure: (id: number, text: string, code: Job['code']): void =>
      void write('update jobs set text = ?, facts = ? where id = ?', [
        text,
        JSON.stringify({ code }),
        id,
      ]),
    /** Returns false if it had ended already. */
    end: (
      id: number,
      { state, text, left, needsAttention = false, code, results }: JobEnd,
      now: number,
    ): boolean =>
      db.tx(() => {
        write(
          "update job_steps set state = 'failed', ended_at = ? where job = ? and state = 'running'",
          [now, id],
        )
        const { changes } = write(
          `update jobs set state = ?, text = ?, left_behind = ?, needs_attention = ?, ended_at = ?,
             facts = ? where id = ? and ended_at is null`,
          [
            state,
            text,
            left && JSON.stringify(left),
            needsAttention,
            now,
            JSON.stringify({ code, results }),
            id,
          ],
        )
        return changes === 1
      }),
    needingAttention: (): Job[] =>
      db
        .all<JobData>('select * from jobs where needs_attention = 1 order by id')
        .map((row) => decoded(row)!),
    clearAttention: (id: number): void =>
      void write('update jobs set needs_attention = 0 where id = ?', [id]),
    setLogSize: (id: number, size: number): void =>
      void write('update jobs set log_size = ? where id = ?', [size, id]),
    setSeen: (id: number, now: number, lapsed: string | undefined): void =>
      void write('update jobs set seen_at = ?, lapsed = coalesce(lapsed, ?) where id = ?', [
        now,
        lapsed,
        id,
      ]),
    /** Of the open jobs. */
    lastSeen: () =>
      db.all<{ id: number; seenAt: number }>(
        'select id, coalesce(seen_at, started_at) as seenAt from jobs where ended_at is null',
      ),
    /** Marks the step as running, before it has any effect. */
    startStep: (job: number, name: string, now: number) =>
      void write(
        `update job_steps set state = 'running', attempt = attempt + 1, text = null, ended_at = null,
           started_at = ?, log_start = ${LOG_SIZE}, log_end = null, facts = '{}'
         where job = ? and name = ?`,
        [now, job, name],
      ),
    endStep: (
      job: number,
      name: string,
      { state, text, now }: { state: StepState; text: string | undefined; now: number },
    ) =>
      void write(
        `update job_steps set state = ?, text = ?, ended_at = ?, log_end = coalesce(log_end, ${LOG_SIZE})
         where job = ? and name = ?`,
        [state, text, now, job, name],
      ),
    /** The steps from `position` on are replaced by those of another input. */
    replaceInput(job: number, input: unknown, steps: NewJob['steps'], position: number): void {
      write('update jobs set input = ? where id = ?', [sealJson(db, JSON.stringify(input)), job])
      write('delete from job_steps where job = ? and position >= ?', [job, position])
      insertSteps(job, steps.slice(position), position)
    },
    /** The step and all after it run again. What they had saved is forgotten. */
    resetFrom: (job: number, name: string) =>
      void write(
        `update job_steps set state = 'waiting', saved = null, text = null, ended_at = null, facts = null
         where job = :job and position >=
           (select position from job_steps where job = :job and name = :name)`,
        { job, name },
      ),
    report: (job: number, name: string, text: string, facts: StepFacts = {}) =>
      void write('update job_steps set text = ?, facts = ? where job = ? and name = ?', [
        text,
        JSON.stringify(facts),
        job,
        name,
      ]),
    save: (job: number, name: string, data: unknown) =>
      void write('update job_steps set saved = ? where job = ? and name = ?', [
        sealJson(db, JSON.stringify(data ?? null)),
        job,
        name,
      ]),
    saved(job: number, name: string): unknown {
      const key = `${job} ${name}`
      if (!keptSaved.has(key)) {
        const row = db.first<{ saved: string | null }>(
          'select saved from job_steps where job = ? and name = ?',
          [job, name],
        )
        keptSaved.set(key, row?.saved ?? null)
      }
      const text = keptSaved.get(key)
      return text ? parseSealed(db, text) : undefined
    },
    /** Deletes jobs that ended before `until` (ms). */
    sweep: (until: number): number => write('delete from jobs where ended_at < ?', [until]).changes,
  }
}

/** With `:target is null or …`, SQLite would read all jobs. */
const matches = (name: string, value: string | undefined, prefix = ''): string =>
  value === undefined ? `:${name} is null` : `${prefix}${name} = :${name}`

const factsOf = ({ facts }: JobData): JobFacts => JSON.parse(facts ?? '{}')

const stepFactsOf = ({ facts }: StepData): StepFacts => JSON.parse(facts ?? '{}')

const markCancelled = (step: StepRow): StepRow =>
  step.state === 'failed' ? { ...step, isCancelled: true } : step

const decodeJob = (db: Db, row: JobData, steps: StepRow[]): Job => ({
  id: row.id,
  kind: row.kind,
  target: row.target,
  title: row.title,
  input: parseSealed(db, row.input),
  by: JSON.parse(row.requester) as JobRequester,
  state: row.state as JobState,
  text: row.text ?? undefined,
  left: row.left_behind ? (JSON.parse(row.left_behind) as Left) : undefined,
  lapsed: row.lapsed ?? undefined,
  needsAttention: row.needs_attention === 1,
  startedAt: row.started_at,
  endedAt: row.ended_at ?? undefined,
  steps: row.state === 'cancelled' ? steps.map(markCancelled) : steps,
  logSize: row.log_size,
  ...(row.outer_job && { outer: parseSealed(db, row.outer_job) as OuterJob }),
  ...(row.work_end && { workEnd: JSON.parse(row.work_end) as WorkEnd }),
  ...factsOf(row),
})

const decodeStep = (row: StepData): StepRow => ({
  name: row.name,
  phase: row.phase ?? undefined,
  log: row.log_start === null ? undefined : { from: row.log_start, to: row.log_end ?? undefined },
  state: row.state as StepState,
  attempt: row.attempt,
  text: row.text ?? undefined,
  startedAt: row.started_at ?? undefined,
  endedAt: row.ended_at ?? undefined,
  ...stepFactsOf(row),
})
