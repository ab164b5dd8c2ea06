/**
 * Records every model call with usage, cost and outcome. Totals are computed from these rows. Calls
 * with an unknown price are counted separately.
 */
import { type Clock, days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import type { TokenUsage } from '../../base/model-usage.ts'
import type { FailureKind, ModelChoice, ModelProviderName } from './types.ts'

export type ModelCallOutcome = 'done' | FailureKind

export type CallRecord = {
  choice: Pick<ModelChoice, 'provider' | 'model'>
  purpose: string
  conversation?: string | undefined
  usage: TokenUsage
  /** US dollars. Null if unknown. */
  usd: number | null
  tookMs: number
  /** Milliseconds until the first part of the answer. */
  firstMs?: number | undefined
  outcome: ModelCallOutcome
}

export type ModelCall = {
  id: number
  /** End of the call, in milliseconds since 1970. */
  at: number
  provider: ModelProviderName
  model: string
  purpose: string
  conversation: string | null
  in: number
  out: number
  cacheRead: number
  cacheWrite: number
  exact: boolean
  usd: number | null
  tookMs: number
  firstMs: number | null
  outcome: ModelCallOutcome
}

export type Sum = {
  calls: number
  usd: number
  /** Calls with an unknown price, which are not part of `usd`. */
  unpriced: number
  in: number
  out: number
  cacheRead: number
  cacheWrite: number
}

/** Totals of 15 minutes per model and purpose. Every time zone can be built from these. */
export type Slice = Sum & {
  at: number
  provider: ModelProviderName
  model: string
  purpose: string
}

export type CostStore = {
  record(booking: CallRecord): number
  /** The cost of Claude since this time, without that of agents. */
  paidSince(since: number): { usd: number; unpriced: number }
  slices(since: number): Slice[]
  /** Newest first. */
  latestCalls(n: number): ModelCall[]
  /** Time of the oldest recorded call. */
  firstCallAt(): number | undefined
  /** The cost of one conversation, in total or for calls that ended within a time span. */
  ofConversation(id: string, span?: { from: number; to: number }): Sum
  /** Deletes calls that are older than 400 days. Returns how many. */
  sweep(): number
}

/** The beginning of the purpose of an agent's calls, which have a budget of their own. */
export const AGENT_PURPOSE = 'claude code: '

const RETENTION_MS = days(400)
const QUARTER_MS = 900_000
const MAX_CALLS = 1000

const SUMS = `count(*) as calls, total(usd) as usd,
  sum(usd is null) as unpriced, sum(tokens_in) as "in", sum(tokens_out) as out,
  sum(cache_read) as cacheRead, sum(cache_write) as cacheWrite`

export const createCostStore = ({
  db,
  clock,
}: {
  db: Db
  clock: Pick<Clock, 'now'>
}): CostStore => ({
  record: ({ choice, purpose, conversation, usage, usd, tookMs, firstMs, outcome }) =>
    db.run(
      `insert into llm_calls (at, provider, model, purpose, conversation, tokens_in, tokens_out,
         cache_read, cache_write, exact, usd, took_ms, first_ms, outcome)
       values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
      [
        Math.round(clock.now()),
        choice.provider,
        choice.model,
        purpose,
        conversation,
        usage.in,
        usage.out,
        usage.cacheRead,
        usage.cacheWrite,
        usage.exact,
        usd,
        Math.round(tookMs),
        firstMs === undefined ? null : Math.round(firstMs),
        outcome,
      ],
    ).id,

  paidSince: (since) =>
    db.first<{ usd: number; unpriced: number }>(
      `select total(usd) as usd, count(*) filter (where usd is null) as unpriced
       from llm_calls where at >= ? and provider <> 'local' and instr(purpose, ?) <> 1`,
      [since, AGENT_PURPOSE],
    ) ?? { usd: 0, unpriced: 0 },

  slices: (since) =>
    db.all<Slice>(
      `select at / ${QUARTER_MS} * ${QUARTER_MS} as at, provider, model, purpose, ${SUMS}
       from llm_calls where at >= ? group by at / ${QUARTER_MS}, provider, model, purpose
       order by 1`,
      [since],
    ),

  latestCalls: (n) =>
    db
      .all<Omit<ModelCall, 'exact'> & { exact: number }>(
        `select id, at, provider, model, purpose, conversation, tokens_in as "in",
           tokens_out as out, cache_read as cacheRead, cache_write as cacheWrite, exact, usd,
           took_ms as tookMs, first_ms as firstMs, outcome
         from llm_calls order by id desc limit ?`,
        [Math.max(0, Math.min(MAX_CALLS, Math.floor(n)))],
      )
      .map((row) => ({ ...row, exact: row.exact === 1 })),

  firstCallAt: () => db.first<{ at: number }>('select at from llm_calls order by at limit 1')?.at,

  ofConversation: (id, { from, to } = { from: 0, to: Number.MAX_SAFE_INTEGER }) =>
    withoutNulls(
      db.first<Sum>(`select ${SUMS} from llm_calls where conversation = ? and at between ? and ?`, [
        id,
        from,
        to,
      ]) ?? EMPTY_SUM,
    ),

  sweep: () => db.run('delete from llm_calls where at < ?', [clock.now() - RETENTION_MS]).changes,
})

export const EMPTY_SUM: Sum = {
  calls: 0,
  usd: 0,
  unpriced: 0,
  in: 0,
  out: 0,
  cacheRead: 0,
  cacheWrite: 0,
}

/** SQL sums of no rows are null. */
const withoutNulls = (sum: Sum): Sum =>
  Object.fromEntries(Object.entries(sum).map(([key, value]) => [key, value ?? 0])) as Sum

export const addSums = (a: Sum, b: Sum): Sum => ({
  calls: a.calls + b.calls,
  usd: a.usd + b.usd,
  unpriced: a.unpriced + b.unpriced,
  in: a.in + b.in,
  out: a.out + b.out,
  cacheRead: a.cacheRead + b.cacheRead,
  cacheWrite: a.cacheWrite + b.cacheWrite,
})
