import type { JobServices } from '../backups/services.ts'
import type { LookStore } from './looks.ts'
import type { Probation, ProbationStore } from './probation/store.ts'
import type { ScheduleStore } from './schedule/store.ts'

/** What the updates of guests work with. */
export type UpdateServices = JobServices & {
  /** Alerts the owner at once, also during quiet hours, with a link to the job. */
  warnOfDowntime(job: number, message: { subject: string; text: string }): void
  looks: LookStore
  schedules: ScheduleStore
  probations: ProbationStore
  /** An open incident may be its fault, also one that is muted or dismissed. */
  isSuspected(update: Probation): boolean
  /** When the oldest of those problems began (ms), or Infinity without one. */
  failsSince(update: Probation): number
}
