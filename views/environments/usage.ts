/** What environments use: money for Claude Code day by day, memory and disk. */
import { html } from 'hono/html'
import { days } from '../../lib/base/clock.ts'
import { bytes, dateTime } from '../../lib/base/format.ts'
import type { Spending } from '../../lib/workspaces/agents/types.ts'
import { block } from '../account/block.ts'
import { usd } from '../claude/state.ts'
import { pairs } from '../cluster/page-header.ts'
import { dayOf } from '../cluster/time-range.ts'
import { bars, roundTop } from '../components/bar-chart.ts'
import type { Moment } from '../components/panel-state.ts'
import type { Html } from '../layout.ts'

/** `memory` and `disk`: bytes that their containers are given. */
export type EnvironmentUsage = { charges: readonly Spending[]; memory: number; disk: number }

export const CHART_DAYS = 14

export const usageBlock = ({
  usage,
  now,
  timeZone,
}: Moment & { usage: EnvironmentUsage }): Html | '' => {
  // Local dates as midnight in UTC, where every day has 24 hours.
  const dateOf = (at: number) => Date.parse(dateTime(at, timeZone).slice(0, 10))
  const first = dateOf(now) - days(CHART_DAYS - 1)
  const perDay = new Array<number>(CHART_DAYS).fill(0)
  for (const charge of usage.charges) {
    const day = (dateOf(charge.at) - first) / days(1)
    if (day in perDay) perDay[day]! += charge.usd
  }
  const total = perDay.reduce((sum, one) => sum + one)
  if (total === 0 && usage.disk === 0) return ''
  return block(
    'usage',
    'Costs and resources',
    html`${pairs([
      ['Claude Code today', usd(perDay.at(-1)!)],
      [`Last ${CHART_DAYS} days`, usd(total)],
      ['Memory of running environments', bytes(usage.memory)],
      ['Total disk', bytes(usage.disk)],
    ])}${total > 0 ? costChart(perDay, dayOf(first, 'UTC')) : ''}`,
  )
}

const costChart = (values: number[], firstDay: string): Html => {
  const top = Math.max(0.01, roundTop(values))
  return bars({
    label: `Costs of Claude Code per day since ${firstDay}: at most ${usd(Math.max(...values))}.`,
    values,
    top,
    scale: ['0', usd(top)],
    times: [firstDay, 'per day', 'today'],
  })
}
