/** How much of the last 30 days an application was up, by its checks. */
import { days } from '../../lib/base/clock.ts'
import type { CheckHour } from '../../lib/cluster/checks/types.ts'
import { lettersOf, spansOf, uptimeBars, uptimeOf, uptimeText } from '../checks/uptime.ts'
import type { Html } from '../layout.ts'

export const SHOWN_DAYS = 30

/** `share` is from 0 to 1, and undefined without a result. `letters` has one for each day. */
export type Availability = { share: number | undefined; letters: string }

/** Takes the history of each check. On each day, the check that was down longest counts. */
export const measureAvailability = (
  histories: readonly (readonly CheckHour[])[],
  now: number,
): Availability => {
  const spans = histories.map((hours) => spansOf(hours, now, days(1), SHOWN_DAYS))
  const worst = Array.from({ length: SHOWN_DAYS }, (_, day) => {
    const measured = spans.map((one) => one[day]!).filter((hours) => uptimeOf(hours) !== undefined)
    return measured.sort((a, b) => uptimeOf(a)! - uptimeOf(b)!)[0] ?? []
  })
  return { share: uptimeOf(worst.flat()), letters: lettersOf(worst) }
}

export const availabilityBars = ({ share, letters }: Availability): Html =>
  uptimeBars(
    letters,
    share === undefined
      ? 'No availability measured'
      : `Up ${uptimeText(share)} of ${SHOWN_DAYS} days`,
  )
