import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  dayStart,
  daysOfMonth,
  monthStart,
  nextDay,
  nextMonth,
} from '../../../../lib/assistant/llm/calendar.ts'
import { createBreakers } from '../../../../lib/assistant/llm/circuit-breaker.ts'
import {
  type CallRecord,
  type CostStore,
  createCostStore,
} from '../../../../lib/assistant/llm/cost-store.ts'
import { costsOf } from '../../../../lib/assistant/llm/costs.ts'
import { readPrices } from '../../../../lib/assistant/llm/prices.ts'
import type { TokenUsage } from '../../../../lib/base/model-usage.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'

const costs = suite<{ clock: FakeClock; costStore: CostStore }>('llm: costs')

const used = (more: Partial<TokenUsage> = {}): TokenUsage => ({
  in: 100,
  out: 10,
  cacheRead: 0,
  cacheWrite: 0,
  exact: true,
  ...more,
})
const booking = (usd: number | null, more: Partial<CallRecord> = {}): CallRecord => ({
  choice: { provider: 'claude', model: 'claude-haiku-5-5' },
  purpose: 'chat',
  usage: used(),
  usd,
  tookMs: 900,
  outcome: 'done',
  ...more,
})

costs.before.each(async (t) => {
  t.clock = fakeClock(Date.parse('2026-11-20T12:00:00Z'))
  const db = await openTestDb()
  t.costStore = createCostStore({ db, clock: t.clock })
})

const made = (t: { clock: FakeClock; costStore: CostStore }, timeZone = 'UTC') =>
  costsOf({
    costStore: t.costStore,
    now: t.clock.now(),
    timeZone,
    budget: [],
    pricesOf: '2026-11-20',
    hasModel: true,
  })

costs('the price list is dated, complete, and has the published prices', () => {
  const prices = readPrices()
  assert.match(prices.asOf, /^\d{4}-\d\d-\d\d$/)
  const cost = (model: string, usage: Partial<TokenUsage>) =>
    prices.costOf('claude', model, { ...used({ in: 0, out: 0 }), ...usage })
  const M = 1_000_000
  assert.is(cost('claude-haiku-5-5', { in: 100_000 }), 0.01)
  assert.is(cost('claude-haiku-5-5', { in: M }), 0.5, 'a long prompt is dearer')
  assert.is(cost('claude-haiku-5-5', { in: 90_000, cacheRead: 20_000, out: M }), 0.046 + 2.5)
  assert.is(cost('claude-sonnet-5-5', { in: M, out: M }), 12)
  assert.is(cost('claude-sonnet-5-5', { cacheRead: M }), 0.1)
  assert.is(cost('claude-opus-5-5', { cacheWrite: M }), 5)
  assert.is(cost('claude-fable-5-1', { cacheRead: M }), 0.25)
  assert.is(cost('claude-sonnet-5-5-20260928', { in: M }), 2, 'a dated name is the same model')
  assert.is(cost('claude-next-9', { in: 1 }), null)
  assert.is(cost('toString', { in: 1 }), null)
  assert.is(prices.costOf('local', 'anything', used()), 0)
})

costs('today and this month follow the configured time zone', async (t) => {
  t.costStore.record(booking(0.5))
  t.clock.jump(11.5 * 3_600_000)
  t.costStore.record(booking(0.25, { purpose: 'summary' }))
  assert.is(made(t, 'UTC').today.usd, 0.75)
  assert.is(made(t, 'Europe/Berlin').today.usd, 0.25, 'it is past midnight there')
  const { days, hours, month, purposes } = made(t)
  assert.is(month.usd, 0.75)
  assert.is(days.length, 30)
  assert.equal(
    days.filter(({ usd }) => usd).map(({ day, usd, calls }) => [day, usd, calls]),
    [['2026-11-20', 0.75, 2]],
  )
  assert.is(days.at(-1)!.usd, null, 'yet to come')
  assert.equal([hours[12], hours[23], hours.length], [0.5, 0.25, 24])
  assert.equal(
    purposes.map(({ purpose, usd }) => [purpose, usd]),
    [
      ['chat', 0.5],
      ['summary', 0.25],
    ],
  )
})

costs('calls with unknown prices and local calls are counted separately', (t) => {
  t.costStore.record(booking(null))
  t.costStore.record(booking(0, { choice: { provider: 'local', model: 'qwen' } }))
  const { month, atHome, models } = made(t)
  assert.equal([month.usd, month.unpriced, month.calls, atHome], [0, 1, 2, 1])
  assert.equal(
    models.map(({ provider, calls, unpriced }) => [provider, calls, unpriced]),
    [
      ['claude', 1, 1],
      ['local', 1, 0],
    ],
  )
  assert.equal(t.costStore.paidSince(0), { usd: 0, unpriced: 1 })
})

