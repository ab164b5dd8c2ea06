/**
 * Limits the cost of paid models per day and per month. Sends an event at 80 % and 100 %; at 100 %,
 * no paid model is used until the next period. Running calls count with their maximum cost, so that
 * simultaneous calls cannot exceed the limit.
 */
import type { Clock } from '../../base/clock.ts'
import type { BudgetLimits } from '../../base/config/model-settings.ts'
import { dayStart, monthStart, nextDay, nextMonth } from './calendar.ts'
import type { CostStore } from './cost-store.ts'

export type Period = 'day' | 'month'
export type PeriodState = {
  span: Period
  limit?: number | undefined
  spent: number
  /** Calls with an unknown price. */
  unpriced: number
  /** Start of the next period, in milliseconds since 1970. */
  until: number
}

export type Budget = {
  state(): PeriodState[]
  /** The period whose limit is reached. Undefined if calls are allowed. `share`: of the limit, 0 to 1. */
  exhausted(share?: number): PeriodState | undefined
  /** Whether there is any limit. */
  isSet: boolean
  /** Reserves the maximum cost of a call. Returns a function that releases it. */
  reserve(usd: number): () => void
  /** Counts a call that could not be recorded, until the server restarts. */
  countUnrecorded(usd: number): void
  /** Counts a recorded call and sends an event when 80 % or 100 % is reached. */
  countRecorded(usd: number): void
}

type Options = {
  costStore: Pick<CostStore, 'paidSince'>
  clock: Pick<Clock, 'now'>
  timeZone: string
  limits: BudgetLimits
  onThreshold: (threshold: {
    span: Period
    percent: 80 | 100
    spent: number
    limit: number
  }) => void
}

export const createBudget = ({
  costStore,
  clock,
  timeZone,
  limits,
  onThreshold,
}: Options): Budget => {
  const isSet = limits.dayUsd !== undefined || limits.monthUsd !== undefined
  let reserved = 0
  const unrecorded: { at: number; usd: number }[] = []

  const periodState = (span: Period): PeriodState => {
    const now = clock.now()
    const isDay = span === 'day'
    const since = (isDay ? dayStart : monthStart)(now, timeZone)
    const { usd, unpriced } = costStore.paidSince(since)
    const missing = unrecorded.reduce((sum, one) => sum + (one.at >= since ? one.usd : 0), 0)
    return {
      span,
      limit: isDay ? limits.dayUsd : limits.monthUsd,
      spent: usd + missing,
      unpriced,
      until: (isDay ? nextDay : nextMonth)(now, timeZone),
    }
  }
  const state = () => [periodState('day'), periodState('month')]

  return {
    state,
    isSet,
    exhausted: (share = 1) =>
      state()
        .reverse()
        .find(({ limit, spent }) => limit !== undefined && spent + reserved >= limit * share),
    reserve(usd) {
      reserved += usd
      let isHeld = true
      return () => {
        if (isHeld) reserved -= usd
        isHeld = false
      }
    },
    countUnrecorded(usd) {
      if (isSet && usd > 0) unrecorded.push({ at: clock.now(), usd })
    },
    countRecorded(usd) {
      if (usd <= 0) return
      for (const { span, limit, spent } of state()) {
        if (limit === undefined || limit === 0) continue
        for (const percent of [100, 80] as const) {
          const mark = (limit * percent) / 100
          if (spent < mark || spent - usd >= mark) continue
          onThreshold({ span, percent, spent, limit })
          break
        }
      }
    },
  }
}
