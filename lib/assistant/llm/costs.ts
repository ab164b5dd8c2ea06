/** Summarises the costs for people: today, this month, by purpose and model, and a forecast. */
import { days } from '../../base/clock.ts'
import type { PeriodState } from './budget.ts'
import { dayOf, dayStart, daysOfMonth, monthStart, nextDay, nextMonth } from './calendar.ts'
import {
  addSums,
  type CostStore,
  EMPTY_SUM,
  type ModelCall,
  type Slice,
  type Sum,
} from './cost-store.ts'
import type { ModelProviderName } from './types.ts'

/** Expected cost of the month. Null if it is too early to tell. */
export type Forecast = { usd: number } | null

export type Costs = {
  at: number
  today: Sum
  month: Sum
  /** US dollars per hour of today, 24 (23 or 25) entries. Null for the future. */
  hours: (number | null)[]
  /** US dollars per day of this month. Null for the future. */
  days: { day: string; usd: number | null; calls: number }[]
  /** This month, most expensive first. */
  purposes: (Sum & { purpose: string })[]
  models: (Sum & { provider: ModelProviderName; model: string })[]
  /** Calls of the local model this month, which cost nothing. */
  atHome: number
  forecast: Forecast
  budget: PeriodState[]
  /** The period whose limit is reached: no paid model is used until it ends. */
  exhausted?: PeriodState | undefined
  calls: ModelCall[]
  /** Date of the price list. */
  pricesOf: string
  hasModel: boolean
}

const SHOWN_CALLS = 20
/** The forecast uses the last 7 days, and needs at least 3. */
const FORECAST_BASIS_MS = days(7)
const MIN_FORECAST_BASIS_MS = days(3)
const HOUR_MS = 3_600_000

type Options = Pick<Costs, 'budget' | 'exhausted' | 'pricesOf' | 'hasModel'> & {
  costStore: CostStore
  now: number
  timeZone: string
}

export const costsOf = ({ costStore, now, timeZone, ...given }: Options): Costs => {
  const today = dayStart(now, timeZone)
  const month = monthStart(now, timeZone)
  const slices = costStore.slices(Math.min(month, now - FORECAST_BASIS_MS))
  const inMonth = slices.filter(({ at }) => at >= month)
  const ofToday = inMonth.filter(({ at }) => at >= today)
  const spent = total(inMonth)
  return {
    at: now,
    today: total(ofToday),
    month: spent,
    hours: byHour(ofToday, today, now, timeZone),
    days: byDay(inMonth, now, timeZone),
    purposes: groupBy(inMonth, ({ purpose }) => purpose).map(([{ purpose }, sum]) => ({
      purpose,
      ...sum,
    })),
    models: groupBy(inMonth, ({ provider, model }) => `${provider} ${model}`).map(
      ([{ provider, model }, sum]) => ({ provider, model, ...sum }),
    ),
    atHome: total(inMonth.filter(({ provider }) => provider === 'local')).calls,
    forecast: forecastOf(slices, {
      now,
      timeZone,
      spent: spent.usd,
      firstAt: costStore.firstCallAt(),
    }),
    calls: costStore.latestCalls(SHOWN_CALLS),
    ...given,
  }
}

const total = (slices: Slice[]): Sum => slices.reduce<Sum>(addSums, EMPTY_SUM)

const groupBy = (slices: Slice[], keyOf: (slice: Slice) => string): [Slice, Sum][] => {
  const groups = new Map<string, [Slice, Sum]>()
  for (const slice of slices) {
    const key = keyOf(slice)
    const group = groups.get(key)
    groups.set(key, [slice, addSums(group?.[1] ?? EMPTY_SUM, slice)])
  }
  return [...groups.values()].sort((a, b) => b[1].usd - a[1].usd || b[1].calls - a[1].calls)
}

const byHour = (slices: Slice[], today: number, now: number, timeZone: string) => {
  const length = Math.round((nextDay(now, timeZone) - today) / HOUR_MS)
  const hours = Array.from({ length }, (_, i): number | null =>
    today + i * HOUR_MS <= now ? 0 : null,
  )
  for (const { at, usd } of slices) {
    const i = Math.floor((at - today) / HOUR_MS)
    hours[i] = (hours[i] ?? 0) + usd
  }
  return hours
}

const byDay = (slices: Slice[], now: number, timeZone: string) => {
  const today = dayOf(now, timeZone)
  const sums = new Map(
    groupBy(slices, ({ at }) => dayOf(at, timeZone)).map(([{ at }, sum]) => [
      dayOf(at, timeZone),
      sum,
    ]),
  )
  return daysOfMonth(now, timeZone).map((day) => ({
    day,
    usd: day > today ? null : (sums.get(day)?.usd ?? 0),
    calls: sums.get(day)?.calls ?? 0,
  }))
}

/** The amount spent, plus the rest of the month at the rate of the last week. */
const forecastOf = (
  slices: Slice[],
  {
    now,
    timeZone,
    spent,
    firstAt,
  }: Record<'now' | 'spent', number> & {
    timeZone: string
    firstAt: number | undefined
  },
): Forecast => {
  const since = Math.max(firstAt ?? now, now - FORECAST_BASIS_MS)
  if (now - since < MIN_FORECAST_BASIS_MS) return null
  const rate = total(slices.filter(({ at }) => at >= since - HOUR_MS)).usd / (now - since)
  return { usd: spent + rate * (nextMonth(now, timeZone) - now) }
}