costs('there is no forecast for three days, then it follows the last week', (t) => {
  assert.is(made(t).forecast, null)
  t.costStore.record(booking(0.3))
  t.clock.jump(2.9 * 86_400_000)
  assert.is(made(t).forecast, null)
  t.clock.jump(0.1 * 86_400_000 + 1000)
  // 0.3 in three days, and seven and a half are left of November.
  const forecast = made(t).forecast!
  assert.ok(Math.abs(forecast.usd - (0.3 + 0.1 * 7.5)) < 0.01, String(forecast.usd))
  assert.is(made(fresh(t)).forecast, null)
})
const fresh = (t: { clock: FakeClock; costStore: CostStore }) => ({
  clock: t.clock,
  costStore: { ...t.costStore, firstCallAt: () => undefined, slices: () => [] },
})

costs('without calls all costs are zero', (t) => {
  const empty = made(t)
  assert.equal([empty.month.calls, empty.today.usd, empty.calls.length], [0, 0, 0])
  assert.is(t.costStore.ofConversation('none').usd, 0)
})

costs('a conversation has its own sum; old calls are deleted', (t) => {
  t.costStore.record(booking(0.2, { conversation: 'a' }))
  t.costStore.record(booking(0.3, { conversation: 'b' }))
  assert.is(t.costStore.ofConversation('a').usd, 0.2)
  t.clock.jump(401 * 86_400_000)
  t.costStore.record(booking(0.1))
  assert.is(t.costStore.sweep(), 2)
  assert.is(t.costStore.latestCalls(9).length, 1)
})

costs('days begin at midnight also when the clocks change', () => {
  const at = (text: string) => Date.parse(text)
  const zone = 'Europe/Berlin'
  for (const [now, start, next] of [
    ['2026-10-25T20:00:00Z', '2026-10-24T22:00:00Z', '2026-10-25T23:00:00Z'],
    ['2026-03-29T20:00:00Z', '2026-03-28T23:00:00Z', '2026-03-29T22:00:00Z'],
    ['2026-11-20T22:59:59Z', '2026-11-19T23:00:00Z', '2026-11-20T23:00:00Z'],
    ['2026-11-20T23:00:00Z', '2026-11-20T23:00:00Z', '2026-11-21T23:00:00Z'],
  ] as const) {
    assert.is(new Date(dayStart(at(now), zone)).toISOString(), new Date(at(start)).toISOString())
    assert.is(new Date(nextDay(at(now), zone)).toISOString(), new Date(at(next)).toISOString())
  }
  assert.is(monthStart(at('2026-10-31T22:30:00Z'), zone), at('2026-09-30T22:00:00Z'))
  assert.is(monthStart(at('2026-10-31T23:30:00Z'), zone), at('2026-10-31T23:00:00Z'))
  assert.is(nextMonth(at('2026-10-01T10:00:00Z'), zone), at('2026-10-31T23:00:00Z'))
  assert.is(nextMonth(at('2026-12-31T22:00:00Z'), zone), at('2026-12-31T23:00:00Z'))
  assert.is(daysOfMonth(at('2028-02-10T00:00:00Z'), 'UTC').length, 29)
})

costs('repeated failures lengthen the pause, and a clock that is set back ends it', (t) => {
  const breakers = createBreakers(t.clock)
  const failure = { kind: 'overloaded' as const, message: 'Busy.' }
  const rests = () => {
    breakers.failed('claude', failure)
    return breakers.pauseOf('claude')!.leftMs
  }
  const got = [rests(), rests(), rests(), rests(), rests(), rests(), rests(), rests()]
  assert.equal(got, [5000, 10_000, 20_000, 40_000, 80_000, 160_000, 300_000, 300_000])
  t.clock.jump(-3_600_000)
  assert.is(breakers.pauseOf('claude'), undefined)
  breakers.failed('claude', failure)
  breakers.succeeded('claude')
  assert.is(breakers.pauseOf('claude'), undefined)
  for (const kind of ['aborted', 'too-long', 'invalid', 'none'] as const) {
    breakers.failed('local', { kind, message: '' })
    assert.is(breakers.pauseOf('local'), undefined, kind)
  }
  breakers.failed('local', { kind: 'refused', message: '' })
  assert.is(breakers.pauseOf('local')!.leftMs, 600_000)
})

costs.run()
