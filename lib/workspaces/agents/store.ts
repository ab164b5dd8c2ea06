/** The tables of runs, their output and their questions. */

import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import type { Charge } from './limits.ts'
import type { OutputLine } from './lines.ts'
import type { PermissionAnswer } from './protocol.ts'
import type { ClaudeQuestion, ClaudeRun, RunOptions, RunState, Spending } from './types.ts'

export type RunQuery = {
  environment?: string | undefined
  state?: RunState | undefined
  /** Started at or after this time (ms). */
  since?: number | undefined
  before?: number | undefined
  limit?: number | undefined
}

export type RunProgress = Partial<Pick<ClaudeRun, 'state' | 'text' | 'turns'>>

export type RunStore = ReturnType<typeof createRunStore>

type RunData = {
  id: number
  environment: string
  session: string
  options: string
  started_by: string
  state: string
  text: string | null
  warning: string | null
  usd: number
  turns: number
  token: string | null
  queued: string | null
  read_bytes: number
  started_at: number
  ended_at: number | null
}
type QuestionData = {
  run: number
  request: string
  tool: string
  input: string
  why: string
  asked_at: number
  answer: string | null
  answered_by: string | null
  answered_at: number | null
  for_run: number
}

export const createRunStore = (db: Db) => ({
  /** For changes that belong together. */
  tx: db.tx,
  insert: (
    run: Pick<ClaudeRun, 'environment' | 'session' | 'options' | 'startedBy' | 'startedAt'>,
  ): number =>
    db.run(
      `insert into claude_runs (environment, session, options, started_by, state, started_at)
       values (?, ?, ?, ?, 'starting', ?)`,
      [run.environment, run.session, JSON.stringify(run.options), run.startedBy, run.startedAt],
    ).id,
  find: (id: number): ClaudeRun | undefined => findRun(db, 'id = ?', id),
  /** Throws `not-found`. */
  require(id: number): ClaudeRun {
    const run = findRun(db, 'id = ?', id)
    if (run) return run
    throw new AppError('not-found', `There is no run ${id}.`, { next: 'See /claude.' })
  },
  /** The open run that has the token with this id. */
  withToken: (token: string | undefined): ClaudeRun | undefined =>
    findRun(db, 'ended_at is null and token = ?', token),
  setToken: (id: number, token: string | undefined): void =>
    void db.run('update claude_runs set token = ? where id = ?', [token, id]),
  setQueued: (id: number, queued: ClaudeRun['queued']): void =>
    void db.run('update claude_runs set queued = ? where id = ?', [
      queued && JSON.stringify(queued),
      id,
    ]),
  allowForRun: ({ run, request }: Pick<ClaudeQuestion, 'run' | 'request'>): void =>
    void db.run('update claude_questions set for_run = 1 where run = ? and request = ?', [
      run,
      request,
    ]),
  /** Call it in a transaction. */
  addCosts(id: number, { at, usd }: Spending): void {
    db.run('update claude_runs set usd = usd + ? where id = ?', [usd, id])
    db.run(
      `insert into claude_charges (run, environment, at, usd)
       select id, environment, ?, ? from claude_runs where id = ?`,
      [at, usd, id],
    )
  },
  /** Keeps what the answer `id` has cost so far. */
  holdCharge: (id: string, run: number, charge: Charge): void =>
    void db.run('insert or replace into claude_open_charges values (?, ?, ?)', [
      id,
      run,
      JSON.stringify(charge),
    ]),
  releaseCharge: (id: string): void =>
    void db.run('delete from claude_open_charges where id = ?', [id]),
  heldCharges: (): { id: string; run: number; charge: Charge }[] =>
    db
      .all<{ id: string; run: number; charge: string }>('select * from claude_open_charges')
      .map((row) => ({ ...row, charge: JSON.parse(row.charge) })),
  /** The oldest first. */
  charges: (run: number): Spending[] =>
    db.all('select at, usd from claude_charges where run = ? order by at', [run]),
  /** Of all runs, added up by quarters of an hour, which lie within one day in every time zone. */
  chargesSince: (since: number): Spending[] =>
    db.all(
      'select min(at) as at, sum(usd) as usd from claude_charges where at >= ? group by at / 900000',
      [since],
    ),
  addWarning: (id: number, text: string): void =>
    void db.run(
      `update claude_runs set warning = coalesce(warning || ' ', '') || :text
       where id = :id and instr(coalesce(warning, ''), :text) = 0`,
      { id, text },
    ),
  /** The newest first. */
  list: ({ environment, state, since = 0, before, limit = 50 }: RunQuery = {}): ClaudeRun[] =>
    db
      .all<RunData>(
        `select * from claude_runs where (:environment is null or environment = :environment)
           and (:state is null or state = :state) and (:before is null or id < :before)
           and started_at >= :since
         order by id desc limit :limit`,
        { environment, state, since, before, limit },
      )
      .map(decodeRun),
  open: (): ClaudeRun[] =>
    db.all<RunData>('select * from claude_runs where ended_at is null order by id').map(decodeRun),
  /** US dollars that were charged since a moment, also to runs that are deleted. */
  spentSince: (environment: string, since: number): number =>
    db.first<{ usd: number | null }>(
      'select sum(usd) as usd from claude_charges where environment = ? and at >= ?',
      [environment, since],
    )?.usd ?? 0,
  change(id: number, changes: RunProgress): void {
    for (const [key, value] of Object.entries(changes))
      db.run(`update claude_runs set ${key} = ? where id = ? and ended_at is null`, [value, id])
  },
  /** False if it had ended already. */
  end: (id: number, state: RunState, text: string, now: number): boolean =>
    db.run(
      'update claude_runs set state = ?, text = ?, ended_at = ? where id = ? and ended_at is null',
      [state, text, now, id],
    ).changes === 1,
  remove: (id: number): void => void db.run('delete from claude_runs where id = ?', [id]),

  /** Call it in the transaction that handles what the line says. */
  addLine(run: number, { start, end }: OutputLine, text: string, now: number): void {
    db.run('insert into claude_output (run, start, line, at) values (?, ?, ?, ?)', [
      run,
      start,
      text,
      now,
    ])
    db.run('update claude_runs set read_bytes = ? where id = ?', [end, run])
  },
  /** Lines from an offset (bytes) on. */
  lines: (run: number, from = 0): { start: number; line: string; at: number | null }[] =>
    db.all(
      'select start, line, at from claude_output where run = ? and start >= ? order by start',
      [run, from],
    ),

  addQuestion: (question: Omit<ClaudeQuestion, 'answer'>): void =>
    void db.run(
      `insert into claude_questions (run, request, tool, input, why, asked_at)
       values (?, ?, ?, ?, ?, ?) on conflict do nothing`,
      [
        question.run,
        question.request,
        question.tool,
        JSON.stringify(question.input),
        question.why,
        question.askedAt,
      ],
    ),
  question(run: number, request: string): ClaudeQuestion | undefined {
    const row = db.first<QuestionData>(
      'select * from claude_questions where run = ? and request = ?',
      [run, request],
    )
    return row && decodeQuestion(row)
  },
  questions: (run: number): ClaudeQuestion[] =>
    db
      .all<QuestionData>('select * from claude_questions where run = ? order by asked_at', [run])
      .map(decodeQuestion),
  /** Of all runs, the oldest first. */
  openQuestions: (): ClaudeQuestion[] =>
    db
      .all<QuestionData>('select * from claude_questions where answer is null order by asked_at')
      .map(decodeQuestion),
  /** Answers after which their run has written nothing: the run may not have received them. */
  lastAnswers: (): { run: number; request: string; reply: PermissionAnswer }[] =>
    db
      .all<{ run: number; request: string; answer: string }>(
        `select q.run, q.request, q.answer from claude_questions q
           join claude_runs r on r.id = q.run and r.ended_at is null
         where q.answer is not null and instr(
           (select line from claude_output where run = q.run order by start desc limit 1), q.request) > 0`,
      )
      .map(({ run, request, answer }) => ({
        run,
        request,
        reply: JSON.parse(answer) as PermissionAnswer,
      })),
  /** False if somebody else was faster. */
  answer: (
    { run, request }: Pick<ClaudeQuestion, 'run' | 'request'>,
    answer: PermissionAnswer,
    by: string,
    now: number,
  ): boolean =>
    db.run(
      `update claude_questions set answer = ?, answered_by = ?, answered_at = ?
       where run = ? and request = ? and answer is null`,
      [JSON.stringify(answer), by, now, run, request],
    ).changes === 1,
  /** The same question can be answered again, because the answer did not arrive. */
  reopenQuestion: ({ run, request }: Pick<ClaudeQuestion, 'run' | 'request'>): void =>
    void db.run(
      `update claude_questions set answer = null, answered_by = null, answered_at = null
       where run = ? and request = ?`,
      [run, request],
    ),
  /** Deletes runs that ended before `until` (ms). */
  sweep: (until: number): number =>
    db.tx(() => {
      const { changes } = db.run('delete from claude_runs where ended_at < ?', [until])
      db.run('delete from claude_charges where run is null and at < ?', [until])
      return changes
    }),
})

