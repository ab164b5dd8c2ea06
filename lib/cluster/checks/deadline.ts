/** When the job of a push check has to call. Times in ms since 1970. */
import { parseCalendarEvent } from '../../base/calendar-event.ts'
import { seconds } from '../../base/clock.ts'
import type { Check } from './types.ts'

/** A schedule names the start of a job, which calls at its end. */
export const graceOf = ({ graceSeconds, schedule }: Check): number =>
  seconds(graceSeconds ?? (schedule ? 3600 : 60))

/** A call this early counts for its run: the clock of the job's machine may be ahead. */
const AHEAD_MS = seconds(30)

/** The run that follows a call at `at`; infinite if the schedule has ended. */
export const dueAfter = (
  { schedule, everySeconds }: Check,
  at: number,
  timeZone: string,
): number =>
  schedule
    ? (parseCalendarEvent(schedule)?.(at + AHEAD_MS, timeZone) ?? Number.POSITIVE_INFINITY)
    : at + seconds(everySeconds)
