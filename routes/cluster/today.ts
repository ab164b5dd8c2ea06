/** The events of the current day in the configured time zone, for the dial on the HUD. */
import { hours } from '../../lib/base/clock.ts'
import { dateTime } from '../../lib/base/format.ts'
import type { EventKind } from '../../lib/events/types.ts'
import type { Today } from '../../views/panels/types.ts'
import type { AppContext } from '../context.ts'

/** Most events on the dial. Events below the severity `good` are left out. */
const MOST_EVENTS = 60

export const todayOf = (
  { events, config }: Pick<AppContext, 'events' | 'config'>,
  now: number,
  openOnly = false,
): Today => {
  const midnight = midnightOf(now, config.timeZone)
  const since = { since: midnight, limit: MOST_EVENTS }
  const actions: EventKind[] = ['action.finished']
  return {
    midnight,
    minute: Math.floor((now - midnight) / 60_000),
    actions: events.query({ ...since, kinds: actions, limit: 1000 }).length,
    events: events.query({ ...since, severity: 'good', openOnly }),
  }
}

/** The last midnight. On days with a clock change, the dial shows the local time. */
export const midnightOf = (now: number, timeZone: string): number => {
  const [h = 0, m = 0, s = 0] = dateTime(now, timeZone).slice(11).split(':').map(Number)
  return now - hours(h) - m * 60_000 - s * 1000 - (now % 1000)
}