const findRun = (db: Db, condition: string, value: number | string | undefined) => {
  const row = db.first<RunData>(`select * from claude_runs where ${condition}`, [value])
  return row && decodeRun(row)
}

const decodeRun = (row: RunData): ClaudeRun => ({
  id: row.id,
  environment: row.environment,
  session: row.session,
  options: JSON.parse(row.options) as RunOptions,
  startedBy: row.started_by,
  state: row.state as RunState,
  text: row.text ?? undefined,
  warning: row.warning ?? undefined,
  usd: row.usd,
  turns: row.turns,
  token: row.token ?? undefined,
  queued: row.queued === null ? undefined : JSON.parse(row.queued),
  readBytes: row.read_bytes,
  startedAt: row.started_at,
  endedAt: row.ended_at ?? undefined,
})

const decodeQuestion = (row: QuestionData): ClaudeQuestion => ({
  run: row.run,
  request: row.request,
  tool: row.tool,
  input: JSON.parse(row.input) as Record<string, unknown>,
  why: row.why,
  askedAt: row.asked_at,
  isForRun: row.for_run === 1,
  answer: row.answer === null ? undefined : decodeAnswer(row.answer, row),
})

const decodeAnswer = (stored: string, { answered_by, answered_at }: QuestionData) => {
  const answer = JSON.parse(stored) as PermissionAnswer
  const isAllowed = answer.behavior === 'allow'
  const chosen = isAllowed ? answer.updatedInput.answers : undefined
  const text = isAllowed
    ? chosen
      ? Object.values(chosen as Record<string, string>).join(', ')
      : ''
    : answer.message
  return { allowed: isAllowed, text, by: answered_by ?? '', at: answered_at ?? 0 }
}
