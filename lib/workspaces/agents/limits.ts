/** Limits of a run: its own budget, that of its environment for the day, and that of all agents. */
import { type Clock, hours } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import type { ModelUsage } from './protocol.ts'
import type { RunStore } from './store.ts'
import type { ClaudeRun, ClaudeSettings, ClaudeTarget } from './types.ts'

/** How long a run may take in all. */
export const LONGEST_RUN_MS = hours(24)

/** Without `daily_usd`, an environment may spend this many budgets on one day. */
const BUDGETS_A_DAY = 5
const WARN_AT = 0.8
const LEAST_USD = 0.01

/** `exact`: false if the answer broke off, so that `out` is an estimate. */
export type Charge = ModelUsage & { exact: boolean; tookMs: number }

/** Amounts in US dollars. */
export type ClaudeLimits = {
  /** The budget of a new run, with a warning if it had to be cut. Throws `busy` if nothing is left. */
  budgetFor(target: ClaudeTarget, wanted: number): { budgetUsd: number; warning?: string }
  /** What a run may still spend; 0 or less: nothing. */
  leftFor(run: ClaudeRun): number
  /** `forRun`: the budget that a new run would get, which the limit for all agents can lower too. */
  today(target: ClaudeTarget): { spent: number; limit: number; forRun: number }
  /** Adds to the costs of a run and to those of all models, and warns at 80 % of a limit. */
  charge(run: number, charge: Charge): void
  /** The same for what an environment says, up to a limit: it could use up the budget of all agents. */
  chargeReported(run: number, charge: Charge): void
}

export type LimitsOptions = {
  /** Called in the transaction that charges the run. */
  recordCosts(run: ClaudeRun, charge: Charge): void
  /** US dollars that all agents may still spend today and this month; Infinity without a limit. */
  leftInAll(): number
  /** Start of the day, in ms. */
  dayStart(): number
}

type Parts = {
  store: RunStore
  clock: Clock
  findTarget(name: string): ClaudeTarget | undefined
  onWarning(run: ClaudeRun, text: string): void
}

export const createLimits = (options: LimitsOptions, parts: Parts): ClaudeLimits => {
  const { store, clock, findTarget } = parts
  const today = ({ name, settings }: ClaudeTarget) => ({
    spent: store.spentSince(name, options.dayStart()),
    limit: dailyLimitOf(settings),
  })

  /** Runs that bypass the relay report their costs at their end, so their whole budget is reserved. */
  const tightest = (target: ClaudeTarget) => {
    const unseen = store
      .open()
      .filter(({ options }) => !options.isRelayed && !options.isSubscription)
    const { spent, limit } = today(target)
    const here = limit - spent - restOfAll(unseen.filter((run) => run.environment === target.name))
    const inAll = options.leftInAll() - restOfAll(unseen)
    return here <= inAll
      ? {
          left: here,
          name: `the daily limit of ${target.name}`,
          setting: 'claude.daily_usd in its file',
        }
      : { left: inAll, name: 'the limit for all agents', setting: 'llm.agentBudget in jarvis.yaml' }
  }

  const warningsOf = (run: ClaudeRun, added: number): string[] => {
    const target = findTarget(run.environment)
    const own = { spent: run.usd, limit: run.options.budgetUsd, of: 'this run' }
    return [own, ...(target ? [{ ...today(target), of: 'today' }] : [])]
      .filter(({ spent, limit }) => spent >= limit * WARN_AT && spent - added < limit * WARN_AT)
      .map(({ spent, limit, of }) => `${usd(spent)} of ${usd(limit)} for ${of} are spent.`)
  }

  const charge: ClaudeLimits['charge'] = (id, charge) =>
    store.tx(() => {
      store.addCosts(id, { at: clock.now(), usd: charge.usd })
      const run = store.find(id)!
      options.recordCosts(run, charge)
      for (const warning of warningsOf(run, charge.usd)) {
        store.addWarning(id, warning)
        parts.onWarning(run, warning)
      }
    })

  return {
    today: (target) => ({
      ...today(target),
      forRun: Math.max(0, Math.min(target.settings.budget_usd, tightest(target).left)),
    }),
    budgetFor(target, wanted) {
      const { left, name, setting } = tightest(target)
      if (left >= wanted) return { budgetUsd: wanted }
      if (left < LEAST_USD)
        throw new AppError('busy', `All of ${name} is spent, or reserved for active runs.`, {
          next: `Raise ${setting}, or try again later.`,
        })
      return { budgetUsd: left, warning: `Its budget is what was left of ${name} (${setting}).` }
    },
    leftFor(run) {
      const target = findTarget(run.environment)
      return target ? Math.min(restOf(run), tightest(target).left) : 0
    },
    charge,
    chargeReported(id, reported) {
      const run = store.require(id)
      const most = mostBelievedOf(run)
      const rest = most - run.usd
      if (reported.usd > rest)
        store.addWarning(
          id,
          `It reported more than the ${usd(most)} that were counted. Check the costs at Anthropic.`,
        )
      if (rest > 0) charge(id, { ...reported, usd: Math.min(reported.usd, rest) })
    },
  }
}

/** What a run has left for a resume, in US dollars. Throws `conflict` if it is spent. */
export const requireRest = (run: ClaudeRun): number => {
  if (restOf(run) >= LEAST_USD) return restOf(run)
  throw new AppError('conflict', `Run ${run.id} has spent its ${usd(run.options.budgetUsd)}.`, {
    next: 'Resume it with a new budget.',
  })
}

/** Leaves room for a last answer that exceeds the budget. */
const mostBelievedOf = (run: ClaudeRun) => run.options.budgetUsd * 2 + 1
const restOf = (run: ClaudeRun) => Math.max(0, run.options.budgetUsd - run.usd)
const restOfAll = (runs: readonly ClaudeRun[]) => runs.reduce((sum, run) => sum + restOf(run), 0)
const dailyLimitOf = ({ daily_usd, budget_usd }: ClaudeSettings) =>
  daily_usd ?? budget_usd * BUDGETS_A_DAY
const usd = (amount: number) => `$${amount.toFixed(2)}`
