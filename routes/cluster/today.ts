/** The events of the current day in the configured time zone, for the panel of Jarvis. */
import { hours } from '../../lib/base/clock.ts'
import { dateTime } from '../../lib/base/format.ts'
import type { Today } from '../../views/panels/types.ts'
import type { AppContext } from '../context.ts'

export const todayOf = (
  { events, config }: Pick<AppContext, 'events' | 'config'>,
  now: number,
  openOnly = false,
): Today => {
  const midnight = midnightOf(now, config.timeZone)
  const openWarnings = events.count({ since: midnight, severity: 'warn', openOnly: true })
  return {
    actions: events.count({ since: midnight, severity: 'good', kinds: ['action.finished'] }),
    warnings: openOnly ? openWarnings : events.count({ since: midnight, severity: 'warn' }),
    openWarnings,
  }
}

/** The same day without logins, tokens and commands. */
export const todayForEverybody = (today: Today): Today => ({
  ...today,
  warnings: today.openWarnings,
})

/** The last midnight. On days with a clock change, it is off by an hour. */
export const midnightOf = (now: number, timeZone: string): number => {
  const [h = 0, m = 0, s = 0] = dateTime(now, timeZone).slice(11).split(':').map(Number)
  return now - hours(h) - m * 60_000 - s * 1000 - (now % 1000)
}
